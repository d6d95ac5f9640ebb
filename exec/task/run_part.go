package task

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators/join"
	"github.com/rainsql/rainsql/planner/dag"
)

// A Part selects the tasks of a graph that run in this process and connects them to the remote
// tasks. The zero value runs the whole graph locally. The two tasks connected by a forward edge are
// always in the same part.
type Part struct {
	// LocalTasks reports whether a task runs in this process. If it is nil, all tasks do.
	LocalTasks func(stage, task int) bool
	// RemoteOutput returns the connection from a local producer to a remote consumer. See
	// exchange.RemoteEdges.
	RemoteOutput func(edge, producer, consumer int) exchange.RemoteOutput
	// Splits returns the split assigner for a scan, which is identified by its stage and operator
	// index. Every part computes the same splits for the same source. Some readers need the row
	// counts of earlier splits. If the assigner also implements connect.Counts, the readers in all
	// parts use it to share those counts. If Splits is nil, this part assigns the splits itself.
	Splits func(stage, op int, splits []connect.Split, counted bool) Splits
	// Failed is called with Run's first error or cancellation cause, before the failing task closes
	// its edges. This keeps the connections to other parts from reporting a normal end of rows.
	// Failed must not block, and must not cancel the context of Run, which may still be searching
	// for a more accurate error. It may be nil.
	Failed func(error)
}

func (p Part) isLocal(stage, task int) bool { return p.LocalTasks == nil || p.LocalTasks(stage, task) }

// localTasks reports for each task of a stage whether it is local. It returns nil if all tasks are
// local.
func (p Part) localTasks(st *dag.Stage) []bool {
	if p.LocalTasks == nil {
		return nil
	}
	list := make([]bool, st.Tasks)
	for i := range list {
		list[i] = p.LocalTasks(st.ID, i)
	}
	return list
}

// hasLocalTask reports whether any task of a stage is local.
func (p Part) hasLocalTask(st *dag.Stage) bool {
	for i := range st.Tasks {
		if p.isLocal(st.ID, i) {
			return true
		}
	}
	return false
}

// Running is a started Part of a graph. Except for Inlet, its methods must be called from a single
// goroutine.
type Running struct {
	r   *execution
	err error // result of Close
	end sync.Once
}

// Start opens the sources of a part and creates its tasks and edges. Other parts may send to it
// once Start returns. If the result is not nil, the caller must call Close, even after an error.
// ctx must stay valid until Close, because it is used for reading and writing the files that Start
// opens.
func Start(ctx context.Context, g *dag.Graph, part Part, rt *Runtime, stats *Stats) (*Running, error) {
	widths, err := g.CheckWidths()
	if err != nil {
		return nil, err
	}
	r := &execution{
		rt: rt, part: part, graph: g, widths: widths, env: rt.Env, stats: stats,
		edges: map[int]*exchange.Edge{}, joints: map[int]*jointTarget{}, builds: map[operatorID]*join.SharedBuild{},
		bounds: map[operatorID]*connect.Bound{}, keys: map[operatorID][]*join.KeyBounds{},
		awaitsKeys: map[operatorID]bool{},
	}
	if rt.Measure {
		r.meters = NewReport(g)
	}
	err = r.prepare(ctx)
	if err == nil {
		err = r.buildTasks(ctx)
	}
	return &Running{r: r}, err
}

// Report returns the measurements, or nil unless Runtime.Measure is set.
func (p *Running) Report() *Report { return p.r.meters }

// Inlet returns an edge's Inlet for a remote producer and a local consumer, or nil if there is no
// such pair. See exchange.Edge.Inlet.
func (p *Running) Inlet(edge, producer, consumer int, taken func()) *exchange.Inlet {
	if e := p.r.edges[edge]; e != nil {
		return e.Inlet(producer, consumer, taken)
	}
	return nil
}

// Credit returns the number of messages that a remote producer may have in flight on an edge, or 0
// if the edge has no local tasks.
func (p *Running) Credit(edge int) int {
	if e := p.r.edges[edge]; e != nil {
		return e.Credit()
	}
	return 0
}

// Run runs the local tasks to completion. The first error, or the cancellation of the context,
// stops all of them.
func (p *Running) Run(outer context.Context) error {
	r := p.r
	ctx, cancel := context.WithCancelCause(outer)
	defer cancel(nil)
	var first error
	var once sync.Once
	var sated atomic.Bool
	fail := func(err error) {
		if err != nil && !sated.Load() {
			once.Do(func() {
				if outer.Err() != nil {
					err = context.Cause(outer) // report the cause rather than the errors that resulted from it
				}
				first = err
				if r.part.Failed != nil {
					r.part.Failed(err)
				}
				cancel(err)
			})
		}
	}
	env := *r.env
	if env.Eval != nil { // interrupt long-running functions when the tasks are stopped
		eval := *env.Eval
		eval.Stop = ctx.Done()
		env.Eval = &eval
	}
	var wg sync.WaitGroup
	var final atomic.Int64 // number of unfinished final tasks
	final.Store(r.finalTaskCount())
	for _, t := range r.tasks {
		wg.Go(func() {
			err := t.run(ctx, &env)
			if err == nil && t.isFinal() && final.Add(-1) == 0 && ctx.Err() == nil {
				sated.Store(true)
				cancel(errEnoughRows)
			}
			if !errors.Is(err, errSentToReceivers) {
				fail(err)
			}
			fail(t.closeEdges())
		})
	}
	wg.Wait()
	if first == nil && !sated.Load() {
		first = context.Cause(ctx)
	}
	if outer.Err() != nil {
		first = context.Cause(outer)
	}
	if fault := (*rowError)(nil); errors.As(first, &fault) && outer.Err() == nil {
		return r.firstRowError(outer, fault)
	}
	return first
}

