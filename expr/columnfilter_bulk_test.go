package expr

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// TestPickInts compares the range test with plain comparisons, using range bounds that do and do
// not fit in a narrow integer type.
func TestPickInts(t *testing.T) {
	t.Run("int8", testPickInts[int8])
	t.Run("int16", testPickInts[int16])
	t.Run("int32", testPickInts[int32])
	t.Run("int64", testPickInts[int64])
}

func testPickInts[T int8 | int16 | int32 | int64](t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	var edges []int64
	for _, e := range []int64{0, math.MaxInt8, math.MaxInt16, math.MaxInt32, math.MaxInt64} {
		edges = append(edges, e, e+1, -e, -e-2)
	}
	for range 3000 {
		vals := make([]T, rng.IntN(300))
		for i := range vals {
			vals[i] = T(edges[rng.IntN(len(edges))])
		}
		if rng.IntN(2) == 0 {
			slices.Sort(vals)
		}
		a, b, outside := edges[rng.IntN(len(edges))], edges[rng.IntN(len(edges))], rng.IntN(2) == 0
		lo, hi := min(a, b), max(a, b)
		var want []int32
		for i, v := range vals {
			if (lo <= int64(v) && int64(v) <= hi) != outside {
				want = append(want, int32(i))
			}
		}
		out := make([]int32, len(vals))
		if got := out[:pickInts(vals, nil, lo, hi, outside, out)]; !slices.Equal(got, want) {
			t.Fatalf("%v in [%d, %d], outside = %v: got %v, want %v", vals, lo, hi, outside, got, want)
		}
	}
}
