package stream

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/incremental"
	"github.com/rainsql/rainsql/planner/logical"
)

// A continuousQuery is a running stream. It executes a loop of epochs, each of which is a bounded
// query over the rows that arrived since the previous epoch.
type continuousQuery struct {
	env     Env
	sources *Sources
	host    Host
	stream  *analyze.Stream
	info    *incremental.Description // the stream's description under the options of the epoch
	planned *incremental.Description // the description of the epoch that was planned last
	h       Output
	cfg     streamConfig

	state     stateStore
	stored    *storedState // non-nil if the state is in the store
	keyed     keyedState
	runs      *runSet
	tables    *tableWatcher
	rewrite   rewriteSchedule
	clocks    []*eventClock
	out       streamOutput
	target    *logical.Target   // the INTO target, or nil
	outbox    *outbox           // nil if the target commits atomically with each epoch
	deliverer *deliverer        // used instead of the outbox field if the target is not a file
	last      frontier          // frontier of the last epoch
	altered   bool              // the query resumed from a checkpoint that was written for a different query text
	epoch     incremental.Epoch // the last epoch
	held      bool              // set if some groups are waiting for their windows to close
	mustRun   bool              // an epoch is due even without new rows
	hasRun    bool              // an epoch has committed since the query started or resumed
	total     Counts
	reported  reportedRowKinds
	recent    RecentRows
	problems  problems      // the problems that were last reported
	took      time.Duration // duration of the last epoch

	lastProblemNotice time.Time
	lastNewRows       time.Time // when a source last had new rows, or the query started
	failingSince      time.Time // when epochs started failing with transient errors
	laggingSince      time.Time // when the query started lagging; zero if it is caught up
}

// streamConfig holds the settings that differ between kinds of continuous queries.
type streamConfig struct {
	dir      string // store directory for the state; "" to keep the state in memory
	earlier  string // state directory used by earlier releases, or ""
	isStored bool   // set if the state outlives the query, so that the query can resume
	// isTemporary indicates that the query cannot resume. The query's directory is then removed
	// once the outbox is empty, even if isStored is set.
	isTemporary bool
	startOver   bool                   // discard any saved state and start from the beginning
	drain       <-chan struct{}        // closed to make the query emit its open windows and stop; may be nil
	report      func(*continuousQuery) // called after each epoch; may be nil
}

// Counts are the statistics of a continuous query.
type Counts struct {
	Epochs              int64
	Read                int64 // rows read, including skipped rows
	Used, Late, Skipped int64
	Untimed             int64 // rows without an event time, which belong to no window
	// rows dated too far in the future to advance the watermark; most are also counted in Used
	Ahead    int64
	Furthest int64 // latest future timestamp, in µs since the Unix epoch
	Nulled   int64 // rows with values replaced by NULL
}

// Run runs a query until ctx is canceled, its sources end, or its LIMIT is reached.
func Run(ctx context.Context, q *analyze.Query, sources *Sources, env Env, host Host, h Output) (Result, error) {
	// each epoch must read stored files at the versions that its poll found
	if opener := sources.opener; opener.Seen == nil {
		opener.Seen = places.NewVersions()
		defer func() { opener.Seen = nil }()
	}
	for _, n := range q.Stream.Notices {
		h.Notice(n)
	}
	cfg := newStreamConfig(env, q, sources.readOnce)
	for try := 1; ; try++ {
		begin := time.Now()
		st := &continuousQuery{
			env: env, sources: sources, host: host, h: h, cfg: cfg,
			stream: q.Stream, target: q.Plan.Target, out: streamOutput{h: h},
		}
		err := st.open(ctx)
		if err == nil {
			if st.epoch.First && try == 1 {
				if text := StartNotice(ctx, sources.opener.Store, "the query ", q.Stream); text != "" {
					h.Notice(text)
				}
			}
			err = st.runEpochs(ctx)
			st.writeStaleResult(ctx)
		}
		if err == nil || errors.Is(err, connect.ErrEnough) || ctx.Err() != nil && env.Job == nil {
			if left := st.deliverAtEnd(ctx); left != nil && ctx.Err() != nil {
				h.Notice(left.Error())
			} else {
				err = errors.Join(err, left)
			}
		}
		cfg = st.cfg
		again := cfg.isStored && isFileChange(err) && try < maxRestarts && ctx.Err() == nil
		if errors.Is(err, errCannotResume) && q.Stream.MayRestart && env.Job == nil && try == 1 {
			cfg.startOver, again = true, true
		}
		err = errors.Join(err, st.close(ctx))
		if !again {
			if cfg.isStored && env.Job == nil && st.stored.isSuperseded(ctx, err) {
				err = fmt.Errorf("stopped because another session is running the same query (%w)", err)
			}
			return st.finishResult(ctx, err, time.Since(begin))
		}
		if time.Since(begin) > time.Minute {
			try = 1
		}
	}
}

// maxRestarts limits how many times in a row a query restarts from its frontier because a file
// changed while it was being read.
const maxRestarts = 5

