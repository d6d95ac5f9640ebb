package tails

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/sdfs"
)

// unreadReplaced returns the unread range of a file generation that was replaced or removed. The
// value of info.Generation is a later generation if the file was replaced, or 0 if it was removed.
// Once the old generation has been fully read, the position r advances to the next generation.
// Reading then continues after the rows that both generations share, or from the start if they
// share none.
func (t *StoreTail) unreadReplaced(
	ctx context.Context, r *StoreFilePosition, info sdfs.FileInfo,
) (p FileRange, err error) {
	reported, now := false, info.Generation
	for first := true; r.Generation != now; first = false {
		f, err := t.openLastGeneration(ctx, r)
		if err != nil && !errors.Is(err, sdfs.ErrNotFound) {
			return p, err
		}
		if err != nil {
			same, err := t.hasReadRows(ctx, r, info)
			if err != nil {
				return p, err
			}
			if same {
				r.Generation = now
				break
			}
		}
		if err != nil && !reported && (first || now != 0) {
			reported = t.reportLostRows(r)
		}
		if err != nil && now == 0 {
			break // the old generation never existed or has expired
		}
		if f != nil {
			t.held = append(t.held, f) // this pins the file's blocks until the epoch has read them
			if more, err := t.isExtendedBy(ctx, r, f, info); err != nil {
				return p, err
			} else if more {
				r.Generation++
				continue
			}
			if f.Size() > r.From {
				p = FileRange{
					Name: f.Info().Name, From: r.From, To: f.Size(), Lines: r.Lines, Last: true, ID: r.ID,
					Generation: r.Generation, Left: true,
				}
				if o, err := formats.ResolveOptions(p.Name, p.Name, t.options); err == nil &&
					!formats.CanFollow(p.Name, o) {
					p.From, p.Lines = 0, 0
				}
				return p, nil
			}
		}
		next := max(r.Generation+1, now-min(now, maxReplacedContents))
		*r = StoreFilePosition{ID: r.ID, Generation: next, Name: r.Name, Version: r.Version}
	}
	return p, nil
}

// isExtendedBy reports whether the next generation of file f starts with the entire contents of f.
// This happens when a growing log is uploaded repeatedly.
func (t *StoreTail) isExtendedBy(
	ctx context.Context, r *StoreFilePosition, f *sdfs.File, now sdfs.FileInfo,
) (bool, error) {
	if now.Generation == 0 {
		return false, nil
	}
	open, err := t.store.Open(ctx)
	if err != nil {
		return false, err
	}
	var next *sdfs.File
	if r.Generation+1 == now.Generation {
		next, err = open.OpenFile(ctx, now.Name)
	} else {
		next, err = open.OpenLastGeneration(ctx,
			sdfs.LastGeneration{Name: now.Name, ID: r.ID, Generation: r.Generation + 1})
	}
	if errors.Is(err, sdfs.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	same := next.Info().ID == r.ID && next.Info().Generation == r.Generation+1 && beginsWith(next, f)
	return same, next.Close()
}

// hasReadRows reports whether the current file contains, at the same offset, the last rows that
// were read from an earlier generation.
func (t *StoreTail) hasReadRows(ctx context.Context, r *StoreFilePosition, now sdfs.FileInfo) (bool, error) {
	if now.Generation == 0 || r.Tail == nil || now.Size < r.From {
		return false, nil
	}
	open, err := t.store.Open(ctx)
	if err != nil {
		return false, err
	}
	f, err := open.OpenFile(ctx, now.Name)
	if errors.Is(err, sdfs.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return f.Info().Generation == now.Generation && r.Tail.Matches(f), f.Close()
}

// beginsWith reports whether generation f of a file is a prefix of the next generation. It compares
// only the first and last bytes of f.
func beginsWith(next, f *sdfs.File) bool {
	size := f.Size()
	return next.Size() >= size && equalBytes(f, next, 0, min(comparedBytes, size)) &&
		equalBytes(f, next, max(size-comparedBytes, 0), size)
}

// comparedBytes is the number of bytes that beginsWith compares at each end.
const comparedBytes = 16 << 10

func equalBytes(a, b io.ReaderAt, from, to int64) bool {
	one, two := make([]byte, to-from), make([]byte, to-from)
	n, _ := a.ReadAt(one, from)
	m, _ := b.ReadAt(two, from)
	return n == len(one) && m == len(two) && bytes.Equal(one, two)
}

// maxReplacedContents limits the number of replaced generations of a file that one poll looks up.
// Older generations are not retained.
const maxReplacedContents = 100

func (t *StoreTail) openLastGeneration(ctx context.Context, r *StoreFilePosition) (*sdfs.File, error) {
	open, err := t.store.Open(ctx)
	if err != nil {
		return nil, err
	}
	return open.OpenLastGeneration(ctx, sdfs.LastGeneration{
		Name: cmp.Or(r.Name, t.path), ID: r.ID, Generation: r.Generation, Version: r.Version,
	})
}

// reportLostRows emits a notice if rows were or may have been lost, and reports whether it did.
func (t *StoreTail) reportLostRows(r *StoreFilePosition) bool {
	name := cmp.Or(r.Name, t.path)
	switch {
	case r.size == 0:
		t.notice(name +
			" was replaced or removed while the query was stopped; rows appended to the old file in that time are lost")
	case r.size > r.From:
		t.notice(fmt.Sprintf("%s was replaced or removed before it was fully read; its last %d bytes are lost",
			name, r.size-r.From))
	default:
		return false
	}
	return true
}

// closeHeldFiles closes the files of the last epoch.
func (t *StoreTail) closeHeldFiles() error {
	var errs []error
	for _, f := range t.held {
		errs = append(errs, f.Close())
	}
	t.held = nil
	return errors.Join(errs...)
}
