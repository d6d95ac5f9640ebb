// Package match implements MATCH_RECOGNIZE. The operator buffers the partitions of its task, sorts
// them, and searches each one with a backtracking matcher (search.go).
//
// The matcher remembers the states from which it has failed (memo.go). If all conditions depend
// only on the current row and its neighbors, a state is a branch of the pattern and a row, so the
// search takes time linear in the number of rows. Otherwise a state also includes what the
// conditions can observe of the match so far, and the number of steps is limited.
//
// The parts of a condition that read a single row are evaluated once per row, vectorized
// (condition.go). Measures are evaluated for a batch of matches at a time (output.go).
package match

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/internal/sorter"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/turns"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// Match buffers all input rows and then outputs the matches of each partition. If memory is short,
// it spills the rows by the hash of their partition key. A single partition must fit in memory.
type Match struct {
	spec    *dag.Match
	env     *op.Env
	buffer  rowstore.Buffer
	spilled *rowstore.Partitions // nil while all rows are in memory
	level   int                  // recursion depth of spilling
	account *op.Account
}

// New returns the operator that spec describes.
func New(spec *dag.Match) *Match { return &Match{spec: spec} }

const accountName = "MATCH_RECOGNIZE"

// Open implements op.Operator.
func (m *Match) Open(_ context.Context, env *op.Env) error {
	m.env, m.buffer, m.account = env, rowstore.NewBuffer(env.Alloc), env.Memory.Account(accountName)
	return nil
}

// bytesPerRow is the per-row overhead for grouping and sorting.
const bytesPerRow = 16 + 3*4

// memoryNeeded includes a second copy of the rows, which exists while they are sorted.
func (m *Match) memoryNeeded() int64 { return 2*m.buffer.Bytes() + int64(m.buffer.Len())*bytesPerRow }

// Push implements op.Operator.
func (m *Match) Push(_ context.Context, _ int, b *op.Batch, _ op.Output) (op.Flow, error) {
	if b.Len() == 0 {
		return op.More, nil
	}
	if m.spilled != nil {
		dense, err := b.Compact(m.env.Alloc)
		if err != nil {
			return op.Enough, err
		}
		defer dense.Release()
		return op.More, m.spill(dense)
	}
	if err := m.buffer.Add(b); err != nil {
		return op.Enough, err
	}
	return op.More, m.spillIfShort()
}

func (m *Match) spillIfShort() (err error) {
	if len(m.spec.Partition) == 0 || m.level > rowstore.MaxLevel {
		return m.account.Set(m.buffer.Bytes())
	}
	if !rowstore.AccountAndCheckSpill(m.env, m.account, m.memoryNeeded()) {
		return nil
	}
	if m.spilled, err = rowstore.NewPartitions(m.env, m.account, m.level); err != nil {
		return err
	}
	for _, cols := range m.buffer.Chunks() {
		if err := m.spill(&op.Batch{Cols: cols, Rows: cols[0].Len()}); err != nil {
			return err
		}
	}
	m.buffer.Release()
	return m.account.Set(0)
}

func (m *Match) spill(b *op.Batch) error {
	keys, err := b.DenseColumns(m.env.Alloc, m.spec.Partition)
	if err != nil {
		return err
	}
	defer vec.ReleaseAll(keys)
	return m.spilled.Add(b, keys, func(int) bool { return true })
}

// errEnough stops the search when the output needs no more rows.
var errEnough = errors.New("no more rows are needed")

// Finish implements op.Operator.
func (m *Match) Finish(ctx context.Context, _ int, out op.Output) error {
	if err := m.finish(ctx, out); !errors.Is(err, errEnough) {
		return err
	}
	return nil
}

