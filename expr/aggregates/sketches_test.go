package aggregates

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// TestDistinctHashes checks that counts are exact up to 256 distinct hashes and within 5% beyond
// that, and that merging sketches does not change them.
func TestDistinctHashes(t *testing.T) {
	r := rand.New(rand.NewPCG(31, 32))
	for _, n := range []int{0, 1, 255, 256, 257, 400, 1000, 4000, 10_000, 50_000, 200_000} {
		var whole, merged hyperLogLog
		parts := make([]hyperLogLog, 3)
		for i := range n {
			x := r.Uint64()
			for range 2 {
				whole.add(x)
				parts[i%3].add(x)
			}
		}
		for _, p := range parts {
			if err := merged.merge(p.bytes()); err != nil {
				t.Fatal(err)
			}
		}
		if got := whole.count(); n <= 256 && got != int64(n) || math.Abs(float64(got)-float64(n)) > 0.05*float64(n) {
			t.Errorf("%d of %d", got, n)
		}
		if whole.count() != merged.count() {
			t.Errorf("%d, and %d in parts", whole.count(), merged.count())
		}
	}
}

// TestSeries compares the series used by Ertl's estimator with their definitions in the paper "New
// cardinality estimation algorithms for HyperLogLog sketches".
func TestSeries(t *testing.T) {
	for _, x := range []float64{0, 0.001, 0.25, 0.5, 0.9, 0.999} {
		sigma, tau := x, 1-x
		for k := 1; k <= 60; k++ {
			sigma += math.Pow(x, math.Pow(2, float64(k))) * math.Pow(2, float64(k-1))
			tau -= math.Pow(1-math.Pow(x, math.Pow(2, float64(-k))), 2) * math.Pow(2, float64(-k))
		}
		if got := hllSigma(x); math.Abs(got-sigma) > 1e-9*sigma {
			t.Errorf("sigma of %v is %v, not %v", x, got, sigma)
		}
		if got := hllTau(x); math.Abs(got-tau/3) > 1e-9 {
			t.Errorf("tau of %v is %v, not %v", x, got, tau/3)
		}
	}
	if !math.IsInf(hllSigma(1), 1) || hllTau(1) != 0 {
		t.Errorf("at 1: %v, %v", hllSigma(1), hllTau(1))
	}
}

// TestDigests checks that quantiles are exact for small inputs and close for large ones.
func TestDigests(t *testing.T) {
	r := rand.New(rand.NewPCG(33, 34))
	for _, n := range []int{1, 2, 3, 10, 399, 400, 2000, 30_000} {
		var whole, merged tDigest
		parts := make([]tDigest, 3)
		values := make([]float64, n)
		for i := range values {
			values[i] = float64(r.IntN(1_000_000)) - 200_000
			whole.add(centroid{values[i], 1})
			parts[i%3].add(centroid{values[i], 1})
		}
		whole.add(centroid{math.NaN(), 1})
		slices.Sort(values)
		for _, p := range parts {
			if err := merged.merge(p.bytes()); err != nil {
				t.Fatal(err)
			}
		}
		for _, q := range []float64{0, 0.001, 0.1, 0.5, 0.77, 0.999, 1} {
			at := q * float64(n-1)
			lo := int(at)
			want := values[lo] + (values[min(lo+1, n-1)]-values[lo])*(at-float64(lo))
			off := 1e-6
			if n >= digestBuffer {
				off = 10_000
			}
			for _, d := range []*tDigest{&whole, &merged} {
				if got, ok := d.quantile(q); !ok || math.Abs(got-want) > off {
					t.Errorf("quantile %v of %d values is %v, %v, not %v", q, n, got, ok, want)
				}
			}
		}
	}
	var none tDigest
	none.add(centroid{5, 0})
	if v, ok := none.quantile(0.5); ok || len(none.bytes()) != 0 {
		t.Errorf("of no values: %v", v)
	}
}
