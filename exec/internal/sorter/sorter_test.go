package sorter_test

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/internal/sorter"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// TestOrderIsStable compares the radix sort with the standard library's stable sort. The keys have
// few distinct values and long common prefixes, so that the sort must continue with later keys.
func TestOrderIsStable(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	texts := []string{"", "a", "a\x00", "https://host/a", "https://host/a/long/path/1", "https://host/a/long/path/2"}
	numbers := []int64{math.MinInt64, -1, 0, 1, 256, math.MaxInt64}
	decimals := []decimal128.Num{
		decimal128.New(-2, 0), decimal128.New(-1, 0), decimal128.FromI64(math.MinInt64), decimal128.FromI64(7),
		decimal128.New(0, math.MaxUint64), decimal128.New(1, 0),
	}
	const null = 6 // each list above has six values, in ascending order
	for round := range 200 {
		n, keys := 1+rng.IntN(3000), make([]dag.SortKey, 3)
		cols, ranks := make([]arrow.Array, len(keys)), make([][]int, len(keys))
		for k := range keys {
			keys[k] = dag.SortKey{Column: k, Desc: rng.IntN(2) == 0, NullsFirst: rng.IntN(2) == 0}
			kind, least := rng.IntN(3), rng.IntN(null)
			b := array.NewBuilder(memory.DefaultAllocator,
				[]types.Type{types.STRING, types.INT, types.DecimalOf(38, 0)}[kind].Arrow())
			for range n {
				ranks[k] = append(ranks[k], least+rng.IntN(null+1-least))
			}
			if round%4 == 0 {
				slices.Sort(ranks[k])
			}
			for _, rank := range ranks[k] {
				switch {
				case rank == null:
					b.AppendNull()
				case kind == 0:
					b.(*array.StringViewBuilder).Append(texts[rank])
				case kind == 1:
					b.(*array.Int64Builder).Append(numbers[rank])
				default:
					b.(*array.Decimal128Builder).Append(decimals[rank])
				}
			}
			cols[k] = b.NewArray()
		}
		place := func(k int, row int32) int {
			switch rank := ranks[k][row]; {
			case rank == null && keys[k].NullsFirst:
				return -null
			case rank != null && keys[k].Desc:
				return -rank
			default:
				return rank
			}
		}
		want := vec.RowIndexes(n)
		slices.SortStableFunc(want, func(a, b int32) int {
			return cmp.Or(place(0, a)-place(0, b), place(1, a)-place(1, b), place(2, a)-place(2, b))
		})
		if got, err := sorter.Order(t.Context(), nil, cols, n, keys); err != nil || !slices.Equal(got, want) {
			t.Fatalf("round %d: wrong order of %d rows by %v (error: %v)", round, n, keys, err)
		}
	}
}
