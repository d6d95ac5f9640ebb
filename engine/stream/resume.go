package stream

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/incremental"
)

// resume restores the query from a frontier. The query text may have changed, as long as its states
// are compatible with the saved ones.
func (st *continuousQuery) resume(ctx context.Context, f *frontier) error {
	st.epoch.First, st.epoch.Watermark, st.epoch.Time, st.epoch.Given = false, f.Watermark, f.Time, f.Given
	st.total, st.last, st.altered = f.Total, *f, !f.isFromQuery(st.env.Text)
	st.total.Epochs = f.Epoch
	if err := st.stored.checkFrontierUnchanged(ctx); err != nil {
		return err
	}
	files := st.stored.runFiles()
	if err := checkPresent(st.cfg.dir, st.keyed.Runs, files); err != nil {
		return fmt.Errorf("cannot resume, because the query's saved state is incomplete: %w", err)
	}
	st.runs.live = slices.Concat(st.keyed.Runs, runsOfEpoch(files, f.Epoch))
	st.rewrite.stale, st.tables.viewsRead = st.keyed.Stale, st.keyed.Views

	clocks := st.clocks
	// Replay the statistics of the last epoch, using that epoch's own clocks.
	st.clocks = f.restoreClocks(clocks, st.stored.names(), st.env.Now())
	before := st.total
	st.reported = reportedRowKinds{true, true, true} // these rows were already reported
	err := st.readClockNotes(ctx, st.env.Now())
	// A job's counts cover its whole lifetime, whereas a session's counts cover only the current
	// run.
	if st.reported = (reportedRowKinds{}); st.env.Job == nil {
		st.total = Counts{Epochs: before.Epochs}
	}
	saved := slices.DeleteFunc(st.clocks, func(c *eventClock) bool { return !strings.HasPrefix(c.Notes, "clock") })
	for _, c := range clocks { // match the clocks by order, since the numbers in their names depend on the counters
		if c.Event && len(saved) > 0 {
			c.latest, c.files, saved = saved[0].latest, saved[0].files, saved[1:]
		}
	}
	st.clocks = clocks
	return err
}

// useSavedColumns makes the sources keep the columns that they had in the checkpoint. It reports
// whether this changed any source's columns.
func (st *continuousQuery) useSavedColumns(f *frontier) (changed bool) {
	same := f.isFromQuery(st.env.Text)
	for path, fl := range st.sources.follows {
		columns := f.Columns[tails.SavedPath(path)]
		if columns == nil {
			continue
		}
		if !same {
			columns = connector.ResumeColumns(columns, fl.table.Schema, fl.table.Options.Columns)
		}
		changed, fl.table.Schema = changed || !columns.Equal(fl.table.Schema), columns
	}
	return changed
}

// restoreClocks returns the clocks of the last epoch. The argument named now holds the clocks of
// the current query text.
func (f *frontier) restoreClocks(now []*eventClock, files []string, at time.Time) (list []*eventClock) {
	notes := numberedFiles(files, "clock|count")
	for i, s := range f.Clocks {
		c := newClock(incremental.Clock{Notes: s.Name, Used: s.Used, Read: 1})
		if s.Name == "" { // earlier releases saved no names, and required the query text to be unchanged
			if i >= len(now) || i >= len(notes) {
				break
			}
			c = newClock(now[i].Clock)
			c.Notes = notes[i]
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
		st.stored, err = streamState(ctx, st.sources.opener, st.cfg.dir, withoutOptions(st.env.Text),
			followedPaths(st.stream))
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

var errCannotResume = errors.New("cannot resume from the checkpoint with the edited query")

func cannotResumeError(reason error) error {
	return fmt.Errorf("%w: %w; to start over, add (mode = 'replace') after the INTO target, or DROP and CREATE the job",
		errCannotResume, reason)
}

// checkKeptColumns is called after an epoch of an edited query has failed. If the graph reads
// aggregates that differ from those in the saved state, the function returns an error that explains
// this. Otherwise it returns nil.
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
			same := src.Schema().WithTimestamps().WithoutDomains().Equal(scan.Stored.WithTimestamps().WithoutDomains())
			if _ = src.Close(); !same {
				return cannotResumeError(
					errors.New("the edited query uses different aggregates, but the checkpoint contains only " +
						"those of the original query"))
			}
		}
	}
	return nil
}

// removeReplacedFiles removes the state files and clock notes that belong to an earlier release or
// query text. It does so once an epoch has committed without them.
func (st *continuousQuery) removeReplacedFiles(ctx context.Context) error {
	var paths []string
	for _, name := range numberedFiles(st.stored.names(), "state|clock|count") {
		if !slices.ContainsFunc(st.clocks, func(c *eventClock) bool { return c.Notes == name }) {
			paths = append(paths, st.cfg.dir+name)
		}
	}
	return st.stored.remove(ctx, paths)
}