// finishResult ends the result and reports the row counts.
func (st *continuousQuery) finishResult(ctx context.Context, err error, took time.Duration) (Result, error) {
	r := Result{Elapsed: took, RowsRead: st.total.Read, RowsOut: st.epoch.Given}
	switch {
	case errors.Is(err, connect.ErrEnough):
		err = nil
	case err != nil && ctx.Err() != nil:
		r.Interrupted, err = context.Cause(ctx), nil // ignore the error of the interrupted epoch
	}
	if err == nil {
		err = st.out.end()
	} else {
		err = errors.Join(err, st.out.abort())
	}
	if st.rewrite.stale && st.cfg.report == nil {
		st.h.Notice("the query stopped before it wrote its latest result, so the most recent rows are missing " +
			"from the output")
	}
	st.reportCounts()
	return r, err
}

// close stops following the sources, and removes the state if the query cannot resume from it.
func (st *continuousQuery) close(ctx context.Context) error {
	opener := st.sources.opener
	opener.Memory, opener.TempState, opener.StateCache = nil, nil, nil
	if st.runs != nil {
		st.runs.stopMerges()
	}
	if st.deliverer != nil {
		st.deliverer.stop(ctx)
	}
	var err error
	if st.stored != nil && !st.cfg.isStored {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), forgetTimeout)
		defer cancel()
		err = st.stored.removeAll(ctx)
	}
	if st.state != nil {
		st.state.close()
	}
	return errors.Join(err, st.sources.closeFollowers())
}

// forgetTimeout limits the time spent removing state when a query ends.
const forgetTimeout = 5 * time.Second

// retryPause is the delay before a failed epoch is retried.
const retryPause = 50 * time.Millisecond

// drainPause is the delay between the polls of a draining query.
const drainPause = 10 * time.Millisecond

// runEpochs runs an epoch whenever there are new rows or windows to close.
func (st *continuousQuery) runEpochs(ctx context.Context) error {
	for {
		if err := st.waitForOutbox(ctx); err != nil {
			return err
		}
		began := st.env.Now()
		draining := st.isDraining()
		news, err := st.findNewRows(ctx)
		if errors.Is(err, io.EOF) {
			return st.runLastEpoch(ctx, began)
		}
		if err != nil {
			return err
		}
		if err := errors.Join(st.deliver(ctx, began, false), st.runs.removeGarbage(ctx, began)); err != nil {
			return err
		}
		st.reportProblems()
		if !news && draining {
			if !st.drainSources() {
				return st.runLastEpoch(ctx, began)
			}
			if err := tails.Sleep(ctx, drainPause); err != nil {
				return err
			}
			continue
		}
		if !news && !st.isEpochDue(began) {
			if err := st.waitForChange(ctx, began); err != nil {
				return err
			}
			continue
		}
		err = st.runEpoch(ctx, began)
		if st.recordFailure(err, began) {
			if err := tails.Sleep(ctx, retryPause); err != nil {
				return err
			}
			continue
		}
		if err != nil {
			return err
		}
		if st.info.Limit >= 0 && st.epoch.Given >= st.info.Limit {
			return nil
		}
		if err := tails.Sleep(ctx, st.env.Interval-st.env.Now().Sub(began)); err != nil {
			return err
		}
	}
}

// isDraining reports whether the query should stop after reading the available rows.
func (st *continuousQuery) isDraining() bool {
	select {
	case <-st.cfg.drain:
		return true
	default:
		return false
	}
}

// drainSources makes the sources release the rows that they are holding back, and reports whether
// there may be new rows.
func (st *continuousQuery) drainSources() (first bool) {
	for _, path := range st.stream.Paths {
		if t, ok := st.sources.follows[path].follower.(connector.Drainer); ok && t.Drain() {
			first = true
		}
	}
	return first
}

// runLastEpoch closes the remaining open windows and writes any pending result.
func (st *continuousQuery) runLastEpoch(ctx context.Context, now time.Time) error {
	if !st.held && !st.rewrite.stale && !st.mustRun {
		return nil
	}
	st.epoch.Last = true
	return st.runEpoch(ctx, now)
}

// lastRewriteTime limits how long an interrupted query spends on writing its latest result.
const lastRewriteTime = 30 * time.Second

// writeStaleResult writes the latest result of a query that was interrupted between two rewrites. A
// query with a checkpoint writes the result when it resumes instead. If the epoch fails, the result
// stays stale, and finishResult reports that.
func (st *continuousQuery) writeStaleResult(ctx context.Context) {
	if ctx.Err() == nil || !st.rewrite.stale || st.cfg.isStored || st.hasUncommittedRuns() {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastRewriteTime)
	defer cancel()
	for _, path := range st.stream.Paths {
		st.sources.follows[path].splits = nil
	}
	st.runs.stopMerges()
	st.rewrite.due, st.tables.isFrozen = time.Time{}, true
	_ = st.runEpoch(ctx, st.env.Now())
}

