package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/analyze"
)

// resume goes on from the frontier in the store; it returns nil if there is none. The text may be another than before, as long
// as it groups alike: the kept groups have to fit.
func (st *continuousQuery) resume(ctx context.Context, k *storedState) (*frontier, error) {
	f, err := k.readFrontier(ctx)
	if f == nil || err != nil {
		return nil, err
	}
	st.epoch.First, st.epoch.Watermark, st.epoch.Given = false, f.Watermark, f.Given
	st.total, st.epoch.Rows = f.Total, !f.States
	st.total.Epochs = f.Epoch
	same := f.isFromQuery(st.session.followedText())
	for path, fl := range st.catalog.follows {
		before := f.columnsOf(path)
		switch {
		case before == nil:
		case same:
			fl.table.Schema = before
		default:
			fl.table.Schema = resumeColumns(before, fl.table.Schema, fl.table.Options.Columns)
		}
	}
	if st.altered = !same; st.altered {
		if err := st.checkKeptGroups(f); err != nil {
			return nil, err
		}
	}
	for i, g := range f.Groups { // the names depend on the rest of the text
		if i < len(st.info.Groups) {
			st.names[st.info.Groups[i].Name] = g.Name
		}
	}
	clocks := st.clocks
	st.clocks = f.restoreClocks(clocks, time.Now()) // as the epoch had them that is to be read up on
	before := st.total
	st.told = reportedRowKinds{true, true, true} // it was told of them then
	err = st.readClockNotes(ctx)
	if st.told = (reportedRowKinds{}); st.session.job == nil { // a job counts for its whole life, a session for itself
		st.total = StreamCounts{Epochs: before.Epochs}
	}
	for _, c := range clocks {
		if i := slices.IndexFunc(st.clocks, func(old *eventClock) bool { return old.Notes == c.Notes }); i >= 0 {
			c.latest, c.files = st.clocks[i].latest, st.clocks[i].files
		}
	}
	st.clocks = clocks
	return f, err
}

// restoreClocks returns the clocks of the last epoch. now are those of the current text.
func (f *frontier) restoreClocks(now []*eventClock, at time.Time) (list []*eventClock) {
	for i, s := range f.Clocks {
		c := newClock(analyze.Clock{Notes: s.Name, Used: s.Used, Read: 1})
		if s.Name == "" { // an earlier version wrote no names, and its text is the same
			if i >= len(now) {
				break
			}
			c = newClock(now[i].Clock)
		}
		if s.Read != nil {
			c.Read = *s.Read
		}
		c.latest = s.Latest
		for name, file := range s.Files {
			c.files[name] = &fileEventClock{latest: file.Latest, ended: file.Ended, active: at}
		}
		list = append(list, c)
	}
	return list
}

// hasStoppedQuery finds out whether the last statement of a script follows its sources and was stopped before. Then all has to be bound again, to the
// columns that its sources had: they may have changed since.
func (s *Session) hasStoppedQuery(ctx context.Context, cat *catalog, script *ast.Script, src string) (found bool, err error) {
	if s.job != nil || cat.resumed != nil || len(cat.follows) == 0 || len(script.Statements) == 0 {
		return false, nil
	}
	st := script.Statements[len(script.Statements)-1]
	pipe, ok := st.Body.(*ast.Pipeline)
	if !ok || pipe == nil || len(pipe.Verbs) == 0 {
		return false, nil
	}
	if into, ok := pipe.Verbs[len(pipe.Verbs)-1].(*ast.Into); !ok || !s.isStoreSink(into.Sink) || hasReplaceMode(into.Sink, src) {
		return false, nil
	}
	text, paths := withoutOptions(statementText(st, src)), slices.Sorted(maps.Keys(cat.follows))
	k, err := s.streamState(ctx, cat.opener, s.streamFolder(text, paths), text, paths)
	if err != nil {
		return false, err
	}
	if cat.resumed, err = k.readFrontier(ctx); cat.resumed == nil || err != nil {
		return false, err
	}
	cat.changed, cat.follows, cat.faults, cat.notices = !cat.resumed.isFromQuery(statementText(st, src)), nil, nil, nil
	return true, cat.forgetFiles()
}

// isStoreSink tells whether a sink is a file of the store or of another system, as far as that can be told before it is bound.
func (s *Session) isStoreSink(sink *ast.Sink) bool {
	if sink == nil || sink.Path == nil {
		return false
	}
	switch v := sink.Path.Value.(type) {
	case *ast.StringLit:
		return !connect.IsLocal(v.Value)
	case *ast.Param:
		return !connect.IsLocal(s.params[v.Name])
	}
	return false
}

// hasReplaceMode tells whether a sink has mode = 'replace'.
func hasReplaceMode(sink *ast.Sink, src string) bool {
	return sink.Options != nil && slices.ContainsFunc(sink.Options.List, func(o *ast.Option) bool {
		if !strings.EqualFold(o.Name.Text, "mode") || o.Value == nil {
			return false
		}
		start, end := o.Value.Extent()
		return strings.EqualFold(strings.Trim(src[start.Offset:end.Offset], "' \t\r\n"), "replace")
	})
}

