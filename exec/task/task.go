package task

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators"
	"github.com/rainsql/rainsql/exec/operators/join"
	"github.com/rainsql/rainsql/exec/operators/match"
	"github.com/rainsql/rainsql/exec/operators/stateful"
	"github.com/rainsql/rainsql/exec/operators/window"
	"github.com/rainsql/rainsql/exec/turns"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/dag"
)

// An opNode is an operator or leaf in a task's operator tree.
type opNode struct {
	op        op.Operator // nil for a leaf
	leaf      leaf
	queue     *splitQueue  // non-nil for a scan leaf
	to        *opNode      // the downstream node; nil for the root
	input     int          // which input of the downstream node this node feeds
	inputs    int          // number of inputs
	open      int          // number of unfinished inputs
	closed    bool         // all inputs have finished
	sated     bool         // the operator returned Enough for its only input
	send      *taskOutputs // the task's outputs, to which the root node sends its rows
	meter     *Meter       // nil if measurement is disabled
	clock     *stepClock   // the task's clock, shared by its nodes
	turn      *turns.Turn  // the CPU scheduling state, shared by the task's nodes
	batchRows int          // rows in a full output batch
	stateful  bool         // the operator needs all of its input, even if its output is not wanted
	last      bool         // the node writes to a file or to the caller
}

// Push implements op.Output. It passes a batch to the next operator, or to the task's outputs.
func (n *opNode) Push(ctx context.Context, b *op.Batch) (flow op.Flow, err error) {
	n.meter.countBatch(b)
	if n.to != nil {
		return n.to.pushInto(ctx, n.input, b)
	}
	return n.send.push(ctx, b)
}

// pushInto pushes a batch into the node's operator.
func (n *opNode) pushInto(ctx context.Context, input int, b *op.Batch) (flow op.Flow, err error) {
	if n.closed || n.sated {
		return op.Enough, nil
	}
	if n.batchRows < vec.MaxBatchRows && b.Len() > n.batchRows {
		return n.pushSlices(ctx, input, b)
	}
	n.turn.Yield(ctx)
	if n.last {
		n.send.count.out.Add(int64(b.Len()))
	}
	if n.meter != nil {
		n.meter.Read.Add(int64(b.Len()))
		if n.last {
			n.meter.countBatch(b)
		}
	}
	err = n.clock.measure(n.meter, func() error {
		flow, err = n.op.Push(ctx, input, b, n)
		return err
	})
	n.sated = n.sated || flow == op.Enough && n.inputs < 2
	return flow, err
}

// pushSlices pushes a batch in smaller slices. It is used for operators that make rows much wider.
func (n *opNode) pushSlices(ctx context.Context, input int, b *op.Batch) (flow op.Flow, err error) {
	for from := 0; from < b.Len() && flow == op.More && err == nil; from += n.batchRows {
		flow, err = n.pushInto(ctx, input, b.Slice(from, min(from+n.batchRows, b.Len())))
	}
	return flow, err
}

// isUnwanted reports whether a leaf's rows are no longer needed, for example because earlier leaves
// have satisfied a LIMIT.
func (n *opNode) isUnwanted() bool {
	for at := n.to; at != nil && !at.stateful; at = at.to {
		if at.sated {
			return true
		}
	}
	return false
}

// finishInput signals the end of one of the node's inputs. After the last input, it also finishes
// the downstream node.
func (n *opNode) finishInput(ctx context.Context, input int) error {
	if n.op != nil {
		if err := n.clock.measure(n.meter, func() error { return n.op.Finish(ctx, input, n) }); err != nil {
			return err
		}
	}
	n.open--
	if n.open > 0 {
		return nil
	}
	n.closed = true
	if n.to != nil {
		return n.to.finishInput(ctx, n.input)
	}
	n.send.close()
	return nil
}

// A task runs the operators of a stage over one partition of the stage's input.
type task struct {
	stage  *dag.Stage
	index  int
	nodes  []*opNode
	leaves []*opNode
	out    *taskOutputs
	clock  *stepClock
	count  *taskCounter
}

