package json

import (
	"encoding/binary"
	"math/bits"
)

// blockBytes is the number of input bytes that one blockMarks covers.
const blockBytes = 64

// blockMarks holds bit masks of the structural characters in 64 bytes of JSON. Bit i corresponds to
// byte i.
type blockMarks struct {
	quote uint64 // a string delimiter, or an invalid control character inside a string
	slash uint64 // a backslash
	open  uint64 // { or [ outside strings
	close uint64 // } or ] outside strings
	high  uint64 // a non-ASCII byte
}

// blockState is the state that is carried from one block to the next.
type blockState struct {
	inside  uint64 // all ones if the previous block ended inside a string, otherwise 0
	escapes uint64 // 1 if the previous block ended with an unescaped backslash
}

// marks holds the bit masks for part of a chunk. The masks are computed slightly ahead of the
// walker, while the bytes are in the CPU cache.
type marks struct {
	data   []byte // the chunk, with at least blockBytes of spare capacity
	from   int    // offset of the first marked byte
	to     int    // offset after the last marked byte
	blocks []blockMarks
	buf    []blockMarks
	ahead  int // number of bytes to mark at a time
}

const (
	minMarkedBytes = 1 << 10
	maxMarkedBytes = 32 << 10
)

// begin resets the marks for a new chunk.
func (m *marks) begin(data []byte) { m.data, m.from, m.to, m.ahead = data, 0, 0, maxMarkedBytes }

// markValue ensures that the value in [start, end) is covered by marks. The value must start
// outside a string.
func (m *marks) markValue(start, end int) {
	if start >= m.from && end <= m.to {
		switch m.data[start] {
		case '"': // this quote may have been marked as a closing quote
			m.ahead = 0
		case '{', '[':
			if m.blocks[(start-m.from)/blockBytes].open>>(start%blockBytes)&1 != 0 {
				return
			}
			m.ahead = minMarkedBytes // the previous value has an unbalanced quote
		default:
			return
		}
	}
	end = min(len(m.data), max(end, start+m.ahead))
	m.ahead = min(max(2*m.ahead, minMarkedBytes), maxMarkedBytes)
	m.from = start &^ (blockBytes - 1)
	n := (end - m.from + blockBytes - 1) / blockBytes
	m.to = m.from + n*blockBytes
	if n > cap(m.buf) {
		m.buf = make([]blockMarks, max(n, maxMarkedBytes/blockBytes+1))
	}
	m.blocks = m.buf[:n]
	mark(m.data[m.from:m.to:cap(m.data)], ^uint64(0)<<(start%blockBytes), m.blocks, &blockState{})
}

// nextHigh returns the offset of the first non-ASCII byte at or after i. If there is none before
// the end offset, the result is at or past that offset.
func (m *marks) nextHigh(i, end int) int {
	among := ^uint64(0) << (i % blockBytes)
	last := min(len(m.blocks), (end-m.from+blockBytes-1)/blockBytes)
	for b := (i - m.from) / blockBytes; b < last; b++ {
		if found := m.blocks[b].high & among; found != 0 {
			return m.from + b*blockBytes + bits.TrailingZeros64(found)
		}
		among = ^uint64(0)
	}
	return end
}

// stringEnd returns the offset of the first quote at or after i, or len(m.data) if there is none.
// It also reports whether a backslash occurs before that quote.
func (m *marks) stringEnd(i int) (end int, slash bool) {
	b, at := uint(i-m.from)/blockBytes, uint(i)%blockBytes
	if b >= uint(len(m.blocks)) {
		return len(m.data), false
	}
	quotes, slashes := m.blocks[b].quote>>at, m.blocks[b].slash>>at
	if quotes != 0 { // the common case
		return i + bits.TrailingZeros64(quotes), slashes&(quotes&-quotes-1) != 0
	}
	for b++; b < uint(len(m.blocks)); b++ {
		quotes = m.blocks[b].quote
		if quotes != 0 {
			slashes |= m.blocks[b].slash & (quotes&-quotes - 1)
			return m.from + int(b)*blockBytes + bits.TrailingZeros64(quotes), slashes != 0
		}
		slashes |= m.blocks[b].slash
	}
	return len(m.data), false
}

