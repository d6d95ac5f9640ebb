package expr

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/rainsql/rainsql/expr/types"
)

// TestMoments checks variance and related statistics against their definitions, using random
// numbers split into two parts.
func TestMoments(t *testing.T) {
	r := rand.New(rand.NewPCG(23, 24))
	x := types.Field{Name: "x", Type: types.FLOAT}
	for range 200 {
		numbers := make([]float64, 2+r.IntN(9))
		for i := range numbers {
			numbers[i] = float64(i) + r.Float64() // distinct values avoid division by zero
		}
		n := float64(len(numbers))
		var sx, sy, product float64
		for _, v := range numbers {
			sx, sy, product = sx+v, sy+v*v, product+math.Log(v+1)
		}
		var xx, yy, xy float64
		for _, v := range numbers {
			dx, dy := v-sx/n, v*v-sy/n
			xx, yy, xy = xx+dx*dx, yy+dy*dy, xy+dx*dy
		}
		for src, want := range map[string]float64{
			"sum(x)": sx, "avg(x)": sx / n, "product(x + 1)": math.Exp(product),
			"var_pop(x)": xx / n, "var_samp(x)": xx / (n - 1), "stddev_pop(x)": math.Sqrt(xx / n),
			"stddev_samp(x)":      math.Sqrt(xx / (n - 1)),
			"covar_pop(x, x * x)": xy / n, "covar_samp(x, x * x)": xy / (n - 1), "covar_pop(x * x, x)": xy / n,
			"corr(x, x * x)": xy / math.Sqrt(xx*yy),
		} {
			if got := aggregateInParts(t, parseAgg(t, src, x), numbers,
				r.IntN(len(numbers)+1)); math.Abs(got-want) > 1e-9*max(1, math.Abs(want)) {
				t.Errorf("%s of %v is %v, want %v", src, numbers, got, want)
			}
		}
	}
}
