package csv

import (
	"encoding/binary"
	"math/bits"
	"sync"
)

// blockBytes is the number of input bytes that one mask word covers.
const blockBytes = 64

// byteMasks marks the separators, newlines and quotes in a chunk. Bit i of word j corresponds to
// byte 64*j+i.
type byteMasks struct {
	sep, nl, quote []uint64

	ends []uint32 // scratch space for findEnds
}

// chunkSummary holds the properties of a whole chunk that classification detects.
type chunkSummary struct {
	high  uint64 // nonzero if any byte is non-ASCII
	quote uint64 // nonzero if any byte is a quote
}

// maskPool recycles masks between readers. Masks take three words per block.
var maskPool = sync.Pool{New: func() any { return new(byteMasks) }}

// resize sets the length of the masks to the given number of blocks.
func (m *byteMasks) resize(blocks int) {
	if cap(m.sep) < blocks {
		// Use one allocation, and stagger the three masks so that equal indexes do not share a
		// cache set.
		const pad = 24
		all := make([]uint64, 3*(blocks+pad))
		m.sep = all[:0:blocks]
		m.nl = all[blocks+pad:][:0:blocks]
		m.quote = all[2*(blocks+pad):][:0:blocks]
	}
	m.sep, m.nl, m.quote = m.sep[:blocks], m.nl[:blocks], m.quote[:blocks]
}

// classifyWords is the portable classifier. It processes eight bytes at a time. The length of data
// must be a multiple of blockBytes.
func classifyWords(data []byte, sep, quote byte, m *byteMasks) (sum chunkSummary) {
	const ones = 0x0101010101010101
	s, q, l := ones*uint64(sep), ones*uint64(quote), uint64(ones*'\n')
	for b := range m.sep {
		block := (*[blockBytes]byte)(data[b*blockBytes:])
		var sepMask, quoteMask, nlMask uint64
		for i := 0; i < blockBytes; i += 8 {
			w := binary.LittleEndian.Uint64(block[i:])
			sum.high |= w
			sepMask |= zeroBytes(w^s) << i
			nlMask |= zeroBytes(w^l) << i
			quoteMask |= zeroBytes(w^q) << i
		}
		m.sep[b], m.nl[b], m.quote[b] = sepMask, nlMask, quoteMask
		sum.quote |= quoteMask
	}
	sum.high &= 0x8080808080808080
	return sum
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

func lowestBit(m uint64) int { return bits.TrailingZeros64(m) }