// closingBracket returns the offset of the bracket that closes the one at i, or len(m.data) if
// there is none. It does not distinguish braces from square brackets.
func (m *marks) closingBracket(i int) int {
	first := (i - m.from) / blockBytes
	if at, _ := findClosingBracket(m.blocks[first:], ^uint64(0)<<(i%blockBytes), 0); at >= 0 {
		return m.from + first*blockBytes + at
	}
	return len(m.data)
}

// findClosingBracket scans the given blocks, starting at the given nesting depth, for the bracket
// that brings the depth to zero. It returns the bracket's offset within the blocks. If there is no
// such bracket, it returns -1 and the depth at the end of the blocks. The mask named among selects
// the bits to use in the first block.
func findClosingBracket(blocks []blockMarks, among uint64, depth int) (at, left int) {
	for b := range blocks {
		open, closed := blocks[b].open&among, blocks[b].close&among
		among = ^uint64(0)
		if n := bits.OnesCount64(closed); depth > n {
			depth += bits.OnesCount64(open) - n
			continue
		}
		for ; closed != 0; closed &= closed - 1 {
			before := open & (closed&-closed - 1)
			open &^= before
			if depth += bits.OnesCount64(before) - 1; depth == 0 {
				return b*blockBytes + bits.TrailingZeros64(closed), 0
			}
		}
		depth += bits.OnesCount64(open)
	}
	return -1, depth
}

// markWords is the portable implementation of mark. It processes eight bytes at a time. The mask
// named first selects the bits to use in the first block.
func markWords(data []byte, first uint64, out []blockMarks, before *blockState) {
	const ones = 0x0101010101010101
	for b := range out {
		bytes := (*[blockBytes]byte)(data[b*blockBytes:])
		var quote, slash, open, closed, control, high uint64
		for i := 0; i < blockBytes; i += 8 {
			w := binary.LittleEndian.Uint64(bytes[i:])
			lower := w | ones*0x20 // turns [ into { and ] into }
			quote |= zeroBytes(w^ones*'"') << i
			slash |= zeroBytes(w^ones*'\\') << i
			open |= zeroBytes(lower^ones*'{') << i
			closed |= zeroBytes(lower^ones*'}') << i
			control |= zeroBytes(w&(ones*0xe0)) << i
			high |= (w & (ones * 0x80) >> 7) * 0x0102040810204080 >> 56 << i
		}
		quote, slash = quote&first, slash&first
		var escaped uint64
		escaped, before.escapes = escapedBytes(slash, before.escapes)
		quote &^= escaped
		within := prefixXor(quote) ^ before.inside
		before.inside = uint64(int64(within) >> 63)
		out[b] = blockMarks{
			quote: quote | control&within, slash: slash, open: open &^ within & first,
			close: closed &^ within & first, high: high,
		}
		first = ^uint64(0)
	}
}

// escapedBytes returns the mask of the bytes that are escaped by the backslashes in a block. Its
// second result is 1 if the block ends with an unescaped backslash. The argument named before is
// that second result for the previous block.
func escapedBytes(slash, before uint64) (escaped, after uint64) {
	const odd = 0xaaaaaaaaaaaaaaaa
	// The subtraction propagates a borrow along each run of backslashes, so that every second
	// backslash is an escape. The technique comes from simdjson.
	free := slash &^ before
	ends := ((free<<1 | odd) - free) ^ odd
	return ends ^ (slash | before), ends & slash >> 63
}

// zeroBytes returns a mask in which bit i is set if byte i of w is zero.
func zeroBytes(w uint64) uint64 {
	const low7 = 0x7f7f7f7f7f7f7f7f
	t := ^((w&low7 + low7) | w | low7) // the top bit of each zero byte
	return (t >> 7) * 0x0102040810204080 >> 56
}

// prefixXor returns a mask whose bit i is the parity of bits 0 through i of m. If m is a mask of
// quotes, the result has bits set from each opening quote up to, but not including, the closing
// quote.
func prefixXor(m uint64) uint64 {
	m ^= m << 1
	m ^= m << 2
	m ^= m << 4
	m ^= m << 8
	m ^= m << 16
	m ^= m << 32
	return m
}
