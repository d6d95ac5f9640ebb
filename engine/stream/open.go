package stream

import (
	"context"
	"slices"
	"time"

	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/planner/incremental"
	"github.com/rainsql/rainsql/planner/logical"
)

// cacheBytes returns the size of the state cache for a query with the given memory limit. A larger
// cache gains little, because the operating system caches the files too.
func cacheBytes(memoryLimit int64) int64 {
	const most = 128 << 20
	if memoryLimit == 0 {
		return most
	}
	return min(most, memoryLimit/8)
}

// openState opens the storage of the query's state, and returns the query's frontier, or nil if it
// has none.
func (st *continuousQuery) openState(ctx context.Context) (from *frontier, err error) {
	opener := st.sources.opener
	if !st.env.Remote {
		opener.StateCache = state.NewCache(cacheBytes(st.env.MemoryLimit))
	}
	if st.cfg.dir == "" {
		opener.Memory, opener.TempState = places.NewMemoryTables(st.env.Alloc, st.env.MemoryLimit), &state.TempFiles{}
		st.state = memoryState{opener.Memory, opener.TempState}
		return nil, nil
	}
	if err := st.openStoredState(ctx); err != nil {
		return nil, err
	}
	if st.state = st.stored; st.cfg.startOver {
		if err := st.stored.removeAll(ctx); err != nil {
			return nil, err
		}
		// if the query restarts after an error, it must resume rather than start from scratch again
		st.cfg.startOver = false
	}
	// Run files without a frontier are left over from an interrupted removal. The files were listed
	// before the frontier was read, so they cannot belong to another driver.
	if from, err = st.stored.readFrontier(ctx); err == nil && from == nil {
		var paths []string
		for name := range st.stored.runFiles() {
			paths = append(paths, st.cfg.dir+runsDir+name)
		}
		err = st.stored.remove(ctx, paths)
	}
	return from, err
}

// describe determines the query's states, and matches them with those in a frontier, which may be
// nil.
func (st *continuousQuery) describe(from *frontier) (err error) {
	if from != nil && st.useSavedColumns(from) {
		if st.stream, err = st.host.Rebind(); err != nil {
			return err
		}
	}
	options := from.options()
	if st.target == nil && st.stream.View == nil && st.stream.Updating {
		if options.Redraw, err = st.out.startRedrawing(st.stream.Plan.Optimized.Schema()); err != nil {
			return err
		}
	}
	if st.info, err = st.stream.Plan.Describe(options); err != nil {
		return err
	}
	var files []string
	if from != nil {
		files = st.stored.names()
	}
	r, err := from.resumeStates(st.info, st.env, files)
	if err != nil {
		return cannotResumeError(err)
	}
	st.keyed = r.keyed
	st.epoch = incremental.Epoch{
		Options: options, Watermark: incremental.NoWatermark, First: true, Replay: r.replay,
		Imports: map[int]incremental.Import{},
	}
	for i, name := range r.imports {
		st.epoch.Imports[i] = incremental.Import{Path: st.cfg.dir + name, Rows: !from.States}
	}
	for _, c := range st.info.Clocks {
		clock := newClock(c)
		clock.active = st.env.Now() // a source without rows is not idle yet
		st.clocks = append(st.clocks, clock)
	}
	st.mustRun = r.replay || len(r.imports) > 0 || st.stream.View != nil || from == nil && st.info.HasInitialRows
	return nil
}

// open loads any saved state and starts following the sources.
func (st *continuousQuery) open(ctx context.Context) error {
	from, err := st.openState(ctx)
	if err != nil {
		return err
	}
	if err := st.describe(from); err != nil {
		return err
	}
	var grace time.Duration
	if st.stream.View != nil {
		grace = viewGrace
	}
	st.runs = newRunSet(ctx, st.state, grace)
	st.tables = &tableWatcher{Tables: st.host.Tables(), store: st.sources.opener.Store}
	if from != nil {
		if err := st.resume(ctx, from); err != nil {
			return err
		}
	}
	if st.outbox, err = newOutbox(st.target, st.info.Updating, from); err != nil {
		return err
	}
	if err := st.startDeliverer(ctx, from); err != nil {
		return err
	}
	for _, path := range st.stream.Paths {
		fl := st.sources.follows[path]
		r := connector.FollowRequest{
			Path: path, Table: fl.table, From: st.last.PositionAmong(st.stream.Paths, path),
			Checkpointed: st.cfg.isStored, IsReadOnly: st.env.IsReadOnly, Wait: st.reportWait,
			Notice: st.h.Notice, Needed: neededColumns(st.stream.Plan.Optimized, path),
			InsertionsOnly: slices.Contains(st.info.InsertionsOnly, path),
		}
		if fl.table.IsChangelog && st.epoch.Replay && !r.InsertionsOnly {
			r.From = nil // start from scratch, because the query's copy of the table is being rebuilt
		}
		if st.env.Job != nil {
			r.Job = st.env.Job.Name
		}
		if r.Resource, err = st.resourceID(ctx, path); err != nil {
			return err
		}
		r.FromEnd = from == nil && slices.Contains(st.stream.NewOnly, path) && !st.sources.Files.HasAwaited(path)
		follower, err := fl.connector.Follow(ctx, r)
		if err != nil {
			return err
		}
		fl.follower = follower
		// Force an epoch, so that the start position is checkpointed.
		st.mustRun = st.mustRun || r.FromEnd && st.cfg.isStored
	}
	return nil
}

// reportWait reports the reason why the query has not started yet.
func (st *continuousQuery) reportWait(reason string) {
	if st.env.Job == nil {
		st.h.Notice(reason)
		return
	}
	st.env.Job.Report(Status{Counts: st.total, WaitReason: reason})
}

// neededColumns returns the names of the stored columns that a plan reads from a followed path.
func neededColumns(plan *logical.Sink, path string) (names []string) {
	visit := func(n logical.Node) {
		s, ok := n.(*logical.Scan)
		if !ok || !s.Follow || s.Path != path {
			return
		}
		for _, c := range s.Out {
			if i := c.From.Index; i >= 0 && i < len(s.Schema) && !slices.Contains(names, s.Schema[i].Name) {
				names = append(names, s.Schema[i].Name)
			}
		}
	}
	logical.Walk(plan.Input, visit)
	for _, shared := range plan.Shared {
		logical.Walk(shared.Input, visit)
	}
	return names
}
