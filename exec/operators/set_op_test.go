package operators_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators"
)

// TestSetOpOnDisk compares set operations with a reference implementation. They run in memory, and
// with spilling that starts early or late in the input.
func TestSetOpOnDisk(t *testing.T) {
	r := rand.New(rand.NewPCG(9, 10))
	for _, d := range domains() {
		for round := range 8 {
			mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
			sides := [2]*op.Batch{joinSide(t, r, mem, d, r.IntN(300)), joinSide(t, r, mem, d, r.IntN(150))}
			columns := round%3 + 1
			except, all := round&1 > 0, round&2 > 0
			want := inOrder(countedSetOp(t, except, all, sides, columns))
			for _, at := range []int64{0, 1, 12_000, 20_000} {
				out := &collect{}
				runSetOp(t, mem, operators.NewSetOp(except, all), sides, columns, at, &chosenRows{out})
				if got := inOrder(out.rows); !slices.Equal(got, want) {
					t.Fatalf("except %t, all %t of %d and %d rows of %s, on disk from %d bytes on:\n%v\nwant\n%v",
						except, all, sides[0].Rows, sides[1].Rows, d.t, at, got, want)
				}
			}
			sides[0].Release()
			sides[1].Release()
			mem.AssertSize(t, 0)
		}
	}
}

// A set operation stops emitting rows after its output returns Enough, whether the rows are in
// memory or on disk.
func TestSetOpStops(t *testing.T) {
	r := rand.New(rand.NewPCG(11, 12))
	d := domains()[3]
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	sides := [2]*op.Batch{joinSide(t, r, mem, d, 500), joinSide(t, r, mem, d, 100)}
	defer sides[0].Release()
	defer sides[1].Release()
	for pushes := 1; pushes < 30; pushes++ {
		out := &fewPushes{left: pushes}
		runSetOp(t, mem, operators.NewSetOp(true, true), sides, 3, 1, out)
		if out.left != 0 {
			t.Errorf("%d pushes are left of %d", out.left, pushes)
		}
	}
}

// fewPushes accepts a fixed number of batches.
type fewPushes struct{ left int }

func (f *fewPushes) Push(context.Context, *op.Batch) (op.Flow, error) {
	if f.left--; f.left <= 0 {
		return op.Enough, nil
	}
	return op.More, nil
}

// runSetOp pushes the leading columns of both sides to an operator in small batches.
func runSetOp(
	t *testing.T, mem memory.Allocator, s *operators.SetOp, sides [2]*op.Batch, columns int, spillAt int64,
	out op.Output,
) {
	t.Helper()
	ctx := context.Background()
	if err := s.Open(ctx, &op.Env{Alloc: mem, Memory: op.NewMemory(0), SpillAt: spillAt}); err != nil {
		t.Fatal(err)
	}
	for _, input := range []int{1, 0} {
		side := *sides[input]
		side.Cols = side.Cols[:columns]
		for from, flow := 0, op.More; from < side.Rows && flow == op.More; from += 23 {
			var err error
			if flow, err = s.Push(ctx, input, side.Slice(from, min(from+23, side.Rows)), out); err != nil {
				t.Fatal(err)
			}
		}
		if err := s.Finish(ctx, input, out); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// countedSetOp is the reference implementation. Whether a row passes depends on how many equal rows
// precede it and how many are on the other side.
func countedSetOp(t *testing.T, except, all bool, sides [2]*op.Batch, columns int) (out [][]any) {
	t.Helper()
	key := func(row []any) (k string) {
		for _, v := range row {
			if v == 0.0 {
				v = 0.0 // normalize -0.0
			}
			k += fmt.Sprintf("%#v,", v)
		}
		return k
	}
	var rows [2][][]any
	for i, side := range sides {
		c, b := &collect{}, *side
		b.Cols = b.Cols[:columns]
		if _, err := c.Push(context.Background(), &b); err != nil {
			t.Fatal(err)
		}
		rows[i] = c.rows
	}
	other, before := map[string]int{}, map[string]int{}
	for _, row := range rows[1] {
		other[key(row)]++
	}
	for _, row := range rows[0] {
		k := key(row)
		n := before[k]
		before[k]++
		if all && n < other[k] == !except || !all && n == 0 && other[k] > 0 == !except {
			out = append(out, row)
		}
	}
	return out
}
