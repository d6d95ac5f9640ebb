package text

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"
)

func TestAppendInt(t *testing.T) {
	check := func(v int64) {
		if got, want := string(AppendInt([]byte("x"), v)), "x"+strconv.FormatInt(v, 10); got != want {
			t.Fatalf("%s, want %s", got, want)
		}
	}
	for v := int64(-10); v < 20_000; v++ {
		check(v)
		check(v * 10_000)
		check(v*10_000 + 9_999)
	}
	for _, v := range []int64{99_999_999, 100_000_000, math.MaxInt64, math.MinInt64} {
		check(v)
	}
}

func TestParsePadded(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 100_000 {
		n := 1 + rng.IntN(17)
		b := make([]byte, n+8)
		for i := range b {
			b[i] = byte('0' + rng.IntN(10)) // digits in the padding must be ignored
		}
		if rng.IntN(3) == 0 {
			b[rng.IntN(n)] = byte(rng.IntN(256))
		}
		want, err := strconv.ParseUint(string(b[:n]), 10, 64)
		got, ok := ParsePadded(b, n)
		if ok != (err == nil && n <= 16) || ok && got != int64(want) {
			t.Fatalf("%q: %d, %v", b[:n], got, ok)
		}
	}
}
