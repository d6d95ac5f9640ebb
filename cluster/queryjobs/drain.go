package queryjobs

import (
	"context"
	"sync"
)

// Drain has the worker take no more parts, and waits until those that it has have ended. When ctx ends it ends the rest: their gateways are told why, and make
// another attempt elsewhere.
func (w *Worker) Drain(ctx context.Context) {
	w.mu.Lock()
	w.closed = true
	w.mu.Unlock()
	if waitFor(ctx, &w.running) {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, p := range w.parts {
		p.cancel(errStopping)
	}
}

// waitFor waits for a group to which nothing is added any more. It returns false if ctx ends first.
func waitFor(ctx context.Context, group *sync.WaitGroup) bool {
	done := make(chan struct{})
	go func() {
		group.Wait()
		close(done)
	}()
	select {
	case <-done:
		return true
	case <-ctx.Done():
		return false
	}
}
