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

// Part selects the tasks of a graph that run in this process, and the way from these to the
// others. The zero value is a graph that runs here as a whole. The tasks of a
// forward edge are in one part.
type Part struct {
	// LocalTasks reports whether a task of a stage runs in this process; nil: all do.
	LocalTasks func(stage, task int) bool
	// RemoteOutput gives the way of a producer here to a consumer elsewhere; see exchange.RemoteEdges.
	RemoteOutput func(edge, producer, consumer int) exchange.RemoteOutput
	// Splits returns the Splits that hands out those of a scan, operator op of a stage. Every part finds the same splits in the same
	// source. If their readers need the counts of the splits before theirs, and it implements connect.Counts, too, the readers of all
	// parts share their counts through it. nil: this part hands them out.
	Splits func(stage, op int, splits []connect.Split, counted bool) Splits
	// Failed is called with the first error of Run, or the end of its context, before the task that finds it lets go of its neighbours: the ways to other
	// parts must not pass that on as the end of the task's rows. It must not wait, nor end the context of Run, which may go on to find a better
	// error. It may be nil.
	Failed func(error)
}

func (p Part) isLocal(stage, task int) bool { return p.LocalTasks == nil || p.LocalTasks(stage, task) }

// localTasks tells which tasks of a stage are here; nil: all.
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

// hasLocalTask tells whether a task of a stage is here.
func (p Part) hasLocalTask(st *dag.Stage) bool {
	for i := range st.Tasks {
		if p.isLocal(st.ID, i) {
			return true
		}
	}
	return false
}

// Running is a part of a graph that runs, or is about to. Its methods are called by one goroutine, but Inlet.
type Running struct {
	r   *execution
	err error // of Close
	end sync.Once
}

// Start opens the sources of a part and makes its tasks and links: from then on other parts may send to it. Close must follow, also
// after an error, unless nothing is returned with it. ctx lasts until Close: the files that Start opens are read and written with it.
func Start(ctx context.Context, g *dag.Graph, part Part, rt *Runtime, stats *Stats) (*Running, error) {
	widths, err := g.CheckWidths()
	if err != nil {
		return nil, err
	}
	r := &execution{
		rt: rt, part: part, graph: g, widths: widths, env: rt.Env, stats: stats,
		edges: map[int]*exchange.Edge{}, joints: map[int]*jointTarget{}, builds: map[operatorID]*join.SharedBuild{},
		bounds: map[operatorID]*connect.Bound{}, keys: map[operatorID][]*join.KeyBounds{},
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

// Report returns the measurements; nil unless the runtime asks for them.
func (p *Running) Report() *Report { return p.r.meters }

// Inlet returns the Inlet of an edge for a producer elsewhere and a consumer here; see exchange.Edge. nil: there is none.
func (p *Running) Inlet(edge, producer, consumer int, taken func()) *exchange.Inlet {
	if e := p.r.edges[edge]; e != nil {
		return e.Inlet(producer, consumer, taken)
	}
	return nil
}

// Credit is how many messages a producer elsewhere may have on their way over an edge; 0 over one that does not come here.
func (p *Running) Credit(edge int) int {
	if e := p.r.edges[edge]; e != nil {
		return e.Credit()
	}
	return 0
}

// Run runs the tasks that are here to their ends. The first error, or the end of ctx, stops them all.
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
					err = context.Cause(outer) // and not an error that it caused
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
	if env.Eval != nil { // a function may be busy with one row for long after another task has failed, or when the row is not wanted any more
		eval := *env.Eval
		eval.Stop = ctx.Done()
		env.Eval = &eval
	}
	var wg sync.WaitGroup
	var final atomic.Int64 // final tasks that are not through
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
			fail(t.stopNeighbours())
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

// errEnoughRows stops tasks whose rows are not wanted any more: a task that drops all that it reads, as a filter may, would never find out.
var errEnoughRows = errors.New("all rows that were wanted are there")

// finalTaskCount is how many tasks are final, all of them here; -1 where some are elsewhere.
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

// Commit makes the effects of all tasks visible, now that none of them, here or elsewhere, can fail any more.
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
	if err := r.rt.Opener.Commit(ctx); err != nil {
		return err
	}
	for _, s := range r.sinks {
		r.stats.addFile(WrittenFile{Path: s.path, Rows: s.op.Rows()})
	}
	return nil
}

// Close frees everything. Writes that were not committed are undone. No Inlet may be used any more. It is idempotent.
func (p *Running) Close() error {
	p.end.Do(func() {
		var errs []error
		for _, t := range p.r.tasks {
			errs = append(errs, t.close())
		}
		errs = append(errs, p.r.abortJoints())
		for _, e := range p.r.edges {
			e.ReleaseUntaken()
		}
		p.err = errors.Join(append(errs, p.r.closeQueues())...)
	})
	return p.err
}

// prepare makes links and opens sources.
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
				q.scan.Count = len(s.Columns) == 0 && s.Filter == nil && isOnlyCounted(st, i)
				queues[i] = q
				if r.part.isLocal(st.ID, 0) { // one of the parts counts what all of them find
					r.stats.addExpectedBytes(q.splits)
				}
			}
		}
	}
	return nil
}

// isOnlyCounted reports whether the rows of an operator go to aggregates that count them, and nowhere else.
func isOnlyCounted(st *dag.Stage, at int) bool {
	for _, o := range st.Ops {
		if slices.Contains(o.Inputs, at) {
			a, ok := o.Spec.(*dag.Aggregate)
			return ok && a.OnlyCountsRows()
		}
	}
	return false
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
