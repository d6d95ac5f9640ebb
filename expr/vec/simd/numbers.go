package simd

import (
	"math"
	"unsafe"
)

// Integer is the set of types that the numeric loops support.
type Integer interface {
	int8 | int16 | int32 | int64
}

// Bounds returns the minimum and maximum of the values, or zeros if there are none.
func Bounds[T Integer](values []T) (least, most T) {
	if len(values) == 0 {
		return 0, 0
	}
	least, most = values[0], values[0]
	size := int(unsafe.Sizeof(least))
	if blocks := len(values) * size / vectorBytes; hasVectors() && blocks > 4 {
		var lanes [2 * vectorBytes / 8]uint64
		boundsVector(unsafe.Pointer(&values[0]), blocks, size, &lanes)
		for _, v := range unsafe.Slice((*T)(unsafe.Pointer(&lanes)), 2*vectorBytes/size) {
			least, most = min(least, v), max(most, v)
		}
		values = values[blocks*vectorBytes/size:]
	}
	for _, v := range values {
		least, most = min(least, v), max(most, v)
	}
	return least, most
}

// Widen converts each element of src and stores it at the same index in dst.
func Widen[T Integer](dst []int64, src []T) {
	const step = 16
	dst = dst[:len(src)]
	done := 0
	if size := int(unsafe.Sizeof(src[0])); hasVectors() && size < 8 && len(src) >= step {
		widenVector(&dst[0], unsafe.Pointer(&src[0]), len(src)/step, size)
		done = len(src) / step * step
	}
	for i := done; i < len(src); i++ {
		dst[i] = int64(src[i])
	}
}

// Sum returns the exact sum of fewer than 2³¹ values as high·2³² + low.
func Sum(values []int64) (high, low int64) {
	const step = 8
	if hasVectors() && len(values) >= step {
		var lanes [2][4]int64
		done := len(values) / step * step
		sumVector(&values[0], done/step, &lanes)
		for i := range 4 {
			high, low = high+lanes[0][i], low+lanes[1][i]
		}
		// AVX2 has no 64-bit arithmetic shift, so the values were biased by 2⁶³. The second sum is
		// the sum of the full 64-bit values, modulo 2⁶⁴.
		high -= int64(done) << 31
		low -= high << 32
		values = values[done:]
	}
	for _, v := range values {
		high, low = high+v>>32, low+v&math.MaxUint32
	}
	return high, low
}

// MarkInRange sets bit i%32 of marks[i/32] if values[i]-low <= width, using an unsigned comparison
// of the same size, and clears the bit otherwise. It processes only a prefix of the values and
// returns the prefix length, which is a multiple of 32 and may be 0.
func MarkInRange[T Integer](marks []uint32, values []T, low, width T) int {
	words := min(len(marks), len(values)/32)
	if !hasVectors() || words == 0 {
		return 0
	}
	// AVX2 has only signed comparisons. Flipping the sign bits makes them act as unsigned
	// comparisons.
	size := int(unsafe.Sizeof(low))
	sign := T(1) << (8*size - 1)
	markInRangeVector(&marks[0], unsafe.Pointer(&values[0]), words, size, int64(low^sign), int64(width^sign))
	return 32 * words
}