// findNewRows finds the splits for the next epoch. It returns io.EOF when all sources have ended.
func (st *continuousQuery) findNewRows(ctx context.Context) (news bool, err error) {
	if news, err = st.tables.haveChanged(ctx, st.stream.Tables); err != nil {
		return false, err
	}
	news = news || st.mustRun
	ended := 0
	for _, path := range st.stream.Paths {
		fl := st.sources.follows[path]
		found, err := fl.follower.Next(ctx)
		fl.splits = slices.DeleteFunc(slices.Clone(found), connect.TableSplit.IsEmpty)
		if errors.Is(err, io.EOF) && len(fl.splits) == 0 {
			for _, c := range st.clocks {
				if c.Path == path {
					c.active = time.Time{}
				}
			}
			if ended++; ended == len(st.stream.Paths) && len(st.stream.Tables) == 0 {
				return false, err
			}
			continue
		}
		if err != nil && !errors.Is(err, io.EOF) {
			return false, err
		}
		news = news || len(fl.splits) > 0
		for _, c := range st.clocks {
			if c.Path == path {
				c.markActiveFiles(found, st.env.Now())
			}
		}
	}
	if news || st.lastNewRows.IsZero() {
		st.lastNewRows = st.env.Now()
	}
	return news, nil
}

// isEpochDue reports whether the passing of time requires an epoch even without new rows.
func (st *continuousQuery) isEpochDue(now time.Time) bool {
	if d, ok := st.untilRefresh(now); ok && d == 0 {
		return true
	}
	if !st.held {
		return false
	}
	if step := st.info.Step; step > 0 && now.UnixMicro()/step > st.epoch.Time.UnixMicro()/step {
		return true
	}
	return st.watermark(now) > st.epoch.Watermark
}

// tickInterval is the time between the epochs of a query whose result depends on now().
const tickInterval = time.Second

// untilRefresh returns the time until the result must be computed or written again, even if no rows
// arrive. The ok result is false if that is never necessary.
func (st *continuousQuery) untilRefresh(now time.Time) (d time.Duration, ok bool) {
	d = tickInterval
	if ok = st.info.Ticks && !st.epoch.First; ok {
		d = min(d, st.epoch.Time.Add(tickInterval).Sub(now))
	}
	if st.rewrite.stale {
		d, ok = min(d, st.rewrite.due.Sub(now)), true
	}
	return max(d, 0), ok
}

// waitForChange blocks until a source may have new data, a timer is due, or the query is drained.
func (st *continuousQuery) waitForChange(outer context.Context, now time.Time) error {
	ctx, cancel := context.WithCancel(outer)
	defer cancel()
	if st.cfg.drain != nil {
		go func() {
			select {
			case <-st.cfg.drain:
				cancel()
			case <-ctx.Done():
			}
		}()
	}
	for _, until := range []func(time.Time) (time.Duration, bool){
		st.outbox.untilDue, st.untilRefresh, st.runs.untilRemoval, st.untilIdleWatermarkMoves,
		st.untilProblemCheck,
	} {
		if d, ok := until(now); ok {
			defer time.AfterFunc(d, cancel).Stop()
		}
	}
	if st.held {
		if step := st.info.Step; step > 0 {
			defer time.AfterFunc(time.Duration(step-now.UnixMicro()%step)*time.Microsecond, cancel).Stop()
		}
		for _, c := range st.clocks {
			if d, ok := c.untilNextIdle(now); ok {
				defer time.AfterFunc(d, cancel).Stop()
			}
		}
	}
	var work sync.WaitGroup
	errs := make([]error, len(st.stream.Paths)+1)
	if len(st.stream.Tables) > 0 {
		work.Go(func() {
			defer cancel()
			var watch func(context.Context) error
			if st.env.Job != nil {
				watch = st.env.Job.Watch
			}
			errs[len(errs)-1] = st.tables.waitForChange(ctx, st.stream.Tables, watch)
		})
	}
	for i, path := range st.stream.Paths {
		work.Go(func() {
			defer cancel() // the wait ends as soon as one source has new data
			errs[i] = st.sources.follows[path].follower.Wait(ctx)
		})
	}
	work.Wait()
	if outer.Err() != nil {
		return context.Cause(outer)
	}
	for _, err := range errs {
		if err != nil && !errors.Is(err, context.Canceled) {
			return err
		}
	}
	return nil
}

// status returns the job's current status.
func (st *continuousQuery) status(now time.Time) Status {
	s := Status{Counts: st.total, Recent: st.recent, State: st.state.size(), Took: st.took}
	st.problems = st.findProblems()
	s.Warnings, s.WaitReason = st.problems.warnings, st.problems.waitReason
	for _, path := range st.stream.Paths {
		bytes, files := st.sources.follows[path].follower.Lag()
		s.Lag, s.Files = s.Lag+bytes, s.Files+files
	}
	sizes := st.runs.stateSizes()
	for i, id := range st.keyed.IDs {
		s.Operators = append(s.Operators, OperatorState{st.keyed.States[i].What, sizes[id]})
	}
	if s.Lag == 0 {
		st.laggingSince = time.Time{}
	} else if st.laggingSince.IsZero() {
		st.laggingSince = now
	}
	if !st.laggingSince.IsZero() {
		s.LagTime = now.Sub(st.laggingSince)
	}
	if w := st.watermark(now); w != incremental.NoWatermark {
		s.Watermark = time.UnixMicro(w).UTC()
	}
	return s
}
