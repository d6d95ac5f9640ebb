package connect_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/connect"
)

func TestKeySet(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, tt := range []struct {
		least     int64
		span      uint64
		maxExtras int
	}{
		{-500, 100_000, 0}, {math.MaxInt64 - 9999, 10_000, 0}, {math.MinInt64, 10_000, 0},
		{0, 1 << 40, 100}, {math.MinInt64, math.MaxUint64, 100},
	} {
		values := make([]int64, 3000)
		for i := range values {
			values[i] = tt.least + int64(random.Uint64N(tt.span))
		}
		keys := values[:1000]
		values = append(values, math.MinInt64, math.MaxInt64, 0, slices.Min(keys)-1, slices.Max(keys)+1)
		keep := slices.Repeat([]bool{true}, len(values))
		connect.ClearAbsent(connect.NewKeySet(slices.Min(keys), slices.Max(keys), keys), values, keep)
		extras := 0
		for i, v := range values {
			if isKey := slices.Contains(keys, v); isKey && !keep[i] {
				t.Errorf("the set lacks %d", v)
			} else if !isKey && keep[i] {
				extras++
			}
		}
		if extras > tt.maxExtras {
			t.Errorf("a set from %d on has %d false positives", tt.least, extras)
		}
	}
}
