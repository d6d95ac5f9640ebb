package exchange

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/rainsql/rainsql/exec/turns"
)

// WaitTime accumulates the time that a goroutine spends blocked on exchanges. It counts the waits
// that use a context created by its With method.
type WaitTime struct{ Spent time.Duration }

type waitingKey struct{}

// With returns a context whose waits are added to this WaitTime. Only one goroutine may use the
// context at a time.
func (w *WaitTime) With(ctx context.Context) context.Context {
	return context.WithValue(ctx, waitingKey{}, w)
}

// TaskWaitTime accumulates the time that a task spends waiting. It may be read during a wait.
type TaskWaitTime struct {
	sum   atomic.Int64 // completed waits, in ns
	since atomic.Int64 // start of the current wait in Unix ns; 0 if not waiting
}

// Total returns the total wait time up to now, including any current wait.
func (w *TaskWaitTime) Total(now time.Time) time.Duration {
	n := w.sum.Load()
	if since := w.since.Load(); since != 0 {
		n += max(0, now.UnixNano()-since)
	}
	return time.Duration(n)
}

type waitsKey struct{}

// CountWaits returns a context whose waits are added to the given counter, as well as to any
// WaitTime. The counter may be nil. If several goroutines use the context, only one of them may
// wait at a time.
func CountWaits(ctx context.Context, w *TaskWaitTime) context.Context {
	return context.WithValue(ctx, waitsKey{}, w)
}

// StartWaitTimer starts counting wait time for the task in ctx, until the returned function is
// called. The task releases its CPU slot in the meantime.
func StartWaitTimer(ctx context.Context) func() {
	turn := turns.Of(ctx)
	turn.Release()
	w, _ := ctx.Value(waitingKey{}).(*WaitTime)
	all, _ := ctx.Value(waitsKey{}).(*TaskWaitTime)
	if w == nil && all == nil {
		return turn.Resume
	}
	begin := time.Now()
	if all != nil {
		all.since.Store(begin.UnixNano())
	}
	return func() {
		turn.Resume()
		spent := time.Since(begin)
		if w != nil {
			w.Spent += spent
		}
		if all != nil {
			all.since.Store(0)
			all.sum.Add(int64(spent))
		}
	}
}
