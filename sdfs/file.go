package sdfs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"sync/atomic"
	"time"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// FileInfo describes a file.
type FileInfo struct {
	Name       string
	ID         uint64 // unchanged by renames and replacements, and never reused
	Generation uint64 // starts at 1 and counts replacements; each generation is append-only
	Version    uint64 // changes when the name or content changes, but not on a merge
	Size       int64  // size in bytes
	Blocks     int
	Created    time.Time
	Modified   time.Time // time of the last content change
}

// NewFileInfo returns the FileInfo for a file in a namespace.
func NewFileInfo(name string, f *namespace.File) FileInfo {
	return FileInfo{
		Name: name, ID: f.ID, Generation: f.Generation, Version: f.Version, Size: f.Blocks.Size(),
		Blocks:  f.Blocks.Len(),
		Created: fromMicros(f.Created), Modified: fromMicros(f.Modified),
	}
}

// A File is a snapshot of a file's content at the time of OpenFile. It is unaffected by later
// appends, replacements, merges and removals. All methods may be called concurrently.
type File struct {
	store   *Store
	name    string
	file    *namespace.File
	ctx     context.Context // context for ReadAt
	cancel  context.CancelFunc
	release func()
	closed  atomic.Bool
}

// OpenFile opens a file for reading. Its disk space is not reclaimed until Close.
func (s *Store) OpenFile(ctx context.Context, name string) (*File, error) {
	if err := s.beginCall(); err != nil {
		return nil, err
	}
	defer s.endCall()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if err := CheckName(name); err != nil {
		return nil, err
	}
	return s.openFile(ctx, name)
}

func (s *Store) openFile(ctx context.Context, name string) (*File, error) {
	c, err := s.backend.Open(ctx, name)
	if err != nil {
		return nil, err
	}
	return s.newFile(name, c), nil
}

// OpenCached opens a recently cached version of a file, or returns nil if the file is not cached.
// It does not check whether the file has changed, so the caller must validate it before relying on
// any data read. Its blocks may have been removed in the meantime.
func (s *Store) OpenCached(name string) *File {
	b, ok := s.backend.(CachingBackend)
	if !ok || s.beginCall() != nil {
		return nil
	}
	defer s.endCall()
	c, ok := b.OpenCached(name)
	if !ok {
		return nil
	}
	return s.newFile(name, c)
}

// OpenFiles opens several files, using a single request if they are on other machines. An element
// of the result is nil if that file does not exist.
func (s *Store) OpenFiles(ctx context.Context, names []string) ([]*File, error) {
	if err := s.beginCall(); err != nil {
		return nil, err
	}
	defer s.endCall()
	found, err := s.backend.OpenMany(ctx, names)
	if err != nil {
		return nil, err
	}
	files := make([]*File, len(names))
	for i, c := range found {
		if c.File != nil {
			files[i] = s.newFile(names[i], c)
		}
	}
	return files, nil
}

func (s *Store) newFile(name string, c Content) *File {
	f := &File{store: s, name: name, file: c.File, release: c.Release}
	f.ctx, f.cancel = context.WithCancel(s.ctx)
	return f
}

// OpenLastGeneration opens the final content of a generation of a file, even if the file was
// recently replaced or removed. It returns ErrNotFound if that content is no longer available. Only
// clusters retain such content.
func (s *Store) OpenLastGeneration(ctx context.Context, l LastGeneration) (*File, error) {
	if err := s.beginCall(); err != nil {
		return nil, err
	}
	defer s.endCall()
	c, err := s.backend.OpenLastGeneration(ctx, l)
	if err != nil {
		return nil, err
	}
	return s.newFile(l.Name, c), nil
}

// Info describes the file as of when it was opened.
func (f *File) Info() FileInfo { return NewFileInfo(f.name, f.file) }

// Size returns the size in bytes.
func (f *File) Size() int64 { return f.file.Blocks.Size() }

// Blocks yields each block of the file with its starting offset.
func (f *File) Blocks() iter.Seq2[int64, namespace.Block] { return f.file.Blocks.All() }

// cacheBypassBytes is the minimum size of a read that bypasses the cache.
const cacheBypassBytes = 256 << 10

// ReadAt implements io.ReaderAt. It never returns corrupt data. If a chunk is damaged, the error is
// a *CorruptError and the byte count excludes that chunk and everything after it.
func (f *File) ReadAt(p []byte, off int64) (int, error) {
	if err := f.store.beginCall(); err != nil {
		return 0, err
	}
	defer f.store.endCall()
	return f.readAt(f.ctx, p, off, len(p) < cacheBypassBytes)
}

// readAt implements ReadAt. The caller must have called beginCall.
func (f *File) readAt(ctx context.Context, p []byte, off int64, willReread bool) (int, error) {
	if f.closed.Load() {
		return 0, fmt.Errorf("%q is %w", f.name, ErrClosed)
	}
	if off < 0 {
		return 0, fmt.Errorf("%q: cannot read at negative offset %d", f.name, off)
	}
	f.prefetch(ctx, off, len(p))
	n := 0
	for start, b := range f.file.Blocks.From(off) {
		if n == len(p) {
			break
		}
		from := off + int64(n) - start
		part := p[n:min(len(p), n+int(int64(b.Length)-from))]
		if err := f.store.backend.Read(ctx, b, from, part, willReread); err != nil {
			var corrupt *CorruptError
			if errors.As(err, &corrupt) {
				corrupt.File = f.name
			}
			return n, err
		}
		n += len(part)
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// Limits on the size of one prefetch. A prefetch extends past a small read in order to serve the
// reads that follow.
const (
	prefetchBytes  = 256 << 10
	prefetchBlocks = 512
)

// prefetch fetches the small blocks that a read covers, plus some of the following blocks. It does
// so only if the read starts with at least two small blocks.
func (f *File) prefetch(ctx context.Context, off int64, size int) {
	p, ok := f.store.backend.(Prefetcher)
	if !ok || f.file.Blocks.Len() < 2 {
		return
	}
	var list []namespace.Block
	now := 0
	end := off + int64(max(size, prefetchBytes))
	for start, b := range f.file.Blocks.From(off) {
		if start >= end || len(list) == prefetchBlocks || int64(b.Length) > int64(f.store.sizes.Small) {
			break
		}
		if list = append(list, b); start < off+int64(size) {
			now++
		}
	}
	if len(list) > 1 {
		p.Prefetch(ctx, list, now)
	}
}

// PrefetchEnds fetches the first and last block of each file in a single request, if they are small
// and on other machines. These blocks hold the data that determines a table's columns.
func (s *Store) PrefetchEnds(ctx context.Context, files []*File) {
	p, ok := s.backend.(Prefetcher)
	if !ok || s.beginCall() != nil {
		return
	}
	defer s.endCall()
	var list []namespace.Block
	for _, f := range files {
		for _, off := range []int64{0, f.Size() - 1} {
			for _, b := range f.file.Blocks.From(off) {
				if int64(b.Length) <= int64(s.sizes.Small) && (len(list) == 0 || list[len(list)-1] != b) {
					list = append(list, b)
				}
				break
			}
		}
	}
	if len(list) > 1 {
		p.Prefetch(ctx, list, len(list))
	}
}

// Interrupt cancels current and future blocking calls to ReadAt. Data that is available locally may
// still be returned.
func (f *File) Interrupt() { f.cancel() }

// Close releases the content.
func (f *File) Close() error {
	if f.closed.Swap(true) {
		return fmt.Errorf("%q is %w", f.name, ErrClosed)
	}
	f.cancel()
	f.release()
	return nil
}
