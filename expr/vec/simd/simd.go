// Package simd provides vectorized loops over bytes and numbers. Each function uses AVX2 or NEON if
// the CPU has it, and otherwise portable code with the same results.
package simd

import (
	"bytes"
	"unicode/utf8"
)

// vectorBytes is the size of one AVX2 register, or of two NEON registers.
const vectorBytes = 32

// ValidUTF8 is equivalent to utf8.Valid, but is many times faster for long non-ASCII input.
func ValidUTF8(b []byte) bool {
	if !hasVectors() || len(b) < vectorBytes {
		return utf8.Valid(b)
	}
	// The tail always ends with a zero byte, so a truncated last character is detected.
	var tail [vectorBytes]byte
	blocks := len(b) / vectorBytes
	copy(tail[:], b[blocks*vectorBytes:])
	return validUTF8Vector(&b[0], blocks, &tail)
}

// Index is equivalent to bytes.Index, but its speed does not depend on how common the first byte
// of sep is.
func Index(s, sep []byte) int {
	from := 0
	for misses := 0; hasVectors() && len(sep) > 1 && misses <= 4+from/(vectorBytes+len(sep)); misses++ {
		blocks := (len(s) - from - len(sep) + 1) / vectorBytes
		if blocks <= 0 {
			break
		}
		at := findCandidateVector(&s[from], blocks, &sep[0], len(sep))
		if from += at; at == blocks*vectorBytes {
			break
		}
		if bytes.HasPrefix(s[from:], sep) {
			return from
		}
		from++
	}
	// Fall back to bytes.Index for the tail. It also handles input with so many near matches that
	// verifying each one would take quadratic time.
	if at := bytes.Index(s[from:], sep); at >= 0 {
		return from + at
	}
	return -1
}

// maxUnpackedWidth is the largest bit width at which a value fits in four bytes at any bit offset.
const maxUnpackedWidth = 25

// UnpackBits decodes a prefix of the little-endian bit-packed values in data, and returns how many
// it has decoded. The count is a multiple of eight and may be 0. The caller decodes the rest.
func UnpackBits(dst []int32, data []byte, width int) int {
	const loaded = 16 // the second load of a group starts width/2 bytes into the group
	if !hasVectors() || width < 1 || width > maxUnpackedWidth || len(dst) < 8 || len(data) < width/2+loaded {
		return 0
	}
	groups := len(dst) / 8
	if room := len(data) - width/2 - loaded; (groups-1)*width > room {
		groups = room/width + 1
	}
	unpackBitsVector(&dst[0], &data[0], groups, width)
	return 8 * groups
}
