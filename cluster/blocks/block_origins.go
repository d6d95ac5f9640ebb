package blocks

import (
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// blockOrigin records the lease or log entry under which a block was stored on this server.
type blockOrigin struct {
	lease       uint64 // 0 if a log entry references the block
	index       uint64 // a log index at which the lease or entry is known to exist
	pendingPuts int    // number of puts in progress
}

// recordOrigin records the origin of blocks before they are written, because a block without an
// origin could be mistaken for garbage. The caller must call endPuts once for each block.
func (l *LocalStore) recordOrigin(h WriteHeader, ids ...namespace.BlockID) {
	s := blockOrigin{lease: h.Lease, index: max(h.Index, l.cfg.Log.State().Index())}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, id := range ids {
		s.pendingPuts = l.origins[id].pendingPuts + 1
		l.origins[id] = s
	}
}

// endPuts marks puts as finished. It drops the origin of a block that is not stored locally and has
// no other put in progress. A stored block keeps its origin even if this put failed, because an
// earlier put succeeded.
func (l *LocalStore) endPuts(ids ...namespace.BlockID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, id := range ids {
		s := l.origins[id]
		s.pendingPuts--
		l.origins[id] = s
		l.forgetIfAbsent(id, s)
	}
}

// forgetIfAbsent drops the origin of a block that is neither stored nor being written. l.mu must be
// held, so that no put can start between the check and the deletion.
func (l *LocalStore) forgetIfAbsent(id namespace.BlockID, s blockOrigin) {
	if s.pendingPuts > 0 {
		return
	}
	if _, here := l.store.Has(id); !here {
		delete(l.origins, id)
	}
}

// forgetOrigins drops the origins of blocks that are about to be freed, and returns the blocks that
// are safe to free. Blocks that are being written again are excluded.
func (l *LocalStore) forgetOrigins(ids ...namespace.BlockID) []namespace.BlockID {
	l.mu.Lock()
	defer l.mu.Unlock()
	may := make([]namespace.BlockID, 0, len(ids))
	for _, id := range ids {
		if l.origins[id].pendingPuts == 0 {
			delete(l.origins, id)
			may = append(may, id)
		}
	}
	return may
}

// Origin returns the lease under which a block was written, or 0 if a log entry references the
// block. It also returns a log index at which that lease or entry existed. The origin is unknown
// for blocks written before this server started.
func (l *LocalStore) Origin(id namespace.BlockID) (lease, index uint64, known bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s, known := l.origins[id]
	return s.lease, s.index, known
}

// MarkNamed records that a log entry references a block.
func (l *LocalStore) MarkNamed(id namespace.BlockID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if s, ok := l.origins[id]; ok {
		s.lease = 0
		l.origins[id] = s
	}
}
