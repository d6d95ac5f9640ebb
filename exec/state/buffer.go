package state

import (
	"cmp"
	"context"
	"errors"
	"slices"
)

// A Buffer sorts entries that arrive in any order, spilling them to temporary runs on request. The
// zero value is ready to use. It is not safe for concurrent use.
type Buffer struct {
	// Limit, if positive, allows the buffer to keep only the first Limit entries of each key. All
	// weights must then be positive. If Ties is set, entries that tie with the last kept entry are
	// also kept.
	Limit int64
	Ties  bool

	memory  *memoryRun // nil if there are no entries in memory
	temp    TempFiles
	spilled []string
	reader  *Reader
}

// maxSpilledRuns is the number of spilled runs that triggers a merge. It bounds the number of open
// files and the cost of advancing a cursor.
const maxSpilledRuns = 32

// Add copies an entry into the buffer.
func (b *Buffer) Add(e Entry) error {
	if len(e.Data) > maxEntryBytes {
		return errEntryTooLarge
	}
	if b.memory == nil {
		b.memory = &memoryRun{}
	}
	if full := b.memory.add(&e); full {
		_, err := b.Spill(context.Background())
		return err
	}
	return nil
}

// Bytes returns the memory that the buffer holds, including the memory needed to sort it.
func (b *Buffer) Bytes() int64 {
	if b.memory == nil {
		return 0
	}
	return b.memory.bytes()
}

// IsEmpty reports whether no entries were added.
func (b *Buffer) IsEmpty() bool { return b.memory == nil && len(b.spilled) == 0 }

// Spill moves the entries in memory to a temporary run, and returns the size of that run.
func (b *Buffer) Spill(ctx context.Context) (int64, error) {
	name := NewRunName("")
	w := (&Store{Files: &b.temp}).NewRunWriter(ctx, name)
	w.isTemporary = true
	err := CopyEntries(ctx, b.sortInMemory(true), w.Section(0))
	if err == nil {
		err = w.Commit(true)
	}
	if err != nil {
		return 0, errors.Join(err, w.Abort())
	}
	if b.memory != nil {
		b.memory.recycle()
	}
	b.memory, b.spilled = nil, append(b.spilled, name)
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
		return b.sortInMemory(false), nil
	}
	b.reader = (&Store{Files: &b.temp}).NewReader(ctx, b.spilled)
	spilled, err := b.reader.Cursor(0)
	if err != nil {
		return nil, err
	}
	return spilled.Plus(b.sortInMemory(false)), nil
}

func (b *Buffer) sortInMemory(singlePass bool) *Cursor {
	m := b.memory
	if m == nil {
		return &Cursor{}
	}
	for _, g := range m.groups {
		if g != nil && m.singlePass { // a failed spill left the groups sharing their slots
			g.slots = nil
		}
	}
	m.limit, m.ties, m.singlePass = b.Limit, b.Ties, singlePass
	return &Cursor{all: []*sectionCursor{{memory: m}}}
}

// Reset empties the buffer and frees its files. Entries already returned by its cursors remain
// valid.
func (b *Buffer) Reset() (err error) {
	if b.reader != nil {
		err = b.reader.Close()
	}
	b.memory, b.spilled, b.reader = nil, nil, nil
	return errors.Join(err, b.temp.Close())
}
