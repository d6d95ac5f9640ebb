package encoding

import (
	"encoding/binary"

	"github.com/rainsql/rainsql/expr/vec/simd"
)

// unpack decodes bit-packed values of the given width, starting at the given bit offset. The data
// must be followed by Padding readable bytes.
func unpack[T Number](dst []T, data []byte, bit int, width uint) {
	mask := uint64(1)<<width - 1
	for done := false; len(dst) > 0; {
		if bit&7 == 0 && !done { // a group of eight values takes exactly one byte per bit of width
			n := unpackMultiplesOfEight(dst, data[bit>>3:], width)
			dst, bit, done = dst[n:], bit+n*int(width), true
			continue
		}
		dst[0] = T(binary.LittleEndian.Uint64(data[bit>>3:]) >> (bit & 7) & mask)
		dst = dst[1:]
		bit += int(width)
	}
}

// unpackMultiplesOfEight decodes byte-aligned values in groups of eight and returns the number of
// values decoded.
func unpackMultiplesOfEight[T Number](dst []T, data []byte, width uint) int {
	if codes, ok := any(dst).([]int32); ok {
		if n := simd.UnpackBits(codes, data, int(width)); n > 0 {
			return n
		}
	}
	switch width {
	case 1:
		return unpackEights[T, [1]byte](dst, data)
	case 2:
		return unpackEights[T, [2]byte](dst, data)
	case 3:
		return unpackEights[T, [3]byte](dst, data)
	case 4:
		return unpackEights[T, [4]byte](dst, data)
	case 5:
		return unpackEights[T, [5]byte](dst, data)
	case 6:
		return unpackEights[T, [6]byte](dst, data)
	case 7:
		return unpackEights[T, [7]byte](dst, data)
	case 8:
		return unpackEights[T, [8]byte](dst, data)
	case 9:
		return unpackEights[T, [9]byte](dst, data)
	case 10:
		return unpackEights[T, [10]byte](dst, data)
	case 11:
		return unpackEights[T, [11]byte](dst, data)
	case 12:
		return unpackEights[T, [12]byte](dst, data)
	case 13:
		return unpackEights[T, [13]byte](dst, data)
	case 14:
		return unpackEights[T, [14]byte](dst, data)
	case 15:
		return unpackEights[T, [15]byte](dst, data)
	case 16:
		return unpackEights[T, [16]byte](dst, data)
	case 17:
		return unpackEights[T, [17]byte](dst, data)
	case 18:
		return unpackEights[T, [18]byte](dst, data)
	case 19:
		return unpackEights[T, [19]byte](dst, data)
	case 20:
		return unpackEights[T, [20]byte](dst, data)
	}
	return 0
}

// packed is a type constraint that encodes a bit width as an array length, so that the compiler
// generates a function with constant shifts for each width.
type packed interface {
	[1]byte | [2]byte | [3]byte | [4]byte | [5]byte | [6]byte | [7]byte | [8]byte | [9]byte | [10]byte |
		[11]byte | [12]byte | [13]byte | [14]byte | [15]byte | [16]byte | [17]byte | [18]byte | [19]byte | [20]byte
}

func unpackEights[T Number, W packed](dst []T, data []byte) (n int) {
	var w W
	const padded = 8
	for ; len(dst)-n >= 8; n += 8 {
		from := data[:len(w)+padded]
		to := dst[n : n+8 : n+8]
		to[0], to[1], to[2], to[3] = T(value[W](from, 0)), T(value[W](from, 1)), T(value[W](from, 2)),
			T(value[W](from, 3))
		to[4], to[5], to[6], to[7] = T(value[W](from, 4)), T(value[W](from, 5)), T(value[W](from, 6)),
			T(value[W](from, 7))
		data = data[len(w):]
	}
	return n
}

func value[W packed](data []byte, i int) uint64 {
	var w W
	return binary.LittleEndian.Uint64(data[i*len(w)>>3:]) >> (i * len(w) & 7) & (1<<len(w) - 1)
}
