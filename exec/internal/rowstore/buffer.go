package rowstore

import (
	"fmt"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
)

// Buffer holds rows in memory. It copies them, so they do not keep their source buffers alive.
type Buffer struct {
	mem    memory.Allocator
	chunks [][]arrow.Array
	rows   int
	bytes  int64
}

// NewBuffer returns an empty buffer that allocates from mem.
func NewBuffer(mem memory.Allocator) Buffer { return Buffer{mem: mem} }

// Len returns the number of rows.
func (r *Buffer) Len() int { return r.rows }

// Bytes returns the memory that the rows occupy.
func (r *Buffer) Bytes() int64 { return r.bytes }

// Chunks returns the columns of each added batch. After Merge, there is only one chunk. The buffer
// owns the columns.
func (r *Buffer) Chunks() [][]arrow.Array { return r.chunks }

// Add appends the selected rows of batch b.
func (r *Buffer) Add(b *op.Batch) error {
	rows := b.Sel
	if rows == nil {
		rows = vec.RowIndexes(b.Rows)
	}
	return r.AddRows(b, rows)
}

// AddRows appends the given rows of batch b, ignoring the batch's selection vector.
func (r *Buffer) AddRows(b *op.Batch, rows []int32) error {
	if r.rows+len(rows) > math.MaxInt32 {
		return fmt.Errorf("more than %d rows to sort in one task", math.MaxInt32)
	}
	chunk := make([]arrow.Array, 0, len(b.Cols))
	for _, c := range b.Cols {
		a, err := vec.TakeCopy(r.mem, c, rows)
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

// Merge concatenates all chunks into one, a column at a time. It returns the merged columns, or nil
// if nothing was added. The buffer owns the columns.
func (r *Buffer) Merge() ([]arrow.Array, error) {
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

// Keep discards all rows except the given ones. Merge must have been called.
func (r *Buffer) Keep(rows []int32) error {
	b := &op.Batch{Cols: r.chunks[0], Rows: r.rows}
	next := Buffer{mem: r.mem}
	if err := next.AddRows(b, rows); err != nil {
		return err
	}
	r.Release()
	*r = next
	return nil
}

// Filter calls keep for each chunk, and keeps only the rows that it returns.
func (r *Buffer) Filter(keep func(chunk *op.Batch) ([]int32, error)) error {
	old := *r
	defer old.Release()
	*r = Buffer{mem: r.mem}
	for i, cols := range old.chunks {
		chunk := &op.Batch{Cols: cols, Rows: cols[0].Len(), Split: -1}
		rows, err := keep(chunk)
		if err == nil && len(rows) > 0 {
			err = r.AddRows(chunk, rows)
		}
		if err != nil {
			return err
		}
		vec.ReleaseAll(cols) // release each chunk at once, to keep the peak low
		old.chunks[i] = nil
	}
	return nil
}

// Release frees all rows. The buffer can be used again.
func (r *Buffer) Release() {
	for _, c := range r.chunks {
		vec.ReleaseAll(c)
	}
	r.chunks, r.rows, r.bytes = nil, 0, 0
}

// RowsPerBatch returns how many rows of the given columns to emit per batch. It keeps batches of
// long strings and lists near vec.MaxBatchBytes, because downstream operators and exchanges copy
// them without accounting for the memory.
func RowsPerBatch(env *op.Env, cols []arrow.Array) int {
	var bytes int64
	for _, c := range cols {
		bytes += vec.Bytes(c)
	}
	if bytes <= vec.MaxBatchBytes {
		return env.BatchRows()
	}
	return int(max(1, min(int64(env.BatchRows()), int64(cols[0].Len())*vec.MaxBatchBytes/bytes)))
}
