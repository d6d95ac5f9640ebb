// Package merge merges sorted streams of batches.
package merge

import (
	"context"
	"io"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// mergeRows is the maximum number of rows in a merged batch.
const mergeRows = 8192

// A Merge is a k-way merge of sorted streams. Ties go to the stream with the lower index.
type Merge struct {
	next    func(ctx context.Context, p int) (*op.Batch, error)
	keys    []dag.SortKey
	mem     memory.Allocator
	batches []*op.Batch // the current batch of each stream; nil once it has ended
	at      []int       // index of the next row in each batch
	heap    []int       // min-heap of the unfinished streams, by next row
	begun   bool
	compare [][]func(i, j int) int // compare[p][q] compares rows in the current batches of streams p and q
}

// New returns a merge of n streams. The callback returns the next batch of the stream with the
// given index, or nil at the end of that stream. Batches must be non-empty and have no selection
// vector.
func New(
	n int, keys []dag.SortKey, mem memory.Allocator, next func(ctx context.Context, p int) (*op.Batch, error),
) *Merge {
	m := &Merge{next: next, keys: keys, mem: mem, batches: make([]*op.Batch, n), at: make([]int, n)}
	m.compare = make([][]func(i, j int) int, n)
	for i := range m.compare {
		m.compare[i] = make([]func(i, j int) int, n)
	}
	return m
}

// Next returns the next rows in order, or io.EOF.
func (m *Merge) Next(ctx context.Context) (*op.Batch, error) {
	if !m.begun {
		m.begun = true
		for p := range m.batches {
			if err := m.advance(ctx, p); err != nil {
				return nil, err
			}
			if m.batches[p] != nil {
				m.heap = append(m.heap, p)
			}
		}
		for i := len(m.heap)/2 - 1; i >= 0; i-- {
			m.siftDown(i)
		}
	}
	if len(m.heap) == 0 {
		return nil, io.EOF
	}
	starts := append([]int(nil), m.at...)
	b, err := m.gatherRows(starts, m.chooseRows())
	if err != nil {
		return nil, err
	}
	if p := m.heap[0]; m.at[p] == m.batches[p].Rows {
		if err := m.replaceTopBatch(ctx, p); err != nil {
			b.Release()
			return nil, err
		}
	}
	return b, nil
}

// replaceTopBatch fetches the next batch of the stream at the top of the heap, or removes the
// stream if it has ended.
func (m *Merge) replaceTopBatch(ctx context.Context, p int) error {
	if err := m.advance(ctx, p); err != nil {
		return err
	}
	if m.batches[p] == nil {
		last := len(m.heap) - 1
		m.heap[0] = m.heap[last]
		m.heap = m.heap[:last]
	}
	m.siftDown(0)
	return nil
}

// chooseRows picks the source stream of each output row, until the output batch is full or the top
// stream's batch is exhausted.
func (m *Merge) chooseRows() (order []int32) {
	for len(order) < mergeRows {
		p := m.heap[0]
		order = append(order, int32(p))
		m.at[p]++
		if m.at[p] == m.batches[p].Rows {
			break
		}
		m.siftDown(0)
	}
	return order
}

// siftDown restores the heap property below index i.
func (m *Merge) siftDown(i int) {
	for {
		first := i
		for child := 2*i + 1; child <= 2*i+2 && child < len(m.heap); child++ {
			if m.isBefore(m.heap[child], m.heap[first]) {
				first = child
			}
		}
		if first == i {
			return
		}
		m.heap[i], m.heap[first] = m.heap[first], m.heap[i]
		i = first
	}
}

func (m *Merge) isBefore(p, q int) bool {
	c := m.comparator(p, q)(m.at[p], m.at[q])
	return c < 0 || c == 0 && p < q
}

func (m *Merge) comparator(p, q int) func(i, j int) int {
	if m.compare[p][q] == nil {
		a, orders := m.keysOf(p)
		b, _ := m.keysOf(q)
		m.compare[p][q] = vec.NewComparator(a, b, orders)
	}
	return m.compare[p][q]
}

func (m *Merge) keysOf(p int) ([]arrow.Array, []vec.SortOrder) {
	cols := make([]arrow.Array, len(m.keys))
	orders := make([]vec.SortOrder, len(m.keys))
	for i, k := range m.keys {
		cols[i] = m.batches[p].Cols[k.Column]
		orders[i] = vec.SortOrder{Desc: k.Desc, NullsFirst: k.NullsFirst}
	}
	return cols, orders
}

// gatherRows builds a batch from the chosen rows. Each stream contributes a contiguous range of
// rows, so gatherRows concatenates the ranges and then permutes the rows.
func (m *Merge) gatherRows(starts []int, order []int32) (*op.Batch, error) {
	next := make([]int32, len(m.batches)) // position of each range's next row in the concatenation
	base := int32(0)
	var runs []int
	for p := range m.batches {
		next[p] = base
		if n := m.at[p] - starts[p]; n > 0 {
			base += int32(n)
			runs = append(runs, p)
		}
	}
	rows := make([]int32, len(order))
	for i, p := range order {
		rows[i] = next[p]
		next[p]++
	}
	out := &op.Batch{Rows: len(order), Split: -1}
	for c := range m.batches[runs[0]].Cols {
		col, err := m.column(c, runs, starts, rows)
		if err != nil {
			out.Release()
			return nil, err
		}
		out.Cols = append(out.Cols, col)
	}
	return out, nil
}

func (m *Merge) column(c int, runs, starts []int, rows []int32) (arrow.Array, error) {
	parts := make([]arrow.Array, len(runs))
	defer func() { vec.ReleaseAll(parts) }()
	for i, p := range runs {
		parts[i] = array.NewSlice(m.batches[p].Cols[c], int64(starts[p]), int64(m.at[p]))
	}
	if len(parts) == 1 {
		parts[0].Retain()
		return parts[0], nil
	}
	joined, err := vec.Concat(m.mem, parts)
	if err != nil {
		return nil, err
	}
	defer joined.Release()
	return vec.Take(m.mem, joined, rows)
}

// advance fetches the next batch of a stream.
func (m *Merge) advance(ctx context.Context, p int) (err error) {
	if m.batches[p] != nil {
		m.batches[p].Release()
	}
	for q := range m.compare {
		m.compare[p][q], m.compare[q][p] = nil, nil
	}
	m.batches[p], err = m.next(ctx, p)
	m.at[p] = 0
	return err
}

// Close releases the unmerged batches.
func (m *Merge) Close() {
	for p, b := range m.batches {
		if b != nil {
			b.Release()
			m.batches[p] = nil
		}
	}
}
