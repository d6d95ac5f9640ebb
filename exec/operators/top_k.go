package operators

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/internal/sorter"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// TopK emits the first rows of a sort without buffering all input. Once it has enough rows, it
// accepts only rows that sort before the worst one that it holds.
type TopK struct {
	keys    []dag.SortKey
	count   int
	env     *op.Env
	buffer  rowstore.Buffer
	bound   []arrow.Array // key columns as of the last trim, with the worst row last; initially nil
	account *op.Account
	allRows []int32
	scan    *connect.Bound // lets the upstream scan skip rows beyond the bound; may be nil
}

// NewTopK returns an operator that emits the first count rows in the order of the given keys.
func NewTopK(keys []dag.SortKey, count int64, scan *connect.Bound) *TopK {
	return &TopK{keys: keys, count: int(min(count, 1<<30)), scan: scan}
}

// Open implements op.Operator.
func (t *TopK) Open(_ context.Context, env *op.Env) error {
	t.env, t.buffer, t.account = env, rowstore.NewBuffer(env.Alloc), env.Memory.Account("top-k")
	return nil
}

// Push implements op.Operator.
func (t *TopK) Push(ctx context.Context, _ int, b *op.Batch, _ op.Output) (op.Flow, error) {
	if t.count == 0 {
		return op.Enough, nil
	}
	rows := t.candidates(b)
	if len(rows) == 0 {
		return op.More, nil
	}
	if err := t.buffer.AddRows(b, rows); err != nil {
		return op.Enough, err
	}
	if t.buffer.Len() >= 2*t.count+sorter.MaxInsertionRows {
		if err := t.keepBestRows(ctx); err != nil {
			return op.Enough, err
		}
	}
	return op.More, t.account.Set(t.buffer.Bytes())
}

// candidates returns the rows that sort before the bound. Ties go to the earlier row.
func (t *TopK) candidates(b *op.Batch) []int32 {
	rows := b.Sel
	if rows == nil {
		t.allRows = vec.Scratch(t.allRows, b.Rows)
		vec.SetRowIndexes(t.allRows)
		rows = t.allRows
	}
	if t.bound != nil {
		rows = t.rowsWithinOwnBound(rows, b.Cols[t.keys[0].Column])
	}
	rows = rowsWithinBound(rows, b.Cols[t.keys[0].Column], t.scan)
	if t.bound == nil || len(rows) == 0 {
		return rows
	}
	cols, orders := sorter.KeyColumns(b.Cols, t.keys)
	compare := vec.NewComparator(cols, t.bound, orders)
	last := t.bound[0].Len() - 1
	kept := make([]int32, 0, 64)
	for _, r := range rows {
		if compare(int(r), last) < 0 {
			kept = append(kept, r)
		}
	}
	return kept
}

// rowsWithinOwnBound compares only the first sort key, which must be an integer, and drops the rows
// that are clearly no better than the worst row held. It is much faster than a full comparator.
func (t *TopK) rowsWithinOwnBound(rows []int32, a arrow.Array) []int32 {
	bound, isInteger := conditionValueAt(t.bound[0], t.bound[0].Len()-1).(int64)
	if !isInteger || a.DataType().ID() != arrow.INT64 || !vec.ValidityOf(a).None() {
		return rows
	}
	flip := int64(0) // inverting the bits reverses the order
	if t.keys[0].Desc {
		flip = -1
	}
	values, keepsTies := vec.Values[int64](a), len(t.keys) > 1
	var kept []int32
	for _, r := range rows {
		if v := values[r]; v^flip < bound^flip || keepsTies && v == bound {
			kept = append(kept, r)
		}
	}
	return kept
}

