package multi

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/rainsql/rainsql/connect"
)

// maxIdleFiles is the number of files that are kept open for their next split even though they have
// no readers. Reopening a CSV file takes milliseconds, because its first rows are sampled.
const maxIdleFiles = 64

// A filePool opens files on demand and shares them among the readers of their splits. It is safe
// for concurrent use.
type filePool struct {
	openFile func(ctx context.Context, at int) (connect.Source, error)

	mu   sync.Mutex
	live map[int]*pooledFile
	idle []int // the file that has been idle longest comes first
}

type pooledFile struct {
	opening chan struct{}  // semaphore held while opening the file; guards the source and err fields
	source  connect.Source // nil if the file is not open
	err     error          // error from opening the file
	users   int
}

func newFilePool(open func(ctx context.Context, at int) (connect.Source, error)) *filePool {
	return &filePool{openFile: open, live: map[int]*pooledFile{}}
}

// acquire returns the file at the given index, opening it if necessary. The caller must call
// release.
func (h *filePool) acquire(ctx context.Context, at int) (connect.Source, error) {
	h.mu.Lock()
	one := h.live[at]
	if one == nil {
		one = &pooledFile{opening: make(chan struct{}, 1)}
		h.live[at] = one
	}
	if one.users == 0 {
		h.idle = slices.DeleteFunc(h.idle, func(i int) bool { return i == at })
	}
	one.users++
	h.mu.Unlock()
	source, err := h.openOnce(ctx, one, at)
	if err == nil {
		return source, nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	switch one.users--; {
	case one.users > 0:
	case one.source != nil: // another caller has since opened and released the file
		return nil, errors.Join(err, h.keepIdle(at))
	case h.live[at] == one:
		delete(h.live, at)
	}
	return nil, err
}

// openOnce opens a file unless it is already open. An error caused by cancellation is not cached,
// so the next caller tries again.
func (h *filePool) openOnce(ctx context.Context, one *pooledFile, at int) (connect.Source, error) {
	select {
	case one.opening <- struct{}{}:
		defer func() { <-one.opening }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if one.source == nil && one.err == nil {
		source, err := h.openFile(ctx, at)
		if err != nil && ctx.Err() != nil {
			return nil, err
		}
		one.source, one.err = source, err
	}
	return one.source, one.err
}

// release returns a file to the pool, which may keep it open.
func (h *filePool) release(at int) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	one := h.live[at]
	if one == nil {
		return nil // the pool has been closed
	}
	if one.users--; one.users > 0 {
		return nil
	}
	return h.keepIdle(at)
}

// keepIdle adds a file without readers to the idle list. h.mu must be held.
func (h *filePool) keepIdle(at int) error {
	h.idle = append(h.idle, at)
	if len(h.idle) <= maxIdleFiles {
		return nil
	}
	oldest := h.idle[0]
	h.idle = h.idle[1:]
	return h.drop(oldest)
}

// closeIdle closes the idle files that satisfy the predicate.
func (h *filePool) closeIdle(of func(at int) bool) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	var errs []error
	h.idle = slices.DeleteFunc(h.idle, func(at int) bool {
		if of(at) {
			errs = append(errs, h.drop(at))
			return true
		}
		return false
	})
	return errors.Join(errs...)
}

// drop closes a file. h.mu must be held.
func (h *filePool) drop(at int) error {
	one := h.live[at]
	delete(h.live, at)
	return one.source.Close()
}

// close closes all files. Their readers must already be closed.
func (h *filePool) close() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	var errs []error
	for at, one := range h.live {
		if one.source != nil {
			errs = append(errs, one.source.Close())
		}
		delete(h.live, at)
	}
	h.idle = nil
	return errors.Join(errs...)
}
