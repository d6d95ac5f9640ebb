package encoding

import (
	"encoding/binary"
	"errors"
	"math/bits"
)

var errDelta = errors.New("a delta-encoded block is damaged")

// Delta decodes the DELTA_BINARY_PACKED encoding, which stores the differences between consecutive
// numbers in bit-packed blocks.
type Delta struct {
	data      []byte // followed by Padding readable bytes
	pos       int
	perBlock  int
	miniCount int
	left      int // values not yet returned, based on the header's count
	last      int64
	first     bool // the header's first value has not been returned yet

	min    int64  // minimum delta of the current block
	widths []byte // bit widths of the block's remaining miniblocks
	mini   int    // values left in the current miniblock
	bit    int    // bit offset of the next value
	width  uint
}

// Reset starts decoding the given data. The capacity of the slice must include the padding. It
// returns the declared number of values, which may exceed the actual number. An all-NULL page may
// not even have a header.
func (d *Delta) Reset(data []byte) (int, error) {
	*d = Delta{data: data}
	if len(data) == 0 {
		return 0, nil
	}
	block, mini, count := d.uvarint(), d.uvarint(), d.uvarint()
	first := d.uvarint()
	if d.pos < 0 || block == 0 || block > 1<<20 || block%128 != 0 || mini == 0 || mini > block/8 || block%mini != 0 ||
		block/mini%8 != 0 || count > 1<<31-1 {
		return 0, errDelta
	}
	d.perBlock, d.miniCount, d.left = int(block), int(mini), int(count)
	d.last, d.first = unzigzag(first), count > 0
	return d.left, nil
}

func unzigzag(u uint64) int64 { return int64(u>>1) ^ -int64(u&1) }

// uvarint reads a varint. It sets pos to -1 if the varint is missing or invalid.
func (d *Delta) uvarint() uint64 {
	if d.pos < 0 {
		return 0
	}
	v, n := binary.Uvarint(d.data[d.pos:])
	if n <= 0 {
		d.pos = -1
		return 0
	}
	d.pos += n
	return v
}

// End returns the offset of the first byte after the encoded numbers. All numbers must have been
// decoded.
func (d *Delta) End() int { return d.pos }

// nextMini starts the next miniblock, and the next block if necessary.
func (d *Delta) nextMini() error {
	if len(d.widths) == 0 {
		d.min = unzigzag(d.uvarint())
		if d.pos < 0 || d.miniCount > len(d.data)-d.pos {
			return ErrEnd
		}
		d.widths = d.data[d.pos : d.pos+d.miniCount]
		d.pos += d.miniCount
	}
	d.width = uint(d.widths[0])
	d.widths = d.widths[1:]
	d.mini = d.perBlock / d.miniCount
	d.bit = d.pos * 8
	size := d.mini * int(d.width) / 8
	if d.width > 64 || size > len(d.data)-d.pos {
		return ErrEnd
	}
	d.pos += size
	return nil
}

// DecodeDelta fills dst with the next values. Values of type int32 wrap around, as the format
// requires.
func DecodeDelta[T int32 | int64](d *Delta, dst []T) error {
	if len(dst) > d.left {
		return ErrEnd
	}
	d.left -= len(dst)
	if d.first && len(dst) > 0 {
		d.first = false
		dst[0] = T(d.last)
		dst = dst[1:]
	}
	for len(dst) > 0 {
		if d.mini == 0 {
			if err := d.nextMini(); err != nil {
				return err
			}
		}
		k := min(len(dst), d.mini)
		for i := range dst[:k] {
			d.last += d.min + int64(d.bits())
			dst[i] = T(d.last)
		}
		d.mini -= k
		dst = dst[k:]
	}
	return nil
}

// bits consumes the next bit-packed delta.
func (d *Delta) bits() uint64 {
	data := d.data[:cap(d.data)]
	at, shift := d.bit>>3, uint(d.bit&7)
	d.bit += int(d.width)
	w := binary.LittleEndian.Uint64(data[at:]) >> shift
	if shift+d.width > 64 {
		w |= uint64(data[at+8]) << (64 - shift)
	}
	if d.width == 64 {
		return w
	}
	return w & (1<<d.width - 1)
}

// SkipDelta skips n values.
func SkipDelta(d *Delta, n int) error {
	var scratch [256]int64
	for n > 0 {
		k := min(n, len(scratch))
		if err := DecodeDelta(d, scratch[:k]); err != nil {
			return err
		}
		n -= k
	}
	return nil
}

// Width returns the number of bits needed to store numbers up to maxValue.
func Width(maxValue int) int { return bits.Len(uint(maxValue)) }
