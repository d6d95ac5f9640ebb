package sdfs

import (
	"context"
	"errors"
	"io"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// An InputFile is a file for WriteAll to write.
type InputFile struct {
	Name    string
	Size    int64
	Replace bool // replace an existing file; otherwise the file must not exist
	Copy    func(ctx context.Context, to io.Writer) error
}

// WriteOptions configures WriteAll.
type WriteOptions struct {
	Progress func(done, total int64) // called with the bytes written and the total size; may be nil
	// SkipFailed reports whether to skip a file whose Copy function failed. If it is nil, no file
	// is skipped.
	SkipFailed func(in InputFile, failed error) bool

	// Deprecated: Use SkipFailed. The Pass function is called only if SkipFailed is nil.
	Pass func(in InputFile, failed error) bool
}

// Limits for WriteAll.
const (
	parallelGroups = 4
	groupFiles     = 500      // maximum files per commit
	groupBytes     = 16 << 20 // size at which a group is full
)

// WriteAll writes many files and returns the number written. It commits them in atomic groups, so
// that small files share disk syncs and network round trips. After an error, some groups may have
// been written.
func (s *Store) WriteAll(ctx context.Context, list []InputFile, o WriteOptions) (int, error) {
	if o.SkipFailed == nil {
		o.SkipFailed = o.Pass
	}
	a := batchWriter{s: s, o: o}
	for _, in := range list {
		a.total += in.Size
	}
	calls, within := errgroup.WithContext(ctx)
	calls.SetLimit(parallelGroups)
	for len(list) > 0 && within.Err() == nil {
		n, size := 0, int64(0)
		for n < len(list) && n < groupFiles && size < groupBytes {
			size += list[n].Size
			n++
		}
		group := list[:n]
		list = list[n:]
		calls.Go(func() error { return a.write(within, group) })
	}
	err := calls.Wait()
	if err == nil {
		err = ctx.Err()
	}
	return a.files, err
}

type batchWriter struct {
	s     *Store
	o     WriteOptions
	total int64

	mu    sync.Mutex // guards the fields below
	done  int64
	files int
}

// write writes and commits one group of files.
func (a *batchWriter) write(ctx context.Context, group []InputFile) error {
	var writers []*Writer
	defer func() {
		for _, w := range writers {
			_ = w.Abort() // no-op after a commit
		}
	}()
	for _, in := range group {
		kind := namespace.Create
		if in.Replace {
			kind = namespace.Replace
		}
		w, err := a.s.newWriter(ctx, in.Name, kind)
		if err != nil {
			return err
		}
		if err := in.Copy(ctx, progressWriter{w, a}); err != nil {
			if err = errors.Join(err, w.Abort()); ctx.Err() == nil && a.o.SkipFailed != nil && a.o.SkipFailed(in, err) {
				continue
			}
			return err
		}
		writers = append(writers, w)
	}
	if err := a.s.Commit(ctx, writers...); err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.files += len(writers)
	return nil
}

// A progressWriter reports the number of bytes written.
type progressWriter struct {
	io.Writer
	batch *batchWriter
}

func (c progressWriter) Write(p []byte) (int, error) {
	n, err := c.Writer.Write(p)
	c.batch.mu.Lock()
	defer c.batch.mu.Unlock()
	c.batch.done += int64(n)
	if c.batch.o.Progress != nil {
		c.batch.o.Progress(c.batch.done, c.batch.total)
	}
	return n, err
}
