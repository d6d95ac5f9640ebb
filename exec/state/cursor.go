package state

import (
	"bytes"
	"slices"
	"sort"
)

// A Cursor iterates over the entries of a state in order. It adds up the weights of equal entries
// in different runs and skips those that cancel out. The entries that it returns stay valid after
// it moves. The zero value is a cursor over an empty state.
type Cursor struct {
	// Entry is the current entry, after Next has returned true.
	Entry Entry

	all    []*sectionCursor
	active []*sectionCursor // sections with entries left, as a min-heap of their current entries
	key    []byte           // key that the cursor is limited to, or nil
	starts []sectionCursor  // positions of the active sections after SeekKey
	owners []*sectionCursor // the section for each element of starts
	expiry expiry
	err    error
}

// Plus returns a new cursor over the sum of two states.
func (c *Cursor) Plus(other *Cursor) *Cursor {
	sum := &Cursor{expiry: c.expiry}
	for _, s := range slices.Concat(c.all, other.all) {
		sum.all = append(sum.all, &sectionCursor{run: s.run, section: s.section, memory: s.memory})
	}
	return sum
}

// Clone returns a new cursor over the same state.
func (c *Cursor) Clone() *Cursor { return c.Plus(&Cursor{}) }

// Err returns the first error. After an error, Next returns false.
func (c *Cursor) Err() error { return c.err }

// Seek positions the cursor before the first entry whose key is not less than the given key.
func (c *Cursor) Seek(from []byte) {
	c.key, c.active = nil, c.active[:0]
	for _, s := range c.all {
		c.activate(s, s.seek(from, nil))
	}
}

// SeekKey positions the cursor before the first entry with the given key, and limits it to that
// key. The cursor retains key. Seeking the same key again is cheap.
func (c *Cursor) SeekKey(key []byte) {
	if c.key != nil && bytes.Equal(key, c.key) {
		c.active = append(c.active[:0], c.owners...)
		for i, s := range c.active {
			*s = c.starts[i]
		}
		return
	}
	c.key, c.active, c.starts = key, c.active[:0], c.starts[:0]
	if len(c.all) > 0 {
		hash := hashKey(key)
		for _, s := range c.all {
			c.activate(s, s.seek(key, &hash))
		}
	}
	c.owners = append(c.owners[:0], c.active...)
	for _, s := range c.active {
		c.starts = append(c.starts, *s)
	}
}

// activate inserts a section into c.active after the section's cursor has advanced, unless it has
// no more entries in range.
func (c *Cursor) activate(s *sectionCursor, err error) {
	if !c.checkEntry(s, err) {
		return
	}
	at := len(c.active)
	c.active = append(c.active, s)
	for ; at > 0 && s.isBefore(c.active[(at-1)/2]); at = (at - 1) / 2 {
		c.active[at] = c.active[(at-1)/2]
	}
	c.active[at] = s
}

// checkEntry is called after a section's cursor has moved. It reports whether that section is now
// at an entry that c should return, and records any error from the move.
func (c *Cursor) checkEntry(s *sectionCursor, err error) bool {
	if err != nil && c.err == nil {
		c.err = err
	}
	return err == nil && s.valid && (c.key == nil || bytes.Equal(s.entry.Key(), c.key))
}

// advanceFirst advances the section with the smallest entry and restores the heap.
func (c *Cursor) advanceFirst() {
	s := c.active[0]
	if !c.checkEntry(s, s.next()) {
		last := len(c.active) - 1
		if s, c.active = c.active[last], c.active[:last]; last == 0 {
			return
		}
	}
	heap, at := c.active, 0
	for child := 1; child < len(heap); at, child = child, 2*child+1 {
		if child+1 < len(heap) && heap[child+1].isBefore(heap[child]) {
			child++
		}
		if !heap[child].isBefore(s) {
			break
		}
		heap[at] = heap[child]
	}
	heap[at] = s
}

// Next advances to the next entry and reports whether there is one.
func (c *Cursor) Next() bool {
	for len(c.active) > 0 && c.err == nil {
		prefix := c.active[0].prefix
		c.Entry = c.active[0].entry
		for c.advanceFirst(); len(c.active) > 0; c.advanceFirst() {
			s := c.active[0]
			if s.prefix != prefix || !bytes.Equal(s.entry.Data, c.Entry.Data) {
				break
			}
			c.Entry.Weight += s.entry.Weight
		}
		if c.Entry.Weight != 0 && !c.expiry.covers(&c.Entry) {
			return c.err == nil
		}
	}
	return false
}

