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
	"github.com/rainsql/rainsql/planner/logical"
)

// continuousQuery is a continuous query that runs: a loop of epochs, each of them a bounded query over the rows that have come since the one before.
type continuousQuery struct {
	env     Env
	sources *Sources
	host    Host
	info    *analyze.Stream
	h       Output
	cfg     streamConfig

	state   stateStore
	stored  *storedState      // set if the state is in the store: files are then committed with a frontier
	names   map[string]string // by the name of an aggregate's groups: that under which they are kept, if it is another
	clocks  []*eventClock
	out     streamOutput
	target  *logical.Target // of INTO; nil: there is none
	outbox  *outbox         // nil: the target takes the rows in the step in which an epoch commits
	last    frontier        // of the last epoch
	altered bool            // the query goes on from where another text was stopped
	epoch   analyze.Epoch   // the last
	held    bool            // groups wait for their windows to close
	skipped bool            // rows were skipped, which the checkpoint does not record yet
	total   Counts
	told    reportedRowKinds
	recent  RecentRows
	trouble time.Time // since when epochs have failed by errors that may pass
	behind  time.Time // since when bytes wait to be read; zero: none does
}

// streamConfig has the differences between kinds of continuous queries.
type streamConfig struct {
	folder   string // of the store, for the query's state; "": the state is in this process, and as long
	earlier  string // where an earlier version kept it; "": nowhere else
	isStored bool   // the folder stays when the query ends, so that it can go on from there
	// isTemporary says that the folder is removed all the same once the outbox is empty: the query cannot go on.
	isTemporary bool
	startOver   bool                   // the query begins at the beginning all the same
	drain       <-chan struct{}        // closed: the query is to write its open windows, and end; nil: it never is
	report      func(*continuousQuery) // comes after each epoch; nil: nothing wants to know
}

// Counts are the statistics of a continuous query.
type Counts struct {
	Epochs              int64
	Read                int64 // rows, those that were skipped among them
	Used, Late, Skipped int64
	Untimed             int64 // rows without a time, which are in no window
	Ahead               int64 // rows with times too far after the machine's clock to move the watermark: most are among those that were used
	Furthest            int64 // the latest of these times, µs since 1970
	Nulled              int64 // rows with values that were replaced
}

// Run runs a query until ctx ends, its sources end, or LIMIT has its rows.
func Run(ctx context.Context, q *analyze.Query, sources *Sources, env Env, host Host, h Output) (Result, error) {
	if opener := sources.opener; opener.Seen == nil { // the store's files are read as an epoch has found them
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
			info: q.Stream, target: q.Plan.Target, out: streamOutput{h: h, kept: q.Stream.Kept},
		}
		err := st.open(ctx)
		if err == nil {
			if st.epoch.First && try == 1 {
				if text := AppendsNotice(ctx, sources.opener.Store, "", q.Stream.Appends); text != "" {
					h.Notice(text)
				}
			}
			err = st.runEpochs(ctx)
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
		err = errors.Join(err, st.close(ctx))
		if !again {
			if cfg.isStored && env.Job == nil && st.stored.isSuperseded(ctx, err) {
				err = fmt.Errorf("another session runs the same query: that one goes on, and this one ends (%w)", err)
			}
			return st.finishResult(ctx, err, time.Since(begin))
		}
		if time.Since(begin) > time.Minute {
			try = 1
		}
	}
}

// maxRestarts is how often a query goes on at once from its frontier where a file was changed under it.
const maxRestarts = 5

// finishResult ends the result, and reports the counts of the rows.
func (st *continuousQuery) finishResult(ctx context.Context, err error, took time.Duration) (Result, error) {
	r := Result{Elapsed: took, RowsRead: st.total.Read, RowsOut: st.epoch.Given}
	switch {
	case errors.Is(err, connect.ErrEnough):
		err = nil
	case err != nil && ctx.Err() != nil:
		r.Interrupted, err = context.Cause(ctx), nil // and not the error of an interrupted epoch
	}
	if err == nil {
		err = st.out.end()
	} else {
		err = errors.Join(err, st.out.abort())
	}
	st.reportCounts()
	return r, err
}

// open finds the sources, and where the query has come to before.
func (st *continuousQuery) open(ctx context.Context) (err error) {
	var from *frontier
	for _, c := range st.info.Clocks {
		st.clocks = append(st.clocks, newClock(c))
	}
	st.epoch, st.names = FirstEpoch(st.env.Job != nil), map[string]string{}
	if st.cfg.folder == "" {
		tables := places.NewMemoryTables(st.env.Alloc, st.env.MemoryLimit)
		st.state, st.sources.opener.Memory = memoryState{tables}, tables
	} else {
		if err := st.openStoredState(ctx); err != nil {
			return err
		}
		st.state = st.stored
		if st.cfg.startOver {
			if err := st.stored.removeAll(ctx); err != nil {
				return err
			}
			st.cfg.startOver = false // after a fault it goes on
		}
		if from, err = st.resume(ctx, st.stored); err != nil {
			return err
		}
		if from != nil {
			st.last = *from
		}
		if st.outbox, err = newOutbox(st.target, st.info.Kept, from); err != nil {
			return err
		}
	}
	st.epoch.Place = st.statePlace
	for _, path := range st.info.Paths {
		fl := st.sources.follows[path]
		r := connector.FollowRequest{Path: path, Table: fl.table, From: st.last.Position(path), Checkpointed: st.cfg.isStored, Notice: st.h.Notice}
		r.FromEnd = from == nil && slices.Contains(st.info.NewOnly, path) && !st.sources.Files.HasAwaited(path)
		follower, err := fl.connector.Follow(ctx, r)
		if err != nil {
			return err
		}
		fl.follower, st.skipped = follower, st.skipped || r.FromEnd
	}
	return nil
}

