// Package hashtable numbers the distinct keys of aggregates, joins and DISTINCT. Callers keep their
// per-key state in slices indexed by group number. A Table uses the first method that applies:
//
//   - small dictionaries: an array indexed by the combined codes of a row (codes.go)
//   - one integer key with a narrow range: an array indexed by value (dense.go)
//   - one integer key in a sealed table: a bitmap of the values (sparse.go)
//   - otherwise: open addressing, with keys compared as machine words (words.go)
package hashtable

import (
	"bytes"
	"math"
	"math/bits"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/vec"
)

// Table assigns a group number to each distinct key: 0, 1, 2, … in order of first appearance. NULL
// equals NULL. A Table is not safe for concurrent use; see View.
type Table struct {
	mem   memory.Allocator
	slots vec.ZeroedSlice[groupSlot]
	rows  groupRows
	dense denseKeyTable
	texts []vec.TextHeap // long texts, for each column
	keys  groupKeys
	full  bool // set by Freeze

	lookupBuffers
	codes codeGroups
	fresh []int32 // rows of this batch that began a group
}

// lookupBuffers is what a look at a batch writes; a table that several tasks read has one for each.
type lookupBuffers struct {
	rowHashes []uint64
	sum       uint64
	keyWords
}

// groupSlot is a place for a group: its number + 1, or 0, and above that the upper half of its hash. The lower bits of that half say
// where the search for it begins, the others tell nearly all other keys apart without a look at them.
type groupSlot uint64

func slotOf(group uint32, hash uint64) groupSlot {
	return groupSlot(hash&(math.MaxUint32<<32) | uint64(group) + 1)
}

// group is valid if the slot is taken.
func (s groupSlot) group() uint32 { return uint32(s) - 1 }

// mayHaveHash reports whether the slot's key may have the hash.
func (s groupSlot) mayHaveHash(hash uint64) bool { return (uint64(s)^hash)>>32 == 0 }

// Rejected is the group that Insert reports for a key that a frozen table does not contain.
const Rejected = math.MaxUint32

// New returns an empty table. keyTypes is needed only by Keys and may otherwise be nil.
func New(mem memory.Allocator, keyTypes []arrow.DataType) *Table {
	return &Table{mem: mem, rows: groupRows{mem: mem}, keys: groupKeys{types: keyTypes}}
}

// Len returns the number of groups.
func (t *Table) Len() int { return t.rows.n }

// Bytes returns the memory that the table holds. The caller accounts for it.
func (t *Table) Bytes() int64 {
	n := t.slots.Bytes() + t.rows.bytes() + t.dense.bytes() + t.keys.bytes()
	for i := range t.texts {
		n += t.texts[i].Bytes()
	}
	return n
}

// Insert writes the group of each of n rows to out, and adds a group for each new key.
func (t *Table) Insert(keys []arrow.Array, n int, out []uint32) error {
	if n == 0 {
		return nil
	}
	if len(keys) == 0 {
		t.rows.n = 1
		clear(out)
		return nil
	}
	if size := joinedCodeCount(keys, n); size > 0 {
		return t.groupCodes(keys, size, out)
	}
	return t.groupRows(keys, n, out)
}

func (t *Table) groupRows(keys []arrow.Array, n int, out []uint32) error {
	t.fresh = t.fresh[:0]
	before := t.Len()
	t.keyWords.setColumns(keys)
	if t.rows.width = 1 + t.width; t.rows.width == 3 {
		t.rows.width = 4 // or a third of the rows would lie in two lines of the processor's cache
	}
	if t.dense.addKeys(t, keys, n) {
		t.groupDense(keys[0], n, out)
	} else {
		hashes := t.hash(keys, n)
		t.reserve(n)
		for from := 0; from < n; {
			to := t.writeWords(from, n)
			if err := t.findOrAddHashed(from, hashes[from:to], out[from:to]); err != nil {
				return err
			}
			from = to
		}
	}
	return t.keys.add(t.mem, keys, t.fresh, before)
}

// hash returns the hashes of n keys, until the next call.
func (t *Table) hash(keys []arrow.Array, n int) []uint64 {
	t.rowHashes = vec.Scratch(t.rowHashes, n)
	for i, k := range keys {
		vec.Hash(k, t.rowHashes, i > 0)
	}
	return t.rowHashes
}

// reserve makes room for n more groups at a load of at most one half.
func (t *Table) reserve(n int) {
	if t.full && len(t.slots.V) > 0 {
		return
	}
	need := 2 * (t.Len() + n)
	if need <= len(t.slots.V) {
		return
	}
	old := t.slots
	defer old.Release(t.mem)
	t.slots = vec.ZeroedSlice[groupSlot]{}
	t.slots.Resize(t.mem, max(1024, 1<<bits.Len(uint(need))))
	if len(old.V) == 0 { // as after denseKeyTable
		for g := range t.Len() {
			t.insertSlot(slotOf(uint32(g), t.rows.row(uint32(g))[0]))
		}
		return
	}
	for _, s := range old.V { // in this order the new places are neighbours, too
		if s != 0 {
			t.insertSlot(s)
		}
	}
}

