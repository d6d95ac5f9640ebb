package blocks

import (
	"errors"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/rainsql/rainsql/cluster/state"
)

// fullServers tracks the servers that recently rejected a block for lack of space. Writers try
// other servers first, because a large block is streamed without buffering and cannot be resent if
// all of its target servers reject it. The zero value is an empty set. It is safe for concurrent
// use.
type fullServers struct {
	mu        sync.Mutex
	refusedAt map[state.ID]time.Time
}

// fullServerPause is how long writers avoid a server after it runs out of space.
const fullServerPause = 10 * time.Second

// writeCandidates returns the active servers that may store a block at pos, in order of preference.
// Full and unresponsive servers come last.
func (p *ReplicatedStore) writeCandidates(v *Placement, pos uint64) iter.Seq[state.ID] {
	return func(yield func(state.ID) bool) {
		var full []state.ID
		for id := range v.WriteTargets(pos) {
			if v.isFull(id) || p.fullServers.has(id) || p.checkSilent(v, id) {
				full = append(full, id)
			} else if !yield(id) {
				return
			}
		}
		slices.Values(full)(yield)
	}
}

// fullWait is how long a writer waits when every server that could still take its block is full.
// The wait allows the Raft log to mark those servers as full, which lowers the required number of
// replicas.
const fullWait = 5 * time.Second

// membershipWait returns how long a writer should wait for a membership change after err, given the
// number of servers that already hold the block.
func (p *ReplicatedStore) membershipWait(err error, holders int) time.Duration {
	switch {
	case !errors.Is(err, ErrTooFewCopies):
		return 0
	case !errors.Is(err, ErrFull):
		return memberChangeWait
	case p.log.State().HasEnoughCopies(holders):
		return fullWait
	}
	return 0
}

func (f *fullServers) add(id state.ID) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.refusedAt == nil {
		f.refusedAt = map[state.ID]time.Time{}
	}
	f.refusedAt[id] = time.Now()
}

func (f *fullServers) has(id state.ID) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	at, ok := f.refusedAt[id]
	if ok && time.Since(at) > fullServerPause {
		delete(f.refusedAt, id)
		return false
	}
	return ok
}
