package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/planner/setting"
)

// continuousQuery is a continuous query that runs: a loop of epochs, each of them a bounded query over the rows that have come since the one before.
type continuousQuery struct {
	session *Session
	catalog *catalog
	info    *analyze.Stream
	bind    func(analyze.Epoch) (analyze.Statement, error)
	h       Handler
	cfg     streamConfig

	state   stateStore
	stored  *storedState      // keep, if that is one: files are then committed with a frontier
	names   map[string]string // by the name of an aggregate's groups: that under which they are kept, if it is another
	clocks  []*eventClock
	out     streamOutput
	target  *logical.Target // of INTO; nil: there is none
	outbox  *outbox         // nil: the target takes the rows in the step in which an epoch commits
	last    frontier        // of the last epoch
	altered bool            // the query goes on from where another text was stopped
	epoch   analyze.Epoch   // the last
	held    bool            // groups wait for their windows to close
	skipped bool            // rows were left out, which the state of the query does not tell yet
	total   StreamCounts
	told    reportedRowKinds
	files   replacedFiles
	recent  recentRows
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
	startOver   bool                                   // the query begins at the beginning all the same
	drain       <-chan struct{}                        // closed: the query is to write its open windows, and end; nil: it never is
	watch       func() func(ctx context.Context) error // as Job has it
	report      func(*continuousQuery)                 // comes after each epoch; nil: nothing wants to know
}

// StreamCounts has the figures of a continuous query so far.
type StreamCounts struct {
	Epochs              int64
	Read                int64 // rows, those that were skipped among them
	Used, Late, Skipped int64
	Untimed             int64 // rows without a time, which are in no window
	Ahead               int64 // rows with times too far after the machine's clock to move the watermark: most are among those that were used
	Furthest            int64 // the latest of these times, µs since 1970
	Nulled              int64 // rows with values that were replaced
}

// How far apart the beginnings of epochs are at least, where checkpoint_interval does not say so: each has a fixed cost.
const (
	minEpochInterval        = 20 * time.Millisecond
	minClusterEpochInterval = 50 * time.Millisecond
)

// epochInterval is how far apart the beginnings of epochs are at least.
func (s *Session) epochInterval() time.Duration {
	if v, ok := s.settings["checkpoint_interval"]; ok {
		if d, err := setting.ParseDuration(v); err == nil {
			return d
		}
	}
	if s.engine.cfg.Remote {
		return minClusterEpochInterval
	}
	return minEpochInterval
}

