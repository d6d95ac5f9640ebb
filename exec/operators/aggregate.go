package operators

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/aggregates"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// Aggregate groups rows by key and computes aggregates. It performs either a complete aggregation
// or one step (partial, combine or final) of a multi-step aggregation. Groups are emitted in order
// of first appearance. When there is no memory for more groups, the rows of new groups are spilled
// to disk. If the groups in the table keep growing, they are spilled too.
type Aggregate struct {
	spec    *dag.Aggregate
	env     *op.Env
	keys    evaluators
	calls   []*aggregateState
	inputs  sharedInputs
	table   *hashtable.Table
	groups  []uint32
	account *op.Account
	rest    *rowstore.Partitions // spilled rows whose groups are not in the table; may be nil
	evicted *evictedGroups       // groups evicted from the table to disk, or nil
	frozen  int64                // bytes held when the table stopped accepting new groups
	level   int                  // recursion depth of spilling
	rows    int                  // partial step: rows seen since the last flush
	passed  int                  // partial step: rows still to pass through ungrouped, because most keys are unique
	isTried bool                 // partial step: the first trialRows rows have been seen
	// If the operator only counts rows, a batch may stand for more rows than would fit in memory.
	counts bool
}

// An aggregateState holds the accumulator and input evaluators of one aggregate call.
type aggregateState struct {
	call   *expr.AggCall
	at     []int // indexes of the call's arguments in sharedInputs
	filter *expr.Evaluator
	inputs evaluators // arguments that are evaluated after the filter; not shared
	acc    expr.Accumulator

	// buffers for the rows that pass the filter, and for their groups
	selected       []int32
	selectedGroups []uint32
}

// NewAggregate returns the operator that spec describes.
func NewAggregate(spec *dag.Aggregate) *Aggregate { return &Aggregate{spec: spec} }

// Open implements op.Operator.
func (a *Aggregate) Open(_ context.Context, env *op.Env) (err error) {
	a.env, a.account, a.counts = env, env.Memory.Account("aggregate"), a.spec.OnlyCountsRows()
	var keys []expr.Expr
	var keyTypes []types.Type
	for _, k := range a.spec.Keys {
		keys = append(keys, k.Expr)
		keyTypes = append(keyTypes, k.Type())
	}
	if a.keys, err = newEvaluators(keys, env); err != nil {
		return err
	}
	a.table = hashtable.New(env.Alloc, arrowTypes(keyTypes))
	for _, agg := range a.spec.Aggs {
		c := &aggregateState{call: agg.AggCall}
		a.calls = append(a.calls, c)
		if !a.spec.Mode.ReadsStates() && c.call.Filter == nil {
			c.at = a.inputs.add(c.call.Inputs())
		}
		if err := c.open(env, a.spec.Mode); err != nil {
			return err
		}
	}
	return a.inputs.open(env)
}

func (c *aggregateState) open(env *op.Env, mode dag.Mode) (err error) {
	if c.acc, err = expr.NewAccumulator(c.call, env.Alloc); err != nil {
		return err
	}
	if mode.ReadsStates() || c.call.Filter == nil {
		return nil
	}
	if c.inputs, err = newEvaluators(c.call.Inputs(), env); err == nil {
		c.filter, err = expr.NewEvaluator(c.call.Filter, env.Alloc, env.Eval)
	}
	return err
}

// Push implements op.Operator.
func (a *Aggregate) Push(ctx context.Context, _ int, b *op.Batch, out op.Output) (op.Flow, error) {
	if b.Len() == 0 {
		return op.More, nil
	}
	if a.counts {
		return op.More, a.countRows(b.Len())
	}
	keys, err := a.keys.eval(b)
	if err != nil {
		return op.Enough, err
	}
	a.groups = vec.Scratch(a.groups, b.Len())
	if a.passed > 0 {
		return a.emitRowsAsGroups(ctx, b, keys, out)
	}
	if a.evicted != nil {
		defer vec.ReleaseAll(keys)
		return op.More, a.rest.Add(b, keys, everyRow)
	}
	if err = a.table.Insert(keys, b.Len(), a.groups); err == nil && a.rest != nil {
		b, err = a.spillNewGroups(b, keys)
	}
	vec.ReleaseAll(keys)
	if err != nil || b.Len() == 0 {
		return op.More, err
	}
	if err := a.updateGroups(b); err != nil {
		return op.Enough, b.Locate(err)
	}
	if a.spec.Mode == dag.Partial {
		return op.More, a.flushIfDue(ctx, b.Len(), out)
	}
	return op.More, a.spillIfShort()
}

