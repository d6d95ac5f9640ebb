package state

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
)

// A Buffer sorts entries that arrive in any order, spilling them to temporary runs on request. The
// zero value is ready to use. It is not safe for concurrent use.
type Buffer struct {
	// Limit, if positive, allows the buffer to drop all but that many entries of each key, which
	// must have positive weights. The entries that tie with the last of them are kept if Ties is
	// set.
	Limit int64
	Ties  bool

	block     block
	pageBytes int64
	temp      TempFiles
	spilled   []string
	reader    *Reader
}

// maxBufferPages is the number of pages at which a Buffer must be spilled, because its offsets have
// 32 bits.
const maxBufferPages = 1 << (32 - pageBits)

// maxSpilledRuns is the number of spilled runs that triggers a merge. It bounds the number of open
// files and the cost of advancing a cursor.
const maxSpilledRuns = 32

// Add copies an entry into the buffer.
func (b *Buffer) Add(e Entry) error {
	if len(e.Data) > maxEntryBytes {
		return errEntryTooLarge
	}
	last := len(b.block.pages) - 1
	if last < 0 || len(e.Data) > cap(b.block.pages[last])-len(b.block.pages[last]) {
		// The first pages are small, because most epochs are.
		size := max(len(e.Data), min(1<<pageBits, 1024+int(b.pageBytes)))
		b.block.pages, b.pageBytes, last = append(b.block.pages, make([]byte, 0, size)), b.pageBytes+int64(size), last+1
	}
	if len(b.block.slots) == cap(b.block.slots) { // append would grow a large slice by only a quarter
		b.block.slots = slices.Grow(b.block.slots, len(b.block.slots))
	}
	page := &b.block.pages[last]
	b.block.slots = append(b.block.slots,
		slot{uint32(last<<pageBits | len(*page)), uint32(len(e.Data)), uint32(e.KeyEnd), uint32(e.RowAt), e.Weight})
	if *page = append(*page, e.Data...); last == maxBufferPages-1 {
		_, err := b.Spill(context.Background())
		return err
	}
	return nil
}

// Bytes returns the memory that the buffer holds, including the memory needed to sort it.
func (b *Buffer) Bytes() int64 {
	return b.pageBytes + b.block.bytes() + int64(len(b.block.slots))*(slotBytes+sortItemBytes)
}

// IsEmpty reports whether no entries were added.
func (b *Buffer) IsEmpty() bool { return len(b.block.slots)+len(b.spilled) == 0 }

// Spill moves the entries in memory to a temporary run, and returns the size of that run.
func (b *Buffer) Spill(ctx context.Context) (int64, error) {
	name := NewRunName("")
	w := (&Store{Files: &b.temp}).NewRunWriter(ctx, name)
	w.isTemporary = true
	err := CopyEntries(ctx, b.sortInMemory(), w.Section(0))
	if err == nil {
		err = w.Commit(true)
	}
	if err != nil {
		return 0, errors.Join(err, w.Abort())
	}
	b.block, b.pageBytes, b.spilled = block{}, 0, append(b.spilled, name)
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

func (b *Buffer) sortInMemory() *Cursor {
	if len(b.block.slots) == 0 {
		return &Cursor{}
	}
	if b.block.slots = sortSlots(&b.block); b.Limit > 0 {
		b.trim()
	}
	sorted := b.block
	return &Cursor{all: []*sectionCursor{{memory: &sorted}}}
}

// trim drops the sorted entries that are beyond the limit.
func (b *Buffer) trim() {
	kept := b.block.slots[:0]
	var last Entry
	var count int64
	for i, s := range b.block.slots {
		e := b.block.entry(i)
		if i == 0 || !bytes.Equal(e.Key(), last.Key()) {
			count = 0
		}
		if count < b.Limit || b.Ties && bytes.Equal(e.Data[:e.RowAt], last.Data[:last.RowAt]) {
			kept, last, count = append(kept, s), e, count+e.Weight
		}
	}
	b.block.slots = kept
}

// Reset empties the buffer and frees its files. Entries already returned by its cursors remain
// valid.
func (b *Buffer) Reset() (err error) {
	if b.reader != nil {
		err = b.reader.Close()
	}
	b.block, b.pageBytes, b.spilled, b.reader = block{}, 0, nil, nil
	return errors.Join(err, b.temp.Close())
}
