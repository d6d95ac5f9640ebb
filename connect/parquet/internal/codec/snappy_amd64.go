package codec

import (
	"encoding/binary"
	"sync"

	"golang.org/x/sys/cpu"
)

// A Snappy block is a sequence of elements, each of which is a literal or a copy of earlier output.
// The two kinds alternate unpredictably, so a decoder that branches on the kind spends most of its
// time on mispredictions. This decoder treats both kinds as a fixed-size copy from a computed
// address.

// snappyMargin is the distance that the assembly loop keeps from the ends of both buffers. An
// element reads at most 65 bytes and writes at most 80.
const snappyMargin = 96

// snappyTables holds the lookup tables for decodeElementsAVX2. The assembly code depends on the
// layout of this struct.
type snappyTables struct {
	tags     [256]snappyTag
	patterns [16][16]byte // for each short offset, the shuffle mask that repeats a pattern of that many bytes
	steps    [16]byte     // for each short offset, the largest multiple of the offset that is at most 16
}

// A snappyTag describes the elements that start with a particular tag byte. An element's offset is
// computed by masking the next two bytes and adding the base. An element takes the fast path if its
// offset is at least its length. For this reason, a literal has its length as the base, and an
// element that must be decoded in Go has an offset of 0.
type snappyTag struct{ length, base, mask, _ uint16 }

var loadSnappyTables = sync.OnceValue(func() *snappyTables {
	t := new(snappyTables)
	for tag := range uint16(256) {
		switch n := tag>>2 + 1; {
		case tag&3 == 0 && n <= 60:
			t.tags[tag] = snappyTag{length: n, base: n}
		case tag&3 == 1:
			t.tags[tag] = snappyTag{length: tag>>2&7 + 4, base: tag >> 5 << 8, mask: 0xff}
		case tag&3 == 2:
			t.tags[tag] = snappyTag{length: n, mask: 0xffff}
		default:
			t.tags[tag] = snappyTag{length: 1}
		}
	}
	for offset := 1; offset < 16; offset++ {
		for i := range 16 {
			t.patterns[offset][i] = byte(i % offset)
		}
		t.steps[offset] = byte(16 / offset * offset)
	}
	return t
})

// decodeSnappy decompresses a block whose declared length is len(dst). It returns false if the
// block is invalid or the CPU lacks AVX2.
func decodeSnappy(dst, src []byte) bool {
	_, s := binary.Uvarint(src)
	if !cpu.X86.HasAVX2 || s <= 0 {
		return false
	}
	tables, d, ok := loadSnappyTables(), 0, true
	for ok && s < len(src) {
		if dstEnd, srcEnd := len(dst)-snappyMargin, len(src)-snappyMargin; d < dstEnd && s < srcEnd {
			// Assembly cannot be preempted, so each call handles a limited part of a large page.
			d, s = decodeElementsAVX2(&dst[0], &src[0], d, s, min(dstEnd, d+1<<20), srcEnd, tables)
		}
		d, s, ok = decodeElement(dst, src, d, s)
	}
	return ok && d == len(dst)
}

// decodeElement decodes the element at src[s] to dst[d], and returns the offsets after it.
func decodeElement(dst, src []byte, d, s int) (nextD, nextS int, ok bool) {
	tag := int(src[s])
	kind, length := tag&3, tag>>2+1
	extra := [4]int{max(0, length-60), 1, 2, 4}[kind]
	if s++; extra > len(src)-s {
		return 0, 0, false
	}
	number := 0
	for i, b := range src[s : s+extra] {
		number |= int(b) << (8 * i)
	}
	s += extra
	switch kind {
	case 0:
		if extra > 0 {
			length = number + 1
		}
		if length > len(src)-s || length > len(dst)-d {
			return 0, 0, false
		}
		return d + copy(dst[d:], src[s:s+length]), s + length, true
	case 1:
		length, number = tag>>2&7+4, tag>>5<<8|number
	}
	if number == 0 || number > d || length > len(dst)-d {
		return 0, 0, false
	}
	for from, end := d-number, d+length; d < end; {
		d += copy(dst[d:end], dst[from:d])
	}
	return d, s, true
}

// decodeElementsAVX2 decodes elements from src[s] to dst[d] as long as both offsets are below their
// limits. It stops before a long literal, a copy with a four-byte offset, or an invalid element.
//
//go:noescape
func decodeElementsAVX2(dst, src *byte, d, s, dstEnd, srcEnd int, t *snappyTables) (nextD, nextS int)
