package state

import (
	"bytes"
	"encoding/binary"
	"sync"
)

// A memoryRun holds the entries of a Buffer that have not been spilled. It keeps each key group
// separate and sorts a group when a cursor first reaches it. A group is usually small enough to
// stay in the CPU cache while it is sorted and read.
type memoryRun struct {
	groups    [KeyGroups]*entryGroup
	entries   int
	largest   int // number of entries in the largest group
	pageBytes int64

	limit int64 // see Buffer.Limit
	ties  bool
	// singlePass is set if only one cursor reads the run, in order. In that case, all groups share
	// one slice of slots.
	singlePass bool
	sorter     slotSorter
}

// An entryGroup holds the entries of one key group. Its pages have the format of appendEntry, and
// its slots are nil until it is sorted.
type entryGroup struct {
	block
	entries int
	bytes   int
}

const (
	pageBits = 15
	pageSize = 1 << pageBits
	// maxGroupPages is the number of pages at which a run must be spilled, because offsets have 32
	// bits.
	maxGroupPages  = 1 << (32 - pageBits)
	maxHeaderBytes = 3*binary.MaxVarintLen32 + binary.MaxVarintLen64
)

// freePages holds the pages of spilled runs, so that refilling a buffer does not allocate.
var freePages = sync.Pool{New: func() any { return new([pageSize]byte) }}

// groupOf returns the index of the key group for entries with the given prefix.
func groupOf(data []byte) int {
	if len(data) == 0 {
		return 0
	}
	return min(int(data[0]), KeyGroups-1)
}

// add copies an entry, and reports whether the run is full.
func (m *memoryRun) add(e *Entry) (full bool) {
	at := groupOf(e.Data)
	g := m.groups[at]
	if g == nil {
		g = &entryGroup{}
		m.groups[at] = g
	}
	need, last := maxHeaderBytes+len(e.Data), len(g.pages)-1
	if last < 0 || len(g.pages[last])+need > min(cap(g.pages[last]), pageSize) {
		// Start with small pages, because most epochs have little data.
		size := max(need, min(pageSize, 128+g.bytes))
		if size == pageSize {
			g.pages = append(g.pages, freePages.Get().(*[pageSize]byte)[:0])
		} else {
			g.pages = append(g.pages, make([]byte, 0, size))
		}
		g.bytes, m.pageBytes, last = g.bytes+size, m.pageBytes+int64(size), last+1
	}
	g.pages[last] = appendEntry(g.pages[last], e)
	g.entries++
	m.entries, m.largest = m.entries+1, max(m.largest, g.entries)
	return len(g.pages) == maxGroupPages
}

// bytes returns the memory that the run holds once all of its groups are sorted.
func (m *memoryRun) bytes() int64 {
	return m.pageBytes + int64(m.entries)*slotBytes + int64(m.largest)*(slotBytes+sortItemBytes)
}

// recycle makes the pages available to other runs. No entry of the run may be used afterward.
func (m *memoryRun) recycle() {
	for _, g := range m.groups {
		if g == nil {
			continue
		}
		for _, page := range g.pages {
			if cap(page) == pageSize {
				freePages.Put((*[pageSize]byte)(page[:pageSize]))
			}
		}
	}
}

// noEntries is the block of an empty group.
var noEntries block

// sortedGroup returns the entries of a group in order.
func (m *memoryRun) sortedGroup(at int) *block {
	g := m.groups[at]
	if g == nil {
		return &noEntries
	}
	if g.slots == nil {
		var space []slot
		if !m.singlePass {
			space = make([]slot, g.entries)
		}
		if m.sorter.sort(&g.block, m.largest, space); m.limit > 0 {
			m.trim(&g.block)
		}
	}
	return &g.block
}

// trim drops the sorted entries that are beyond the limit.
func (m *memoryRun) trim(b *block) {
	kept := b.slots[:0]
	var last Entry
	var count int64
	for i, s := range b.slots {
		e := b.entry(i)
		if i == 0 || !bytes.Equal(e.Key(), last.Key()) {
			count = 0
		}
		if count < m.limit || m.ties && bytes.Equal(e.Data[:e.RowAt], last.Data[:last.RowAt]) {
			kept, last, count = append(kept, s), e, count+e.Weight
		}
	}
	b.slots = kept
}

// appendSlots appends a slot for each entry in the pages of a block.
func appendSlots(slots []slot, b *block) []slot {
	for i, page := range b.pages {
		for at := 0; at < len(page); {
			s, ok := parseSlot(page, at)
			if !ok {
				panic("state: malformed entry in a buffer")
			}
			at = int(s.start + s.size)
			s.start |= uint32(i) << pageBits
			slots = append(slots, s)
		}
	}
	return slots
}