// countRows adds a row count to the only group in constant time, by merging it as a partial state.
func (a *Aggregate) countRows(rows int) error {
	group := []uint32{0}
	if err := a.table.Insert(nil, 1, group); err != nil {
		return err
	}
	n := vec.NewFixedBuilder[int64](a.env.Alloc, types.INT.Arrow(), 1)
	n.Values[0] = int64(rows)
	state := []arrow.Array{n.Finish()}
	defer vec.ReleaseAll(state)
	for _, c := range a.calls {
		c.acc.Resize(1)
		if err := c.acc.Merge(group, state); err != nil {
			return err
		}
	}
	return nil
}

// maxPartialGroups is the number of groups at which a partial aggregation flushes. More groups
// would not fit in a core's cache, and the final step merges them anyway.
const maxPartialGroups = 1 << 17

// groupBytes returns the memory used by the table and the accumulators.
func (a *Aggregate) groupBytes() int64 {
	n := a.table.Bytes()
	for _, c := range a.calls {
		n += c.acc.Bytes()
	}
	return n
}

// scratchBytes returns the additional memory needed to produce the results.
func (a *Aggregate) scratchBytes() (n int64) {
	for _, c := range a.calls {
		n += aggregates.ScratchBytes(c.acc)
	}
	return n
}

func (a *Aggregate) updateGroups(b *op.Batch) error {
	if !a.spec.Mode.ReadsStates() {
		return a.addRows(b, a.table.Len())
	}
	at := len(a.spec.Keys)
	for _, c := range a.calls {
		c.acc.Resize(a.table.Len())
		n := len(c.call.StateTypes())
		if err := a.mergeStates(c, b, at, n); err != nil {
			return err
		}
		at += n
	}
	return nil
}

// addRows adds rows to their groups. The groups argument is the total number of groups.
func (a *Aggregate) addRows(b *op.Batch, groups int) error {
	defer a.inputs.releaseBatch()
	if err := a.inputs.setBatch(b); err != nil {
		return err
	}
	for _, c := range a.calls {
		c.acc.Resize(groups)
		if err := c.update(b, a.groups, &a.inputs); err != nil {
			return err
		}
	}
	return nil
}

// mergeStates merges the states produced by an earlier step.
func (a *Aggregate) mergeStates(c *aggregateState, b *op.Batch, at, n int) error {
	columns := make([]int, n)
	for i := range columns {
		columns[i] = at + i
	}
	states, err := b.DenseColumns(a.env.Alloc, columns)
	if err != nil {
		return err
	}
	defer vec.ReleaseAll(states)
	return c.acc.Merge(a.groups, states)
}

// update adds rows to the accumulator. With a FILTER, the arguments are evaluated only for the rows
// that pass.
func (c *aggregateState) update(b *op.Batch, groups []uint32, inputs *sharedInputs) error {
	if c.filter == nil {
		args, err := inputs.columns(c.at)
		if err != nil {
			return err
		}
		return c.acc.Update(groups, args)
	}
	c.selected = vec.Scratch(c.selected, b.Len())
	sel, err := c.filter.Filter(b.Input(), b.Sel, c.selected[:0])
	if err != nil || len(sel) == 0 {
		return err
	}
	if len(sel) == b.Len() {
		sel = b.Sel
	} else {
		c.selectedGroups = groupsOfRows(vec.Scratch(c.selectedGroups, len(sel))[:len(sel)], groups, b.Sel, sel)
		groups = c.selectedGroups
	}
	args := make([]arrow.Array, 0, len(c.inputs))
	defer func() { vec.ReleaseAll(args) }()
	for _, ev := range c.inputs {
		col, err := ev.Eval(b.Input(), sel)
		if err != nil {
			return err
		}
		args = append(args, col)
	}
	return c.acc.Update(groups, args)
}