// buildTask creates a task and its operators from the specs of a stage. If the replay leaf is not
// nil, the task reads from that leaf instead of its scan, and its output is discarded.
func (r *execution) buildTask(ctx context.Context, st *dag.Stage, index int, replay leaf) (*task, error) {
	t := &task{stage: st, index: index, clock: &stepClock{}, count: &taskCounter{}}
	t.out = &taskOutputs{meters: r.meters.edgeMeters(st.ID), clock: t.clock, count: t.count}
	for _, e := range st.Outputs {
		if replay == nil {
			t.out.to = append(t.out.to, r.edges[e.ID].Sender(index))
		}
	}
	for i, spec := range st.Ops {
		n := &opNode{
			inputs: len(spec.Inputs), open: max(1, len(spec.Inputs)), send: t.out, meter: r.meters.opMeter(st.ID, i),
			clock: t.clock,
		}
		n.batchRows = vec.RowsPerBatch(r.widths[st.ID][i])
		t.nodes = append(t.nodes, n)
		for k, in := range spec.Inputs {
			t.nodes[in].to, t.nodes[in].input = n, k
		}
		err := r.buildOperator(ctx, n, st, i, index, replay)
		if n.leaf != nil {
			t.leaves = append(t.leaves, n)
		}
		if err != nil {
			return t, err
		}
	}
	return t, nil
}

func (r *execution) buildOperator(ctx context.Context, n *opNode, st *dag.Stage, at, index int, replay leaf) error {
	switch s := st.Ops[at].Spec.(type) {
	case *dag.Scan:
		n.queue, n.leaf = r.queues[st.ID][at], replay
		if replay == nil {
			reader := newAsyncLeaf(r.env.Turns.With(ctx),
				withMeter(&scanLeaf{queue: n.queue, stats: r.stats, count: n.send.count}, n.meter))
			if n.leaf = reader; !r.awaitsKeys[operatorID{st.ID, at}] {
				reader.start()
			}
		}
		if s.Filter != nil {
			n.op = operators.NewFilter(s.Filter.Expr)
		}
	case *dag.Range:
		n.leaf = withMeter(&rangeLeaf{
			at: s.From, to: s.To, step: s.Step, closed: s.Closed, columns: s.Columns, mem: r.env.Alloc, stats: r.stats,
		}, n.meter)
	case *dag.Nexmark:
		n.leaf = withMeter(&nexmarkLeaf{
			spec: s, block: index, step: st.Tasks, mem: r.env.Alloc, stats: r.stats,
		}, n.meter)
	case *dag.Listing:
		n.leaf = &listingLeaf{spec: s, batchRows: n.batchRows, mem: r.env.Alloc}
	case *dag.Values:
		n.leaf = &valuesLeaf{rows: s.Rows, batchRows: n.batchRows, types: s.Types, mem: r.env.Alloc}
	case *dag.Receive:
		if replay != nil { // rows received over an edge cannot be replayed
			n.leaf = &valuesLeaf{}
			break
		}
		n.leaf = withMeter(&receiveLeaf{from: r.edges[s.Edge].Receiver(index)}, n.meter)
	case *dag.ViewScan:
		rows, err := r.newViewLeaf(ctx, s)
		if err != nil {
			return err
		}
		n.leaf = withMeter(rows, n.meter)
	case *dag.Stateful:
		var err error
		n.op, err = r.newStateful(ctx, st, s, index)
		n.stateful = true
		return err
	case *dag.Chunked:
		n.op = stateful.NewChunked(s, newPlainOperator)
	case *dag.Number:
		n.op = operators.NewNumber(s.Epoch, index, s.BySplit)
	case *dag.Sort:
		n.op = r.newSort(st, at, s)
	case *dag.TopK:
		n.op = operators.NewTopK(s.Keys, s.Count, r.bounds[operatorID{st.ID, at}])
	case *dag.Window:
		n.op = r.newWindow(st, at, s)
	case *dag.Join:
		n.op = r.newJoin(st, at, s, replay != nil)
	case *dag.Exec:
		n.op = operators.NewExec(s, r.rt.Opener.StartProgram)
	case *dag.Sink:
		if n.last = true; replay != nil {
			n.op = newDryRunSink(s)
			break
		}
		n.op = r.newSink(ctx, st, s, index)
	case *dag.Result:
		n.op, n.last = operators.NewResultSink(s.Columns, withRowLimit(r.rt.Result, r.rt.RowLimit)), true
	default:
		if n.op = newPlainOperator(s); n.op == nil {
			return errkind.Internal.Errorf("internal: no operator for %T", s)
		}
	}
	return nil
}

