package vec

import (
	"errors"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
)

var errOverBudget = errors.New("over budget")

// fixedBudget is a Budget with a fixed limit. It is not safe for concurrent use.
type fixedBudget struct{ held, limit int64 }

func (b *fixedBudget) Hold(_ string, more, _ int64) error {
	if more > 0 && b.held+more > b.limit {
		return errOverBudget
	}
	b.held += more
	return nil
}

// interruptedAllocator calls its interrupt hook at its first large allocation.
type interruptedAllocator struct {
	memory.Allocator
	interrupt func()
}

func (a *interruptedAllocator) Allocate(size int) []byte {
	if f := a.interrupt; f != nil && size >= 1<<20 {
		a.interrupt = nil
		f()
	}
	return a.Allocator.Allocate(size)
}

// TestExpansionsHoldTheirBudget starts building a second large result while the first is still
// being built, as a parallel task would. The budget is large enough for either result but not for
// both.
func TestExpansionsHoldTheirBudget(t *testing.T) {
	const size, copies = 1 << 20, 16
	mem := checked(t)
	firstRow := make([]int32, copies)
	text := build(t, mem, types.Type{Kind: types.String}, []any{strings.Repeat("x", size)})
	defer text.Release()
	shared, err := Take(mem, text, firstRow)
	if err != nil {
		t.Fatal(err)
	}
	defer shared.Release()
	plain, err := ToPlainLayout(mem, text)
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Release()
	lists := array.NewListBuilder(mem, arrow.PrimitiveTypes.Int64)
	defer lists.Release()
	lists.Append(true)
	lists.ValueBuilder().AppendEmptyValues(size / 12) // 8 bytes for an element, 4 for its index
	list := lists.NewArray()
	defer list.Release()

	for name, expand := range map[string]func(memory.Allocator) (arrow.Array, error){
		"Compact":            func(mem memory.Allocator) (arrow.Array, error) { return Compact(mem, shared) },
		"ToPlainLayout":      func(mem memory.Allocator) (arrow.Array, error) { return ToPlainLayout(mem, shared) },
		"Take of plain text": func(mem memory.Allocator) (arrow.Array, error) { return Take(mem, plain, firstRow) },
		"Take of lists":      func(mem memory.Allocator) (arrow.Array, error) { return Take(mem, list, firstRow) },
	} {
		t.Run(name, func(t *testing.T) {
			budget := &fixedBudget{limit: size * copies * 3 / 2}
			var secondErr error
			first, err := expand(&Limited{Budget: budget, Allocator: &interruptedAllocator{mem, func() {
				var second arrow.Array
				if second, secondErr = expand(&Limited{Budget: budget, Allocator: mem}); secondErr == nil {
					second.Release()
				}
			}}})
			if err != nil {
				t.Fatal(err)
			}
			first.Release()
			if !errors.Is(secondErr, errOverBudget) {
				t.Errorf("the second expansion returned %v, want %v", secondErr, errOverBudget)
			}
			if budget.held != 0 {
				t.Errorf("%d bytes are still held", budget.held)
			}
		})
	}
}
