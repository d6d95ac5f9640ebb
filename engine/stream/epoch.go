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
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/incremental"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/sdfs"
)

// planEpoch returns the plan of the next epoch.
func (st *continuousQuery) planEpoch(ctx context.Context, now time.Time) (*logical.Sink, incremental.Epoch, error) {
	e := st.epoch
	moving, err := st.rebindIfChanged(ctx)
	if err != nil {
		return nil, e, &epochPlanError{err, moving}
	}
	if err := st.runs.adoptMerges(ctx); err != nil {
		return nil, e, err
	}
	e.Number, e.PreviousTime, e.PreviousWatermark = st.total.Epochs+1, e.Time, e.Watermark
	ahead, err := st.previewWatermark(ctx, now)
	if err != nil {
		return nil, e, err
	}
	e.LateBefore = st.watermark(now)
	// the epoch's time never moves backward
	if e.Watermark = max(e.LateBefore, ahead); now.UnixMicro() > e.Time.UnixMicro() {
		e.Time = now
	}
	e.Rewrite = e.Last || st.rewrite.allows(now)
	e.Inputs, e.StateIDs, e.NotesPrefix = epochInputs{st.sources, st.tables}, st.keyed.IDs, st.state.prefix()
	e.Files = logical.StateFiles{
		Runs:   runPaths(st.state.prefix(), st.runs.live),
		Prefix: st.state.prefix() + runsDir + runPrefix(e.Number, epochRun),
	}
	// register the imported files, because servers read only the files that the graph lists
	for _, file := range e.Imports {
		if _, err := st.sources.opener.Seen.CheckUnchanged(st.stored.infos[file.Path]); err != nil {
			return nil, e, err
		}
	}
	plan, info, err := st.stream.Plan.Epoch(e)
	if err != nil {
		return nil, e, err
	}
	if st.planned = info; st.stream.View != nil {
		st.keyed.View = &savedView{State: info.ViewState, Schema: info.ViewSchema}
	}
	return plan, e, nil
}

// addCheckpoint makes an epoch's plan write its frontier, and returns that frontier.
func (st *continuousQuery) addCheckpoint(plan *logical.Sink, e incremental.Epoch, now time.Time) (frontier, error) {
	st.advanceSources() // advance now so that the frontier has the new positions; a failed epoch ends the query anyway
	if st.outbox != nil && plan.Target != nil {
		plan.Target = st.outbox.fileOfEpoch(st.cfg.dir, e.Number, now)
	}
	if st.deliverer != nil && plan.Target != nil {
		plan.Target = st.deliveryFile(e.Number)
	}
	at, err := st.currentFrontier(e)
	if err != nil {
		return at, err
	}
	path := st.cfg.dir + frontierName
	beside, err := writeJSON(path, at, new(st.stored.infos[path].Version))
	if plan.Beside = append(plan.Beside, beside); err == nil && st.stream.View != nil && !st.hasRun {
		beside, err = st.writeViewFile()
		plan.Beside = append(plan.Beside, beside)
	}
	return at, err
}

