package state

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// A sortItem holds eight bytes of an entry, so that most of the sort does not touch the entries.
type sortItem struct {
	digits uint64
	slot   int
}

// sortItemBytes is the memory that sorting needs for each entry, besides a second slot.
const sortItemBytes = 2 * 16

// minRadixItems is the minimum number of items for which a radix sort is faster than a comparison
// sort.
const minRadixItems = 48

// A slotSorter holds the scratch space for sorting blocks.
type slotSorter struct {
	unsorted, sorted []slot
	items            []sortItem
}

// sort sets the slots of a block to the entries in its pages, in order. The slots are stored in
// dst, or in scratch space if dst is nil. No block may have more than maxEntries entries.
func (s *slotSorter) sort(b *block, maxEntries int, dst []slot) {
	if len(s.items) < 2*maxEntries {
		s.unsorted, s.sorted, s.items = make([]slot, maxEntries), nil, make([]sortItem, 2*maxEntries)
	}
	if dst == nil {
		s.sorted = slices.Grow(s.sorted, maxEntries)
		dst = s.sorted[:maxEntries]
	}
	b.slots = appendSlots(s.unsorted[:0], b)
	items, scratch := s.items[:len(b.slots)], s.items[len(b.slots):]
	for i := range items {
		items[i].slot = i
	}
	if !isSorted(b) {
		sortFrom(b, items, scratch, 0)
	}
	for i, it := range items {
		dst[i] = b.slots[it.slot]
	}
	b.slots = dst[:len(items)]
}

func isSorted(b *block) bool {
	for i := 1; i < len(b.slots); i++ {
		if bytes.Compare(b.dataOf(b.slots[i-1]), b.dataOf(b.slots[i])) > 0 {
			return false
		}
	}
	return true
}

// digitsAt returns the eight bytes of data at an offset as a big-endian number. Missing bytes are
// zero.
func digitsAt(data []byte, at int) uint64 {
	switch n := len(data) - at; {
	case n >= 8:
		return binary.BigEndian.Uint64(data[at:])
	case n <= 0:
		return 0
	case len(data) >= 8:
		return binary.BigEndian.Uint64(data[len(data)-8:]) << (64 - 8*n)
	}
	var digits uint64
	for i, c := range data[at:] {
		digits |= uint64(c) << (56 - 8*i)
	}
	return digits
}

// maxRadixDepth bounds the recursion for entries with a long common prefix.
const maxRadixDepth = 64

// sortFrom sorts items whose entries share a prefix of the given depth in bytes. Shorter entries
// are treated as padded with zeros, which is harmless because no entry is a prefix of another.
func sortFrom(b *block, items, scratch []sortItem, depth int) {
	if depth >= maxRadixDepth {
		slices.SortFunc(items, func(x, y sortItem) int {
			return bytes.Compare(b.dataOf(b.slots[x.slot]), b.dataOf(b.slots[y.slot]))
		})
		return
	}
	var varying uint64
	longest := 0
	for i, it := range items {
		data := b.dataOf(b.slots[it.slot])
		items[i].digits, longest = digitsAt(data, depth), max(longest, len(data))
		varying |= items[i].digits ^ items[0].digits
	}
	if len(items) < minRadixItems {
		sortByInsertion(items)
	} else {
		sortByDigits(items, scratch[:len(items)], varying)
	}
	if longest <= depth+8 {
		return
	}
	for from, to := 0, 1; from < len(items); from, to = to, to+1 {
		for to < len(items) && items[to].digits == items[from].digits {
			to++
		}
		if to-from > 1 {
			sortFrom(b, items[from:to], scratch, depth+8)
		}
	}
}

func sortByInsertion(items []sortItem) {
	for i := 1; i < len(items); i++ {
		it, at := items[i], i
		for ; at > 0 && items[at-1].digits > it.digits; at-- {
			items[at] = items[at-1]
		}
		items[at] = it
	}
}

// sortByDigits is a radix sort. The "varying" mask marks the bits that differ between items, and
// bytes with no such bits are skipped.
func sortByDigits(items, scratch []sortItem, varying uint64) {
	from, to := items, scratch
	for shift := 0; shift < 64; shift += 8 {
		if byte(varying>>shift) == 0 {
			continue
		}
		var starts [256]int
		for _, it := range from {
			starts[byte(it.digits>>shift)]++
		}
		total := 0
		for digit, count := range starts {
			starts[digit], total = total, total+count
		}
		for _, it := range from {
			at := &starts[byte(it.digits>>shift)]
			to[*at] = it
			*at++
		}
		from, to = to, from
	}
	if &from[0] != &items[0] {
		copy(items, from)
	}
}
