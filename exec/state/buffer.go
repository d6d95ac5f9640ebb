package state

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"slices"
)

// A Buffer sorts entries that arrive in any order, spilling them to temporary runs on request. The
// zero value is ready to use. It is not safe for concurrent use.
type Buffer struct {
	block   block
	temp    TempFiles
	spilled []string
	reader  *Reader
}

// maxBufferBytes is the size at which a Buffer must be spilled, because its offsets have 32 bits.
const maxBufferBytes = 1 << 30

// maxSpilledRuns is the number of spilled runs that triggers a merge. It bounds the number of open
// files and the cost of advancing a cursor.
const maxSpilledRuns = 32

// Add copies an entry into the buffer.
func (b *Buffer) Add(e Entry) error {
	if len(e.Data) > maxEntryBytes {
		return errEntryTooLarge
	}
	b.block.slots = append(b.block.slots,
		slot{uint32(len(b.block.data)), uint32(len(e.Data)), uint32(e.KeyEnd), uint32(e.RowAt), e.Weight})
	b.block.data = append(b.block.data, e.Data...)
	if len(b.block.data) > maxBufferBytes {
		_, err := b.Spill(context.Background())
		return err
	}
	return nil
}

// Bytes returns the memory that the buffer holds, including the memory needed to sort it.
func (b *Buffer) Bytes() int64 {
	return b.block.bytes() + int64(len(b.block.slots))*(slotBytes+sortItemBytes)
}

// IsEmpty reports whether no entries were added.
func (b *Buffer) IsEmpty() bool { return len(b.block.slots)+len(b.spilled) == 0 }

// Spill moves the entries in memory to a temporary run, and returns the size of that run.
func (b *Buffer) Spill(ctx context.Context) (int64, error) {
	name := NewRunName("")
	w := (&Store{Files: &b.temp}).NewRunWriter(ctx, name)
	err := CopyEntries(ctx, b.sortInMemory(), w.Section(0))
	if err == nil {
		err = w.Commit(true)
	}
	if err != nil {
		return 0, errors.Join(err, w.Abort())
	}
	b.block, b.spilled = block{}, append(b.spilled, name)
	if len(b.spilled) == maxSpilledRuns {
		err = b.mergeSmallRuns(ctx)
	}
	return w.Size(), err
}

// mergeSmallRuns merges the smaller half of the spilled runs.
func (b *Buffer) mergeSmallRuns(ctx context.Context) error {
	sizes := b.temp.Sizes()
	slices.SortFunc(b.spilled, func(x, y string) int { return cmp.Compare(sizes[y], sizes[x]) })
	half, name := len(b.spilled)/2, NewRunName("")
	size, err := Merge(ctx, &b.temp, b.spilled[half:], name, []int{0}, nil)
	if err != nil {
		return err
	}
	err = b.temp.Remove(b.spilled[half:]...)
	if b.spilled = b.spilled[:half]; size > 0 {
		b.spilled = append(b.spilled, name)
	}
	return err
}

// Sort returns a cursor over all entries. No entries may be added until Reset is called.
func (b *Buffer) Sort(ctx context.Context) (*Cursor, error) {
	if len(b.spilled) == 0 {
		return b.sortInMemory(), nil
	}
	b.reader = (&Store{Files: &b.temp}).NewReader(ctx, b.spilled)
	spilled, err := b.reader.Cursor(0)
	if err != nil {
		return nil, err
	}
	return spilled.Plus(b.sortInMemory()), nil
}

// A sortItem holds the first bytes of an entry, which decide most comparisons without a cache miss.
type sortItem struct {
	prefix uint64
	slot   int
}

const sortItemBytes = 16

func (b *Buffer) sortInMemory() *Cursor {
	if len(b.block.slots) == 0 {
		return &Cursor{}
	}
	unsorted := b.block.slots
	items := make([]sortItem, len(unsorted))
	for i, s := range unsorted {
		var prefix [8]byte
		copy(prefix[:], b.block.dataOf(s))
		items[i] = sortItem{binary.BigEndian.Uint64(prefix[:]), i}
	}
	slices.SortFunc(items, func(x, y sortItem) int {
		if x.prefix != y.prefix {
			return cmp.Compare(x.prefix, y.prefix)
		}
		return bytes.Compare(b.block.dataOf(unsorted[x.slot]), b.block.dataOf(unsorted[y.slot]))
	})
	b.block.slots = make([]slot, len(items))
	for i, it := range items {
		b.block.slots[i] = unsorted[it.slot]
	}
	sorted := b.block
	return &Cursor{all: []*sectionCursor{{memory: &sorted}}}
}

// Reset empties the buffer and frees its files. Entries already returned by its cursors remain
// valid.
func (b *Buffer) Reset() (err error) {
	if b.reader != nil {
		err = b.reader.Close()
	}
	b.block, b.spilled, b.reader = block{}, nil, nil
	return errors.Join(err, b.temp.Close())
}
