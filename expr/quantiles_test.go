package expr

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// sortedWithNaN sorts numbers as aggregates do, with NaN last.
func sortedWithNaN(x []float64) []float64 {
	return slices.SortedFunc(slices.Values(x), func(a, b float64) int {
		if a != a || b != b {
			return cmp.Compare(b2i(a != a), b2i(b != b))
		}
		return cmp.Compare(a, b)
	})
}

func b2i(b bool) int {
	if b {
		return 1
	}
	return 0
}

// TestQuantiles checks quantiles of random numbers, computed directly and by merging states,
// against a reference that sorts the numbers.
func TestQuantiles(t *testing.T) {
	r := rand.New(rand.NewPCG(21, 22))
	x := types.Field{Name: "x", Type: types.FLOAT}
	for round := range 300 {
		n := 1 + r.IntN(12)
		numbers := make([]float64, n)
		for i := range numbers {
			if numbers[i] = float64(r.IntN(9)) / 4; r.IntN(8) == 0 {
				numbers[i] = math.NaN()
			}
		}
		sorted, part := sortedWithNaN(numbers), []float64{0, 0.1, 0.25, 0.5, 0.75, 0.9, 1}[r.IntN(7)]
		at := part * float64(n-1)
		lo, hi := sorted[int(at)], sorted[int(math.Ceil(at))]
		between := lo
		if at > math.Floor(at) && lo != hi {
			between = lo + (hi-lo)*(at-math.Floor(at))
		}
		disc := sorted[max(1, int(math.Ceil(part*float64(n))))-1]
		for src, want := range map[string]float64{
			fmt.Sprintf("quantile_cont(x, %v)", part): between, fmt.Sprintf("quantile_disc(x, %v)", part): disc,
			fmt.Sprintf("quantile_cont(DISTINCT x, %v)", 0.0): sorted[0], "median(x)": medianOf(sorted),
		} {
			if got := aggregateInParts(t, parseAgg(t, src, x), numbers, r.IntN(n+1)); math.Abs(got-want) > 1e-12 ||
				(got != got) != (want != want) {
				t.Errorf("round %d: %s of %v is %v, want %v", round, src, sorted, got, want)
			}
		}
	}
}

func medianOf(sorted []float64) float64 {
	n := len(sorted)
	if n%2 == 1 || sorted[n/2-1] == sorted[n/2] {
		return sorted[n/2]
	}
	return (sorted[n/2-1] + sorted[n/2]) / 2
}

// aggregateInParts aggregates numbers[:from] and numbers[from:] in separate accumulators and merges
// them.
func aggregateInParts(t *testing.T, c *AggCall, numbers []float64, from int) float64 {
	t.Helper()
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	acc := newAcc(t, c, mem, 1)
	defer acc.Release()
	for i, part := range [][]float64{numbers[:from], numbers[from:]} {
		b := vec.NewFixedBuilder[float64](mem, arrow.PrimitiveTypes.Float64, len(part))
		copy(b.Values, part)
		col, to := b.Finish(), acc
		if i == 1 {
			to = newAcc(t, c, mem, 1)
		}
		feed(t, mem, to, c, Input{Cols: []arrow.Array{col}, Rows: len(part)}, make([]uint32, len(part)))
		col.Release()
		if i == 0 {
			continue
		}
		state, err := to.State()
		if err == nil {
			err = acc.Merge(make([]uint32, state[0].Len()), state)
		}
		if err != nil {
			t.Fatal(err)
		}
		vec.ReleaseAll(state)
		to.Release()
	}
	res, err := acc.Result()
	if err != nil {
		t.Fatal(err)
	}
	defer res.Release()
	v, _ := vec.ValueAt(res, 0).(float64)
	return v
}
