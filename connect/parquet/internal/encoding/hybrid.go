// Package encoding decodes the values in Parquet pages, and implements the encodings that the
// writer needs. Decoders operate on in-memory data, which must be followed by Padding readable
// bytes. They return errors for any invalid input, and never allocate memory based on a length that
// the input declares.
package encoding

import (
	"encoding/binary"
	"errors"
)

// Padding is the number of bytes past the end of a page that must be readable.
const Padding = 8

// ErrEnd indicates that a page contains fewer values than it declares.
var ErrEnd = errors.New("the page ends before its last value")

var errWidth = errors.New("the bit width is greater than 32")

// Hybrid decodes the RLE/bit-packing hybrid encoding, which is used for levels and dictionary
// codes.
type Hybrid struct {
	data  []byte // followed by Padding readable bytes
	pos   int
	width uint
	run   int    // values left in the current RLE run
	value uint32 // value of the current RLE run
	group int    // values left in the current bit-packed run
	bit   int    // bit offset of the next bit-packed value
}

// Reset starts decoding the given data. The capacity of the slice must include the padding.
func (h *Hybrid) Reset(data []byte, width int) error {
	if width < 0 || width > 32 {
		return errWidth
	}
	*h = Hybrid{data: data[:len(data):cap(data)], width: uint(width)}
	return nil
}

// next starts the next run if the current one is exhausted.
func (h *Hybrid) next() error {
	for h.run == 0 && h.group == 0 {
		if h.width == 0 && h.pos >= len(h.data) { // zero-width values need no bytes
			h.run, h.value = 1<<31-1, 0
			return nil
		}
		head, n := binary.Uvarint(h.data[h.pos:])
		if n <= 0 {
			return ErrEnd
		}
		h.pos += n
		if head&1 == 1 {
			groups := head >> 1
			// The last run may be truncated at the end of the page.
			left := uint64(len(h.data) - h.pos)
			if h.width > 0 {
				groups = min(groups, left/uint64(h.width)+1)
			}
			groups = min(groups, 1<<27)
			bytes := min(groups*uint64(h.width), left)
			h.group, h.bit = int(groups)*8, h.pos*8
			if h.width > 0 {
				h.group = min(h.group, int(bytes*8/uint64(h.width)))
			}
			h.pos += int(bytes)
			continue
		}
		size := int(h.width+7) / 8
		if size > len(h.data)-h.pos || head>>1 > 1<<31-1 {
			return ErrEnd
		}
		h.run, h.value = int(head>>1), 0
		for i := range size {
			h.value |= uint32(h.data[h.pos+i]) << (8 * i)
		}
		h.pos += size
	}
	return nil
}

// Run returns the value and the remaining length of the current RLE run without consuming it. The
// length is 0 if the next value is bit-packed.
func (h *Hybrid) Run() (value uint32, n int, err error) {
	err = h.next()
	return h.value, h.run, err
}

// Skip skips n values.
func (h *Hybrid) Skip(n int) error {
	for n > 0 {
		if h.run == 0 && h.group == 0 {
			n = h.skipShortRuns(n)
		}
		if err := h.next(); err != nil {
			return err
		}
		if h.run > 0 {
			k := min(n, h.run)
			h.run -= k
			n -= k
			continue
		}
		k := min(n, h.group)
		h.group -= k
		h.bit += k * int(h.width)
		n -= k
	}
	return nil
}

// skipShortRuns skips fewer than n values in RLE runs with one-byte headers, and returns how many
// of the n values remain.
func (h *Hybrid) skipShortRuns(n int) int {
	step, pos := 1+int(h.width+7)/8, h.pos
	for ; pos+step <= len(h.data) && h.data[pos]&0x81 == 0 && int(h.data[pos]>>1) < n; pos += step {
		n -= int(h.data[pos] >> 1)
	}
	h.pos = pos
	return n
}

// Number is the set of types that levels and dictionary codes are decoded to.
type Number interface{ uint8 | int32 }

// Decode fills dst with the next values.
func Decode[T Number](h *Hybrid, dst []T) error {
	for len(dst) > 0 {
		if h.run == 0 && h.group == 0 {
			dst = decodeShortRuns(h, dst)
		}
		if err := h.next(); err != nil {
			return err
		}
		if h.run > 0 {
			k := min(len(dst), h.run)
			fill(dst[:k], T(h.value))
			h.run -= k
			dst = dst[k:]
			continue
		}
		k := min(len(dst), h.group)
		unpack(dst[:k], h.data[:cap(h.data)], h.bit, h.width)
		h.group -= k
		h.bit += k * int(h.width)
		dst = dst[k:]
	}
	return nil
}

// decodeShortRuns decodes the upcoming RLE runs that have one-byte headers. It returns the unfilled
// rest of dst, which is never empty. Clustered data has many such runs, each with only a few
// values.
func decodeShortRuns[T Number](h *Hybrid, dst []T) []T {
	size := int(h.width+7) / 8
	data, pos, mask := h.data, h.pos, uint64(1)<<(8*size)-1
	for len(data)-pos >= 8 {
		word := binary.LittleEndian.Uint64(data[pos:])
		n := int(word >> 1 & 0x3f)
		if word&0x81 != 0 || n+8 > len(dst) {
			break
		}
		v := T(word >> 8 & mask)
		for i := 0; i < n; i += 8 { // this may write too many values, but the next run overwrites the excess
			to := (*[8]T)(dst[i:])
			to[0], to[1], to[2], to[3], to[4], to[5], to[6], to[7] = v, v, v, v, v, v, v, v
		}
		dst, pos = dst[n:], pos+1+size
	}
	h.pos = pos
	return dst
}
