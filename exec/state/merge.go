package state

import (
	"context"
	"errors"
)

// Merge writes the sum of the input runs as one run, and returns its size. It keeps only the states
// with the given IDs, and omits the entries that cancel out or have expired. bounds holds the
// expiry bound of each state that has one. Merge does not create the output if no entries remain.
func Merge(
	ctx context.Context, files Files, inputs []string, output string, states []int, bounds map[int]int64,
) (size int64, err error) {
	store := &Store{Files: files} // a merge reads each page once, so caching would only evict useful pages
	r, w := store.NewReader(ctx, inputs), store.NewRunWriter(ctx, output)
	defer func() { err = errors.Join(err, r.Close(), w.Abort()) }()
	for _, id := range states {
		c, err := r.Cursor(id)
		if err != nil {
			return 0, err
		}
		section := w.Section(id)
		if bound, ok := bounds[id]; ok {
			c.SkipExpired(bound)
			section.DropExpired(bound)
		}
		if err := CopyEntries(ctx, c, section); err != nil {
			return 0, err
		}
	}
	err = w.Commit(false)
	return w.Size(), err
}

// CopyEntries writes all entries of a cursor to a section, and closes the section.
func CopyEntries(ctx context.Context, from *Cursor, to *SectionWriter) error {
	from.Seek(nil)
	for n := 0; from.Next(); n++ {
		if n%4096 == 0 && ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err := to.Add(from.Entry); err != nil {
			return err
		}
	}
	if err := from.Err(); err != nil {
		return err
	}
	return to.Close()
}
