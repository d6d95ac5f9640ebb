package text

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// The functions in this file parse and format eight digits at a time in a 64-bit word (SWAR), with
// the first digit in the lowest byte. Each multiplication combines or splits all adjacent groups of
// digits in the word.

const zeros = 0x3030303030303030 // "00000000"

// ParsePadded is a fast ParseInt for b[:n], which must be followed by at least eight more bytes in
// b. ok is false unless b[:n] consists of 1 to 16 digits, even if ParseInt would accept it.
func ParsePadded(b []byte, n int) (v int64, ok bool) {
	if n <= 8 {
		v, ok := parseDigits(binary.LittleEndian.Uint64(b), n)
		return int64(v), ok
	}
	if n > 16 {
		return 0, false
	}
	high, ok := parseDigits(binary.LittleEndian.Uint64(b), n-8)
	low, good := parseDigits(binary.LittleEndian.Uint64(b[n-8:]), 8)
	return int64(high*1e8 + low), ok && good
}

// parseDigits parses the first n bytes of w, where n is 1 to 8.
func parseDigits(w uint64, n int) (v uint64, ok bool) {
	d := (w ^ zeros) << (64 - 8*n) // pad with leading zeros
	const ones = 0x0101010101010101
	if (d+0x76*ones|d)&(0x80*ones) != 0 { // some byte is not a digit
		return 0, false
	}
	d = d * (1 + 10<<8) >> 8 & 0x00ff00ff00ff00ff
	d = d * (1 + 100<<16) >> 16 & 0x0000ffff0000ffff
	return d * (1 + 10000<<32) >> 32, true
}

// appendDigits formats v, which must be less than 1e8.
func appendDigits(dst []byte, v uint64) []byte {
	w := v/10000 | v%10000<<32
	high := w * 10486 >> 20 & 0x0000007f0000007f // divide each lane by 100
	w = high | (w-100*high)<<16
	high = w * 103 >> 10 & 0x000f000f000f000f // divide each lane by 10
	w = high | (w-10*high)<<8
	lead := bits.TrailingZeros64(w|1<<56) &^ 7 // keep at least one digit
	dst = slices.Grow(dst, 8)
	binary.LittleEndian.PutUint64(dst[len(dst):len(dst)+8], (w|zeros)>>lead)
	return dst[:len(dst)+8-lead/8]
}
