package operators_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators"
	"github.com/rainsql/rainsql/planner/dag"
)

// A sort reports its progress and stops when the query is canceled.
func TestSortTells(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	b := array.NewInt64Builder(mem)
	defer b.Release()
	rnd := rand.New(rand.NewPCG(1, 1))
	for range 200_000 {
		b.Append(rnd.Int64())
	}
	col := b.NewArray()
	defer col.Release()
	for _, cancelled := range []bool{false, true} {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		s, sorts := operators.NewSort([]dag.SortKey{{}}), &op.SortProgress{}
		if err := s.Open(ctx, &op.Env{Alloc: mem, Memory: op.NewMemory(0), Sorts: sorts}); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Push(ctx, 0, &op.Batch{Cols: []arrow.Array{col}, Rows: col.Len()}, nil); err != nil {
			t.Fatal(err)
		}
		if cancelled {
			cancel()
		}
		rows := 0
		err := s.Finish(ctx, 0, &counter{rows: &rows})
		if cancelled != errors.Is(err, context.Canceled) {
			t.Errorf("cancelled %v: %v", cancelled, err)
		}
		if done, all := sorts.Done.Load(), sorts.Rows.Load(); all != 2*int64(col.Len()) || done != all {
			t.Errorf("%d of %d at the end", done, all)
		}
		if want := map[bool]int{false: col.Len()}[cancelled]; rows != want {
			t.Errorf("cancelled %v: %d rows", cancelled, rows)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// Canceling a query while its sorted runs are being merged releases all memory.
func TestMergeStops(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	b := array.NewInt64Builder(mem)
	defer b.Release()
	for i := range int64(100_000) {
		b.Append(i)
	}
	col := b.NewArray()
	defer col.Release()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	s := operators.NewSort([]dag.SortKey{{}})
	defer s.Close()
	if err := s.Open(ctx, &op.Env{Alloc: mem, Memory: op.NewMemory(0), SpillAt: 1}); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if _, err := s.Push(ctx, 0, &op.Batch{Cols: []arrow.Array{col}, Rows: col.Len()}, nil); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Finish(ctx, 0, canceller(cancel)); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
}

// canceller cancels the query when it receives the first rows.
type canceller context.CancelFunc

func (c canceller) Push(context.Context, *op.Batch) (op.Flow, error) {
	c()
	return op.More, nil
}

type counter struct{ rows *int }

func (c *counter) Push(_ context.Context, b *op.Batch) (op.Flow, error) {
	*c.rows += b.Rows
	return op.More, nil
}
