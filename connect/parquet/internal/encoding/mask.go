package encoding

import (
	"encoding/binary"
	"errors"
	"math/bits"
)

// ErrLevel indicates a level that the schema does not allow.
var ErrLevel = errors.New("a repetition or definition level exceeds the maximum for the schema")

const lowBits = 0x0101010101010101 // the lowest bit of each byte

// DecodeMask is like Decode for levels that are one bit wide, and also returns the number of ones.
// It writes eight levels at a time, so the capacity of dst must include Padding.
func DecodeMask(h *Hybrid, dst []uint8) (ones int, err error) {
	out, data := dst[:len(dst)+Padding], h.data[:cap(h.data)]
	for at := 0; at < len(dst); {
		if err := h.next(); err != nil {
			return 0, err
		}
		if h.run > 0 {
			if h.value > 1 {
				return 0, ErrLevel
			}
			k, word := min(len(dst)-at, h.run), uint64(h.value)*lowBits
			for i := 0; i < k; i += 8 {
				binary.LittleEndian.PutUint64(out[at+i:], word)
			}
			h.run, at, ones = h.run-k, at+k, ones+k*int(h.value)
			continue
		}
		k, bit := min(len(dst)-at, h.group), h.bit
		for i := 0; i < k; i += 8 {
			b := uint8(binary.LittleEndian.Uint16(data[(bit+i)>>3:]) >> (bit & 7))
			b &= uint8(uint(1)<<min(k-i, 8) - 1)
			// Byte j keeps bit j of b, and the addition carries that bit to the top of the byte.
			word := (uint64(b)*lowBits&0x8040201008040201 + 0x7f*lowBits) >> 7 & lowBits
			binary.LittleEndian.PutUint64(out[at+i:], word)
			ones += bits.OnesCount8(b)
		}
		h.group, h.bit, at = h.group-k, bit+k, at+k
	}
	return ones, nil
}

// PackMask returns eight levels of 0 or 1 as bits, with the first level in the lowest bit.
func PackMask(mask []uint8) byte {
	return byte(binary.LittleEndian.Uint64(mask) * 0x0102040810204080 >> 56)
}

// CountOnes skips n levels that are one bit wide, and returns how many of them are 1.
func CountOnes(h *Hybrid, n int) (ones int, err error) {
	for n > 0 {
		if err := h.next(); err != nil {
			return 0, err
		}
		if h.run > 0 {
			if h.value > 1 {
				return 0, ErrLevel
			}
			k := min(n, h.run)
			h.run, n, ones = h.run-k, n-k, ones+k*int(h.value)
			continue
		}
		k := min(n, h.group, 56) // eight bytes hold 56 bits at any offset
		word := binary.LittleEndian.Uint64(h.data[h.bit>>3 : cap(h.data)])
		ones += bits.OnesCount64(word >> (h.bit & 7) & (1<<k - 1))
		h.group, h.bit, n = h.group-k, h.bit+k, n-k
	}
	return ones, nil
}
