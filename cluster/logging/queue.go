package logging

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"
)

// These constants limit the amount of queued data and the time spent flushing it. The writer
// goroutine may hold up to the same amount of data in addition to the queue.
const (
	maxLines  = 4096
	maxBytes  = 4 << 20
	syncWait  = 500 * time.Millisecond
	closeWait = 2 * time.Second
)

var errNotWritten = errors.New("the log is currently not writable")

// queue is a zapcore.WriteSyncer that writes from a separate goroutine, so that a hung disk cannot
// block goroutines that log, including the Raft leader's. When the queue is full, lines are dropped
// and a notice reports how many.
type queue struct {
	to     io.Writer
	notice func(lost int) []byte // formats the notice about dropped lines
	end    func() error          // called after the last line; may be nil

	mu       sync.Mutex
	lines    [][]byte
	size     int           // total size of the queued lines
	lost     int           // number of lines dropped after the queued ones
	in, out  uint64        // total number of lines accepted (in) and processed (out)
	progress chan struct{} // closed when the counter named out increases
	closed   bool

	wake   chan struct{} // signaled when there is work
	ended  chan struct{}
	failed error // final error; valid once the ended channel is closed
}

// newQueue returns a queue that writes to the given writer. The caller must call Close.
func newQueue(to io.Writer, notice func(lost int) []byte, end func() error) *queue {
	q := &queue{
		to: to, notice: notice, end: end,
		progress: make(chan struct{}), wake: make(chan struct{}, 1), ended: make(chan struct{}),
	}
	go q.run()
	return q
}

// Write queues a copy of the line, or drops the line if the queue is full. It never blocks.
func (q *queue) Write(line []byte) (int, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	// After a line is dropped, keep dropping lines until the writer takes the queued ones, so that
	// the notice appears exactly at the gap.
	if q.closed || q.lost > 0 || len(q.lines) >= maxLines || q.size+len(line) > maxBytes {
		q.lost++
	} else {
		q.lines = append(q.lines, slices.Clone(line))
		q.size += len(line)
		q.in++
	}
	q.wakeWriter()
	return len(line), nil
}

// wakeWriter signals the writer goroutine without blocking.
func (q *queue) wakeWriter() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

func (q *queue) run() {
	defer close(q.ended)
	lost := 0
	var why error
	write := func(line []byte) bool {
		_, err := q.to.Write(line)
		if err != nil {
			why = err // the error may be temporary, such as a full disk
		}
		return err == nil
	}
	for range q.wake {
		lines, more, closed := q.takeLines()
		for _, line := range lines {
			if !write(line) {
				lost++
			}
		}
		if lost += more; lost > 0 && write(q.notice(lost)) {
			lost = 0
		}
		q.addProgress(len(lines))
		if closed {
			if lost > 0 {
				q.failed = fmt.Errorf("%d log lines were lost: %w", lost, why)
			}
			if q.end != nil {
				q.failed = errors.Join(q.failed, q.end())
			}
			return
		}
	}
}

// takeLines returns all queued lines and the number of lines dropped after them.
func (q *queue) takeLines() (lines [][]byte, lost int, closed bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	lines, lost = q.lines, q.lost
	q.lines, q.size, q.lost = nil, 0, 0
	return lines, lost, q.closed
}

func (q *queue) addProgress(n int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.out += uint64(n)
	close(q.progress)
	q.progress = make(chan struct{})
}

// Sync waits up to syncWait for the queued lines to be written.
func (q *queue) Sync() error {
	q.mu.Lock()
	upTo := q.in
	q.mu.Unlock()
	late := time.NewTimer(syncWait)
	defer late.Stop()
	for progress := q.progressSince(upTo); progress != nil; progress = q.progressSince(upTo) {
		select {
		case <-progress:
		case <-late.C:
			return errNotWritten
		}
	}
	return nil
}

// progressSince returns a channel that signals further progress, or nil if the given number of
// lines has already been processed.
func (q *queue) progressSince(first uint64) <-chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.out >= first {
		return nil
	}
	return q.progress
}

// Close waits until all queued lines are written or ctx is canceled. Lines written after Close are
// dropped.
func (q *queue) Close(ctx context.Context) error {
	q.mu.Lock()
	q.closed = true
	q.wakeWriter()
	q.mu.Unlock()
	select {
	case <-q.ended:
		return q.failed
	case <-ctx.Done():
		return errNotWritten
	}
}