// groupsOfRows stores the group of each row of sel in the out slice. The slice named "all" is a
// superset of sel, and groups[i] is the group of row all[i]. If that slice is nil, it stands for
// every row.
func groupsOfRows(out, groups []uint32, all, sel []int32) []uint32 {
	if all == nil {
		for i, r := range sel {
			out[i] = groups[r]
		}
		return out
	}
	at := 0
	for i, r := range sel {
		for all[at] != r {
			at++
		}
		out[i] = groups[at]
	}
	return out
}

// Finish implements op.Operator.
func (a *Aggregate) Finish(ctx context.Context, _ int, out op.Output) error {
	if len(a.spec.Keys) == 0 && a.table.Len() == 0 {
		// Without keys there is always one group, even if there are no rows.
		if err := a.table.Insert(nil, 1, make([]uint32, 1)); err != nil {
			return err
		}
		for _, c := range a.calls {
			c.acc.Resize(1)
		}
	}
	if err := a.flush(ctx, out); err != nil || a.rest == nil {
		return err
	}
	return a.aggregateSpilled(ctx, out)
}

// flush emits all groups and clears the table.
func (a *Aggregate) flush(ctx context.Context, out op.Output) error {
	n := a.table.Len()
	if n == 0 {
		return nil
	}
	_ = a.account.Set(a.groupBytes()) // release the scratch memory; it is reserved again when the results are built
	if err := a.table.PrepareKeys(); err != nil {
		return err
	}
	if a.spec.Mode != dag.Partial {
		a.table.ReleaseSlots()
	}
	values, err := a.aggregateColumns()
	if err != nil {
		return err
	}
	defer vec.ReleaseAll(values)
	if a.spec.Mode == dag.Partial {
		defer a.table.Reset()
	} else {
		defer a.table.Release()
	}
	return a.emitInBatches(ctx, n, out, func(from, to int) []arrow.Array {
		return append(a.table.Keys(from, to), slicesOf(values, from, to)...)
	})
}

// aggregateColumns returns the states or results of the aggregates for all groups. It resets each
// accumulator as soon as it has been read, which lowers the peak memory usage.
func (a *Aggregate) aggregateColumns() (cols []arrow.Array, err error) {
	for _, c := range a.calls {
		var more []arrow.Array
		if a.spec.Mode.GivesStates() {
			more, err = c.acc.State()
		} else {
			var v arrow.Array
			if v, err = c.acc.Result(); err == nil {
				more = []arrow.Array{v}
			}
		}
		if cols = append(cols, more...); err == nil {
			c.acc.Release()
			c.acc, err = expr.NewAccumulator(c.call, a.env.Alloc)
		}
		if err != nil {
			vec.ReleaseAll(cols)
			return nil, err
		}
	}
	return cols, nil
}

// emitInBatches pushes n rows in batches, calling the part function to get each batch's columns.
func (a *Aggregate) emitInBatches(
	ctx context.Context, n int, out op.Output, part func(from, to int) []arrow.Array,
) error {
	for from := 0; from < n; from += a.env.BatchRows() {
		to := min(from+a.env.BatchRows(), n)
		b := &op.Batch{Rows: to - from, Split: -1, Cols: part(from, to)}
		flow, err := out.Push(ctx, b)
		b.Release()
		if err != nil || flow == op.Enough {
			return err
		}
	}
	return nil
}

func slicesOf(cols []arrow.Array, from, to int) []arrow.Array {
	out := make([]arrow.Array, len(cols))
	for i, c := range cols {
		out[i] = array.NewSlice(c, int64(from), int64(to))
	}
	return out
}

// Close implements op.Operator.
func (a *Aggregate) Close() error {
	a.keys.close()
	a.inputs.close()
	for _, c := range a.calls {
		c.inputs.close()
		if c.filter != nil {
			c.filter.Close()
			c.filter = nil
		}
		if c.acc != nil {
			c.acc.Release()
			c.acc = nil
		}
	}
	if a.table != nil {
		a.table.Release()
	}
	a.account.Close()
	err := a.rest.Close()
	a.rest = nil
	return err
}

func arrowTypes(ts []types.Type) []arrow.DataType {
	out := make([]arrow.DataType, len(ts))
	for i, t := range ts {
		out[i] = t.Arrow()
	}
	return out
}
