package state

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
)

// KeyGroups is the number of ranges that key hashes are divided into. Each task owns whole key
// groups, so the stored form of a key does not depend on the parallelism.
const KeyGroups = 64

// KeyGroup returns the key group of a key with the given vec.Hash.
func KeyGroup(hash uint64) byte { return byte(hash >> 58) }

// Owner returns the index of the task that owns a key group.
func Owner(group byte, tasks int) int { return int(group) * tasks / KeyGroups }

// An Entry is a row of a state with its key and weight. Entries are ordered by Data.
type Entry struct {
	Data   []byte // key group, key, sort keys and row
	KeyEnd int    // offset in Data of the end of the key
	RowAt  int    // offset in Data of the row
	Weight int64  // number of copies added; negative for a removal
}

// Key returns the key group and the key.
func (e *Entry) Key() []byte { return e.Data[:e.KeyEnd:e.KeyEnd] }

// Row returns the encoded row.
func (e *Entry) Row() []byte { return e.Data[e.RowAt:len(e.Data):len(e.Data)] }

// maxEntryBytes limits the size of one entry, so that offsets within a block fit in 32 bits.
const maxEntryBytes = 1 << 30

var (
	errDamaged       = errors.New("the query's saved state is damaged")
	errEntryTooLarge = errors.New("a row in the query's state is larger than 1 GB")
)

// A block is a sorted list of entries in memory. It is immutable once a cursor reads it, so the
// entries that cursors return stay valid.
type block struct {
	data []byte
	// A Buffer stores entries in the pages field instead of the data field, so that it can grow
	// without copying. The upper bits of a slot's start offset select the page.
	pages [][]byte
	slots []slot
}

// A slot locates an entry in a block.
type slot struct {
	start, size, keyEnd, rowAt uint32
	weight                     int64
}

const slotBytes = 24

func (b *block) dataOf(s slot) []byte {
	if b.pages != nil {
		return b.pages[s.start>>pageBits][s.start&(1<<pageBits-1):][:s.size]
	}
	return b.data[s.start : s.start+s.size]
}

func (b *block) entry(i int) Entry {
	s := b.slots[i]
	return Entry{Data: b.dataOf(s), KeyEnd: int(s.keyEnd), RowAt: int(s.rowAt), Weight: s.weight}
}

func (b *block) bytes() int64 { return int64(cap(b.data) + slotBytes*cap(b.slots)) }

// search returns the index of the first entry that is not less than target. It tries the index in
// the hint argument first, because keys are usually looked up in ascending order.
func (b *block) search(target []byte, hint int) int {
	less := func(i int) bool { return bytes.Compare(b.dataOf(b.slots[i]), target) < 0 }
	low, high := 0, len(b.slots)
	if hint > 0 && hint <= high && less(hint-1) {
		low = hint
	}
	for step := 1; low+step <= high; step *= 4 {
		if !less(low + step - 1) {
			high = low + step - 1
			break
		}
		low += step
	}
	for low < high {
		if middle := (low + high) / 2; less(middle) {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low
}

// appendEntry appends the stored form of an entry: the sizes of its key, sort keys and row, its
// weight, and its data.
func appendEntry(dst []byte, e *Entry) []byte {
	order, row, weight := e.RowAt-e.KeyEnd, len(e.Data)-e.RowAt, uint64(e.Weight<<1^e.Weight>>63)
	if uint64(e.KeyEnd|order|row)|weight < 0x80 { // every varint has one byte
		return append(append(dst, byte(e.KeyEnd), byte(order), byte(row), byte(weight)), e.Data...)
	}
	dst = binary.AppendUvarint(dst, uint64(e.KeyEnd))
	dst = binary.AppendUvarint(dst, uint64(order))
	dst = binary.AppendUvarint(dst, uint64(row))
	return append(binary.AppendVarint(dst, e.Weight), e.Data...)
}

// parseBlock is the inverse of appendEntry. count is the number of entries in data.
func parseBlock(data []byte, count int) (*block, error) {
	if count == 0 || count > len(data) {
		return nil, errDamaged
	}
	b, at := &block{data: data, slots: make([]slot, count)}, 0
	for i := range b.slots {
		s, ok := parseSlot(data, at)
		if !ok {
			return nil, errDamaged
		}
		b.slots[i], at = s, int(s.start+s.size)
	}
	if at != len(data) {
		return nil, errDamaged
	}
	return b, nil
}

// parseSlot locates the entry whose stored form starts at the given offset.
func parseSlot(data []byte, at int) (_ slot, ok bool) {
	if h := data[at:]; len(h) >= 4 && h[0]|h[1]|h[2]|h[3] < 0x80 { // every varint has one byte
		key, rowAt := uint32(h[0]), uint32(h[0])+uint32(h[1])
		size := rowAt + uint32(h[2])
		return slot{uint32(at + 4), size, key, rowAt, int64(h[3]>>1) ^ -int64(h[3]&1)}, int(size) <= len(h)-4
	}
	p := parser{data: data[at:]}
	key, order, row := p.size(), p.size(), p.size()
	weight, start := p.signed(), len(data)-len(p.data)
	p.take(key + order + row)
	return slot{uint32(start), uint32(key + order + row), uint32(key), uint32(key + order), weight}, !p.failed
}

// A parser reads the fields of a block or an index. After an error, it returns zero values.
type parser struct {
	data   []byte
	failed bool
}

func (p *parser) fail() { p.data, p.failed = nil, true }

func (p *parser) number(limit uint64) int64 {
	v, n := binary.Uvarint(p.data)
	if n <= 0 || v > limit {
		p.fail()
		return 0
	}
	p.data = p.data[n:]
	return int64(v)
}

func (p *parser) size() int { return int(p.number(math.MaxInt32)) }

func (p *parser) signed() int64 {
	v, n := binary.Varint(p.data)
	if n <= 0 {
		p.fail()
		return 0
	}
	p.data = p.data[n:]
	return v
}

func (p *parser) take(n int) []byte {
	if n > len(p.data) {
		p.fail()
		return nil
	}
	taken := p.data[:n]
	p.data = p.data[n:]
	return taken
}

func (p *parser) bytes() []byte { return p.take(p.size()) }

func (p *parser) end() error {
	if p.failed || len(p.data) > 0 {
		return errDamaged
	}
	return nil
}

func appendBytes(dst, v []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(v))), v...)
}
