package sdfs

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
)

// runBackground reclaims space, merges blocks, compacts segments and takes snapshots each time it
// is woken.
func (l *diskBackend) runBackground() {
	for {
		select {
		case <-l.ctx.Done():
			return
		case <-l.backgroundWork:
		}
		l.freeUnusedBlocks()
		if l.failure() != nil {
			continue
		}
		if l.isReserveSpent() {
			l.regainReserve()
		}
		if l.logIsLong() {
			l.takeSnapshot()
		}
		if !l.isReserveSpent() { // if the disk reserve has been used, save the remaining space for removals
			l.mergeInBackground()
			_ = l.compact(math.MaxInt64) // errors are reported as events and retried next time
		}
	}
}

// logIsLong reports whether replaying the log would take longer than reading a snapshot.
func (l *diskBackend) logIsLong() bool {
	return l.log.Bytes() > max(l.cfg.LogBytes, l.log.SnapshotBytes())
}

func (l *diskBackend) takeSnapshot() {
	state := l.currentState()
	err := l.log.Snapshot(state.Index(), state.Snapshot)
	l.cfg.OnEvent(Event{What: "snapshot", Err: err})
}

func (l *diskBackend) mergeInBackground() {
	l.mu.Lock()
	names := slices.Sorted(maps.Keys(l.mergeable))
	clear(l.mergeable)
	l.mu.Unlock()
	for _, name := range names {
		_, err := l.files.MergeSmall(l.ctx, name)
		if errors.Is(err, ErrConflict) || errors.Is(err, ErrNotFound) || errors.Is(err, ErrClosed) ||
			l.ctx.Err() != nil || errors.Is(err, context.Canceled) {
			continue // the file changed concurrently, or the store is closing
		}
		l.cfg.OnEvent(Event{What: "merge", Err: err})
	}
}
