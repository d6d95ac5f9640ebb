package queryjobs

import (
	"context"
	"strings"
	"sync"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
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

// storeClosedReason ends the error of a query that was reading when its server, of version 8c8329c or before, was stopped: such a server blames the query.
const storeClosedReason = "the file store is closed"

// IsShutdownFailure reports whether a job has failed only because a server of such a version was stopped.
func IsShutdownFailure(status, reason string) bool {
	return status == state.Failed.String() && strings.HasSuffix(reason, storeClosedReason)
}

// correctShutdownFailure reclassifies the failures that earlier releases blame on the query although
// a server has stopped, so that they are retried during a rolling upgrade.
func correctShutdownFailure(end *api.PartOver) *api.PartOver {
	reason := end.GetReason()
	if end.GetEnd() == api.PartEnd_QUERY && (strings.HasSuffix(reason, storeClosedReason) || reason == gatewayGoneReason) {
		end.End = api.PartEnd_SURROUNDINGS
	}
	return end
}