// rowsWithinBound drops the rows whose first key is beyond the bound shared by all tasks. The
// source is not required to have applied that bound.
func rowsWithinBound(rows []int32, a arrow.Array, scan *connect.Bound) []int32 {
	if scan == nil || !scan.IsSet() {
		return rows
	}
	switch v := scan.Value().(type) {
	case int64:
		switch a.DataType().ID() {
		case arrow.INT32, arrow.DATE32:
			return integersWithinBound(rows, a, vec.Values[int32](a), v, scan.Greatest)
		case arrow.INT64, arrow.TIMESTAMP:
			return integersWithinBound(rows, a, vec.Values[int64](a), v, scan.Greatest)
		}
	case string:
		if a.DataType().ID() == arrow.STRING_VIEW {
			texts, valid := vec.Strings(a), vec.ValidityOf(a)
			return keepRows(rows, func(r int) bool {
				return !valid.Null(r) &&
					(scan.Greatest && string(texts.At(r)) >= v || !scan.Greatest && string(texts.At(r)) <= v)
			})
		}
	}
	return rows
}

func integersWithinBound[T int32 | int64](rows []int32, a arrow.Array, values []T, bound int64, greatest bool) []int32 {
	valid := vec.ValidityOf(a)
	if greatest {
		return keepRows(rows, func(r int) bool { return int64(values[r]) >= bound && !valid.Null(r) })
	}
	return keepRows(rows, func(r int) bool { return int64(values[r]) <= bound && !valid.Null(r) })
}

func keepRows(rows []int32, keep func(row int) bool) []int32 {
	kept := make([]int32, 0, 64)
	for _, r := range rows {
		if keep(int(r)) {
			kept = append(kept, r)
		}
	}
	return kept
}

// keepBestRows sorts the buffer and trims it to the requested number of rows.
func (t *TopK) keepBestRows(ctx context.Context) error {
	cols, err := t.buffer.Merge()
	if err != nil || cols == nil {
		return err
	}
	order, err := sorter.Order(ctx, nil, cols, t.buffer.Len(), t.keys)
	if err != nil {
		return err
	}
	full := len(order) >= t.count
	if err := t.buffer.Keep(order[:min(t.count, len(order))]); err != nil {
		return err
	}
	if full {
		bound, _ := sorter.KeyColumns(t.buffer.Chunks()[0], t.keys)
		for _, a := range bound {
			a.Retain()
		}
		vec.ReleaseAll(t.bound)
		t.bound = bound
		if v := conditionValueAt(bound[0], bound[0].Len()-1); v != nil && t.scan != nil {
			t.scan.Tighten(v)
		}
	}
	return nil
}

// conditionValueAt returns a value in the form that scan conditions use. It returns nil for NULL,
// NaN and types that scans cannot filter on.
func conditionValueAt(a arrow.Array, row int) any {
	if vec.ValidityOf(a).Null(row) {
		return nil
	}
	switch a.DataType().ID() {
	case arrow.INT8:
		return int64(vec.Values[int8](a)[row])
	case arrow.INT16:
		return int64(vec.Values[int16](a)[row])
	case arrow.INT32, arrow.DATE32:
		return int64(vec.Values[int32](a)[row])
	case arrow.INT64, arrow.TIMESTAMP:
		return vec.Values[int64](a)[row]
	case arrow.FLOAT32:
		return nilIfNaN(float64(vec.Values[float32](a)[row]))
	case arrow.FLOAT64:
		return nilIfNaN(vec.Values[float64](a)[row])
	case arrow.STRING_VIEW:
		r := vec.Strings(a)
		return string(r.At(row))
	}
	return nil
}

func nilIfNaN(f float64) any {
	if f != f {
		return nil
	}
	return f
}

// Finish implements op.Operator.
func (t *TopK) Finish(ctx context.Context, _ int, out op.Output) error {
	if err := t.keepBestRows(ctx); err != nil || t.buffer.Len() == 0 {
		return err
	}
	return emitRows(ctx, t.env, t.buffer.Chunks()[0], vec.RowIndexes(t.buffer.Len()), out, func(int) {})
}

// Close implements op.Operator.
func (t *TopK) Close() error {
	t.buffer.Release()
	vec.ReleaseAll(t.bound)
	t.bound = nil
	t.account.Close()
	return nil
}
