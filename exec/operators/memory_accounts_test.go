package operators_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr"
)

// differentRows returns rows with one integer column and three columns of distinct strings. The
// integers have the given number of distinct values.
func differentRows(mem memory.Allocator, rows, numbers int) *op.Batch {
	ints := array.NewInt64Builder(mem)
	defer ints.Release()
	for i := range rows {
		ints.Append(int64(i * 7919 % numbers))
	}
	b := &op.Batch{Rows: rows, Split: -1, Cols: []arrow.Array{ints.NewArray()}}
	for c := range 3 {
		texts := array.NewStringViewBuilder(mem)
		for i := range rows {
			texts.Append(fmt.Sprintf("the text of column %d and row %d", c, i*7907%rows))
		}
		b.Cols = append(b.Cols, texts.NewArray())
		texts.Release()
	}
	return b
}

// TestOperatorsAccountForMemory compares the memory that operators account for with the memory that
// they have allocated once all input is pushed. Retained batches must be counted too. When given
// only half of that memory, an operator must spill or fail.
func TestOperatorsAccountForMemory(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	b := differentRows(mem, 10_000, 10_000)
	defer b.Release()
	const enough = 1 << 30
	for _, maker := range everyOperator(t, domains()[2], asItIs) {
		push := func(limit int64) (says int64, refused bool) {
			before, o := mem.CurrentAlloc(), maker.make()
			env := &op.Env{Alloc: mem, Memory: op.NewMemory(limit), Eval: &expr.Env{}}
			if err := o.Open(t.Context(), env); err != nil {
				t.Fatal(err)
			}
			var err error
			rows := 0
			for from := 0; from < b.Rows && err == nil; from += 1000 {
				_, err = o.Push(t.Context(), maker.inputs-1, b.Slice(from, from+1000), &counter{&rows})
			}
			var exhausted *op.ExhaustedError
			if err != nil && !errors.As(err, &exhausted) {
				t.Errorf("%s: %v", maker.name, err)
			}
			const little = 4096 // allowance for fixed-size buffers
			held, says := int64(mem.CurrentAlloc()-before), env.Memory.Used()
			if limit == enough && (says < held-little || says > 3*held+little) {
				t.Errorf("%s holds %d bytes, and accounts for %d", maker.name, held, says)
			}
			if err := o.Close(); err != nil {
				t.Fatal(err)
			}
			if env.Memory.Used() != 0 {
				t.Errorf("%s is closed, and accounts for %d bytes", maker.name, env.Memory.Used())
			}
			if limit == enough && env.Memory.Spilled() > 0 {
				t.Errorf("%s writes to disk, and there is memory", maker.name)
			}
			return says, err != nil
		}
		says, refused := push(enough)
		if refused {
			t.Errorf("%s gets no memory, and there is some", maker.name)
		}
		if says > 1<<20 {
			// Allow some excess, because existing groups may grow after the table stops accepting
			// new ones.
			if less, refused := push(says / 2); less > says*9/10 && !refused {
				t.Errorf("%s holds %d bytes, and %d are the limit", maker.name, less, says/2)
			}
		}
	}
}

// greedyNeighbor simulates another operator that takes all remaining memory at one allocator call
// and releases it at the next.
type greedyNeighbor struct {
	memory.Allocator
	budget *op.Memory
	holds  *op.Account
	call   int     // the call at which the memory is taken
	used   []int64 // usage before each call, indexed from 1
}

func (g *greedyNeighbor) Allocate(size int) []byte {
	g.beforeCall()
	return g.Allocator.Allocate(size)
}

func (g *greedyNeighbor) Reallocate(size int, b []byte) []byte {
	g.beforeCall()
	return g.Allocator.Reallocate(size, b)
}

func (g *greedyNeighbor) beforeCall() {
	g.holds.Close()
	if g.used = append(g.used, g.budget.Used()); len(g.used)-1 == g.call {
		_ = g.holds.Set(g.budget.Limit() - g.budget.Used()) // cannot fail
	}
}

// TestOperatorsHeedRefusals runs window operators and order-preserving joins, and denies each of
// their memory requests in turn. The operators must fail or spill.
func TestOperatorsHeedRefusals(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	const rows, limit = 700, 2 << 20
	b := differentRows(mem, rows, 20)
	defer b.Release()
	for _, maker := range everyOperator(t, domains()[2], asItIs) {
		if !strings.HasPrefix(maker.name, "window") && !strings.HasPrefix(maker.name, "ordered") {
			continue
		}
		run := func(call int) (*greedyNeighbor, error) {
			budget := op.NewMemory(limit)
			other := &greedyNeighbor{
				Allocator: mem, budget: budget, holds: budget.Account("neighbour"), call: call, used: make([]int64, 1),
			}
			defer other.holds.Close()
			return other, runOperator(t.Context(), maker.make(), &op.Env{
				Alloc: other, Memory: budget, Eval: &expr.Env{},
			}, []*op.Batch{b, b}[:maker.inputs], &counter{new(int)})
		}
		alone, err := run(-1)
		if err != nil {
			t.Fatalf("%s: %v", maker.name, err)
		}
		refused := 0
		for call, used := range alone.used[1:] {
			if used <= alone.used[call] {
				continue
			}
			other, err := run(call)
			var exhausted *op.ExhaustedError
			if err != nil && !errors.As(err, &exhausted) {
				t.Errorf("%s: %v", maker.name, err)
			}
			if other.budget.Peak() > limit {
				refused++
				if err == nil && other.budget.Spilled() == 0 {
					t.Errorf("%s goes on without memory after %d bytes", maker.name, alone.used[call])
				}
			}
		}
		if refused < 2 {
			t.Errorf("%s is refused memory only %d times", maker.name, refused)
		}
	}
}
