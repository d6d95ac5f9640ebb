package hashtable

import (
	"unsafe"

	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/expr/vec/simd"
)

// A lookup reads a slot, then the row that the slot refers to, and then the row's long strings. In
// a large table, each of these reads misses the CPU cache. Keys are therefore looked up in small
// blocks, in a pipeline. Each of the three reads is prefetched one block before its result is
// needed.

const (
	probeBlock = 16
	// cachedSlots is the maximum number of slots for which a table is assumed to fit in the CPU
	// cache.
	cachedSlots = 1 << 15
)

// prepareBlock prepares the lookup of the block of keys at the given index. It must be called for
// each block, in order. For each key in the block, it stores in t.starts the slot at which probing
// can start.
func (t *Table) prepareBlock(hashes []uint64, from int) {
	if from == 0 {
		t.starts = vec.Scratch(t.starts, len(hashes))
		if t.prefetches = len(t.slots.V) > cachedSlots && t.Len() > 0; !t.prefetches {
			for i, h := range hashes {
				t.starts[i] = uint32(h>>32) & uint32(len(t.slots.V)-1)
			}
		}
		for ahead := -3 * probeBlock; ahead < 0 && t.prefetches; ahead += probeBlock {
			t.prefetchAhead(hashes, ahead)
		}
	}
	if t.prefetches {
		t.prefetchAhead(hashes, from)
	}
}

// prefetchAhead performs the next prefetch step for each of the three blocks that follow the given
// block.
func (t *Table) prefetchAhead(hashes []uint64, from int) {
	block := func(ahead int) (first, end int) {
		first = from + ahead*probeBlock
		return min(max(first, 0), len(hashes)), min(max(first+probeBlock, 0), len(hashes))
	}
	var wanted [5 * probeBlock]uintptr
	slots, n := t.slots.V, 0
	mask := uint64(len(slots) - 1)

	first, end := block(3)
	for _, h := range hashes[first:end] {
		wanted[n] = uintptr(unsafe.Pointer(&slots[h>>32&mask]))
		n++
	}

	first, end = block(2)
	for i := first; i < end; i++ {
		// Slots are never emptied, so a slot that rules out a key now will still rule it out when
		// the key is looked up.
		h := hashes[i]
		at := h >> 32 & mask
		for slots[at].hasOtherHash(h) {
			at = (at + 1) & mask
		}
		t.starts[i] = uint32(at)
		wanted[n] = uintptr(unsafe.Pointer(t.rows.firstWord(slots[at].groupOrFirst())))
		n++
	}

	if first, end = block(1); t.long && t.texts != nil {
		n += t.textAddresses(wanted[n:], t.starts[first:end])
	}
	if simd.CanPrefetch {
		simd.Prefetch(wanted[:n])
	} else {
		t.loadSlotsAndRows(hashes, from)
	}
}

// textAddresses writes the addresses of the long strings that belong to the groups in the given
// slots. It writes as many addresses as fit, and returns their number.
func (t *Table) textAddresses(dst []uintptr, starts []uint32) (n int) {
	const cacheLine = 64
	for _, at := range starts {
		s := t.slots.V[at]
		if s == 0 {
			continue
		}
		row := t.rows.row(s.group())
		for i := range t.columns {
			if c := &t.columns[i]; c.isText() && vec.IsLong(row[1+c.at]) && n+3 <= len(dst) {
				text := t.texts[i].At(row[1+c.at], row[2+c.at])
				start, last := uintptr(unsafe.Pointer(&text[0])), uintptr(min(len(text)-1, 2*cacheLine))
				dst[n], dst[n+1], dst[n+2] = start, start+last/2, start+last
				n += 3
			}
		}
	}
	return n
}

// loadSlotsAndRows is an alternative to prefetching. It uses ordinary loads, whose cache misses
// overlap.
func (t *Table) loadSlotsAndRows(hashes []uint64, from int) {
	mask, sum := uint64(len(t.slots.V)-1), uint64(0)
	for i := from + 3*probeBlock; i < min(from+4*probeBlock, len(hashes)); i++ {
		sum += uint64(t.slots.V[hashes[i]>>32&mask])
	}
	for i := max(0, from+2*probeBlock); i < min(from+3*probeBlock, len(hashes)); i++ {
		sum += *t.rows.firstWord(t.slots.V[t.starts[i]].groupOrFirst())
	}
	t.sum = sum // keeps the compiler from eliminating the loads
}

// findInBlock looks up the keys in the range [i, end) and writes their groups to the out slice. It
// stops at the first key that is not in the table, and returns that key's index and the empty slot
// where the key belongs.
func findInBlock[G int32 | uint32](t *Table, hashes []uint64, i, end int, out []G) (missing int, free uint64) {
	slots, width := t.slots.V, t.width
	mask := uint64(len(slots) - 1)
	for ; i < end; i++ {
		h, key := hashes[i], t.words[i*width:][:width]
		for at := uint64(t.starts[i]); ; at = (at + 1) & mask {
			s := slots[at]
			if s == 0 {
				return i, at
			}
			if !s.mayHaveHash(h) {
				continue
			}
			if row := t.rows.row(s.group()); row[0] == h &&
				(t.long && t.hasSameTexts(row, key) || !t.long && hasSameWords(row[1:], key)) {
				out[i] = G(s.group())
				break
			}
		}
	}
	return end, 0
}

func hasSameWords(row, key []uint64) bool {
	for i, w := range key {
		if row[i] != w {
			return false
		}
	}
	return true
}
