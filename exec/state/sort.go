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

// minRadixItems is the number of items from which a radix sort is faster than comparisons.
const minRadixItems = 48

// sortSlots returns the slots of a block in the order of their entries.
func sortSlots(b *block) []slot {
	items := make([]sortItem, 2*len(b.slots))
	items, scratch := items[:len(b.slots)], items[len(b.slots):]
	for i := range items {
		items[i].slot = i
	}
	sortFrom(b, items, scratch, 0)
	sorted := make([]slot, len(items))
	for i, it := range items {
		sorted[i] = b.slots[it.slot]
	}
	return sorted
}

// maxRadixDepth bounds the recursion for entries with a long common prefix.
const maxRadixDepth = 64

// sortFrom sorts items whose entries agree in their first depth bytes. An entry that is shorter
// counts as padded with zeros, which is harmless because no entry is a prefix of another.
func sortFrom(b *block, items, scratch []sortItem, depth int) {
	rest := func(it sortItem) []byte {
		data := b.dataOf(b.slots[it.slot])
		return data[min(depth, len(data)):]
	}
	var varying uint64
	for i, it := range items {
		if data := rest(it); len(data) >= 8 {
			items[i].digits = binary.BigEndian.Uint64(data)
		} else {
			var padded [8]byte
			copy(padded[:], data)
			items[i].digits = binary.BigEndian.Uint64(padded[:])
		}
		varying |= items[i].digits ^ items[0].digits
	}
	if len(items) < minRadixItems || depth >= maxRadixDepth {
		slices.SortFunc(items, func(x, y sortItem) int {
			switch {
			case x.digits < y.digits:
				return -1
			case x.digits > y.digits:
				return 1
			}
			return bytes.Compare(rest(x), rest(y))
		})
		return
	}
	sortByDigits(items, scratch[:len(items)], varying)
	for from, to := 0, 1; from < len(items); from, to = to, to+1 {
		for to < len(items) && items[to].digits == items[from].digits {
			to++
		}
		if to-from > 1 {
			sortFrom(b, items[from:to], scratch, depth+8)
		}
	}
}

// sortByDigits is a radix sort that skips the bytes in which no bit of varying is set.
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
