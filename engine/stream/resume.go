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

// resume restores the query from the stored frontier and returns that frontier, or nil if there is
// no checkpoint. The query text may have changed, as long as its aggregates are compatible with the
// saved state.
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
	for i, g := range f.Groups { // state names depend on the rest of the query text
		if i < len(st.info.Groups) {
			st.names[st.info.Groups[i].Name] = g.Name
		}
	}
	clocks := st.clocks
	st.clocks = f.restoreClocks(clocks, time.Now()) // replay the last epoch's statistics with its own clocks
	before := st.total
	st.reported = reportedRowKinds{true, true, true} // these rows were already reported
	err = st.readClockNotes(ctx)
	// a job's counts cover its lifetime, a session's only the current run
	if st.reported = (reportedRowKinds{}); st.env.Job == nil {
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

// restoreClocks returns the clocks of the last epoch. The now argument holds the clocks of the
// current query text.
func (f *frontier) restoreClocks(now []*eventClock, at time.Time) (list []*eventClock) {
	for i, s := range f.Clocks {
		c := newClock(analyze.Clock{Notes: s.Name, Used: s.Used, Read: 1})
		if s.Name == "" { // earlier releases saved no names and required the same text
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

// openStoredState locates the query's state in the store.
func (st *continuousQuery) openStoredState(ctx context.Context) (err error) {
	if st.env.Job != nil || !st.cfg.isStored {
		st.stored, err = newStoredState(ctx, st.sources.opener, st.cfg.dir)
	} else {
		st.stored, err = streamState(ctx, st.sources.opener, st.cfg.dir, withoutOptions(st.env.Text), st.info.Paths)
	}
	if err != nil {
		return err
	}
	if st.cfg.dir = st.stored.dir; len(st.stored.infos) > 0 || st.cfg.earlier == "" {
		return nil
	}
	before, err := newStoredState(ctx, st.sources.opener, st.cfg.earlier)
	if err == nil && len(before.infos) > 0 {
		st.stored, st.cfg.dir = before, st.cfg.earlier
	}
	return err
}

// isFromQuery reports whether the frontier was written by a query with this text.
func (f *frontier) isFromQuery(text string) bool {
	if len(f.Clocks) > 0 && f.Clocks[0].Name == "" { // earlier releases saved only the last statement
		return strings.HasSuffix(strings.TrimSpace(text), f.Query)
	}
	return f.Query == text
}

// checkKeptGroups checks that an edited query can resume with the saved aggregate state.
func (st *continuousQuery) checkKeptGroups(f *frontier) error {
	meaning, err := st.host.Bind(st.epoch) // bind with the sources' current columns
	if err != nil {
		return err
	}
	q, ok := meaning.(*analyze.Query)
	if !ok || q.Stream == nil {
		return errkind.Internal.New("internal: a continuous query was rebound as a different kind of statement")
	}
	if err := f.checkCanResume(q.Stream.Groups, st.env.Text); err != nil {
		return cannotResumeError(err)
	}
	st.info.Groups = q.Stream.Groups
	return nil
}

func cannotResumeError(reason error) error {
	return fmt.Errorf("cannot resume from the checkpoint with the edited query: %w; to start over, "+
		"add (mode = 'replace') after the INTO target, or DROP and CREATE the job", reason)
}

// checkKeptColumns returns an error that explains why an edited query's epoch failed, if the graph
// reads aggregates that differ from those in the saved state. It returns nil otherwise.
func (st *continuousQuery) checkKeptColumns(ctx context.Context, g *dag.Graph) error {
	for _, stage := range g.Stages {
		for _, op := range stage.Ops {
			scan, ok := op.Spec.(*dag.Scan)
			if !ok || !scan.Kept || !st.altered {
				continue
			}
			src, err := st.stored.open(ctx, strings.TrimPrefix(scan.Path, st.cfg.dir))
			if err != nil {
				continue // prefer the epoch's own error
			}
			same := src.Schema().WithTimestamps().Equal(scan.Stored.WithTimestamps())
			if _ = src.Close(); !same {
				return cannotResumeError(
					errors.New("it uses different aggregates, and only those in the earlier result were saved"))
			}
		}
	}
	return nil
}

// statePlace implements Epoch.Place.
func (st *continuousQuery) statePlace(name string) (path string, found bool) {
	if kept := st.names[name]; kept != "" {
		name = kept
	}
	return st.state.statePlace(name)
}

// keptGroups returns the query's aggregates with the names under which their state is stored.
func (st *continuousQuery) keptGroups() []analyze.Groups {
	list := slices.Clone(st.info.Groups)
	for i, g := range list {
		if kept := st.names[g.Name]; kept != "" {
			list[i].Name = kept
		}
	}
	return list
}

// checkCanResume returns an error if a query with the given aggregates and text cannot resume from
// the frontier. A nil frontier is always acceptable, because the query then starts from scratch.
func (f *frontier) checkCanResume(groups []analyze.Groups, text string) error {
	if f == nil {
		return nil
	}
	kept := f.Groups
	if kept == nil && len(groups) > 0 && len(f.Clocks) > 0 && f.Clocks[0].Name == "" {
		return errors.New("the checkpoint is from an earlier version of rainsql and does not describe its " +
			"aggregates; run the original query once first")
	}
	for i := range max(len(kept), len(groups)) {
		switch {
		case i >= len(kept):
			return fmt.Errorf("%s is new and would miss the rows that were already read", groups[i].What)
		case i >= len(groups):
			return fmt.Errorf("the checkpoint has %s, but the query does not", kept[i].What)
		case kept[i].What != groups[i].What:
			return fmt.Errorf("the checkpoint has %s, but the query has %s", kept[i].What, groups[i].What)
		case kept[i].Window == "" && groups[i].Window != "" && !sameWindows(f.Query, text):
			return errors.New("the checkpoint is from an earlier version of rainsql and does not record its window " +
				"size, and the query's windows have changed; run the original query once first")
		case kept[i].Window != "" && kept[i].Window != groups[i].Window:
			return fmt.Errorf("the checkpoint has %s with windows of %s, but the query has %s",
				kept[i].What, kept[i].Window, cmp.Or(groups[i].Window, "none"))
		case kept[i].Types != groups[i].Types:
			return fmt.Errorf("the checkpoint has %s with types %s, but the query has %s",
				kept[i].What, kept[i].Types, groups[i].Types)
		}
	}
	return nil
}
