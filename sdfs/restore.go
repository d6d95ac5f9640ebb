package sdfs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// RestoreOptions configures Restore.
type RestoreOptions struct {
	Pattern string                 // glob that selects the files; "" for all
	Skip    func(name string) bool // reports whether to skip a file; may be nil
	// Replace overwrites files that differ or are damaged. Files with lost blocks are always
	// replaced.
	Replace  bool
	Progress func(done, total int64) // called with the bytes copied and the total to copy; may be nil

	// Deprecated: Use Skip. The Leave function is called only if Skip is nil.
	Leave func(name string) bool
}

// RestoreReport is the result of Restore.
type RestoreReport struct {
	Files     int             // number of files copied
	Unchanged int             // number of files that already had the same content
	Damaged   []*CorruptError // one for each unreadable file

	// Deprecated: Use Unchanged, which has the same value.
	Same int
}

// Restore copies a snapshot of another store's files into this store. Files that already have the
// same content are skipped, so Restore can be repeated after an error. If any file exists with
// different content and o.Replace is false, nothing is copied.
func (s *Store) Restore(ctx context.Context, from *Store, o RestoreOptions) (RestoreReport, error) {
	if o.Skip == nil {
		o.Skip = o.Leave
	}
	whole, err := from.openSnapshot(ctx)
	if err != nil {
		return RestoreReport{}, err
	}
	defer whole.Release()
	if _, begun := whole.Files.Get(incomingName); begun && whole.Files.Len() == 1 {
		return RestoreReport{},
			errors.New("the first backup to this directory was never completed; run 'rainsql backup' to resume it")
	}
	list, same, err := s.filesToRestore(ctx, from, whole.Files, o)
	if err != nil {
		return RestoreReport{}, err
	}
	report := RestoreReport{Unchanged: same, Same: same}
	var mu sync.Mutex // guards report.Damaged
	pass := func(in InputFile, failed error) bool {
		var corrupt *CorruptError
		if !errors.As(failed, &corrupt) {
			return false
		}
		mu.Lock()
		defer mu.Unlock()
		corrupt.File = in.Name
		report.Damaged = append(report.Damaged, corrupt)
		return true
	}
	report.Files, err = s.WriteAll(ctx, list, WriteOptions{Progress: o.Progress, SkipFailed: pass})
	return report, err
}

func (s *Store) openSnapshot(ctx context.Context) (Snapshot, error) {
	if err := s.beginCall(); err != nil {
		return Snapshot{}, err
	}
	defer s.endCall()
	return s.backend.Snapshot(ctx)
}

// filesToRestore returns the files to copy, and the number of files that already have the same
// content.
func (s *Store) filesToRestore(
	ctx context.Context, from *Store, files *namespace.State, o RestoreOptions,
) (list []InputFile, same int, err error) {
	pattern := o.Pattern
	if pattern == "" {
		pattern = "**"
	}
	fits, err := NewMatcher(pattern)
	if err != nil {
		return nil, 0, err
	}
	here, err := s.openSnapshot(ctx)
	if err != nil {
		return nil, 0, err
	}
	defer here.Release()
	var other []string
	var alike []existingFile
	for name, f := range files.Files("") {
		if name == incomingName || !fits.Match(name) || o.Skip != nil && o.Skip(name) {
			continue
		}
		old, there := here.Files.Get(name)
		if there && sameContent(old, f) {
			alike = append(alike, existingFile{name, old, from.restoreInput(name, f, true)})
			continue
		}
		if there {
			other = append(other, name)
		}
		list = append(list, from.restoreInput(name, f, there))
	}
	if len(other) > 0 && !o.Replace {
		more := ""
		if n := len(other) - 1; n > 0 {
			more = fmt.Sprintf(" and %d more", n)
		}
		return nil, 0, fmt.Errorf("%q%s: %w and differs from the backup; "+
			"nothing was copied (use -f to overwrite)", other[0], more, ErrExists)
	}
	broken, err := s.findUnreadable(ctx, alike, o.Replace)
	return append(list, broken...), len(alike) - len(broken), err
}

// An existingFile is a file that appears to be restored already, judging by its length and
// checksum.
type existingFile struct {
	name string
	here *namespace.File
	InputFile
}

// findUnreadable returns the files that have a missing block. If readAll is set, it also finds
// damaged blocks.
func (s *Store) findUnreadable(ctx context.Context, list []existingFile, readAll bool) (broken []InputFile, err error) {
	var mu sync.Mutex // guards the list of broken files
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(parallelGroups)
	for _, f := range list {
		reads.Go(func() error {
			var err error
			if readAll {
				err = s.copyFile(ctx, f.name, f.here, io.Discard)
			} else {
				err = s.readFirstBytes(ctx, f.here)
			}
			var corrupt *CorruptError
			if !errors.As(err, &corrupt) {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			broken = append(broken, f.InputFile)
			return nil
		})
	}
	err = reads.Wait() // wait before reading the list of broken files
	return broken, err
}

// readFirstBytes reads one byte from each block of a file to detect missing blocks.
func (s *Store) readFirstBytes(ctx context.Context, f *namespace.File) error {
	for _, b := range f.Blocks.All() {
		if err := s.backend.Read(ctx, b, 0, make([]byte, 1), false); err != nil {
			return err
		}
	}
	return nil
}

func (s *Store) restoreInput(name string, f *namespace.File, replace bool) InputFile {
	return InputFile{
		Name: name, Size: f.Blocks.Size(), Replace: replace, Copy: func(ctx context.Context, to io.Writer) error {
			return s.copyFile(ctx, name, f, to)
		},
	}
}

// sameContent compares two files by length and checksum.
func sameContent(a, b *namespace.File) bool {
	return a.Blocks.Size() == b.Blocks.Size() && contentCRC(a) == contentCRC(b)
}

func contentCRC(f *namespace.File) (crc uint32) {
	for _, b := range f.Blocks.All() {
		crc = block.CombineCRC(crc, b.CRC, uint64(b.Length))
	}
	return crc
}

// copyFile writes the content of a pinned file to the given writer.
func (s *Store) copyFile(ctx context.Context, name string, f *namespace.File, to io.Writer) error {
	in := s.newFile(name, Content{File: f, Release: func() {}})
	defer in.Close() //nolint:errcheck // read-only
	if in.Size() > cacheBypassBytes {
		return in.CopyTo(ctx, func(p []byte) error {
			_, err := to.Write(p)
			return err
		})
	}
	p := make([]byte, in.Size())
	_, err := in.ReadAt(p, 0)
	if err == nil || errors.Is(err, io.EOF) {
		_, err = to.Write(p)
	}
	return err
}
