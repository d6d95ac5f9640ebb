package operators_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators"
	"github.com/rainsql/rainsql/exec/operators/join"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// keyColumn maps numbers to values, and negative numbers to NULL. A dictionary's values are in
// descending order.
func keyColumn(
	t *testing.T, mem memory.Allocator, kind types.Type, value func(int) any, numbers []int, inDictionary bool,
) arrow.Array {
	t.Helper()
	parts := make([]arrow.Array, len(numbers))
	codes, nulls := make([]int32, len(numbers)), vec.Nulls{}
	if inDictionary {
		nulls = vec.NewNulls(mem, len(numbers))
		most := slices.Max(numbers)
		for i, n := range numbers {
			codes[i] = int32(max(0, most-n) % (most + 1))
			if n < 0 {
				nulls.Set(i)
			}
		}
		numbers, parts = nil, parts[:0]
		for n := most; n >= 0; n-- {
			numbers, parts = append(numbers, n), append(parts, nil)
		}
	}
	for i, n := range numbers {
		v := value(n)
		if n < 0 {
			v = nil
		}
		var err error
		if parts[i], err = vec.FromLiteral(mem, v, kind, 1); err != nil {
			t.Fatal(err)
		}
	}
	col, err := vec.Concat(mem, parts)
	vec.ReleaseAll(parts)
	if err != nil {
		t.Fatal(err)
	}
	if inDictionary {
		defer col.Release()
		return vec.NewDictionary(mem, codes, col, &nulls)
	}
	return col
}

// TestKeysOfEveryLayout checks grouping and joins for every lookup method of the hash table:
// dictionary codes, dense integers, sparse integers and hashing.
func TestKeysOfEveryLayout(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	text := func(i int) any { return fmt.Sprint("the text of number ", i) }
	for _, c := range []struct {
		name         string
		t            types.Type
		value        func(i int) any
		inDictionary bool
	}{
		{"codes", types.STRING, text, true},
		{"texts", types.STRING, text, false},
		{"short texts", types.STRING, func(i int) any { return fmt.Sprint(i) }, false},
		{"close integers", types.INT, func(i int) any { return int64(i - 5) }, false},
		{"close small integers", types.INT8, func(i int) any { return int64(i - 5) }, false},
		{"far integers", types.INT, func(i int) any { return int64(i-5) * 300_007 }, false},
		{"far dates", types.DATE, func(i int) any { return arrow.Date32(i-5) * 300_007 }, false},
		{"integers too far apart for a bitmap", types.INT, func(i int) any { return int64(i-5) << 50 }, false},
	} {
		r := rand.New(rand.NewPCG(19, 20))
		var batches []*op.Batch
		var numbers [][2][]int
		for from := range 3 { // later batches add new keys
			b, of := &op.Batch{Rows: 90, Split: -1}, [2][]int{}
			for i := range of {
				for range b.Rows {
					of[i] = append(of[i], max(-1, r.IntN(11)-1+from))
				}
				b.Cols = append(b.Cols, keyColumn(t, mem, c.t, c.value, of[i], c.inDictionary))
			}
			defer b.Release()
			batches, numbers = append(batches, b), append(numbers, of)
		}
		push := func(o op.Operator, inputs ...[]*op.Batch) []string {
			rows := &collect{}
			if err := o.Open(t.Context(), &op.Env{Alloc: mem, Memory: op.NewMemory(0), Eval: &expr.Env{}}); err != nil {
				t.Fatal(err)
			}
			for input, list := range slices.Backward(inputs) {
				for _, b := range list {
					for _, part := range []*op.Batch{b.Slice(0, 45), b.Slice(45, 90)} {
						if _, err := o.Push(t.Context(), input, part, &chosenRows{rows}); err != nil {
							t.Fatal(err)
						}
					}
				}
				if err := o.Finish(t.Context(), input, &chosenRows{rows}); err != nil {
					t.Fatal(err)
				}
			}
			if err := o.Close(); err != nil {
				t.Fatal(err)
			}
			return inOrder(rows.rows)
		}
		value := func(n int) any {
			if n < 0 {
				return nil
			}
			return c.value(n)
		}
		for keys := 1; keys <= 2; keys++ {
			spec := &dag.Aggregate{Mode: dag.Whole}
			count, err := expr.NewAgg("count", nil, false, nil, nil)
			if err != nil {
				t.Fatal(err)
			}
			spec.Aggs = []dag.Agg{{AggCall: count}}
			for i := range keys {
				spec.Keys = append(spec.Keys, dag.Expr{Expr: &expr.Column{ID: i, Name: fmt.Sprint("k", i), T: c.t}})
			}
			counts := map[[2]int]int64{}
			for _, of := range numbers {
				for i := range of[0] {
					counts[[2]int{of[0][i], of[1][i] * (keys - 1)}]++
				}
			}
			var want [][]any
			for k, n := range counts {
				want = append(want, append([]any{value(k[0]), value(k[1])}[:keys:keys], n))
			}
			if got := push(operators.NewAggregate(spec), batches); !slices.Equal(got, inOrder(want)) {
				t.Errorf("%s: groups by %d keys are\n%s\nwant\n%s",
					c.name, keys, strings.Join(got, "\n"), strings.Join(inOrder(want), "\n"))
			}

			// Join the last batch with the first. NULL keys never match.
			all := []types.Type{c.t, c.t}
			joinSpec := &dag.Join{
				Kind: dag.InnerJoin, ProbeTypes: all, BuildTypes: all, Probe: []int{0, 1}[:keys],
				Build: []int{0, 1}[:keys], NullSafe: make([]bool, keys), Out: []int{0, 1, 2, 3},
			}
			probe, build := numbers[2], numbers[0]
			want = nil
			for i := range probe[0] {
				for j := range build[0] {
					if probe[0][i] == build[0][j] && probe[0][i] >= 0 &&
						(keys == 1 || probe[1][i] == build[1][j] && probe[1][i] >= 0) {
						want = append(want, []any{
							value(probe[0][i]), value(probe[1][i]), value(build[0][j]), value(build[1][j]),
						})
					}
				}
			}
			if got := push(join.New(joinSpec, true), batches[2:], batches[:1]); !slices.Equal(got, inOrder(want)) {
				t.Errorf("%s: a join by %d keys has %d rows, want %d", c.name, keys, len(got), len(want))
			}
		}
	}
}
