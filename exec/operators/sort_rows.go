package operators

import (
	"context"
	"fmt"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// rowBuffer keeps batches that a sort needs together. Rows are copied in, so
// that they hold nothing of the files they came from.
type rowBuffer struct {
	mem    memory.Allocator
	chunks [][]arrow.Array
	rows   int
	bytes  int64
}

// add copies the rows of b that count.
func (r *rowBuffer) add(b *op.Batch) error {
	rows := b.Sel
	if rows == nil {
		rows = firstIntegers(b.Rows)
	}
	return r.addRows(b, rows)
}

func (r *rowBuffer) addRows(b *op.Batch, rows []int32) error {
	if r.rows+len(rows) > math.MaxInt32 {
		return fmt.Errorf("more than %d rows to sort in one task", math.MaxInt32)
	}
	chunk := make([]arrow.Array, 0, len(b.Cols))
	for _, c := range b.Cols {
		a, err := takeCopy(r.mem, c, rows)
		if err != nil {
			vec.ReleaseAll(chunk)
			return err
		}
		chunk = append(chunk, a)
		r.bytes += vec.Bytes(a)
	}
	r.chunks = append(r.chunks, chunk)
	r.rows += len(rows)
	return nil
}

// merge joins everything into one chunk, a column at a time, and returns it.
// It stays the buffer's; nil if there are no rows.
func (r *rowBuffer) merge() ([]arrow.Array, error) {
	if len(r.chunks) == 0 {
		return nil, nil
	}
	for c := 0; len(r.chunks) > 1 && c < len(r.chunks[0]); c++ {
		parts := make([]arrow.Array, len(r.chunks))
		for i, chunk := range r.chunks {
			parts[i] = chunk[c]
		}
		col, err := vec.Concat(r.mem, parts)
		if err != nil {
			return nil, err
		}
		for i, chunk := range r.chunks {
			chunk[c].Release()
			chunk[c] = col
			if i > 0 {
				col.Retain()
			}
		}
	}
	for _, chunk := range r.chunks[1:] {
		vec.ReleaseAll(chunk)
	}
	r.chunks = r.chunks[:1]
	r.bytes = 0
	for _, a := range r.chunks[0] {
		r.bytes += vec.Bytes(a)
	}
	return r.chunks[0], nil
}

// keepRows puts the given rows of the merged chunk in place of everything.
func (r *rowBuffer) keepRows(rows []int32) error {
	b := &op.Batch{Cols: r.chunks[0], Rows: r.rows}
	next := rowBuffer{mem: r.mem}
	if err := next.addRows(b, rows); err != nil {
		return err
	}
	r.release()
	*r = next
	return nil
}

func (r *rowBuffer) release() {
	for _, c := range r.chunks {
		vec.ReleaseAll(c)
	}
	r.chunks, r.rows, r.bytes = nil, 0, 0
}

func firstIntegers(n int) []int32 {
	out := make([]int32, n)
	for i := range out {
		out[i] = int32(i)
	}
	return out
}

// keyColumns picks the columns of sort keys and how each is ordered.
func keyColumns(cols []arrow.Array, keys []dag.SortKey) ([]arrow.Array, []vec.SortOrder) {
	out := make([]arrow.Array, len(keys))
	orders := make([]vec.SortOrder, len(keys))
	for i, k := range keys {
		out[i] = cols[k.Column]
		orders[i] = vec.SortOrder{Desc: k.Desc, NullsFirst: k.NullsFirst}
	}
	return out, orders
}

// rowsPerBatchOf returns how many rows of columns to emit at once. It keeps batches of long strings and
// lists near maxBatchBytes, because later operators and exchanges copy them without an account.
func rowsPerBatchOf(env *op.Env, cols []arrow.Array) int {
	var bytes int64
	for _, c := range cols {
		bytes += vec.Bytes(c)
	}
	if bytes <= maxBatchBytes {
		return env.BatchRows()
	}
	return int(max(1, min(int64(env.BatchRows()), int64(cols[0].Len())*maxBatchBytes/bytes)))
}

// emitRows pushes rows of cols, in the given order, batch by batch.
func emitRows(ctx context.Context, env *op.Env, cols []arrow.Array, rows []int32, out op.Output) error {
	return emitRowsWithProgress(ctx, env, cols, rows, out, ignoreProgress)
}

// emitRowsWithProgress is emit, and reports how many rows have gone.
func emitRowsWithProgress(ctx context.Context, env *op.Env, cols []arrow.Array, rows []int32, out op.Output, told func(rows int)) error {
	step := rowsPerBatchOf(env, cols)
	for from := 0; from < len(rows); from += step {
		part := rows[from:min(from+step, len(rows))]
		src := &op.Batch{Cols: cols, Split: -1}
		b, err := src.Take(env.Alloc, part)
		if err != nil {
			return err
		}
		flow, err := out.Push(ctx, b)
		b.Release()
		if err != nil || flow == op.Enough {
			return err
		}
		told(from + len(part))
	}
	return nil
}
