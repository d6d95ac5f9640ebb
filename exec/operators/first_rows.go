package operators

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/internal/sorter"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// A FirstRowsSpec specifies that only the first rows of each key are needed after a sort or a
// window.
type FirstRowsSpec struct {
	By    []int // key columns
	Keys  []dag.SortKey
	Most  int64
	Added int // if nonzero, a column that the operator must add for this spec to apply
}

// KeepFirstRows wraps a sorting operator so that, before sorting, it drops rows that cannot be
// among the first f.Most rows of their key. It returns the operator unchanged if the sort keys do
// not order the rows within a key, or if f.Most is large.
func KeepFirstRows(sort op.Operator, f FirstRowsSpec) op.Operator {
	const worth = 100
	for _, k := range f.Keys {
		if !slices.Contains(f.By, k.Column) && f.Most > 0 && f.Most <= worth {
			return &firstRowsOperator{
				Operator: sort, rows: firstRowsFilter{FirstRowsSpec: f, sort: k, most: int(f.Most)},
			}
		}
	}
	return sort
}

// A firstRowsFilter selects rows by comparing prefixes (see sorter.Prefixes) of one sort key: the
// first one that is not among the BY columns. It may keep a few rows too many, but never too few.
type firstRowsFilter struct {
	FirstRowsSpec
	sort    dag.SortKey
	most    int
	env     *op.Env
	account *op.Account
	table   *hashtable.Table
	best    vec.ZeroedSlice[uint64] // a min-heap of each key's best prefixes, stored inverted; 0 marks an empty entry
	seen    int
	passed  int
	off     bool
}

type firstRowsOperator struct {
	op.Operator
	rows firstRowsFilter
}

// Open implements op.Operator.
func (f *firstRowsOperator) Open(ctx context.Context, env *op.Env) error {
	f.rows.open(env)
	return f.Operator.Open(ctx, env)
}

// Push implements op.Operator.
func (f *firstRowsOperator) Push(ctx context.Context, input int, b *op.Batch, out op.Output) (op.Flow, error) {
	some, err := f.rows.filterBatch(b)
	if err != nil {
		return op.Enough, err
	}
	return f.Operator.Push(ctx, input, some, out)
}

// Close implements op.Operator.
func (f *firstRowsOperator) Close() error {
	f.rows.close()
	return f.Operator.Close()
}

func (f *firstRowsFilter) open(env *op.Env) {
	f.env, f.account, f.table = env, env.Memory.Account("first rows"), hashtable.New(env.Alloc, nil)
}

// sampledRowsOfFilter is how often, in rows, the filter checks whether it is still effective.
const sampledRowsOfFilter = 1 << 20

// filterBatch returns b restricted to the rows that may be needed.
func (f *firstRowsFilter) filterBatch(b *op.Batch) (*op.Batch, error) {
	f.off = f.off || f.Added > 0 && f.Added < len(b.Cols)
	if f.off || b.Len() == 0 {
		return b, nil
	}
	keys, err := b.DenseColumns(f.env.Alloc, f.By)
	if err != nil {
		return nil, err
	}
	groups := make([]uint32, b.Len())
	err = f.table.Insert(keys, b.Len(), groups)
	vec.ReleaseAll(keys)
	if err != nil {
		return nil, err
	}
	f.best.Resize(f.env.Alloc, f.table.Len()*f.most)
	prefix := sorter.Prefixes(b.Cols[f.sort.Column], vec.SortOrder{Desc: f.sort.Desc, NullsFirst: f.sort.NullsFirst})
	some := *b
	some.Sel = make([]int32, 0, len(groups)/4)
	for i, g := range groups {
		row := b.Row(i)
		place, heap := ^prefix(row), f.best.V[int(g)*f.most:][:f.most]
		if place < heap[0] {
			continue
		}
		some.Sel = append(some.Sel, row)
		if place > heap[0] {
			replaceHeapMinimum(heap, place)
		}
	}
	f.seen, f.passed = f.seen+len(groups), f.passed+len(some.Sel)
	useless := f.seen > sampledRowsOfFilter && f.passed > f.seen/2
	if f.seen > sampledRowsOfFilter {
		f.seen, f.passed = 0, 0
	}
	if useless || rowstore.AccountAndCheckSpill(f.env, f.account, f.table.Bytes()+f.best.Bytes()) {
		f.off = true
		f.close()
	}
	return &some, nil
}

// replaceHeapMinimum replaces the root of a min-heap with v.
func replaceHeapMinimum(heap []uint64, v uint64) {
	at := 0
	for {
		child := 2*at + 1
		if child+1 < len(heap) && heap[child+1] < heap[child] {
			child++
		}
		if child >= len(heap) || heap[child] >= v {
			heap[at] = v
			return
		}
		heap[at] = heap[child]
		at = child
	}
}

func (f *firstRowsFilter) close() {
	if f.table != nil {
		f.table.Release()
		f.best.Release(f.env.Alloc)
		f.account.Close()
	}
}
