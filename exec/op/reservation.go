package op

import (
	"context"
	"sync"
	"time"
)

// Reservation holds part of a process's budget for memory outside of operators, such as a request
// body or a prepared statement. Unlike an Account, it keeps its size when growing fails. It is safe
// for concurrent use. A nil budget returns a nil Reservation, which has no limit.
type Reservation struct {
	mu      sync.Mutex
	account *Account
}

// Reserve returns an empty reservation. The purpose is used in error messages. The caller must call
// Release.
func (m *Memory) Reserve(purpose string) *Reservation {
	if m == nil {
		return nil
	}
	return &Reservation{account: m.Share(0, 0).Account(purpose)}
}

// maxQueueWait limits how long ReserveQueued waits, because the memory may be held by idle clients.
const maxQueueWait = 10 * time.Second

// ReserveQueued reserves a fixed number of bytes, such as an upload buffer. Once large reservations
// hold half of the budget in total, further ones wait in a queue. If all of them were admitted at
// once, no request would have enough memory left to finish its work. If ReserveQueued succeeds, the
// caller must call the returned release function.
func (m *Memory) ReserveQueued(ctx context.Context, purpose string, bytes int64) (release func(), err error) {
	r := m.Reserve(purpose)
	release = r.Release
	if m != nil && m.queue != nil && !m.IsSmall(bytes) {
		wait, cancel := context.WithTimeout(ctx, maxQueueWait)
		defer cancel()
		if weight := min(bytes, m.limit/2); m.queue.Acquire(wait, weight) == nil {
			release = func() {
				r.Release()
				m.queue.Release(weight)
			}
		} else if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
	}
	if err := r.Grow(bytes); err != nil {
		release()
		return nil, err
	}
	return release, nil
}

// Grow adds bytes, or returns an *ExhaustedError.
func (r *Reservation) Grow(bytes int64) error {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	err := r.account.Add(bytes)
	if err != nil {
		_ = r.account.Add(-bytes) // shrinking never fails
	}
	return err
}

// Shrink returns up to the given number of bytes to the budget.
func (r *Reservation) Shrink(bytes int64) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	_ = r.account.Set(max(0, r.account.held-bytes)) // shrinking never fails
}

// Release returns all bytes to the budget. The reservation may grow again afterwards.
func (r *Reservation) Release() {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.account.Close()
}
