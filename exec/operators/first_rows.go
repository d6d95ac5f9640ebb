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
	By   []int // key columns
	Keys []dag.SortKey
	Most int64
	// Limited is the output column that a filter limits to Most, or nil if there is no filter. The
	// spec applies only if the operator adds that column, and not to an input or computed column.
	Limited *int
}

// A bufferingOperator is an operator that holds its input rows until the input ends.
type bufferingOperator interface {
	op.Operator
	// Buffer returns the rows that are in memory. The caller may remove rows between calls to Push.
	Buffer() *rowstore.Buffer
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
	groups  []uint32
	seen    int
	pruneAt int // the number of buffered rows at which they are filtered again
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
	flow, err := f.Operator.Push(ctx, input, some, out)
	if sort, ok := f.Operator.(bufferingOperator); ok && err == nil {
		err = f.rows.prune(sort.Buffer())
	}
	return flow, err
}

// Close implements op.Operator.
func (f *firstRowsOperator) Close() error {
	f.rows.close()
	return f.Operator.Close()
}

func (f *firstRowsFilter) open(env *op.Env) {
	f.env, f.account, f.table = env, env.Memory.Account("first rows"), hashtable.New(env.Alloc, nil)
}

const (
	// minPrunedRows is the number of buffered rows below which pruning is not worth its cost.
	minPrunedRows = 1 << 16
	// sampledRowsOfFilter is the number of rows after which the filter is turned off if it has kept
	// most of them.
	sampledRowsOfFilter = 1 << 20
)

// filterBatch returns b restricted to the rows that may be needed.
func (f *firstRowsFilter) filterBatch(b *op.Batch) (*op.Batch, error) {
	f.off = f.off || f.Limited != nil && *f.Limited < len(b.Cols)
	if f.off || b.Len() == 0 {
		return b, nil
	}
	prefix, err := f.findGroups(b)
	if err != nil {
		return nil, err
	}
	f.best.Resize(f.env.Alloc, f.table.Len()*f.most)
	// Going backward is cheaper if the latest rows of a log are wanted, and no slower otherwise.
	for i, g := range slices.Backward(f.groups) {
		if place, heap := ^prefix(b.Row(i)), f.best.V[int(g)*f.most:][:f.most]; place > heap[0] {
			replaceHeapMinimum(heap, place)
		}
	}
	some := *b
	some.Sel = f.candidates(b, prefix)
	f.seen += b.Len()
	if rowstore.AccountAndCheckSpill(f.env, f.account, f.table.Bytes()+f.best.Bytes()) {
		f.close()
	}
	return &some, nil
}

// findGroups sets f.groups for the rows of b, and returns the prefix function of their sort key.
func (f *firstRowsFilter) findGroups(b *op.Batch) (prefix func(row int32) uint64, err error) {
	keys, err := b.DenseColumns(f.env.Alloc, f.By)
	if err != nil {
		return nil, err
	}
	defer vec.ReleaseAll(keys)
	f.groups = vec.Scratch(f.groups, b.Len())
	order := vec.SortOrder{Desc: f.sort.Desc, NullsFirst: f.sort.NullsFirst}
	return sorter.Prefixes(b.Cols[f.sort.Column], order), f.table.Insert(keys, b.Len(), f.groups)
}

// candidates returns the rows of b that may be among the first rows of their key.
func (f *firstRowsFilter) candidates(b *op.Batch, prefix func(row int32) uint64) []int32 {
	rows := make([]int32, 0, len(f.groups)/4)
	for i, g := range f.groups {
		if row := b.Row(i); ^prefix(row) >= f.best.V[int(g)*f.most] {
			rows = append(rows, row)
		}
	}
	return rows
}

// prune removes the buffered rows that later rows have displaced. It does so each time the buffer
// has doubled, so the total cost is linear.
func (f *firstRowsFilter) prune(buffer *rowstore.Buffer) error {
	if f.off || buffer.Len() < max(f.pruneAt, minPrunedRows) {
		return nil
	}
	if buffer.Len() >= 2*f.table.Len()*f.most { // otherwise there may be little to remove
		err := buffer.Filter(func(b *op.Batch) ([]int32, error) {
			prefix, err := f.findGroups(b)
			if err != nil {
				return nil, err
			}
			return f.candidates(b, prefix), nil
		})
		if err != nil {
			return err
		}
	}
	if f.pruneAt = 2 * buffer.Len(); f.seen > sampledRowsOfFilter && buffer.Len() > f.seen/4*3 {
		f.close()
	}
	return nil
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

// close frees the filter's memory. All later rows pass.
func (f *firstRowsFilter) close() {
	f.off = true
	if f.table != nil {
		f.table.Release()
		f.best.Release(f.env.Alloc)
		f.account.Close()
	}
}