// newPlainOperator creates an operator that needs nothing but its spec. It returns nil for other
// operators.
func newPlainOperator(spec dag.Spec) op.Operator {
	switch s := spec.(type) {
	case *dag.Filter:
		return operators.NewFilter(s.Cond.Expr)
	case *dag.Assert:
		return operators.NewAssert(s)
	case *dag.Project:
		return operators.NewProject(expressionsOf(s.Exprs))
	case *dag.Aggregate:
		return operators.NewAggregate(s)
	case *dag.Distinct:
		return operators.NewLimitBy(s.Keys, max(1, s.Most), s.Skip) // s.Most is 0 for DISTINCT ON
	case *dag.Position:
		return operators.NewPosition()
	case *dag.Window:
		return window.New(s)
	case *dag.Match:
		return match.New(s)
	case *dag.Limit:
		return operators.NewLimit(s.Count, s.Offset)
	case *dag.Union:
		return operators.NewUnion()
	case *dag.SetOp:
		return operators.NewSetOp(s.Except, s.All)
	case *dag.Join:
		return join.New(s, false)
	case *dag.Unnest:
		return operators.NewUnnest(s.List.Expr, s.Columns)
	case *dag.Discard:
		return operators.Discard{}
	}
	return nil
}

func expressionsOf(list []dag.Expr) []expr.Expr {
	out := make([]expr.Expr, len(list))
	for i, e := range list {
		out[i] = e.Expr
	}
	return out
}

// run runs the task to completion.
func (t *task) run(ctx context.Context, env *op.Env) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = PanicError(r)
		}
		if errors.Is(err, errEnoughRows) { // not a failure: the task's rows are no longer needed
			err = nil
		}
		t.count.end(err)
	}()
	ctx = t.count.begin(env.Turns.With(ctx))
	turn := turns.Of(ctx)
	defer turn.Release()
	if t.out.meters != nil {
		ctx = t.clock.With(ctx)
	}
	for _, n := range t.nodes {
		n.turn = turn
		if n.op != nil {
			if err := n.op.Open(ctx, env.WithBatchRows(n.batchRows)); err != nil {
				return err
			}
		}
	}
	for _, group := range t.leafGroups() {
		if !slices.ContainsFunc(group, func(n *opNode) bool { return !n.isUnwanted() }) {
			if err := t.finishLeaves(ctx, group); err != nil {
				return err
			}
			continue
		}
		if err := t.readGroup(ctx, group); err != nil {
			return err
		}
	}
	return nil
}

// isFinal reports whether the query must wait for the task to finish.
func (t *task) isFinal() bool { return isFinalStage(t.stage) }

// isFinalStage reports whether a stage writes a file, returns the result, updates state, or has an
// ASSERT that must see all rows.
func isFinalStage(st *dag.Stage) bool {
	return len(st.Outputs) == 0 || slices.ContainsFunc(st.Ops, func(o dag.Op) bool {
		switch o.Spec.(type) {
		case *dag.Assert, *dag.Stateful:
			return true
		}
		return false
	})
}

// leafGroups returns the leaves in the order in which they must be read. The leaves in one group
// are read concurrently.
func (t *task) leafGroups() [][]*opNode { return t.appendLeafGroups(nil, len(t.nodes)-1) }

func (t *task) appendLeafGroups(groups [][]*opNode, at int) [][]*opNode {
	inputs := t.stage.Ops[at].Inputs
	if len(inputs) == 0 {
		return append(groups, []*opNode{t.nodes[at]})
	}
	if order := t.stage.Ops[at].InputOrder(); order != nil {
		for _, in := range order {
			groups = t.appendLeafGroups(groups, inputs[in])
		}
		return groups
	}
	// Read each input's prerequisites first, and then the last group of every input concurrently.
	var together []*opNode
	for _, in := range inputs {
		groups = t.appendLeafGroups(groups, in)
		last := len(groups) - 1
		groups, together = groups[:last], append(together, groups[last]...)
	}
	return append(groups, together)
}

// readGroup reads a group of leaves to the end.
func (t *task) readGroup(ctx context.Context, group []*opNode) error {
	if len(group) == 1 {
		return t.readLeaf(ctx, group[0])
	}
	return t.readLeavesTogether(ctx, group)
}

