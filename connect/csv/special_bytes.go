package csv

import (
	"encoding/binary"
	"slices"

	"github.com/rainsql/rainsql/expr/vec"
)

// specialBytes searches eight bytes at a time for characters that may require quoting: separators,
// quotes and control characters.
type specialBytes struct {
	sep, quote uint64 // the separator and the quote character, each repeated eight times
	off        bool   // whether the fast path is disabled because a NULL string is set
}

const (
	eachByte = 0x0101010101010101
	topBits  = 0x80 * eachByte
)

func newSpecialBytes(d dialect) specialBytes {
	s := specialBytes{sep: eachByte * uint64(d.sep), quote: eachByte * uint64(d.sep), off: d.null != nil}
	if d.quoting {
		s.quote = eachByte * uint64(d.quote)
	}
	return s
}

// hasSpecial reports whether any of the eight bytes of w is special.
func (s specialBytes) hasSpecial(w uint64) bool {
	sep, quote := w^s.sep, w^s.quote
	return ((w-' '*eachByte)&^w|(sep-eachByte)&^sep|(quote-eachByte)&^quote)&topBits != 0
}

// inlineFill holds, for each length of an inline string, the bits to set in the string's two words.
// Setting them keeps the bytes past the end of the string from being treated as special.
var inlineFill = func() (fill [vec.InlineMax + 1][2]uint64) {
	for n := range fill {
		for at := n; at < 16; at++ {
			fill[n][at/8] |= 0x7f << (at % 8 * 8)
		}
	}
	return fill
}()

// appendPlain appends the string in row i if it is non-empty and has no special bytes, and reports
// whether it did.
func (s specialBytes) appendPlain(dst []byte, texts *vec.StringReader, i int) ([]byte, bool) {
	if s.off {
		return dst, false
	}
	short, n := texts.Inline(i)
	if short == nil {
		long := texts.At(i)
		if len(long) < 8 || s.isInLongText(long) {
			return dst, false
		}
		return append(dst, long...), true
	}
	lo, hi := binary.LittleEndian.Uint64(short[:]), uint64(binary.LittleEndian.Uint32(short[8:]))
	fill := &inlineFill[n]
	if n == 0 || s.hasSpecial(lo|fill[0]) || s.hasSpecial(hi|fill[1]) {
		return dst, false
	}
	dst = slices.Grow(dst, len(short)) // two stores are cheaper than copying n bytes
	room := dst[len(dst) : len(dst)+len(short)]
	binary.LittleEndian.PutUint64(room, lo)
	binary.LittleEndian.PutUint32(room[8:], uint32(hi))
	return dst[:len(dst)+n], true
}

// isInLongText reports whether b contains a special byte. The slice must be at least eight bytes
// long.
func (s specialBytes) isInLongText(b []byte) bool {
	for at := 0; at+8 < len(b); at += 8 {
		if s.hasSpecial(binary.LittleEndian.Uint64(b[at:])) {
			return true
		}
	}
	return s.hasSpecial(binary.LittleEndian.Uint64(b[len(b)-8:]))
}
