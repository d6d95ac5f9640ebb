package vec

import (
	"math"
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/decimal128"
)

// TestDecimalsAsFractions uses big.Rat as the reference for three DECIMAL operations: conversion to
// FLOAT, division and comparison. It covers every precision and scale.
func TestDecimalsAsFractions(t *testing.T) {
	r := rand.New(rand.NewPCG(41, 42))
	random := func() (decimal128.Num, int, *big.Rat) {
		n := big.NewInt(int64(r.IntN(9)))
		for range r.IntN(38) {
			n.Add(n.Mul(n, big.NewInt(10)), big.NewInt(int64(r.IntN(10))))
		}
		switch r.IntN(8) {
		case 0:
			n.SetInt64([]int64{1<<53 - 1, 1 << 53, 1<<53 + 1, math.MaxInt64, 0, 5, 1<<62 + 1}[r.IntN(7)])
		case 1:
			n.Exp(big.NewInt(10), big.NewInt(int64(r.IntN(38))), nil)
		}
		if r.IntN(2) == 0 {
			n.Neg(n)
		}
		scale := r.IntN(39)
		return decimal128.FromBigInt(n), scale, new(big.Rat).SetFrac(n,
			new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(scale)), nil))
	}
	for range 20_000 {
		x, sx, a := random()
		y, sy, b := random()
		if want, _ := a.Float64(); DecimalToFloat(x, sx) != want {
			t.Fatalf("%s is %v", a.FloatString(sx), DecimalToFloat(x, sx))
		}
		if got := CompareDecimals(x, int32(sx), y, int32(sy)); got != a.Cmp(b) {
			t.Fatalf("%s and %s: %d", a.FloatString(sx), b.FloatString(sy), got)
		}
		got := DecimalQuotient(x, sx, y, sy)
		if b.Sign() == 0 {
			if a.Sign() == 0 && got == got || a.Sign() != 0 && !math.IsInf(got, a.Sign()) {
				t.Fatalf("%s / 0 is %v", a.FloatString(sx), got)
			}
			continue
		}
		if want, _ := new(big.Rat).Quo(a, b).Float64(); got != want {
			t.Fatalf("%s / %s is %v, not %v", a.FloatString(sx), b.FloatString(sy), got, want)
		}
	}
}

// TestAddDecimals checks that sums overflow symmetrically at a magnitude of 127 bits.
func TestAddDecimals(t *testing.T) {
	most := decimal128.New(math.MaxInt64, math.MaxUint64)
	for _, tt := range []struct {
		x, y, want decimal128.Num
		ok         bool
	}{
		{dec(-3), dec(5), dec(2), true}, {most, dec(0), most, true}, {most, dec(1), most, false},
		{most.Negate(), dec(0), most.Negate(), true}, {most.Negate(), dec(-1), most, false},
		{most.Negate(), dec(-2), most, false},
		{most, most.Negate(), dec(0), true}, {dec(math.MaxInt64), dec(1), decimal128.New(0, 1<<63), true},
		{most, most, most, false}, {most.Negate(), most.Negate(), most, false},
	} {
		if got, ok := AddDecimals(tt.x, tt.y); ok != tt.ok || ok && got != tt.want {
			t.Errorf("%v + %v: %v, %v", tt.x, tt.y, got, ok)
		}
	}
}
