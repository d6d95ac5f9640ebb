package operators

import (
	"context"
	"errors"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/internal/sorter"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// LimitBy applies a limit and an offset to the rows of each key, preserving their order. When there
// is no memory for more keys, it spills the rows of new keys to disk and delays all further output
// until the input ends.
type LimitBy struct {
	keys       []int
	most, skip int64

	env     *op.Env
	table   *hashtable.Table
	groups  []int32 // groups of the current batch's rows
	seen    []int64 // rows seen per key
	account *op.Account
	level   int           // recursion depth of spilling
	spilled *spilledLimit // nil while all keys fit in the table
}

// NewLimitBy returns an operator that limits the rows of each key. The "skip" argument is the
// offset, and the "most" argument is the limit.
func NewLimitBy(keys []int, most, skip int64) *LimitBy {
	return &LimitBy{keys: keys, most: most, skip: skip}
}

// Open implements op.Operator.
func (l *LimitBy) Open(_ context.Context, env *op.Env) error {
	l.env, l.account = env, env.Memory.Account("distinct")
	l.table = hashtable.New(env.Alloc, nil)
	return nil
}

// Push implements op.Operator.
func (l *LimitBy) Push(ctx context.Context, _ int, b *op.Batch, out op.Output) (op.Flow, error) {
	keys, err := b.DenseColumns(l.env.Alloc, l.keys)
	if err != nil {
		return op.Enough, err
	}
	defer func() { vec.ReleaseAll(keys) }()
	l.groups = vec.Scratch(l.groups, b.Len())
	if l.spilled != nil {
		return op.More, l.spill(b, keys)
	}
	if err := l.table.FindOrInsert(keys, b.Len(), l.groups); err != nil {
		return op.Enough, err
	}
	l.seen = append(l.seen, make([]int64, l.table.Len()-len(l.seen))...)
	rows := l.rowsWithinLimit(b)
	if err := l.spillIfShort(len(b.Cols)); err != nil || len(rows) == 0 {
		return op.More, err
	}
	next := *b
	next.Sel = rows
	return out.Push(ctx, &next)
}

// rowsWithinLimit counts the rows of b whose keys are in the table, and returns the rows that are
// within the limit.
func (l *LimitBy) rowsWithinLimit(b *op.Batch) (rows []int32) {
	for i, g := range l.groups[:b.Len()] {
		if g == hashtable.NotFound {
			continue
		}
		n := l.seen[g]
		l.seen[g]++
		if n >= l.skip && n-l.skip < l.most {
			rows = append(rows, b.Row(i))
		}
	}
	return rows
}

// spillIfShort is called after each batch. If memory is short, it stops adding keys to the table.
func (l *LimitBy) spillIfShort(columns int) (err error) {
	bytes := l.table.Bytes() + 8*int64(cap(l.seen))
	if len(l.keys) == 0 || l.level > rowstore.MaxLevel { // the rows cannot be partitioned further
		return l.account.Set(bytes)
	}
	if !rowstore.AccountAndCheckSpill(l.env, l.account, bytes) {
		return nil
	}
	waiting, err := rowstore.NewPartitions(l.env, l.account, l.level)
	if err != nil {
		return err
	}
	if l.level > 0 {
		columns-- // the rows already have a position column
	}
	l.spilled = &spilledLimit{waiting: waiting, position: columns}
	l.spilled.passed = rowstore.NewBuffer(l.env.Alloc)
	l.spilled.results = sorter.NewRuns(l.env, l.account, []dag.SortKey{{Column: columns}})
	return nil
}

// A spilledLimit holds the rows that arrived after the table became full. The last column holds
// each row's input position, which is used to merge the results in order.
type spilledLimit struct {
	waiting  *rowstore.Partitions // rows whose keys are not in the table
	passed   rowstore.Buffer      // rows that are within the limit and have a key in the table
	results  sorter.Runs
	position int // index of the position column
	next     int64
}

func (s *spilledLimit) close() error {
	if s == nil {
		return nil
	}
	s.passed.Release()
	return errors.Join(s.waiting.Close(), s.results.Close())
}

// spill processes a batch after the table has become full.
func (l *LimitBy) spill(b *op.Batch, keys []arrow.Array) error {
	s := l.spilled
	if l.level == 0 {
		position := vec.Sequence(l.env.Alloc, s.next, b.Rows)
		defer position.Release()
		s.next += int64(b.Rows)
		numbered := *b
		numbered.Cols = append(append([]arrow.Array(nil), b.Cols...), position)
		b = &numbered
	}
	l.table.Find(keys, b.Len(), l.groups)
	if rows := l.rowsWithinLimit(b); len(rows) > 0 {
		if err := s.passed.AddRows(b, rows); err != nil {
			return err
		}
		if s.passed.Bytes() >= rowstore.WriteBytes {
			if err := s.flush(); err != nil {
				return err
			}
		}
	}
	return s.waiting.Add(b, keys, func(i int) bool { return l.groups[i] == hashtable.NotFound })
}

// flush writes the buffered result rows to disk.
func (s *spilledLimit) flush() error {
	cols, err := s.passed.Merge()
	if err != nil || cols == nil {
		return err
	}
	err = s.results.Add(cols, vec.RowIndexes(s.passed.Len()), s.passed.Bytes())
	s.passed.Release()
	return err
}

// Finish implements op.Operator.
func (l *LimitBy) Finish(ctx context.Context, _ int, out op.Output) error {
	s := l.spilled
	if s == nil {
		return nil
	}
	if err := s.flush(); err != nil {
		return err
	}
	l.releaseTable()
	_ = l.account.Set(0) // shrinking cannot fail
	for i := range rowstore.PartitionCount {
		if s.waiting.IsEmpty(i) {
			continue
		}
		if err := s.results.Write(func(put func(*op.Batch) error) error {
			return l.finishPartition(ctx, i, put)
		}); err != nil {
			return err
		}
	}
	if l.level == 0 {
		out = op.DropColumn(out, s.position)
	}
	return s.results.EmitMerged(ctx, out)
}

// finishPartition applies the limit to the spilled rows of a partition and passes the result to the
// put callback, in order.
func (l *LimitBy) finishPartition(ctx context.Context, i int, put func(*op.Batch) error) (err error) {
	part := NewLimitBy(l.keys, l.most, l.skip)
	part.level = l.level + 1
	defer func() { err = errors.Join(err, part.Close()) }()
	if err := part.Open(ctx, l.env); err != nil {
		return err
	}
	to := op.OutputFunc(func(b *op.Batch) error {
		if b.Sel == nil {
			return put(b)
		}
		rows, err := b.Take(l.env.Alloc, b.Sel)
		if err != nil {
			return err
		}
		defer rows.Release()
		return put(rows)
	})
	if err := l.spilled.waiting.EachBatch(i, func(b *op.Batch) (op.Flow, error) {
		return part.Push(ctx, 0, b, to)
	}); err != nil {
		return err
	}
	return part.Finish(ctx, 0, to)
}

// Close implements op.Operator.
func (l *LimitBy) Close() error {
	l.releaseTable()
	l.account.Close()
	err := l.spilled.close()
	l.spilled = nil
	return err
}

func (l *LimitBy) releaseTable() {
	if l.table != nil {
		l.table.Release()
	}
	l.table, l.seen = nil, nil
}