func (t *task) readLeaf(ctx context.Context, n *opNode) error {
	for {
		m, err := n.leaf.next(ctx)
		if m.Err == nil && errors.Is(err, io.EOF) {
			return n.finishInput(ctx, 0)
		}
		if err != nil {
			return t.sendError(ctx, t.asRowError(ctx, n, m.Split, err))
		}
		enough, err := t.pushMessage(ctx, n, m)
		if err != nil {
			return t.sendError(ctx, t.asRowError(ctx, n, m.Split, err))
		}
		if enough {
			if err := n.leaf.close(); err != nil {
				return err
			}
			return n.finishInput(ctx, 0)
		}
	}
}

// pushMessage pushes one message into the operators downstream of a leaf.
func (t *task) pushMessage(ctx context.Context, n *opNode, m exchange.Message) (enough bool, err error) {
	if m.Batch == nil {
		if n.queue != nil && !m.Begins {
			n.queue.assigner.End(m.Split)
		}
		root := t.nodes[len(t.nodes)-1]
		if s, ok := root.op.(*operators.JointTargetSink); ok && !m.Begins {
			return false, root.clock.measure(root.meter, func() error { return s.EndSplit(m.Split) })
		}
		return false, t.out.sendSplitMark(ctx, m)
	}
	defer m.Batch.Release()
	t.count.in.Add(int64(m.Batch.Len()))
	var flow op.Flow
	if n.op != nil { // the leaf is a scan with an attached filter
		flow, err = n.pushInto(ctx, 0, m.Batch)
	} else {
		flow, err = n.Push(ctx, m.Batch)
	}
	return flow == op.Enough, err
}

// readLeavesTogether reads several leaves concurrently, merging their messages through one channel.
func (t *task) readLeavesTogether(ctx context.Context, group []*opNode) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	type from struct {
		n *opNode
		m exchange.Message
		e error
	}
	ch := make(chan from)
	done := make(chan struct{})
	pumps := 0
	uncounted := exchange.CountWaits(turns.Without(ctx), nil) // count only the task's waits, not those of each leaf
	counted := ctx
	for _, n := range group {
		if n.queue != nil {
			counted = uncounted // time spent waiting for a scan counts as work or I/O, not as an exchange wait
		}
		pumps++
		go func() {
			defer func() { done <- struct{}{} }()
			for {
				m, err := recoverPanic(uncounted, n.leaf.next)
				select {
				case ch <- from{n, m, err}:
				case <-ctx.Done():
					if m.Batch != nil {
						m.Batch.Release()
					}
					return
				}
				if err != nil {
					return
				}
			}
		}()
	}
	err := func() error {
		for left := len(group); left > 0; {
			turns.Of(ctx).Release()
			waited := exchange.StartWaitTimer(counted)
			select {
			case f := <-ch:
				waited()
				turns.Of(ctx).Resume()
				switch {
				case errors.Is(f.e, io.EOF):
					left--
					if err := f.n.finishInput(ctx, 0); err != nil {
						return err
					}
				case f.e != nil:
					return f.e
				default:
					enough, err := t.pushMessage(ctx, f.n, f.m)
					if err != nil {
						return err
					}
					if enough { // all leaves feed the same operator, so stop them all
						return t.finishLeaves(ctx, group)
					}
				}
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
		return nil
	}()
	cancel(errors.New("the task has ended"))
	for range pumps {
		<-done
	}
	return err
}

func (t *task) finishLeaves(ctx context.Context, group []*opNode) error {
	for _, n := range group {
		if !n.closed {
			if err := n.finishInput(ctx, 0); err != nil {
				return err
			}
		}
	}
	return nil
}

// closeEdges signals to upstream tasks that no more rows are wanted, and to downstream tasks that
// no more rows will come. It is idempotent.
func (t *task) closeEdges() error {
	t.out.close()
	var errs []error
	for _, n := range t.leaves {
		errs = append(errs, n.leaf.close())
	}
	return errors.Join(errs...)
}

// close frees everything the task holds. It may be called after any error.
func (t *task) close() error {
	errs := []error{t.closeEdges()}
	for _, n := range t.nodes {
		if n.op != nil {
			errs = append(errs, n.op.Close())
		}
	}
	return errors.Join(errs...)
}