// close stops following the sources, and forgets the state if the query cannot go on from there.
func (st *continuousQuery) close(ctx context.Context) error {
	st.sources.opener.Memory = nil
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

// forgetTimeout bounds how long the store is waited for at the end of a query.
const forgetTimeout = 5 * time.Second

// retryPause is the wait before a failed epoch is tried again.
const retryPause = 50 * time.Millisecond

// runEpochs runs epochs as there is something for them to do.
func (st *continuousQuery) runEpochs(ctx context.Context) error {
	for {
		began := time.Now()
		draining := st.isDraining()
		news, err := st.findNewRows(ctx)
		if errors.Is(err, io.EOF) {
			return st.runLastEpoch(ctx, began)
		}
		if err != nil {
			return err
		}
		if st.skipped && st.cfg.isStored { // an epoch without rows notes where the query begins, for a restart
			news = true
		}
		st.skipped = false
		if err := st.deliver(ctx, began, false); err != nil {
			return err
		}
		if !news && draining {
			if st.drainSources() {
				continue
			}
			return st.runLastEpoch(ctx, began)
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
		if err := tails.Sleep(ctx, time.Until(began.Add(st.env.Interval))); err != nil {
			return err
		}
	}
}

// isDraining reports whether the query is to end once it has read the present rows.
func (st *continuousQuery) isDraining() bool {
	select {
	case <-st.cfg.drain:
		return true
	default:
		return false
	}
}

// drainSources releases the rows that sources hold back, and reports whether there may be new ones.
func (st *continuousQuery) drainSources() (first bool) {
	for _, path := range st.info.Paths {
		if t, ok := st.sources.follows[path].follower.(connector.Drainer); ok && t.Drain() {
			first = true
		}
	}
	return first
}

// runLastEpoch closes the windows that are open.
func (st *continuousQuery) runLastEpoch(ctx context.Context, now time.Time) error {
	if !st.held {
		return nil
	}
	st.epoch.Last = true
	return st.runEpoch(ctx, now)
}

// findNewRows finds the splits for the next epoch. It returns io.EOF when no more will come.
func (st *continuousQuery) findNewRows(ctx context.Context) (news bool, err error) {
	ended := 0
	for _, path := range st.info.Paths {
		fl := st.sources.follows[path]
		found, err := fl.follower.Next(ctx)
		fl.splits = slices.DeleteFunc(slices.Clone(found), connect.TableSplit.IsEmpty)
		if errors.Is(err, io.EOF) && len(fl.splits) == 0 {
			if ended++; ended == len(st.info.Paths) {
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
				c.markActiveFiles(found, time.Now())
			}
		}
	}
	return news, nil
}

// isEpochDue reports whether windows have closed, so that an epoch must run without new rows.
func (st *continuousQuery) isEpochDue(now time.Time) bool {
	if !st.held {
		return false
	}
	if step := st.info.Step; step > 0 && now.UnixMicro()/step > st.epoch.Time.UnixMicro()/step {
		return true
	}
	return st.watermark(now) > st.epoch.Watermark
}

// watermark is the time before which no row is waited for, in µs.
func (st *continuousQuery) watermark(now time.Time) int64 {
	least, latest, any := int64(analyze.NoWatermark), int64(analyze.NoWatermark), false
	for _, c := range st.clocks {
		if !c.Event {
			continue
		}
		w, waits := c.watermark(now)
		latest = max(latest, w)
		if waits && (!any || w < least) {
			least, any = w, true
		}
	}
	if !any { // no source has news
		least = latest
	}
	return max(least, st.epoch.Watermark) // it never goes back: windows have closed by it
}

// waitForChange returns when something may have changed.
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
	if d, ok := st.outbox.untilDue(now); ok {
		defer time.AfterFunc(d, cancel).Stop()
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
	errs := make([]error, len(st.info.Paths))
	for i, path := range st.info.Paths {
		work.Go(func() {
			defer cancel() // one that has news is enough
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
	s := Status{Counts: st.total, Recent: st.recent, State: st.state.size(), Took: now.Sub(st.epoch.Time)}
	for _, path := range st.info.Paths {
		bytes, files := st.sources.follows[path].follower.Lag()
		s.Lag, s.Files = s.Lag+bytes, s.Files+files
	}
	if s.Lag == 0 {
		st.behind = time.Time{}
	} else if st.behind.IsZero() {
		st.behind = now
	}
	if !st.behind.IsZero() {
		s.LagTime = now.Sub(st.behind)
	}
	if w := st.watermark(now); w != analyze.NoWatermark {
		s.Watermark = time.UnixMicro(w).UTC()
	}
	return s
}