// runContinuousQuery runs a statement that follows its sources until ctx ends, or LIMIT has its rows.
func (s *Session) runContinuousQuery(ctx context.Context, cat *catalog, q *analyze.Query, cfg streamConfig, bind func(analyze.Epoch) (analyze.Statement, error), h Handler) (err error) {
	ctx, _, cancel := s.withTimeLimit(ctx)
	defer cancel()
	if cat.opener.Seen == nil { // the store's files are read as an epoch has found them
		cat.opener.Seen = places.NewVersions()
		defer func() { cat.opener.Seen = nil }()
	}
	defer func() { cat.follows = nil }()
	if err := cat.checkNoTableFollowed(ctx, q.Stream.Paths); err != nil {
		return err
	}
	for _, n := range q.Stream.Notices {
		h.Notice(n)
	}
	for try := 1; ; try++ {
		begin := time.Now()
		st := &continuousQuery{session: s, catalog: cat, info: q.Stream, target: q.Plan.Target, bind: bind, h: h, cfg: cfg, out: streamOutput{h: h, kept: q.Stream.Kept, zone: s.timeZone()}}
		err = st.open(ctx)
		if err == nil {
			if st.epoch.First && try == 1 {
				cat.warnOfAppends(ctx, "", q.Stream.Appends, h)
			}
			err = st.explainMissingFigures(st.runEpochs(ctx))
		}
		if err == nil || errors.Is(err, connect.ErrEnough) || ctx.Err() != nil && s.job == nil {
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
			if err != nil && cfg.isStored && s.job == nil && strings.Contains(err.Error(), cfg.folder+frontierName) {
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
func (st *continuousQuery) finishResult(ctx context.Context, err error, took time.Duration) error {
	switch {
	case errors.Is(err, connect.ErrEnough):
		err = nil
	case err != nil && ctx.Err() != nil:
		if err = context.Cause(ctx); errors.As(err, new(*timeLimitError)) { // and not the error of an interrupted epoch
			err = nil // the query was to run for that time
		}
	}
	if err == nil || ctx.Err() != nil {
		if bad := st.out.end(); bad != nil {
			err = errors.Join(err, bad)
		} else if err != nil {
			err = &Stopped{err}
		}
	} else {
		err = errors.Join(err, st.out.abort())
	}
	st.reportCounts()
	if err == nil {
		st.h.Done(Summary{Elapsed: took, RowsRead: st.total.Read, RowsOut: st.epoch.Given})
	}
	return err
}

// Stopped is the end of a continuous query from outside, such as Ctrl-C. Its result is whole as far as it had come.
type Stopped struct{ error }

// Unwrap gives the cause.
func (s *Stopped) Unwrap() error { return s.error }

// open finds the sources, and where the query has come to before.
func (st *continuousQuery) open(ctx context.Context) (err error) {
	var from *frontier
	for _, c := range st.info.Clocks {
		st.clocks = append(st.clocks, newClock(c))
	}
	st.epoch, st.names = st.session.firstEpoch(), map[string]string{}
	if st.cfg.folder == "" {
		tables := places.NewMemoryTables(st.session.engine.cfg.Alloc, st.session.memoryLimit())
		st.state, st.catalog.opener.Memory = memoryState{tables}, tables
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
		fl := st.catalog.follows[path]
		switch follow := st.session.engine.cfg.tails; {
		case follow != nil:
			fl.tail, st.catalog.opener.Followed[path] = follow(path, fl.table.Options, from.positions()), tails.FileRangePlace{List: &fl.ranges}
		case fl.pipe != nil:
			fl.pipe.SetReading(fl.table.Options, fl.table.Schema, st.h.Notice)
			fl.tail, st.catalog.opener.Followed[path] = fl.pipe, tails.FileRangePlace{List: &fl.ranges}
		case connect.IsLocal(path):
			tail, err := tails.NewLocalTail(path, fl.table, st.cfg.isStored, from.positions(), st.h.Notice)
			if err != nil {
				return err // fl.tail stays nil, or close would take it for open
			}
			fl.tail, st.catalog.opener.Followed[path] = tail, tails.FileRangePlace{List: &fl.ranges}
		case connect.IsExternal(path):
			fl.tail = tails.NewExternalTail(st.catalog.opener.Store, path, fl.table, from.positions(), st.h.Notice)
		default:
			fl.tail = tails.NewStoreTail(st.catalog.opener.Store, path, fl.table, from.positions(), st.cfg.watch, st.h.Notice)
		}
		if from == nil && slices.Contains(st.info.NewOnly, path) && !slices.Contains(st.catalog.begun, path) {
			if err := fl.tail.SkipPresent(ctx); err != nil {
				return err
			}
			st.skipped = true
		}
	}
	return nil
}

// close stops following the sources, and forgets the state if the query cannot go on from there.
func (st *continuousQuery) close(ctx context.Context) error {
	st.catalog.opener.Memory = nil
	var err error
	if st.stored != nil && !st.cfg.isStored {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), forgetTimeout)
		defer cancel()
		err = st.stored.removeAll(ctx)
	}
	if st.state != nil {
		st.state.close()
	}
	return errors.Join(err, st.catalog.closeFollowed())
}

// forgetTimeout bounds how long the store is waited for at the end of a query.
const forgetTimeout = 5 * time.Second

// closeFollowed stops following the sources of a statement.
func (cat *catalog) closeFollowed() error {
	var errs []error
	for _, fl := range cat.follows {
		if fl.tail != nil {
			errs = append(errs, fl.tail.Close())
		}
		fl.tail, fl.ranges = nil, nil
	}
	clear(cat.opener.Followed)
	return errors.Join(errs...)
}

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
			if st.endStoreFiles() {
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
			if err := tails.Sleep(ctx, minClusterEpochInterval); err != nil {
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
		if err := tails.Sleep(ctx, time.Until(began.Add(st.session.epochInterval()))); err != nil {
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

// endStoreFiles has the store's files end where they end now, and reports whether that is new: a last row without a line end counts then.
func (st *continuousQuery) endStoreFiles() (first bool) {
	for _, path := range st.info.Paths {
		if t, ok := st.catalog.follows[path].tail.(*tails.StoreTail); ok && t.EndFiles() {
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

// findNewRows finds the stretches for the next epoch. It returns io.EOF when no more will come.
func (st *continuousQuery) findNewRows(ctx context.Context) (news bool, err error) {
	ended := 0
	for _, path := range st.info.Paths {
		fl := st.catalog.follows[path]
		found, err := fl.tail.FindNewRanges(ctx)
		fl.ranges = slices.DeleteFunc(slices.Clone(found), tails.FileRange.Empty)
		if errors.Is(err, io.EOF) {
			if ended++; ended == len(st.info.Paths) {
				return false, err
			}
			continue
		}
		if err != nil {
			return false, err
		}
		news = news || len(fl.ranges) > 0
		for _, c := range st.clocks {
			if c.Path == path {
				c.markActiveFiles(found, time.Now())
			}
		}
	}
	return news, nil
}

// isEpochDue tells whether an epoch is to run though nothing has come: windows have closed meanwhile.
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
			errs[i] = st.catalog.follows[path].tail.WaitForChange(ctx)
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
