package stream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/sdfs"
)

// runEpoch binds, runs and commits one epoch.
func (st *continuousQuery) runEpoch(ctx context.Context, now time.Time) error {
	next := st.epoch
	next.Time, next.Watermark = now, st.watermark(now)
	meaning, err := st.host.Bind(next)
	if err != nil {
		return &epochPlanError{err}
	}
	q, ok := meaning.(*analyze.Query)
	if !ok || q.Stream == nil {
		return errkind.Internal.New("internal: a continuous query was rebound as a different kind of statement")
	}
	var at frontier
	if st.cfg.isStored {
		st.advanceSources() // the frontier has the new positions, and a failed epoch ends the query
		path := st.cfg.dir + frontierName
		if st.outbox != nil {
			q.Plan.Target = st.outbox.fileOfEpoch(st.cfg.dir, st.total.Epochs+1, now)
		}
		if at, err = st.currentFrontier(next.Watermark); err != nil {
			return err
		}
		beside, err := at.writePlan(path, st.stored.infos[path].Version)
		if err != nil {
			return err
		}
		q.Plan.Beside = append(q.Plan.Beside, beside)
	}
	done, err := st.runEpochQuery(ctx, q)
	if err != nil {
		st.state.abort()
		return err
	}
	if err := st.state.commit(ctx); err != nil {
		return err
	}
	if !st.cfg.isStored {
		st.advanceSources()
	}
	next.First, next.Rows, next.Given = false, false, next.Given+countResultRows(done, q.Plan.Target)
	st.epoch = next
	st.addCounts(done)
	if st.env.Job != nil && done.Skipped+done.Nulled > 0 { // otherwise these counts are reported only at the end
		at.Total.Read += done.Skipped
		at.Total.Skipped += done.Skipped
		at.Total.Nulled += done.Nulled
		if err := st.stored.replaceFrontier(ctx, at); err != nil {
			return err
		}
	}
	st.last = at
	if err := st.readClockNotes(ctx); err != nil {
		return err
	}
	if st.cfg.report != nil {
		st.cfg.report(st)
	}
	return nil
}

// advanceSources moves each source past the splits of the current epoch.
func (st *continuousQuery) advanceSources() {
	for _, path := range st.info.Paths {
		if fl := st.sources.follows[path]; len(fl.splits) > 0 {
			fl.follower.Advance()
		}
	}
}

// runEpochQuery plans and runs the query of an epoch.
func (st *continuousQuery) runEpochQuery(ctx context.Context, q *analyze.Query) (done Outcome, err error) {
	g, err := st.host.Plan(ctx, q.Plan)
	if err != nil {
		return done, err
	}
	var out connect.Sink
	if q.Plan.Target == nil {
		if out, err = st.out.newEpochSink(g.Schema, st.env.Alloc, st.bytesToRead()); err != nil {
			return done, err
		}
	}
	if done, err = st.host.Run(ctx, g, out); err != nil {
		return done, cmp.Or(st.checkKeptColumns(ctx, g), err)
	}
	if out != nil {
		err = st.out.flush()
	}
	return done, err
}

// bytesToRead returns the input size of the current epoch.
func (st *continuousQuery) bytesToRead() (sum int64) {
	for _, path := range st.info.Paths {
		sum += connect.SizeOf(st.sources.follows[path].splits)
	}
	return sum
}

// countResultRows counts the rows that an epoch returned or wrote to its INTO target. Rows written
// to other files are not counted.
func countResultRows(done Outcome, target *logical.Target) int64 {
	rows := done.RowsOut
	for _, w := range done.Written {
		if target == nil ||
			w.Path != target.Path && !(strings.HasSuffix(target.Path, "/") && strings.HasPrefix(w.Path, target.Path)) {
			rows -= w.Rows
		}
	}
	return rows
}

func (st *continuousQuery) addCounts(done Outcome) {
	t := &st.total
	t.Epochs++
	if !st.epoch.Counts {
		t.Read += done.RowsRead
	}
	t.Read += done.Skipped
	t.Skipped += done.Skipped
	t.Nulled += done.Nulled
}

// reportCounts emits the final notice with the query's row counts.
func (st *continuousQuery) reportCounts() {
	t := st.total
	text := "read " + human.Count(t.Read, "row")
	if t.Late > 0 {
		text += fmt.Sprintf(", %s late", human.Thousands(t.Late))
	}
	if t.Untimed > 0 {
		text += fmt.Sprintf(", %s without an event time", human.Thousands(t.Untimed))
	}
	if t.Skipped > 0 {
		text += fmt.Sprintf(", %s skipped (on_error = 'skip')", human.Thousands(t.Skipped))
	}
	if t.Nulled > 0 {
		text += fmt.Sprintf(", %s with values replaced by NULL (on_error = 'null')", human.Thousands(t.Nulled))
	}
	if st.cfg.report == nil {
		st.h.Notice(text)
	}
}

// isFileChange reports whether an epoch failed because a file changed while it was being read. The
// next epoch sees the new version.
func isFileChange(err error) bool {
	for _, kind := range []error{dag.ErrChanged, sdfs.ErrConflict, follow.ErrTruncated, io.ErrUnexpectedEOF} {
		if errors.Is(err, kind) {
			return true
		}
	}
	return false
}

// maxRetryTime is how long a joined table may be unreadable before the query fails. Some programs
// rewrite files in place.
const maxRetryTime = 3 * time.Second

// recordFailure tracks how long epochs have been failing and reports whether the epoch can be
// retried. It can be retried if a table was briefly unreadable, or if a file changed before any
// rows were emitted.
func (st *continuousQuery) recordFailure(err error, now time.Time) bool {
	if err == nil {
		st.failingSince = time.Time{}
		return false
	}
	if !errors.As(err, new(*epochPlanError)) && (st.cfg.isStored || st.out.open || !isFileChange(err)) {
		return false
	}
	if st.failingSince.IsZero() {
		st.failingSince = now
	}
	return !st.epoch.First && now.Sub(st.failingSince) < maxRetryTime
}

// An epochPlanError is an error that occurred while planning an epoch.
type epochPlanError struct{ error }

func (u *epochPlanError) Unwrap() error { return u.error }
