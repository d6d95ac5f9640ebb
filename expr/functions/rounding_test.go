package functions

import (
	"math"
	"math/big"
	"math/rand/v2"
	"strconv"
	"testing"
)

// TestRoundedFloats compares rounding with exact arithmetic on the shortest decimal representation.
func TestRoundedFloats(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	half := big.NewRat(1, 2)
	for range 30_000 {
		digits := r.IntN(9) - 2
		x := float64(r.IntN(2_000_001)-1_000_000) / math.Pow10(r.IntN(8))
		for range r.IntN(3) { // move to a float that is very close to a short decimal
			x = math.Nextafter(x, math.Inf(1-2*r.IntN(2)))
		}
		exact, _ := new(big.Rat).SetString(strconv.FormatFloat(x, 'g', -1, 64))
		scale := new(big.Rat).SetInt(new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(max(digits, -digits))), nil))
		if digits < 0 {
			scale.Inv(scale)
		}
		scaled := new(big.Rat).Mul(exact, scale)
		down := new(big.Int).Div(scaled.Num(), scaled.Denom()) // rounds down, because the divisor is positive
		rest := new(big.Rat).Sub(scaled, new(big.Rat).SetInt(down))
		up := new(big.Int).Set(down)
		if rest.Sign() > 0 {
			up.Add(up, big.NewInt(1))
		}
		nearest, toZero := down, down
		if c := rest.Cmp(half); c > 0 || c == 0 && x > 0 {
			nearest = up
		}
		if x < 0 {
			toZero = up
		}
		for _, tc := range []struct {
			name string
			by   roundingMode
			want *big.Int
		}{
			{"nearest", roundNearest, nearest}, {"to zero", roundToZero, toZero}, {"up", roundUp, up},
			{"down", roundDown, down},
		} {
			want, _ := new(big.Rat).Quo(new(big.Rat).SetInt(tc.want), scale).Float64()
			if got := tc.by.float(x, int64(digits)); got != want {
				t.Fatalf("%v to %d digits, %s: %v, not %v", x, digits, tc.name, got, want)
			}
		}
	}
}

// TestRoundedAway checks that dropping all digits of a number yields zero, unless it is rounded
// away from zero.
func TestRoundedAway(t *testing.T) {
	for _, tt := range []struct {
		by        roundingMode
		x, digits int64
		want      int64
		fails     bool
	}{
		{roundUp, 0, -20, 0, false}, {roundUp, 0, -2, 0, false}, {roundUp, 1, -20, 0, true},
		{roundUp, -1, -20, 0, false}, {roundDown, 0, -20, 0, false}, {roundDown, -1, -20, 0, true},
		{roundNearest, 4_999_999_999_999_999_999, -19, 0, false},
		{roundNearest, 5_000_000_000_000_000_000, -19, 0, true}, {roundNearest, math.MaxInt64, -20, 0, false},
		{roundToZero, math.MinInt64, -20, 0, false},
		{roundUp, 1, -18, 1e18, false}, {roundUp, math.MaxInt64, -18, 0, true}, {roundDown, -101, -2, -200, false},
		{roundNearest, 150, -2, 200, false}, {roundNearest, 149, -2, 100, false}, {roundUp, 100, -2, 100, false},
	} {
		if got, err := tt.by.int(tt.x, tt.digits); got != tt.want || err != nil != tt.fails {
			t.Errorf("%d to %d digits by %v: %d, %v, want %d", tt.x, tt.digits, tt.by, got, err, tt.want)
		}
	}
}