// runEpoch plans, runs and commits one epoch.
func (st *continuousQuery) runEpoch(ctx context.Context, now time.Time) error {
	plan, e, err := st.planEpoch(ctx, now)
	if err != nil {
		return err
	}
	var at frontier
	if st.cfg.isStored {
		if at, err = st.addCheckpoint(plan, e, now); err != nil {
			return err
		}
	}
	done, err := st.runEpochQuery(ctx, plan, e.Time)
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
	st.queueDelivery(e.Number)
	st.acknowledgeSources()
	if st.stored != nil && !st.hasRun {
		st.releaseUnusedResources(ctx)
		if err := st.removeReplacedFiles(ctx); err != nil {
			return err
		}
	}
	if err := st.runs.committed(e.Number, st.keyed.IDs, st.planned.Expiry, st.env.Now()); err != nil {
		return err
	}
	st.tables.markRead()
	if st.info.Rewrites {
		st.rewrite.record(e.Rewrite, done.RowsOut, now, st.env.Now())
	}
	e.First, e.Replay, e.Imports, e.Given = false, false, nil, e.Given+countResultRows(done, plan.Target)
	st.epoch, st.hasRun, st.mustRun = e, true, false
	before := st.total
	st.addCounts(done)
	// without this, the counts would be reported only when the job ends
	if st.env.Job != nil && done.Skipped+done.Nulled > 0 {
		at.Total.Read += done.Skipped
		at.Total.Skipped += done.Skipped
		at.Total.Nulled += done.Nulled
		if err := st.stored.replaceFrontier(ctx, at); err != nil {
			return err
		}
	}
	st.last = at
	if err := st.readClockNotes(ctx, st.env.Now()); err != nil {
		return err
	}
	st.recent.add(st.total.Read-before.Read, st.total.Late-before.Late, done.Skipped)
	if st.took = st.env.Now().Sub(e.Time); st.cfg.report != nil {
		st.cfg.report(st)
	}
	return nil
}

// advanceSources moves each source past the splits of the current epoch.
func (st *continuousQuery) advanceSources() {
	isCaughtUp := true
	for _, path := range st.stream.Paths {
		fl := st.sources.follows[path]
		if len(fl.splits) > 0 {
			fl.follower.Advance()
		}
		bytes, _ := fl.follower.Lag()
		isCaughtUp = isCaughtUp && bytes == 0
	}
	if isCaughtUp { // under steady load, there is always some lag again by the end of the epoch
		st.laggingSince = time.Time{}
	}
}

// acknowledgeSources informs the sources that their positions are committed.
func (st *continuousQuery) acknowledgeSources() {
	for _, path := range st.stream.Paths {
		if a, ok := st.sources.follows[path].follower.(connector.Acknowledger); ok {
			a.Acknowledge()
		}
	}
}

// runEpochQuery builds and runs the query of an epoch.
func (st *continuousQuery) runEpochQuery(
	ctx context.Context, plan *logical.Sink, now time.Time,
) (done Outcome, err error) {
	g, err := st.host.Build(ctx, plan)
	if err != nil {
		return done, err
	}
	var out connect.Sink
	if plan.Target == nil && !plan.Discard {
		if out, err = st.out.newEpochSink(g.Schema, st.env.Alloc, st.bytesToRead()); err != nil {
			return done, err
		}
	}
	if done, err = st.host.Run(ctx, g, out, now); err != nil {
		return done, cmp.Or(st.checkKeptColumns(ctx, g), err)
	}
	if out != nil {
		err = st.out.flush()
	}
	return done, err
}

// bytesToRead returns the input size of the current epoch.
func (st *continuousQuery) bytesToRead() (sum int64) {
	for _, path := range st.stream.Paths {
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
	if st.env.Job == nil {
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
		text += fmt.Sprintf(", %s %s", human.Thousands(t.Skipped), st.sources.skipWording())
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
	planning, isPlanError := errors.AsType[*epochPlanError](err)
	if !isPlanError && (st.cfg.isStored || st.out.open || !isFileChange(err) || st.hasUncommittedRuns()) {
		return false
	}
	if st.failingSince.IsZero() || isPlanError && planning.moving {
		st.failingSince = now
	}
	return (!st.epoch.First || isPlanError) && now.Sub(st.failingSince) < maxRetryTime
}

// hasUncommittedRuns reports whether a failed epoch had already published the runs of its state
// before it failed. Running such an epoch again would apply its changes twice.
func (st *continuousQuery) hasUncommittedRuns() bool {
	return len(runsOfEpoch(st.state.runFiles(), st.total.Epochs+1)) > 0
}

// An epochPlanError is an error that occurred while planning an epoch.
type epochPlanError struct {
	error
	moving bool // set if a table has changed since the previous attempt; a writer may still be working on it
}

func (u *epochPlanError) Unwrap() error { return u.error }