func (m *Match) finish(ctx context.Context, out op.Output) error {
	if m.spilled != nil {
		for i := range rowstore.PartitionCount {
			if err := m.finishSpilled(ctx, i, out); err != nil {
				return err
			}
		}
		return nil
	}
	if m.buffer.Len() == 0 {
		return nil
	}
	if err := m.account.Set(m.memoryNeeded()); err != nil && m.buffer.Bytes() > rowstore.MinBytesBeforeSpill(m.env) {
		return err
	}
	t, err := m.sortRows(ctx)
	if err != nil {
		return err
	}
	defer t.release()
	s, err := newSearch(t)
	if err != nil {
		return err
	}
	w, err := newWriter(s, out)
	if err != nil {
		return err
	}
	defer w.release()
	for p := range len(t.parts) - 1 {
		if err := s.searchPartition(t.parts[p], t.parts[p+1], w); err != nil {
			return err
		}
	}
	return w.flush()
}

func (m *Match) finishSpilled(ctx context.Context, i int, out op.Output) (err error) {
	if m.spilled.IsEmpty(i) {
		return nil
	}
	part := &Match{spec: m.spec, level: m.level + 1}
	turn := turns.Of(ctx)
	turn.Release()
	endReload, err := m.env.Memory.BeginReload(ctx, part.level > rowstore.MaxLevel)
	turn.Resume()
	if err != nil {
		return err
	}
	endReload = sync.OnceFunc(endReload)
	defer endReload()
	defer func() { err = errors.Join(err, part.Close()) }()
	if err := part.Open(ctx, m.env); err != nil {
		return err
	}
	push := func(b *op.Batch) (op.Flow, error) { return part.Push(ctx, 0, b, nil) }
	if err := m.spilled.EachBatch(i, push); err != nil {
		return err
	}
	// End the reload before emitting any rows, because a downstream operator may need to reload its
	// own rows.
	endReload()
	return part.finish(ctx, out)
}

// sortRows moves the buffered rows to a table, ordered by partition and then by the sort keys.
func (m *Match) sortRows(ctx context.Context) (*table, error) {
	cols, err := m.buffer.Merge()
	if err != nil {
		return nil, err
	}
	t := &table{ctx: ctx, spec: m.spec, env: m.env, rows: int32(m.buffer.Len())}
	order, err := m.groupByPartition(t, cols)
	if err != nil {
		return nil, err
	}
	keys := slices.Clip(m.spec.Order)
	if m.spec.Position != nil {
		keys = append(keys, dag.SortKey{Column: *m.spec.Position})
	}
	if len(keys) > 0 {
		s := sorter.New(ctx, m.env.Sorts, cols, keys)
		for p := range len(t.parts) - 1 {
			s.Sort(order[t.parts[p]:t.parts[p+1]])
			if err := t.checkStopped(); err != nil {
				return nil, err
			}
		}
	}
	sorted, err := (&op.Batch{Cols: cols, Split: -1}).Take(m.env.Alloc, order)
	if err != nil {
		return nil, err
	}
	_ = m.account.Set(m.buffer.Bytes()) // shrinking cannot fail
	m.buffer.Release()
	t.cols, t.account = sorted.Cols, m.env.Memory.Account(accountName)
	return t, nil
}

// groupByPartition sets t.parts and returns the row indexes, grouped by partition.
func (m *Match) groupByPartition(t *table, cols []arrow.Array) ([]int32, error) {
	keys := make([]arrow.Array, len(m.spec.Partition))
	for i, c := range m.spec.Partition {
		keys[i] = cols[c]
	}
	hash := hashtable.New(m.env.Alloc, nil)
	defer hash.Release()
	groups := make([]uint32, t.rows)
	if err := hash.Insert(keys, len(groups), groups); err != nil {
		return nil, err
	}
	t.parts = make([]int32, hash.Len()+1)
	for _, g := range groups {
		t.parts[g+1]++
	}
	for g := range hash.Len() {
		t.parts[g+1] += t.parts[g]
	}
	next, order := slices.Clone(t.parts), make([]int32, len(groups))
	for row, g := range groups {
		order[next[g]] = int32(row)
		next[g]++
	}
	return order, nil
}

// Close implements op.Operator.
func (m *Match) Close() (err error) {
	m.buffer.Release()
	m.account.Close()
	if m.spilled != nil {
		err, m.spilled = m.spilled.Close(), nil
	}
	return err
}
