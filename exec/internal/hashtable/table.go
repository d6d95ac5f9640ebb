// Package hashtable numbers the distinct keys of aggregates, joins and DISTINCT. Callers keep their
// per-key state in slices indexed by group number. A Table uses the first method that applies:
//
//   - For small dictionaries, an array indexed by the combined codes of a row (codes.go).
//   - For one integer key with a narrow range, an array indexed by value (dense.go).
//   - For one integer key in a sealed table, a bitmap of the values (sparse.go).
//   - Otherwise, open addressing with keys compared as machine words (words.go).
package hashtable

import (
	"bytes"
	"math"
	"math/bits"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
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
	texts []vec.TextHeap // long strings, per column
	keys  groupKeys
	full  bool // set by Freeze

	lookupBuffers
	codes codeGroups
	runs  keyRuns
	fresh []int32 // rows of the current batch that created a group
}

// lookupBuffers is the scratch space for looking up a batch. Each task that reads a shared table
// has its own.
type lookupBuffers struct {
	rowHashes  []uint64
	starts     []uint32 // see prepareBlock
	prefetches bool
	sum        uint64
	keyWords
}

// A groupSlot is a hash table slot. Its low 32 bits are the group number plus 1, or 0 if the slot
// is empty. Its high 32 bits are the upper half of the key's hash. The low bits of that half
// determine where probing starts. The remaining bits rule out most other keys without a key
// comparison.
type groupSlot uint64

func slotOf(group uint32, hash uint64) groupSlot {
	return groupSlot(hash&(math.MaxUint32<<32) | uint64(group) + 1)
}

// group returns the slot's group. The slot must not be empty.
func (s groupSlot) group() uint32 { return uint32(s) - 1 }

// mayHaveHash reports whether the slot's key may have the given hash.
func (s groupSlot) mayHaveHash(hash uint64) bool { return (uint64(s)^hash)>>32 == 0 }

// hasOtherHash reports whether the slot is occupied by a key whose hash differs from the given one.
// It multiplies the two conditions, so that the caller can test both with one branch.
func (s groupSlot) hasOtherHash(hash uint64) bool { return (uint64(s)^hash)>>32*uint64(uint32(s)) != 0 }

// groupOrFirst returns the slot's group, or 0 if the slot is empty.
func (s groupSlot) groupOrFirst() uint32 {
	g := int64(uint32(s)) - 1
	return uint32(g &^ (g >> 63))
}

// Rejected is the group that Insert reports for a key that a frozen table does not contain.
const Rejected = math.MaxUint32

// New returns an empty table. The keyTypes argument is needed only by the Keys method, and may
// otherwise be nil.
func New(mem memory.Allocator, keyTypes []arrow.DataType) *Table {
	return &Table{mem: mem, rows: groupRows{mem: mem}, keys: groupKeys{types: keyTypes}}
}

// Len returns the number of groups.
func (t *Table) Len() int { return t.rows.n }

// Bytes returns the table's memory usage. The caller accounts for it.
func (t *Table) Bytes() int64 {
	n := t.slots.Bytes() + t.rows.bytes() + t.dense.bytes() + t.keys.bytes()
	for i := range t.texts {
		n += t.texts[i].Bytes()
	}
	return n
}

// Insert writes the group of each of n rows to the out slice, and adds a group for each new key.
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
	if len(keys) > 1 || !vec.IsRepeatedView(keys[0]) {
		return t.groupRows(keys, n, out)
	}
	first := array.NewSlice(keys[0], 0, 1)
	defer first.Release()
	err := t.groupRows([]arrow.Array{first}, 1, out[:1])
	vec.Fill(out[:n], out[0])
	return err
}

func (t *Table) groupRows(keys []arrow.Array, n int, out []uint32) error {
	t.fresh = t.fresh[:0]
	before := t.Len()
	t.keyWords.setColumns(keys)
	if t.rows.width = 1 + t.width; t.rows.width == 3 {
		t.rows.width = 4 // pad the rows; otherwise a third of them would span two cache lines
	}
	if t.dense.addKeys(t, keys, n) {
		t.groupDense(keys[0], n, out)
	} else {
		hashes := t.hash(keys, n)
		t.reserve(n)
		for from := 0; from < n; {
			to := t.writeWords(from, n)
			if err := t.findOrAddRuns(from, hashes[from:to], out[from:to]); err != nil {
				return err
			}
			from = to
		}
	}
	return t.keys.add(t.mem, keys, t.fresh, before)
}

// hash returns the hashes of n keys. The result is valid until the next call.
func (t *Table) hash(keys []arrow.Array, n int) []uint64 {
	t.rowHashes = vec.Scratch(t.rowHashes, n)
	for i, k := range keys {
		vec.Hash(k, t.rowHashes, i > 0)
	}
	return t.rowHashes
}

// reserve grows the table to fit n more groups at a load factor of at most one half.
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
	if len(old.V) == 0 { // there are no old slots, for example after switching from denseKeyTable
		for g := range t.Len() {
			t.insertSlot(slotOf(uint32(g), t.rows.row(uint32(g))[0]))
		}
		return
	}
	// This order keeps the writes nearly sequential. The used slots are collected first, because a
	// branch on whether a slot is empty is unpredictable.
	var used [256]groupSlot
	for some := range slices.Chunk(old.V, len(used)) {
		n := uint64(0)
		for _, s := range some {
			used[uint8(n)] = s
			n += (uint64(uint32(s)) + math.MaxUint32) >> 32
		}
		for _, s := range used[:n] {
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

// findOrAddHashed looks up the groups of the keys from the last call to writeWords, and creates
// groups for new keys. Those keys start at the given row.
func (t *Table) findOrAddHashed(first int, hashes []uint64, out []uint32) error {
	asked := int64(0)
	for from := 0; from < len(hashes); from += probeBlock {
		t.prepareBlock(hashes, from)
		for i, end := from, min(from+probeBlock, len(hashes)); i < end; i++ {
			var at uint64
			if i, at = findInBlock(t, hashes, i, end, out); i == end {
				break
			}
			if t.full {
				out[i] = Rejected
				continue
			}
			out[i] = uint32(t.Len())
			t.slots.V[at] = slotOf(out[i], hashes[i])
			t.fresh = append(t.fresh, int32(first+i))
			row := t.rows.add(hashes[i], t.words[i*t.width:][:t.width])
			if !t.long {
				continue
			}
			// Request the memory now, since the operator's account is not updated until the whole
			// batch has been processed.
			size := t.storeTexts(row)
			if asked += size; size > 0 {
				if err := vec.RequestMemory(t.mem, asked); err != nil {
					return err
				}
			}
		}
	}
	return nil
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

// storeTexts copies the long strings of a new group's row from the batch, and returns their size in
// bytes.
func (t *Table) storeTexts(row []uint64) (size int64) {
	key := row[1:]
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

// ReleaseSlots frees the memory that only lookups need. Afterward, the keys can still be read, but
// the table must be reset or released before the next lookup.
func (t *Table) ReleaseSlots() { t.slots.Release(t.mem) }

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

// Freeze makes the table reject new keys until Reset or Release is called.
func (t *Table) Freeze() { t.full = true }
