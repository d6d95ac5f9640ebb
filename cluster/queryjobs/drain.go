package queryjobs

import (
	"context"
	"sync"
)

// Drain stops the worker from accepting parts and waits for the running parts to finish. If ctx is
// canceled first, it cancels the remaining parts, whose gateways then retry on other servers.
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

// waitFor waits for a WaitGroup, which must not receive any more Add calls. It returns false if ctx
// is canceled first.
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
