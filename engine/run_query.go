package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec/recycle"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/planner/optimize"
	"github.com/rainsql/rainsql/planner/setting"
)

// planQuery optimizes a bound plan and builds its stage graph.
func (s *Session) planQuery(
	ctx context.Context, cat *catalog, plan *logical.Sink, trace func(string, *logical.Sink),
) (optimized *logical.Sink, g *dag.Graph, err error) {
	err = cat.budget.phase(func() error {
		if cat.budget.endPhase != nil {
			ctx = cat.budget.ctx
		}
		optimized, g, err = s.optimizeAndBuild(ctx, cat, plan, trace)
		return err
	})
	return optimized, g, err
}

// reserveGraph reserves memory for optimizing a plan and building its graph, replacing the
// reservation for the previous graph.
func (s *Session) reserveGraph(b *planningBudget, plan *logical.Sink) error {
	structure, data := logical.PlanBytes(plan)
	bytes := 2 * structure // reserve room for a rule's input and output, or for the optimized plan and the graph
	if s.engine.cfg.Remote {
		bytes += structure + 2*data // the encoded graph and its decoded copy
	}
	return b.reserve(&b.graph, bytes-b.graph)
}

func (s *Session) optimizeAndBuild(
	ctx context.Context, cat *catalog, plan *logical.Sink, trace func(string, *logical.Sink),
) (*logical.Sink, *dag.Graph, error) {
	if err := s.reserveGraph(cat.budget, plan); err != nil {
		return nil, nil, err
	}
	if zone := s.timeZone(); zone != "" {
		plan = optimize.InZone(plan, zone)
	}
	plan = optimize.ApplyRules(ctx, plan, s.disabledRules(cat), trace)
	if ctx.Err() != nil {
		return nil, nil, context.Cause(ctx)
	}
	if err := s.reserveGraph(cat.budget, plan); err != nil {
		return nil, nil, err
	}
	plan = cat.pruneShippedLogs(ctx, plan, s.engine.cfg.Now())
	g, err := s.buildGraph(ctx, plan, trace != nil)
	return plan, g, err
}

// buildGraph builds the stage graph of an optimized plan. If the argument named estimate is true,
// the graph includes the estimated row counts.
func (s *Session) buildGraph(ctx context.Context, plan *logical.Sink, estimate bool) (*dag.Graph, error) {
	cfg := dag.Config{
		Parallelism: s.parallelism(), SplitBytes: s.engine.cfg.SplitBytes, Memory: s.memoryLimit(),
		Expect: estimate,
	}
	if s.engine.cfg.Remote {
		cfg.TaskValues = remoteTaskValues
	}
	return dag.BuildContext(ctx, plan, cfg)
}

func (s *Session) runQuery(ctx context.Context, cat *catalog, plan *logical.Sink, h Handler) error {
	own := analyze.OverwrittenSources(plan) // this must run before the optimizer removes unneeded scans
	kept := keptRows(plan)
	cat.opener.UpsertScan = upsertScanOptions(plan)
	plan, g, err := s.planQuery(ctx, cat, plan, nil)
	if err != nil {
		return err
	}
	var out connect.Sink
	if plan.Target == nil {
		if err := s.out.begin(h, g.Schema); err != nil {
			return err
		}
		out = &s.out
	}
	done, err := s.runGraph(ctx, cat, g, out, h, false)
	done.notify(h)
	if err != nil {
		return err
	}
	if out != nil {
		if err := out.Commit(); err != nil && !errors.Is(err, connect.ErrEnough) {
			return err
		}
	}
	for _, path := range own {
		h.Notice(path + " was also an input of the query, and has been overwritten with the result")
	}
	done.RowsOut -= kept
	h.Done(done.Summary)
	return nil
}

// queryOutcome is the result of running a graph.
type queryOutcome struct {
	Summary
	report          *task.Report
	written         []task.WrittenFile
	skipped, nulled int64
	keepsRejects    bool // a source has REJECTS INTO
}

// notify reports the files written and the rows that were skipped or modified.
func (o *queryOutcome) notify(h Handler) {
	if o.skipped > 0 && o.keepsRejects {
		h.Notice(human.Count(o.skipped, "row") + " rejected")
	} else if o.skipped > 0 {
		h.Notice(fmt.Sprintf("%s skipped (on_error = 'skip')", human.Count(o.skipped, "row")))
	}
	if o.nulled > 0 {
		h.Notice(fmt.Sprintf("%s with values replaced by NULL (on_error = 'null')", human.Count(o.nulled, "row")))
	}
	for _, w := range o.written {
		h.Notice(fmt.Sprintf("wrote %s to %s", human.Count(w.Rows, "row"), places.DescribeTarget(w.Path)))
	}
}