// errEnoughRows stops the tasks whose rows are no longer needed. Enough alone is not sufficient,
// because a task whose filter drops every row would never receive it.
var errEnoughRows = errors.New("all requested rows were produced")

// finalTaskCount returns the number of final tasks, or -1 if any of them is remote.
func (r *execution) finalTaskCount() (n int64) {
	for _, st := range r.graph.Stages {
		for i := 0; isFinalStage(st) && i < st.Tasks; i++ {
			if !r.part.isLocal(st.ID, i) {
				return -1
			}
			n++
		}
	}
	return n
}

// Commit makes the effects of all tasks visible. It must be called only after all tasks, local and
// remote, have succeeded.
func (p *Running) Commit(ctx context.Context) error {
	r := p.r
	for _, t := range r.tasks {
		for _, n := range t.nodes {
			if c, ok := n.op.(op.Committer); ok {
				if err := c.Commit(); err != nil {
					return err
				}
			}
		}
	}
	if err := r.commitJoints(); err != nil {
		return err
	}
	if err := r.commitState(); err != nil {
		return err
	}
	if err := r.rt.Opener.Commit(ctx); err != nil {
		return err
	}
	for _, s := range r.sinks {
		r.stats.addFile(WrittenFile{Path: s.path, Rows: s.op.Rows()})
	}
	return nil
}

// Close frees all resources and discards uncommitted writes. Inlets must not be used afterward.
// Close is idempotent.
func (p *Running) Close() error {
	p.end.Do(func() {
		var errs []error
		for _, t := range p.r.tasks {
			errs = append(errs, t.close())
		}
		errs = append(errs, p.r.abortJoints(), p.r.closeState())
		for _, e := range p.r.edges {
			e.ReleaseUntaken()
		}
		p.err = errors.Join(append(errs, p.r.closeQueues())...)
	})
	return p.err
}

// prepare creates the edges and opens the sources.
func (r *execution) prepare(ctx context.Context) error {
	opener := &sharedOpener{Opener: r.rt.Opener, open: map[string]*sharedSource{}}
	for _, st := range r.graph.Stages {
		for _, e := range st.Outputs {
			to := r.graph.Stages[e.To]
			if !r.part.hasLocalTask(st) && !r.part.hasLocalTask(to) {
				continue
			}
			apart := exchange.RemoteEdges{Producers: r.part.localTasks(st), Consumers: r.part.localTasks(to)}
			if r.part.RemoteOutput != nil {
				apart.Output = func(producer, consumer int) exchange.RemoteOutput {
					return r.part.RemoteOutput(e.ID, producer, consumer)
				}
			}
			r.edges[e.ID] = exchange.New(e, st.Tasks, to.Tasks, apart, r.env.Alloc, r.env.Memory)
		}
		queues := map[int]*splitQueue{}
		r.queues = append(r.queues, queues)
		if !r.part.hasLocalTask(st) {
			continue
		}
		for i, o := range st.Ops {
			if s, ok := o.Spec.(*dag.Scan); ok {
				where, first := r.boundConditions(st, i, s)
				q, err := newSplitQueue(ctx, s, where, r.newSplits(st.ID, i), opener, r.rt.SplitBytes, r.env.Alloc)
				if err != nil {
					return err
				}
				if first != nil {
					q.setTopK(first, func(ctx context.Context) { r.findTopKBound(ctx, st, i, q) })
				}
				if a := aggregateAfter(st, i); a != nil && s.Filter == nil {
					q.scan.Count, q.scan.Extremes = len(s.Columns) == 0 && a.OnlyCountsRows(), a.OnlyNeedsExtremes()
				}
				queues[i] = q
				// All parts find the same splits, so only one part adds them to the statistics.
				if r.part.isLocal(st.ID, 0) {
					r.stats.addExpectedBytes(q.splits)
				}
			}
		}
	}
	return nil
}

// aggregateAfter returns the aggregate that directly receives an operator's rows, or nil.
func aggregateAfter(st *dag.Stage, at int) *dag.Aggregate {
	for _, o := range st.Ops {
		if slices.Contains(o.Inputs, at) {
			a, _ := o.Spec.(*dag.Aggregate)
			return a
		}
	}
	return nil
}

func (r *execution) newSplits(stage, op int) func([]connect.Split, bool) Splits {
	return func(splits []connect.Split, counted bool) Splits {
		if r.part.Splits != nil {
			if s := r.part.Splits(stage, op, splits, counted); s != nil {
				return s
			}
		}
		return NewSplits(len(splits))
	}
}

func (r *execution) buildTasks(ctx context.Context) error {
	for _, st := range r.graph.Stages {
		for i := range st.Tasks {
			if !r.part.isLocal(st.ID, i) {
				continue
			}
			t, err := r.buildTask(ctx, st, i, nil)
			r.tasks = append(r.tasks, t)
			if err != nil {
				return err
			}
		}
	}
	return nil
}
