package client

import (
	"context"
	"slices"
	"sync"

	"github.com/rainsql/rainsql/sdfs/dedup"
)

// sequenceWindow allocates a client's sequence numbers. The cluster keeps the results of only the
// last dedup.Window requests, so it would reject a slow change as stale if that many later changes
// overtook it. To prevent this, sequenceWindow keeps new numbers within dedup.Window of the oldest
// change in flight.
type sequenceWindow struct {
	mu       sync.Mutex
	last     uint64
	inFlight []uint64      // numbers in use, in ascending order
	advanced chan struct{} // closed when the oldest number is released; nil if there are no waiters
}

// acquire blocks until a sequence number within the window is available. The caller must call
// release.
func (w *sequenceWindow) acquire(ctx context.Context) (uint64, error) {
	for {
		seq, moved := w.nextNumber()
		if moved == nil {
			return seq, nil
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return 0, ctx.Err()
		}
	}
}

// nextNumber returns a sequence number, or a channel to wait on if the window is full.
func (w *sequenceWindow) nextNumber() (uint64, <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.inFlight) > 0 && w.last+1 >= w.inFlight[0]+dedup.Window {
		if w.advanced == nil {
			w.advanced = make(chan struct{})
		}
		return 0, w.advanced
	}
	w.last++
	w.inFlight = append(w.inFlight, w.last)
	return w.last, nil
}

func (w *sequenceWindow) release(seq uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	i := slices.Index(w.inFlight, seq)
	w.inFlight = slices.Delete(w.inFlight, i, i+1)
	if i == 0 && w.advanced != nil {
		close(w.advanced)
		w.advanced = nil
	}
}
