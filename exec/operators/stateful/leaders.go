package stateful

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// A leaderFilter drops the rows of a batch that sort strictly after at least limit other rows with
// the same key. Comparing the columns is much cheaper than encoding and sorting those rows.
type leaderFilter struct {
	limit int
	keys  []int
	order []dag.SortKey

	groups       []uint32
	starts       []int32 // start of each group in the byGroup slice
	byGroup, sel []int32
	outranked    []bool
}

const (
	// maxLeaders is the greatest limit for which a leaderFilter is used.
	maxLeaders = 32
	// minLeaderRows is the size below which a batch is not worth filtering.
	minLeaderRows = 16
)

// apply returns a batch that borrows the columns of b. It is valid until the next call.
func (f *leaderFilter) apply(mem memory.Allocator, b *op.Batch) (*op.Batch, error) {
	if b.Len() < minLeaderRows {
		return b, nil
	}
	count, err := f.groupRows(mem, b)
	if err != nil || b.Len()-count < b.Len()/8 { // few rows share a key
		return b, err
	}
	cols, orders := make([]arrow.Array, len(f.order)), make([]vec.SortOrder, len(f.order))
	for i, k := range f.order {
		cols[i], orders[i] = b.Cols[k.Column], vec.SortOrder{Desc: k.Desc, NullsFirst: k.NullsFirst}
	}
	compare := vec.NewComparator(cols, cols, orders)
	f.sortByGroup(b, count)
	f.outranked = vec.Scratch(f.outranked, b.Rows)
	clear(f.outranked)
	for g := range count {
		if rows := f.byGroup[f.starts[g]:f.starts[g+1]]; len(rows) > f.limit {
			f.markOutranked(rows, compare)
		}
	}
	f.sel = f.sel[:0]
	for i := range b.Len() {
		if row := b.Row(i); !f.outranked[row] {
			f.sel = append(f.sel, row)
		}
	}
	kept := *b
	kept.Sel = f.sel
	return &kept, nil
}

// groupRows numbers the keys of the selected rows, and returns the number of distinct keys.
func (f *leaderFilter) groupRows(mem memory.Allocator, b *op.Batch) (int, error) {
	keys, err := b.DenseColumns(mem, f.keys)
	if err != nil {
		return 0, err
	}
	defer vec.ReleaseAll(keys)
	table := hashtable.New(mem, nil)
	defer table.Release()
	f.groups = vec.Scratch(f.groups, b.Len())
	err = table.Insert(keys, b.Len(), f.groups)
	return table.Len(), err
}

// sortByGroup fills the byGroup and starts slices using a counting sort.
func (f *leaderFilter) sortByGroup(b *op.Batch, count int) {
	f.starts, f.byGroup = vec.Scratch(f.starts, count+2), vec.Scratch(f.byGroup, b.Len())
	clear(f.starts)
	for _, g := range f.groups {
		f.starts[g+2]++
	}
	for g := range count {
		f.starts[g+2] += f.starts[g+1]
	}
	for i, g := range f.groups {
		f.byGroup[f.starts[g+1]] = b.Row(i)
		f.starts[g+1]++
	}
}

// markOutranked marks the rows of one key that sort after its first f.limit rows.
func (f *leaderFilter) markOutranked(rows []int32, compare func(i, j int) int) {
	var space [maxLeaders]int32
	first := space[:0] // the first rows so far, in order
	for _, row := range rows {
		if len(first) < f.limit {
			first = append(first, row)
		} else if compare(int(row), int(first[f.limit-1])) >= 0 {
			continue
		}
		at := len(first) - 1
		for ; at > 0 && compare(int(row), int(first[at-1])) < 0; at-- {
			first[at] = first[at-1]
		}
		first[at] = row
	}
	last := first[f.limit-1]
	for _, row := range rows {
		f.outranked[row] = row != last && compare(int(row), int(last)) > 0
	}
}
