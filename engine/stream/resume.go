package stream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/dag"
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
	same := f.isFromQuery(st.env.Text)
	for path, fl := range st.sources.follows {
		before := f.Columns[path]
		switch {
		case before == nil:
		case same:
			fl.table.Schema = before
		default:
			fl.table.Schema = connector.ResumeColumns(before, fl.table.Schema, fl.table.Options.Columns)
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
	if st.told = (reportedRowKinds{}); st.env.Job == nil { // a job counts for its whole life, a session for itself
		st.total = Counts{Epochs: before.Epochs}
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

// openStoredState finds the state of the query in the store.
func (st *continuousQuery) openStoredState(ctx context.Context) (err error) {
	if st.env.Job != nil || !st.cfg.isStored {
		st.stored, err = newStoredState(ctx, st.sources.opener, st.cfg.folder)
	} else {
		st.stored, err = streamState(ctx, st.sources.opener, st.cfg.folder, withoutOptions(st.env.Text), st.info.Paths)
	}
	if err != nil {
		return err
	}
	if st.cfg.folder = st.stored.folder; len(st.stored.infos) > 0 || st.cfg.earlier == "" {
		return nil
	}
	before, err := newStoredState(ctx, st.sources.opener, st.cfg.earlier)
	if err == nil && len(before.infos) > 0 {
		st.stored, st.cfg.folder = before, st.cfg.earlier
	}
	return err
}

// isFromQuery reports whether the frontier is from a query with this text.
func (f *frontier) isFromQuery(text string) bool {
	if len(f.Clocks) > 0 && f.Clocks[0].Name == "" { // an earlier version wrote the last statement only
		return strings.HasSuffix(strings.TrimSpace(text), f.Query)
	}
	return f.Query == text
}

// checkKeptGroups checks that another text can go on with the groups that are kept.
func (st *continuousQuery) checkKeptGroups(f *frontier) error {
	meaning, err := st.host.Bind(st.epoch) // with the columns that the sources have now
	if err != nil {
		return err
	}
	q, ok := meaning.(*analyze.Query)
	if !ok || q.Stream == nil {
		return errkind.Internal.New("internal: a query that follows its sources has become another")
	}
	if err := f.checkCanResume(q.Stream.Groups, st.env.Text); err != nil {
		return cannotGoOn(err)
	}
	st.info.Groups = q.Stream.Groups
	return nil
}

func cannotGoOn(reason error) error {
	return fmt.Errorf("this text cannot go on from where the last one was stopped: %w; DROP and CREATE a job, or write (mode = 'replace') behind INTO, to begin anew", reason)
}

// checkKeptColumns explains why the epoch of an edited query has failed, if its graph reads other
// aggregates from the state than the earlier query stored. It returns nil otherwise.
func (st *continuousQuery) checkKeptColumns(ctx context.Context, g *dag.Graph) error {
	for _, stage := range g.Stages {
		for _, op := range stage.Ops {
			scan, ok := op.Spec.(*dag.Scan)
			if !ok || !scan.Kept || !st.altered {
				continue
			}
			src, err := st.stored.open(ctx, strings.TrimPrefix(scan.Path, st.cfg.folder))
			if err != nil {
				continue // the epoch's own error is the better one
			}
			same := src.Schema().WithTimestamps().Equal(scan.Stored.WithTimestamps())
			if _ = src.Close(); !same {
				return cannotGoOn(errors.New("it shows other figures of the groups, and only those that were shown are kept"))
			}
		}
	}
	return nil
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
