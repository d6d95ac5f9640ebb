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

// RestoreOptions say what Restore does with which files.
type RestoreOptions struct {
	Pattern  string                  // "": all files
	Skip     func(name string) bool  // files that are passed over; nil: none
	Replace  bool                    // files that are there with other content, or are damaged. Those with lost blocks are always replaced
	Progress func(done, total int64) // is told the bytes copied and those to be copied; may be nil

	// Deprecated: Use Skip. Leave is only called if Skip is nil.
	Leave func(name string) bool
}

// RestoreReport is the result of Restore.
type RestoreReport struct {
	Files     int             // copied
	Unchanged int             // that were there with the same content
	Damaged   []*CorruptError // one for each file that cannot be read

	// Deprecated: Use Unchanged, which has the same value.
	Same int
}

// Restore copies the files of another store, of one moment, into this one. Files that are here with the same content are left as they are, so it can be
// repeated after an error. If others are here with different content, and are not to be replaced, it copies none.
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
		return RestoreReport{}, errors.New("the first backup to this folder was never completed: 'rainsql backup' goes on with it")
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

// filesToRestore returns the files to be copied, and how many are here with the same content.
func (s *Store) filesToRestore(ctx context.Context, from *Store, files *namespace.State, o RestoreOptions) (list []InputFile, same int, err error) {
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
		return nil, 0, fmt.Errorf("%q%s: %w with other content than in the backup; nothing was copied, -f replaces them", other[0], more, ErrExists)
	}
	broken, err := s.findUnreadable(ctx, alike, o.Replace)
	return append(list, broken...), len(alike) - len(broken), err
}

// existingFile is a file that is here by its length and checksum.
type existingFile struct {
	name string
	here *namespace.File
	InputFile
}

// findUnreadable returns the files of which a block is lost or, if all of them is read, damaged.
func (s *Store) findUnreadable(ctx context.Context, list []existingFile, readAll bool) (broken []InputFile, err error) {
	var mu sync.Mutex // guards broken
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
	err = reads.Wait() // before broken is read
	return broken, err
}

// readFirstBytes reads one byte of each block of a file, which fails if the block is lost.
func (s *Store) readFirstBytes(ctx context.Context, f *namespace.File) error {
	for _, b := range f.Blocks.All() {
		if err := s.backend.Read(ctx, b, 0, make([]byte, 1), false); err != nil {
			return err
		}
	}
	return nil
}

func (s *Store) restoreInput(name string, f *namespace.File, replace bool) InputFile {
	return InputFile{Name: name, Size: f.Blocks.Size(), Replace: replace, Copy: func(ctx context.Context, to io.Writer) error {
		return s.copyFile(ctx, name, f, to)
	}}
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

// copyFile writes the content of a pinned file.
func (s *Store) copyFile(ctx context.Context, name string, f *namespace.File, to io.Writer) error {
	in := s.newFile(name, Content{File: f, Release: func() {}})
	defer in.Close() //nolint:errcheck // only read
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
