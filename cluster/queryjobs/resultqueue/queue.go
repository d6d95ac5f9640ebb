// Package resultqueue buffers the rows that a client has not read yet, so that its query can
// finish. A client that reads steadily needs little memory and no disk space. If a client stops
// reading, the rows are spilled to a temporary file.
package resultqueue

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/rainsql/rainsql/internal/vfs"
)

// Limits bounds the size of a server's queues.
type Limits struct {
	Memory     int64         // bytes in memory per queue; one frame is always allowed
	Disk       int64         // bytes on disk per queue
	TotalDisk  int64         // bytes on disk for all queues
	StallDelay time.Duration // how long a client must be idle before rows are spilled
}

// Space is the disk budget that all queues of a server share. It is safe for concurrent use.
type Space struct {
	limits Limits

	mu   sync.Mutex
	used int64
}

// NewSpace returns a Space with the given limits.
func NewSpace(l Limits) *Space { return &Space{limits: l} }

// Used returns the number of bytes on disk.
func (s *Space) Used() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.used
}

func (s *Space) reserve(n int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.used+n > s.limits.TotalDisk {
		return false
	}
	s.used += n
	return true
}

func (s *Space) release(n int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.used -= n
}

// A Frame is an encoded batch of result rows.
type Frame struct {
	Data []byte
	Rows int64
}

// storedFrame is the location of a frame in the spill file.
type storedFrame struct {
	at, length, rows int64
}

// Queue is a FIFO queue of the frames of one result. It supports one producer and one consumer
// goroutine.
type Queue struct {
	space     *Space
	onBlocked func(blocked bool) // called when Put starts and stops waiting for the client

	mu       sync.Mutex
	changed  chan struct{} // closed at the next change
	memory   []Frame
	bytes    int64         // total size of the frames in memory
	stored   []storedFrame // spilled frames, which all come after the frames in memory
	file     *os.File
	end      int64 // size of the file
	diskLost bool  // set if spilling failed; Put then waits for the client instead
	ended    bool  // End was called
	closed   bool
	taken    time.Time // when the client last took a frame
}

// New returns an empty queue. The caller must call Close.
func New(s *Space, onBlocked func(bool)) *Queue {
	return &Queue{space: s, onBlocked: onBlocked, changed: make(chan struct{}), taken: time.Now()}
}

var errClosed = errors.New("the result is no longer needed")

// Put appends a frame, blocking while the queue is full.
func (q *Queue) Put(ctx context.Context, f Frame) error {
	blocked := false
	defer func() {
		if blocked {
			q.onBlocked(false)
		}
	}()
	for {
		done, changed, patience, err := q.tryPut(f)
		if done || err != nil {
			return err
		}
		if !blocked {
			blocked = true
			q.onBlocked(true)
		}
		var stalled <-chan time.Time
		if patience > 0 {
			stalled = time.After(patience)
		}
		select {
		case <-changed:
		case <-stalled:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// tryPut appends a frame if there is space. Otherwise, it returns a channel that is closed when the
// queue next changes, and the time remaining until spilling is allowed. That time is 0 if spilling
// is not possible.
func (q *Queue) tryPut(f Frame) (done bool, changed <-chan struct{}, patience time.Duration, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	size := int64(len(f.Data))
	switch {
	case q.closed:
		return false, nil, 0, errClosed
	case len(q.stored) == 0 && (len(q.memory) == 0 || q.bytes+size <= q.space.limits.Memory):
		q.memory, q.bytes = append(q.memory, f), q.bytes+size
		q.signal()
		return true, nil, 0, nil
	}
	if patience = time.Until(q.taken.Add(q.space.limits.StallDelay)); patience > 0 && len(q.stored) == 0 {
		return false, q.changed, patience, nil
	}
	if !q.store(f) {
		return false, q.changed, 0, nil
	}
	q.signal()
	return true, nil, 0, nil
}

// store appends a frame to the spill file and reports whether it succeeded. q.mu must be held.
func (q *Queue) store(f Frame) bool {
	size := int64(len(f.Data))
	if q.diskLost || q.end+size > q.space.limits.Disk || !q.space.reserve(size) {
		return false
	}
	if q.file == nil {
		file, err := vfs.CreateUnnamed("rainsql-result-")
		if err != nil {
			q.diskLost = true
			q.space.release(size)
			return false
		}
		q.file = file
	}
	if _, err := q.file.WriteAt(f.Data, q.end); err != nil {
		q.diskLost = true
		q.space.release(size)
		return false
	}
	q.stored = append(q.stored, storedFrame{q.end, size, f.Rows})
	q.end += size
	return true
}

// signal wakes all goroutines that are waiting for a change. q.mu must be held.
func (q *Queue) signal() {
	close(q.changed)
	q.changed = make(chan struct{})
}

// End marks the end of the result. Take returns io.EOF after the last frame.
func (q *Queue) End() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.ended = true
	q.signal()
}

// Take removes and returns the first frame, blocking until one is available.
func (q *Queue) Take(ctx context.Context) (Frame, error) {
	for {
		q.mu.Lock()
		f, found, err := q.first()
		changed := q.changed
		switch {
		case err != nil || found:
		case q.closed:
			err = errClosed
		case q.ended:
			err = io.EOF
		}
		q.mu.Unlock()
		if found || err != nil {
			return f, err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return Frame{}, context.Cause(ctx)
		}
	}
}

// first removes and returns the first frame, if any. q.mu must be held.
func (q *Queue) first() (f Frame, found bool, err error) {
	switch {
	case q.closed:
		return Frame{}, false, nil
	case len(q.memory) > 0:
		f = q.memory[0]
		q.memory[0] = Frame{}
		q.memory, q.bytes = q.memory[1:], q.bytes-int64(len(f.Data))
	case len(q.stored) > 0:
		s := q.stored[0]
		f = Frame{Data: make([]byte, s.length), Rows: s.rows}
		if _, err := q.file.ReadAt(f.Data, s.at); err != nil {
			return Frame{}, false, fmt.Errorf("reading result rows from a temporary file: %w", err)
		}
		if q.stored = q.stored[1:]; len(q.stored) == 0 {
			err = q.emptyFile()
		}
	default:
		return Frame{}, false, nil
	}
	q.taken = time.Now()
	q.signal()
	return f, true, err
}

// emptyFile truncates the spill file and releases its space. q.mu must be held.
func (q *Queue) emptyFile() error {
	q.space.release(q.end)
	q.stored, q.end = nil, 0
	return q.file.Truncate(0)
}

// Close discards the remaining frames. Subsequent calls to Put and Take fail.
func (q *Queue) Close() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return nil
	}
	q.closed = true
	q.memory, q.stored, q.bytes = nil, nil, 0
	q.space.release(q.end)
	q.end = 0
	q.signal()
	if q.file == nil {
		return nil
	}
	return q.file.Close()
}
