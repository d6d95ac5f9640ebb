package frame

import (
	"math/bits"
	"unicode/utf8"

	"github.com/rainsql/rainsql/connect/arrowipc/recast"
)

// utf8State describes whether an entire string buffer is valid UTF-8.
type utf8State uint8

const (
	unseen utf8State = iota
	ascii
	valid
	mixed // the buffer contains invalid bytes, but they may all be outside the referenced values
)

const highBits = 0x8080808080808080

// isASCII checks 32 bytes at a time, because string buffers are long.
func isASCII(b []byte) bool {
	w := recast.Slice[[4]uint64](b)
	for i := range w {
		if (w[i][0]|w[i][1]|w[i][2]|w[i][3])&highBits != 0 {
			return false
		}
	}
	return recast.IsASCII(b[len(w)*32:])
}

func (t *receivedText) scanState() utf8State {
	if t.state == unseen {
		switch {
		case isASCII(t.bytes):
			t.state = ascii
		case utf8.Valid(t.bytes):
			t.state = valid
		default:
			t.state, t.invalid = mixed, findInvalidBytes(t.bytes)
		}
	}
	return t.state
}

// isValidUTF8 reports whether a value of more than three bytes is valid UTF-8. The whole buffer is
// scanned once, and after that only the ends of each value are checked. This keeps the cost low
// even if a peer refers to the same bytes many times.
func (t *receivedText) isValidUTF8(off, end int) bool {
	if t.scanState() == ascii {
		return true
	}
	if !utf8.RuneStart(t.bytes[off]) {
		return false
	}
	last := end - 1 // start of the last rune
	for last > end-utf8.UTFMax && !utf8.RuneStart(t.bytes[last]) {
		last--
	}
	return utf8.Valid(t.bytes[last:end]) &&
		(t.state == valid || t.invalid.countBefore(last) == t.invalid.countBefore(off))
}

// invalidBytes records the invalid UTF-8 in a buffer, with one bit per byte and a running count for
// each group of eight bitmap words. A UTF-8 scan resynchronizes at every byte that can start a
// rune. The errors found between two such bytes therefore do not depend on where the scan started.
type invalidBytes struct {
	words []uint64
	sums  []uint32
}

func findInvalidBytes(b []byte) *invalidBytes {
	f := &invalidBytes{words: make([]uint64, len(b)/64+1)}
	for i := 0; i < len(b); {
		if b[i] < utf8.RuneSelf {
			i++
			continue
		}
		r, size := utf8.DecodeRune(b[i:])
		if r == utf8.RuneError && size == 1 {
			f.words[i/64] |= 1 << (i % 64)
		}
		i += size
	}
	sum := 0
	for i, w := range f.words {
		if i%8 == 0 {
			f.sums = append(f.sums, uint32(sum))
		}
		sum += bits.OnesCount64(w)
	}
	return f
}

// countBefore returns the number of invalid bytes before offset i.
func (f *invalidBytes) countBefore(i int) int {
	w := i / 64
	n := int(f.sums[w/8])
	for _, x := range f.words[w/8*8 : w] {
		n += bits.OnesCount64(x)
	}
	return n + bits.OnesCount64(f.words[w]&(1<<(i%64)-1))
}
