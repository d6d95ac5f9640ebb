package operators

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/planner/dag"
)

// Sort takes all rows until its input ends, then yields them in order. Rows
// that compare as equal keep their order. Those for which there is no memory
// wait on disk, in runs that are in order.
type Sort struct {
	keys    []dag.SortKey
	env     *op.Env
	buffer  rowBuffer
	runs    sortedRuns
	account *op.Account
}

// NewSort returns an operator that orders by keys.
func NewSort(keys []dag.SortKey) *Sort { return &Sort{keys: keys} }

// Open implements op.Operator.
func (s *Sort) Open(_ context.Context, env *op.Env) error {
	s.env, s.buffer.mem, s.account = env, env.Alloc, env.Memory.Account("sort")
	s.runs = sortedRuns{env: env, keys: s.keys, account: s.account}
	return nil
}

// memoryNeeded is the memory that it takes to sort the rows: all columns twice, one at a time, and the order.
func (s *Sort) memoryNeeded() int64 {
	const perRow = 16 + 4
	return 2*s.buffer.bytes + int64(s.buffer.rows)*perRow
}

// Push implements op.Operator.
func (s *Sort) Push(ctx context.Context, _ int, b *op.Batch, _ op.Output) (op.Flow, error) {
	if err := s.buffer.add(b); err != nil {
		return op.Enough, err
	}
	if accountAndCheckSpill(s.env, s.account, s.memoryNeeded()) {
		return op.More, s.spill(ctx)
	}
	return op.More, nil
}

// sortedRows returns the rows as columns, and their order.
func (s *Sort) sortedRows(ctx context.Context) ([]arrow.Array, []int32, error) {
	cols, err := s.buffer.merge()
	if err != nil || cols == nil {
		return nil, nil, err
	}
	rows, err := sortedOrder(ctx, s.env.Sorts, cols, s.buffer.rows, s.keys)
	return cols, rows, err
}

// spill writes the rows in memory to disk.
func (s *Sort) spill(ctx context.Context) error {
	cols, rows, err := s.sortedRows(ctx)
	if err != nil || cols == nil {
		return err
	}
	if err := s.runs.add(cols, rows, s.buffer.bytes); err != nil {
		return err
	}
	s.buffer.release()
	return s.account.Set(0)
}

// Finish implements op.Operator.
func (s *Sort) Finish(ctx context.Context, _ int, out op.Output) error {
	if s.runs.file != nil {
		if err := s.spill(ctx); err != nil {
			return err
		}
		return s.runs.emitMerged(ctx, out)
	}
	gone := startProgress(s.env.Sorts, s.buffer.rows)
	defer gone(s.buffer.rows)
	cols, rows, err := s.sortedRows(ctx)
	if err != nil || cols == nil {
		return err
	}
	return emitRowsWithProgress(ctx, s.env, cols, rows, out, gone)
}

// Close implements op.Operator.
func (s *Sort) Close() error {
	s.buffer.release()
	s.account.Close()
	return s.runs.close()
}
