package connect_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/connect"
)

// TestBound checks that a bound tracks the minimum or maximum of its values, and that it excludes a
// range if no number in the range satisfies the condition.
func TestBound(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, greatest := range []bool{false, true} {
		for range 100 {
			b := &connect.Bound{Greatest: greatest}
			if c := (connect.Condition{Value: b}); b.IsSet() || b.Excludes(math.MinInt64, math.MaxInt64) {
				t.Error("a new bound excludes rows")
			} else if _, ok := c.WithBoundValue(); ok {
				t.Error("a new bound has a value")
			}
			var values []int64
			for range 1 + r.IntN(5) {
				values = append(values, int64(r.IntN(10)))
				b.Tighten(values[len(values)-1])
				want := slices.Min(values)
				if greatest {
					want = slices.Max(values)
				}
				if now, ok := (connect.Condition{Value: b}).WithBoundValue(); b.Value() != any(want) || !ok ||
					now.Value != any(want) {
					t.Fatalf("%v: %v", values, b.Value())
				}
				for least := range int64(10) {
					for most := least; most < 10; most++ {
						if excluded := !greatest && least > want ||
							greatest && most < want; b.Excludes(least, most) != excluded {
							t.Errorf("%v: %d to %d is excluded: %t", values, least, most, !excluded)
						}
					}
				}
			}
		}
	}
	for _, values := range [][]any{{2.5, 1.5, 2.0}, {"b", "a", "aa"}} {
		least, greatest := &connect.Bound{}, &connect.Bound{Greatest: true}
		for _, v := range values {
			least.Tighten(v)
			greatest.Tighten(v)
		}
		if least.Value() != values[1] || greatest.Value() != values[0] || least.Excludes(0, 0) {
			t.Errorf("%v: %v to %v", values, least.Value(), greatest.Value())
		}
	}
}