// A sectionCursor is a position in a section of a run, or in a block in memory.
type sectionCursor struct {
	run     *run
	section *section
	memory  *memoryRun // if not nil, the source of the entries, with one block per key group

	index *chunkIndex // nil until the first seek
	block *block      // nil until a block of the current chunk is loaded
	// chunkAt is the current chunk within the section, blockAt the current block within the chunk,
	// and entryAt the current entry within the block.
	chunkAt, blockAt, entryAt int

	entry  Entry
	prefix entryPrefix
	valid  bool
}

// An entryPrefix holds the first 16 bytes of an entry, which decide most comparisons.
type entryPrefix struct{ high, low uint64 }

func (s *sectionCursor) isBefore(other *sectionCursor) bool {
	switch {
	case s.prefix.high != other.prefix.high:
		return s.prefix.high < other.prefix.high
	case s.prefix.low != other.prefix.low:
		return s.prefix.low < other.prefix.low
	}
	return bytes.Compare(s.entry.Data, other.entry.Data) < 0
}

// seek moves to the first entry that is not less than target. A non-nil keyHash means that the
// caller wants only entries whose key equals target, so the section's Bloom filter can be used to
// skip it.
func (s *sectionCursor) seek(target []byte, keyHash *uint64) error {
	s.valid = false
	if s.memory != nil {
		s.blockAt = groupOf(target)
		s.block = s.memory.sortedGroup(s.blockAt)
	} else {
		if keyHash != nil && bytes.Compare(target, s.section.firstKey) < 0 {
			return nil
		}
		at := findPage(s.section.chunks, target, s.chunkAt)
		if at == len(s.section.chunks) {
			return nil
		}
		if err := s.loadChunk(at); err != nil || keyHash != nil && !s.index.filter.mayContain(*keyHash) {
			return err
		}
		if at = findPage(s.index.blocks, target, s.blockAt); at == len(s.index.blocks) {
			return errDamaged
		}
		if err := s.loadBlock(at); err != nil {
			return err
		}
	}
	s.entryAt = s.block.search(target, s.entryAt) - 1
	return s.next()
}

// findPage returns the index of the first page whose last key is not less than target.
func findPage(pages []pageRef, target []byte, hint int) int {
	reaches := func(i int) bool { return bytes.Compare(pages[i].lastKey, target) >= 0 }
	if hint < len(pages) && reaches(hint) && (hint == 0 || !reaches(hint-1)) {
		return hint
	}
	return sort.Search(len(pages), reaches)
}

func (s *sectionCursor) loadChunk(at int) (err error) {
	if s.index == nil || at != s.chunkAt {
		s.chunkAt, s.blockAt, s.block = at, 0, nil
		s.index, err = s.run.chunkIndex(s.section.chunks[at])
	}
	return err
}

func (s *sectionCursor) loadBlock(at int) (err error) {
	if s.block == nil || at != s.blockAt {
		s.blockAt, s.entryAt = at, 0
		s.block, err = s.run.block(s.index.blocks[at])
	}
	return err
}

func (s *sectionCursor) next() error {
	s.valid = false
	for s.entryAt++; s.memory != nil && s.entryAt >= len(s.block.slots); s.entryAt = 0 {
		if s.blockAt == KeyGroups-1 {
			return nil
		}
		s.blockAt++
		s.block = s.memory.sortedGroup(s.blockAt)
	}
	if s.entryAt >= len(s.block.slots) {
		at := s.blockAt + 1
		if at == len(s.index.blocks) {
			if s.chunkAt+1 == len(s.section.chunks) {
				return nil
			}
			if err := s.loadChunk(s.chunkAt + 1); err != nil {
				return err
			}
			at = 0
		}
		if err := s.loadBlock(at); err != nil {
			return err
		}
	}
	at := &s.block.slots[s.entryAt]
	data := s.block.dataOf(*at)
	s.entry.Data, s.entry.KeyEnd, s.entry.RowAt, s.entry.Weight = data, int(at.keyEnd), int(at.rowAt), at.weight
	s.prefix.high, s.prefix.low, s.valid = digitsAt(data, 0), digitsAt(data, 8), true
	return nil
}