// openStoredState finds the state of the query in the store.
func (st *continuousQuery) openStoredState(ctx context.Context) (err error) {
	if st.session.job != nil || !st.cfg.isStored {
		st.stored, err = newStoredState(ctx, st.catalog.opener, st.cfg.folder)
	} else {
		st.stored, err = st.session.streamState(ctx, st.catalog.opener, st.cfg.folder, withoutOptions(st.session.text), st.info.Paths)
	}
	if err != nil {
		return err
	}
	if st.cfg.folder = st.stored.folder; len(st.stored.infos) > 0 || st.cfg.earlier == "" {
		return nil
	}
	before, err := newStoredState(ctx, st.catalog.opener, st.cfg.earlier)
	if err == nil && len(before.infos) > 0 {
		st.stored, st.cfg.folder = before, st.cfg.earlier
	}
	return err
}

// followedText is the text by which the session follows its sources.
func (s *Session) followedText() string {
	if s.job != nil {
		return s.job.Text
	}
	return s.text
}

// isFromQuery reports whether the frontier is from a query with this text.
func (f *frontier) isFromQuery(text string) bool {
	if len(f.Clocks) > 0 && f.Clocks[0].Name == "" { // an earlier version wrote the last statement only
		return strings.HasSuffix(strings.TrimSpace(text), f.Query)
	}
	return f.Query == text
}

// columnsOf returns the columns that a source had, or nil.
func (f *frontier) columnsOf(path string) types.Schema {
	if f == nil {
		return nil
	}
	return f.Columns[path]
}

// readingOf returns the way in which the text of a source was read, or nil.
func (f *frontier) readingOf(path string) *connect.Reading {
	if f == nil {
		return nil
	}
	return f.Reading[path]
}

// resumeColumns gives a source the columns that it had, but for the types that its options say now. Where the options have made others of the columns, those count.
func resumeColumns(earlier, now, given types.Schema) types.Schema {
	if earlier == nil {
		return now
	}
	for _, c := range earlier {
		if _, ok, _ := now.Index(c.Name); !ok {
			return now
		}
	}
	out := slices.Clone(earlier)
	for _, g := range given {
		at, ok, _ := now.Index(g.Name)
		if !ok {
			continue
		}
		if i, ok, _ := out.Index(g.Name); ok {
			out[i].Type = now[at].Type
		} else {
			out = append(out, now[at])
		}
	}
	return out
}

// checkKeptGroups checks that another text can go on with the groups that are kept.
func (st *continuousQuery) checkKeptGroups(f *frontier) error {
	meaning, err := st.bind(st.epoch) // with the columns that the sources have now
	if err != nil {
		return err
	}
	q, ok := meaning.(*analyze.Query)
	if !ok || q.Stream == nil {
		return errkind.Internal.New("internal: a query that follows its sources has become another")
	}
	if err := f.checkCanResume(q.Stream.Groups, st.session.followedText()); err != nil {
		return cannotGoOn(err)
	}
	st.info.Groups = q.Stream.Groups
	return nil
}

func cannotGoOn(reason error) error {
	return fmt.Errorf("this text cannot go on from where the last one was stopped: %w; DROP and CREATE a job, or write (mode = 'replace') behind INTO, to begin anew", reason)
}

// explainMissingFigures replaces the error of an epoch whose text shows other aggregates than the last one did: only those that a text shows are kept.
func (st *continuousQuery) explainMissingFigures(err error) error {
	if err == nil || !st.altered || !strings.Contains(err.Error(), st.cfg.folder) || !strings.Contains(err.Error(), "columns changed between planning and reading") {
		return err
	}
	return cannotGoOn(errors.New("it shows other figures of the groups, and only those that were shown are kept"))
}

// statePlace is Epoch.Place.
func (st *continuousQuery) statePlace(name string) (path string, found bool) {
	if kept := st.names[name]; kept != "" {
		name = kept
	}
	return st.state.statePlace(name)
}

// keptGroups returns the groups that are kept, with the names that they have there.
func (st *continuousQuery) keptGroups() []analyze.Groups {
	list := slices.Clone(st.info.Groups)
	for i, g := range list {
		if kept := st.names[g.Name]; kept != "" {
			list[i].Name = kept
		}
	}
	return list
}

// checkCanResume tells why a query with this text, that groups so, cannot go on from the frontier, or nil. Without one it begins.
func (f *frontier) checkCanResume(groups []analyze.Groups, text string) error {
	if f == nil {
		return nil
	}
	kept := f.Groups
	if kept == nil && len(groups) > 0 && len(f.Clocks) > 0 && f.Clocks[0].Name == "" {
		return errors.New("an earlier rainsql has kept its groups without a note of what they are; it has to run with its old text once")
	}
	for i := range max(len(kept), len(groups)) {
		switch {
		case i >= len(kept):
			return fmt.Errorf("the rows that were read before are not in %s, which is new", groups[i].What)
		case i >= len(groups):
			return fmt.Errorf("%s is kept, and the pipeline has no place for it", kept[i].What)
		case kept[i].What != groups[i].What:
			return fmt.Errorf("%s is kept, and the pipeline has %s", kept[i].What, groups[i].What)
		case kept[i].Window == "" && groups[i].Window != "" && !sameWindows(f.Query, text):
			return errors.New("an earlier rainsql has kept its windows without a note of their size, and the text has others; it has to run with its old text once")
		case kept[i].Window != "" && kept[i].Window != groups[i].Window:
			return fmt.Errorf("%s is kept for windows of %s, and the pipeline has %s", kept[i].What, kept[i].Window, cmp.Or(groups[i].Window, "none"))
		case kept[i].Types != groups[i].Types:
			return fmt.Errorf("%s is kept with the types %s, and the pipeline has %s", kept[i].What, kept[i].Types, groups[i].Types)
		}
	}
	return nil
}
