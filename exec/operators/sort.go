package operators

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/internal/sorter"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/planner/dag"
)

// Sort buffers all input rows and then emits them in order. The sort is stable. Rows that do not
// fit in memory are spilled to disk as sorted runs.
type Sort struct {
	keys    []dag.SortKey
	env     *op.Env
	buffer  rowstore.Buffer
	runs    sorter.Runs
	account *op.Account
}

// NewSort returns an operator that sorts by the given keys.
func NewSort(keys []dag.SortKey) *Sort { return &Sort{keys: keys} }

// Open implements op.Operator.
func (s *Sort) Open(_ context.Context, env *op.Env) error {
	s.env, s.buffer, s.account = env, rowstore.NewBuffer(env.Alloc), env.Memory.Account("sort")
	s.runs = sorter.NewRuns(env, s.account, s.keys)
	return nil
}

// memoryNeeded returns the memory needed to sort the buffered rows: up to two copies of the
// columns, plus the sort order.
func (s *Sort) memoryNeeded() int64 {
	const perRow = 16 + 4
	return 2*s.buffer.Bytes() + int64(s.buffer.Len())*perRow
}

// Push implements op.Operator.
func (s *Sort) Push(ctx context.Context, _ int, b *op.Batch, _ op.Output) (op.Flow, error) {
	if err := s.buffer.Add(b); err != nil {
		return op.Enough, err
	}
	if rowstore.AccountAndCheckSpill(s.env, s.account, s.memoryNeeded()) {
		return op.More, s.spill(ctx)
	}
	return op.More, nil
}

// Buffer returns the rows that are in memory, for KeepFirstRows.
func (s *Sort) Buffer() *rowstore.Buffer { return &s.buffer }

// sortedRows returns the buffered columns and the row indexes in sort order.
func (s *Sort) sortedRows(ctx context.Context) ([]arrow.Array, []int32, error) {
	cols, err := s.buffer.Merge()
	if err != nil || cols == nil {
		return nil, nil, err
	}
	rows, err := sorter.Order(ctx, s.env.Sorts, cols, s.buffer.Len(), s.keys)
	return cols, rows, err
}

// spill writes the buffered rows to disk as a sorted run.
func (s *Sort) spill(ctx context.Context) error {
	cols, rows, err := s.sortedRows(ctx)
	if err != nil || cols == nil {
		return err
	}
	if err := s.runs.Add(cols, rows, s.buffer.Bytes()); err != nil {
		return err
	}
	s.buffer.Release()
	return s.account.Set(0)
}

// Finish implements op.Operator.
func (s *Sort) Finish(ctx context.Context, _ int, out op.Output) error {
	if !s.runs.IsEmpty() {
		if err := s.spill(ctx); err != nil {
			return err
		}
		return s.runs.EmitMerged(ctx, out)
	}
	gone := s.env.Sorts.Start(s.buffer.Len())
	defer gone(s.buffer.Len())
	defer func() { // free the rows before the next operator finishes
		s.buffer.Release()
		_ = s.account.Set(0) // shrinking cannot fail
	}()
	cols, rows, err := s.sortedRows(ctx)
	if err != nil || cols == nil {
		return err
	}
	return emitRows(ctx, s.env, cols, rows, out, gone)
}

// Close implements op.Operator.
func (s *Sort) Close() error {
	s.buffer.Release()
	s.account.Close()
	return s.runs.Close()
}

// emitRows pushes the given rows of cols in batches. It reports the number of rows pushed so far to
// the "emitted" callback.
func emitRows(
	ctx context.Context, env *op.Env, cols []arrow.Array, rows []int32, out op.Output, emitted func(rows int),
) error {
	step := rowstore.RowsPerBatch(env, cols)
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
		emitted(from + len(part))
	}
	return nil
}