// runGraph runs a graph and writes its result rows to the given output.
func (s *Session) runGraph(
	ctx context.Context, cat *catalog, g *dag.Graph, out connect.Sink, h Handler, measure bool,
) (o queryOutcome, err error) {
	ctx, limit, cancel := s.withTimeLimit(ctx)
	defer cancel()
	begin := time.Now()
	scans := boundedScans(g)
	o.keepsRejects = slices.ContainsFunc(scans, func(s connector.BoundedScan) bool { return s.Options.KeepsRejects })
	if err := cat.checkMayRunRemoteCode(scans); err != nil {
		return o, err
	}
	release, err := cat.opener.TakeSnapshots(ctx, scans)
	defer release()
	if err != nil {
		return o, err
	}
	var here *localTarget
	if s.engine.cfg.Remote {
		if g, here, err = cat.prepareForCluster(ctx, g); err != nil {
			return o, err
		}
	}
	mem := s.newQueryMemory()
	defer mem.Close()
	planning := cat.budget.timer // non-nil if the graph runs during planning
	pool := recycle.NewCleared(s.engine.cfg.Alloc, op.Recycled)
	defer pool.Close()
	stats := &task.Stats{}
	rt := &task.Runtime{
		Opener: cat.opener,
		Env: &op.Env{
			Alloc: mem.Allocator(pool), Memory: mem, Sorts: &stats.Sorts,
			Eval: &expr.Env{Now: cat.now(), Stop: ctx.Done()},
		},
		SplitBytes: s.engine.cfg.SplitBytes,
		Measure:    measure,
		Text:       s.text, MemoryLimit: s.memoryLimit(), LowPriority: s.settings["priority"] == setting.LowPriority,
		Validate: cat.opener.Seen.Unvalidated(),
		OnWaiting: func(waits bool) {
			stats.Waiting.Store(waits)
			limit.setWaiting(waits)
			planning.setWaiting(waits)
		},
	}
	if here == nil {
		rt.RowLimit = s.rowLimit() // the row limit does not apply to files
	}
	var rows int64
	rt.Result = func(ctx context.Context, cols []arrow.Array, n int) (op.Flow, error) {
		if here != nil {
			return op.More, here.write(cols, n)
		}
		rows += int64(n)
		if out == nil {
			return op.More, nil
		}
		err := out.Write(cols, n)
		if errors.Is(err, connect.ErrEnough) {
			return op.Enough, nil
		}
		return op.More, err
	}
	done := startProgress(h, &Progress{begin: begin, stats: stats, mem: mem})
	o.report, err = s.engine.cfg.Run(ctx, g, rt, stats)
	done()
	if err == nil { // after a failure, the reported files may never become visible
		o.written = stats.WrittenFiles()
	}
	if here != nil {
		if err = here.commitOrAbort(err, g.Targets()); err == nil {
			o.written = append(o.written, task.WrittenFile{Path: here.path, Rows: here.rows})
		}
	}
	if err != nil {
		err = errors.Join(err, cat.opener.Abort())
	}
	s.logFailure(err)
	o.skipped, o.nulled = stats.Skipped.Load(), stats.Nulled.Load()
	for _, w := range o.written {
		rows += w.Rows
	}
	o.Summary = Summary{
		Elapsed: time.Since(begin), BytesRead: stats.Bytes.Load(), RowsRead: stats.Rows.Load(),
		RowsOut: rows, PeakMemory: mem.Peak(), Spilled: mem.Spilled(), GroupsPruned: stats.Pruned.Load(),
	}
	return o, err
}

// boundedScans returns the scans of a graph, with pointers to their options.
func boundedScans(g *dag.Graph) (list []connector.BoundedScan) {
	for _, stage := range g.Stages {
		if s, ok := stage.Ops[0].Spec.(*dag.Scan); ok {
			list = append(list, connector.BoundedScan{Path: s.Path, Options: &s.Options})
		}
	}
	return list
}

// logFailure logs the stack trace of an internal error, which is not shown to the user.
func (s *Session) logFailure(err error) {
	var internal *task.InternalError
	if errors.As(err, &internal) {
		s.engine.cfg.Log.Error("internal error", zap.String("reason", internal.Reason),
			zap.String("stack", internal.Stack))
	}
}
