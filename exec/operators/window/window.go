// Package window implements functions with OVER. The operator buffers the partitions of its task,
// sorts them once and finds each row's frame.
//
// The algorithm (aggregate.go) depends only on the function and the frame, so rounding does not
// depend on parallelism. It uses differences of running sums where they are exact, a queue for
// minimum and maximum, a Fenwick tree for quantiles, and otherwise a tree of merged states. The
// functions list, string_agg and mode, and DISTINCT aggregates over FLOAT, read every row of each
// sliding frame.
//
// Partitions are distributed by hash. Each row carries its position in the source, which orders
// peers and is used to merge the rows back together (planner/dag/build_window.go). Event-time
// windows are not operators. They are planned as arithmetic, UNNEST and, for sessions, window
// functions (planner/analyze/event_window.go).
package window

import (
	"context"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/internal/sorter"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/turns"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// Window buffers all input rows and then appends the results of the window functions to each row.
// Rows are emitted in input order, or in the order of their position column if there is one.
type Window struct {
	spec    *dag.Window
	env     *op.Env
	buffer  rowstore.Buffer
	spilled *spilledWindow // nil while all rows are in memory
	level   int            // recursion depth of spilling
	account *op.Account

	byHash bool      // see IsHashable
	only   *op.Batch // if byHash is set, the first batch, which is not copied unless another follows
}

// New returns the operator that spec describes.
func New(spec *dag.Window) *Window { return &Window{spec: spec, byHash: IsHashable(spec)} }

// Open implements op.Operator.
func (w *Window) Open(_ context.Context, env *op.Env) error {
	w.env, w.buffer, w.account = env, rowstore.NewBuffer(env.Alloc), env.Memory.Account("window")
	return nil
}

// Push implements op.Operator.
func (w *Window) Push(_ context.Context, _ int, b *op.Batch, _ op.Output) (op.Flow, error) {
	if b.Len() == 0 {
		return op.More, nil
	}
	if w.byHash && w.only == nil && w.buffer.Len() == 0 && w.spilled == nil && b.Sel == nil {
		w.only = b.Retain()
		return op.More, nil
	}
	if first := w.only; first != nil {
		w.only = nil
		defer first.Release()
		if err := w.buffer.Add(first); err != nil {
			return op.Enough, err
		}
	}
	if w.spilled != nil {
		dense, err := b.Compact(w.env.Alloc)
		if err != nil {
			return op.Enough, err
		}
		defer dense.Release()
		return op.More, w.spillRows(dense)
	}
	if err := w.buffer.Add(b); err != nil {
		return op.Enough, err
	}
	return op.More, w.spillIfShort()
}

// Buffer returns the rows that are in memory, for operators.KeepFirstRows.
func (w *Window) Buffer() *rowstore.Buffer { return &w.buffer }

// Finish implements op.Operator.
func (w *Window) Finish(ctx context.Context, _ int, out op.Output) error {
	defer func() { // free the rows before the next operator finishes
		w.buffer.Release()
		_ = w.account.Set(0) // shrinking cannot fail
	}()
	if w.spilled != nil {
		return w.finishSpilled(ctx, out)
	}
	if w.only != nil {
		return w.finishByHash(ctx, w.only.Cols, w.only.Rows, out)
	}
	if err := w.account.Set(w.memoryNeeded()); err != nil && w.buffer.Bytes() > rowstore.MinBytesBeforeSpill(w.env) {
		return err
	}
	cols, err := w.buffer.Merge()
	if err != nil || cols == nil {
		return err
	}
	_ = w.account.Set(w.buffer.Bytes() + int64(w.buffer.Len())*resultBytesPerRow) // shrinking cannot fail
	if w.byHash {
		return w.finishByHash(ctx, cols, w.buffer.Len(), out)
	}
	rows, err := newWindowRows(ctx, w, cols)
	if err != nil {
		return err
	}
	results := make([]arrow.Array, 0, len(w.spec.Items))
	defer func() { vec.ReleaseAll(results) }()
	for i := range w.spec.Items {
		col, err := rows.compute(&w.spec.Items[i])
		if err != nil {
			return err
		}
		results = append(results, col)
		if err := w.accountForResult(col); err != nil {
			return err
		}
	}
	rank := make([]int32, rows.n)
	for at, row := range rows.order {
		rank[row] = int32(at)
	}
	return w.emitResults(ctx, rows, results, rank, out)
}

// accountForResult charges a result column to the account. Exceeding the memory limit is not an
// error if the input is small.
func (w *Window) accountForResult(col arrow.Array) error {
	if err := w.account.Add(vec.Bytes(col)); err != nil && w.buffer.Bytes() > rowstore.MinBytesBeforeSpill(w.env) {
		return err
	}
	return nil
}

// emitResults pushes the rows together with their results. The rank slice maps each row to the
// index of its results.
func (w *Window) emitResults(
	ctx context.Context, rows *windowRows, results []arrow.Array, rank []int32, out op.Output,
) error {
	var order []int32
	if w.spec.Position != nil && !slices.IsSorted(vec.Values[int64](rows.cols[*w.spec.Position])) {
		var err error
		if order, err = sorter.Order(ctx, w.env.Sorts, rows.cols, rows.n,
			[]dag.SortKey{{Column: *w.spec.Position}}); err != nil {
			return err
		}
	}
	step := rowstore.RowsPerBatch(w.env, slices.Concat(rows.cols, results))
	at := make([]int32, 0, step)
	for from := 0; from < rows.n; from += step {
		to := min(from+step, rows.n)
		b := &op.Batch{Rows: to - from, Split: -1}
		at = at[:0]
		if order == nil {
			for _, c := range rows.cols {
				b.Cols = append(b.Cols, array.NewSlice(c, int64(from), int64(to)))
			}
			at = append(at, rank[from:to]...)
		} else {
			taken, err := (&op.Batch{Cols: rows.cols, Split: -1}).Take(w.env.Alloc, order[from:to])
			if err != nil {
				return err
			}
			b.Cols = taken.Cols
			for _, row := range order[from:to] {
				at = append(at, rank[row])
			}
		}
		flow, err := w.emitBatchWithResults(ctx, b, results, at, out)
		if err != nil || flow == op.Enough {
			return err
		}
	}
	return nil
}

// emitBatchWithResults appends the results to b, pushes it and releases it.
func (w *Window) emitBatchWithResults(
	ctx context.Context, b *op.Batch, results []arrow.Array, at []int32, out op.Output,
) (op.Flow, error) {
	defer b.Release()
	for _, r := range results {
		col, err := vec.Take(w.env.Alloc, r, at)
		if err != nil {
			return op.Enough, err
		}
		b.Cols = append(b.Cols, col)
	}
	turns.Of(ctx).Yield(ctx)
	if ctx.Err() != nil {
		return op.Enough, context.Cause(ctx)
	}
	return out.Push(ctx, b)
}

// Close implements op.Operator.
func (w *Window) Close() error {
	if w.only != nil {
		w.only.Release()
		w.only = nil
	}
	w.buffer.Release()
	w.account.Close()
	err := w.spilled.close()
	w.spilled = nil
	return err
}

// windowRows holds all rows of a task in window order: by partition, and then by the ORDER BY keys.
// All row indexes refer to window order, except for the values in the order slice.
type windowRows struct {
	ctx   context.Context
	w     *Window
	cols  []arrow.Array
	n     int
	order []int32 // row indexes into cols, in window order
	parts []int32 // start of each partition, followed by n
	peers []int32 // start of each group of rows with equal keys, followed by n
	part  []int32 // partition of each row
	peer  []int32 // peer group of each row; nil unless needsPeers holds for some function
	known map[string]*rowFrames
}

// newWindowRows groups the rows into partitions by hashing, and sorts each partition.
func newWindowRows(ctx context.Context, w *Window, cols []arrow.Array) (*windowRows, error) {
	r := &windowRows{ctx: ctx, w: w, cols: cols, n: w.buffer.Len(), known: map[string]*rowFrames{}}
	if err := r.groupByPartition(); err != nil {
		return nil, err
	}
	if keys := append(w.spec.Order[:len(w.spec.Order):len(w.spec.Order)], positionKey(w.spec)...); len(keys) > 0 {
		s := sorter.New(ctx, w.env.Sorts, cols, keys)
		for p := range len(r.parts) - 1 {
			turns.Of(ctx).Yield(ctx)
			if ctx.Err() != nil {
				return nil, context.Cause(ctx)
			}
			s.Sort(r.order[r.parts[p]:r.parts[p+1]])
		}
		if ctx.Err() != nil { // the last sort may have been interrupted
			return nil, context.Cause(ctx)
		}
	}
	if slices.ContainsFunc(w.spec.Items, needsPeers) {
		r.findPeers()
	}
	return r, nil
}

// needsPeers reports whether a function depends on which rows have equal ORDER BY keys.
func needsPeers(it dag.WindowItem) bool {
	return it.Fn != "row_number" && it.Fn != "ntile" && it.Fn != "lag" && it.Fn != "lead"
}

func (r *windowRows) findPeers() {
	peerCols, peerOrders := sorter.KeyColumns(r.cols, r.w.spec.Order)
	samePeer := vec.NewComparator(peerCols, peerCols, peerOrders)
	r.peer, r.peers = make([]int32, r.n), make([]int32, 0, r.n+1)
	for at, row := range r.order {
		if at == int(r.parts[r.part[at]]) || samePeer(int(r.order[at-1]), int(row)) != 0 {
			r.peers = append(r.peers, int32(at))
		}
		r.peer[at] = int32(len(r.peers) - 1)
	}
	r.peers = append(r.peers, int32(r.n))
}

// groupByPartition numbers the partitions in order of first appearance and groups their rows
// together.
func (r *windowRows) groupByPartition() error {
	groups, partitions, err := r.w.numberPartitions(r.cols, r.n)
	if err != nil {
		return err
	}
	r.parts = make([]int32, partitions+1)
	for _, g := range groups {
		r.parts[g+1]++
	}
	for g := range partitions {
		r.parts[g+1] += r.parts[g]
	}
	next := slices.Clone(r.parts)
	r.order = make([]int32, r.n)
	for row, g := range groups {
		r.order[next[g]] = int32(row)
		next[g]++
	}
	r.part = make([]int32, r.n)
	for p := range partitions {
		vec.Fill(r.part[r.parts[p]:r.parts[p+1]], int32(p))
	}
	return nil
}

// numberPartitions returns the partition of each of n rows, and the number of partitions.
func (w *Window) numberPartitions(cols []arrow.Array, n int) (groups []uint32, partitions int, err error) {
	table := hashtable.New(w.env.Alloc, nil)
	defer table.Release()
	groups = make([]uint32, n)
	keys := make([]arrow.Array, len(w.spec.Partition))
	// The table reserves a slot for every row of a batch, so it must not receive all rows at once.
	for from := 0; from < n && err == nil; from += vec.MaxBatchRows {
		to := min(from+vec.MaxBatchRows, n)
		for i, c := range w.spec.Partition {
			keys[i] = array.NewSlice(cols[c], int64(from), int64(to))
		}
		err = table.Insert(keys, to-from, groups[from:to])
		vec.ReleaseAll(keys)
	}
	return groups, table.Len(), err
}

func positionKey(spec *dag.Window) []dag.SortKey {
	if spec.Position == nil {
		return nil
	}
	return []dag.SortKey{{Column: *spec.Position}}
}

// eval evaluates an expression over all rows, in window order. The caller must release the result.
func (r *windowRows) eval(e expr.Expr) (arrow.Array, error) {
	ev, err := expr.NewEvaluator(e, r.w.env.Alloc, r.w.env.Eval)
	if err != nil {
		return nil, err
	}
	defer ev.Close()
	in := &op.Batch{Cols: r.cols, Rows: r.n, Split: -1}
	col, err := ev.Eval(in.Input(), nil)
	if err != nil {
		return nil, in.Locate(err)
	}
	defer col.Release()
	return vec.Take(r.w.env.Alloc, col, r.order)
}

// evalAll calls eval for each expression.
func (r *windowRows) evalAll(list []expr.Expr) ([]arrow.Array, error) {
	out := make([]arrow.Array, 0, len(list))
	for _, e := range list {
		col, err := r.eval(e)
		if err != nil {
			vec.ReleaseAll(out)
			return nil, err
		}
		out = append(out, col)
	}
	return out, nil
}

// checkStopped yields the CPU slot and checks for cancellation once every 65,536 iterations. The at
// argument is the iteration number.
func (r *windowRows) checkStopped(at int) error {
	if at&0xffff != 0 {
		return nil
	}
	turns.Of(r.ctx).Yield(r.ctx)
	if r.ctx.Err() != nil {
		return context.Cause(r.ctx)
	}
	return nil
}

// partitionBounds returns the start and end of a row's partition.
func (r *windowRows) partitionBounds(at int) (from, to int) {
	p := r.part[at]
	return int(r.parts[p]), int(r.parts[p+1])
}
