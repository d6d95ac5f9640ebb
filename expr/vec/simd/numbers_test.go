package simd

import (
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"
	"unsafe"
)

func TestIntegerLoops(t *testing.T) {
	t.Run("int8", testIntegerLoops[int8])
	t.Run("int16", testIntegerLoops[int16])
	t.Run("int32", testIntegerLoops[int32])
	t.Run("int64", testIntegerLoops[int64])
}

func testIntegerLoops[T Integer](t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 6))
	bits := 8 * int(unsafe.Sizeof(T(0)))
	number := func() T {
		if rng.IntN(50) == 0 {
			return T(1)<<(bits-1) - T(rng.IntN(2)) // the minimum or the maximum
		}
		return T(rng.Uint64()) >> rng.IntN(bits)
	}
	unsigned := func(v T) uint64 { return uint64(v) & (math.MaxUint64 >> (64 - bits)) }
	for range 2000 {
		values := make([]T, 1+rng.IntN(400))
		for i := range values {
			values[i] = number()
		}
		if least, most := Bounds(values); least != slices.Min(values) || most != slices.Max(values) {
			t.Fatalf("Bounds(%v) = %d, %d", values, least, most)
		}

		wide, want := make([]int64, len(values)), new(big.Int)
		Widen(wide, values)
		for i, v := range values {
			if want.Add(want, big.NewInt(int64(v))); wide[i] != int64(v) {
				t.Fatalf("Widen turned %d into %d", v, wide[i])
			}
		}
		high, low := Sum(wide)
		if got := big.NewInt(high); got.Lsh(got, 32).Add(got, big.NewInt(low)).Cmp(want) != 0 {
			t.Fatalf("Sum(%v) = %v, want %v", wide, got, want)
		}

		marks, from, width := make([]uint32, 16), number(), number()
		for i, v := range values[:MarkInRange(marks, values, from, width)] {
			if got := marks[i/32]>>(i%32)&1 == 1; got != (unsigned(v-from) <= unsigned(width)) {
				t.Fatalf("MarkInRange(%d, %d) is %v for %d", from, width, got, v)
			}
		}
	}
}