// insertSlot puts a group in the first free slot.
func (t *Table) insertSlot(s groupSlot) {
	slots := t.slots.V
	mask := uint64(len(slots) - 1)
	at := uint64(s) >> 32 & mask
	for slots[at] != 0 {
		at = (at + 1) & mask
	}
	slots[at] = s
}

// prefetchedSlots is for how many keys the first slot is read before any is compared: the processor waits for many of them at once where the table is larger than
// its cache.
const prefetchedSlots = 64

// findOrAddHashed finds the groups of the rows written last, from row first on, and begins those that are new.
func (t *Table) findOrAddHashed(first int, hashes []uint64, out []uint32) error {
	slots := t.slots.V
	mask := uint64(len(slots) - 1)
	var seen [prefetchedSlots]groupSlot
	asked := int64(0)
	for from := 0; from < len(hashes); from += prefetchedSlots {
		some := hashes[from:min(from+prefetchedSlots, len(hashes))]
		t.prefetchSlots(some, &seen)
		for i, h := range some {
			key := t.words[(from+i)*t.width:][:t.width]
			s, at := seen[i], h>>32&mask
			if s == 0 { // it may be taken by now
				s = slots[at]
			}
			for s != 0 && !(s.mayHaveHash(h) && t.isSameKey(t.rows.row(s.group()), key, h)) {
				at = (at + 1) & mask
				s = slots[at]
			}
			if s == 0 && !t.full {
				s = slotOf(uint32(t.Len()), h)
				slots[at] = s
				size := t.addGroup(key, h)
				t.fresh = append(t.fresh, int32(first+from+i))
				if asked += size; size > 0 {
					if err := vec.RequestMemory(t.mem, asked); err != nil { // the operator's account has it after the batch only
						return err
					}
				}
			}
			out[from+i] = uint32(s) - 1 // missing if the slot is free
		}
	}
	return nil
}

// prefetchSlots reads the first slot of each hash, and the first word of its group.
func (t *Table) prefetchSlots(hashes []uint64, seen *[prefetchedSlots]groupSlot) {
	slots := t.slots.V
	mask := uint64(len(slots) - 1)
	for i, h := range hashes {
		seen[i] = slots[h>>32&mask]
	}
	sum := uint64(0)
	for _, s := range seen[:len(hashes)] {
		if s != 0 {
			sum += t.rows.row(s.group())[0]
		}
	}
	t.sum = sum // else the compiler leaves the reads out
}

// isSameKey compares a key with that of a group.
func (t *Table) isSameKey(row, key []uint64, hash uint64) bool {
	if row[0] != hash {
		return false
	}
	if t.long {
		return t.hasSameTexts(row, key)
	}
	for i, w := range key {
		if row[1+i] != w {
			return false
		}
	}
	return true
}

func (t *Table) hasSameTexts(row, key []uint64) bool {
	for i := range t.columns {
		c := &t.columns[i]
		switch own := row[1+c.at:]; {
		case own[0] != key[c.at]:
			return false
		case c.isText() && vec.IsLong(own[0]):
			if !bytes.Equal(t.texts[i].At(own[0], own[1]), c.value(int(key[c.at+1]))) {
				return false
			}
		case c.width == 2 && own[1] != key[c.at+1]:
			return false
		}
	}
	return true
}

// addGroup begins a group, and returns the bytes of its long texts.
func (t *Table) addGroup(key []uint64, hash uint64) (size int64) {
	row := t.rows.add(hash, key)
	if !t.long {
		return 0
	}
	if t.texts == nil {
		t.texts = make([]vec.TextHeap, len(t.columns))
	}
	for i := range t.columns {
		c := &t.columns[i]
		if c.isText() && vec.IsLong(key[c.at]) {
			text := c.value(int(key[c.at+1]))
			t.texts[i].Mem = t.mem
			row[1+c.at+1] = t.texts[i].Add(text)
			size += int64(len(text))
		}
	}
	return size
}

// Release removes all groups and frees the memory. The table can be used again.
func (t *Table) Release() {
	t.slots.Release(t.mem)
	t.Reset()
	t.rows.release()
}

// Reset removes all groups but keeps memory for reuse.
func (t *Table) Reset() {
	clear(t.slots.V)
	t.rows.n = 0
	t.codes.reset()
	t.dense.release(t.mem)
	t.keys.reset()
	for i := range t.texts {
		t.texts[i].Release()
	}
	t.full = false
}

// Freeze stops the table from taking new keys, until Reset or Release.
func (t *Table) Freeze() { t.full = true }
