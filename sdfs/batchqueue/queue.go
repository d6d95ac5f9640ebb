// Package batchqueue implements the queue for group commit. Requests that arrive while one group is
// being made durable form the next group.
package batchqueue

import "sync"

// A Queue passes items from many producers to one or more consumers, in order and in batches.
type Queue[T any] struct {
	mu     sync.Mutex
	filled sync.Cond
	items  []T
	closed bool
}

// NewQueue returns an empty queue.
func NewQueue[T any]() *Queue[T] {
	q := &Queue[T]{}
	q.filled.L = &q.mu
	return q
}

// Put adds items contiguously, without blocking. It returns false if the queue is closed.
func (q *Queue[T]) Put(items ...T) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return false
	}
	q.items = append(q.items, items...)
	q.filled.Signal()
	return true
}

// Take waits for items and returns the oldest ones, up to the given total weight, but always at
// least one item. After Close, it returns the remaining items and then nil.
func (q *Queue[T]) Take(limit int, weight func(T) int) []T {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.items) == 0 {
		if q.closed {
			return nil
		}
		q.filled.Wait()
	}
	n, sum := 0, 0
	for n < len(q.items) {
		sum += weight(q.items[n])
		if n > 0 && sum > limit {
			break
		}
		n++
	}
	taken := q.items[:n:n]
	q.items = q.items[n:]
	if len(q.items) == 0 {
		q.items = nil // the caller now owns the backing array
	} else {
		q.filled.Signal() // wake the next consumer, if any
	}
	return taken
}

// Close stops the queue from accepting items.
func (q *Queue[T]) Close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
	q.filled.Broadcast()
}
