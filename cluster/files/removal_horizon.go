package files

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Leader provides linearizable reads of the state. If this server is not the leader, Read returns
// an error that names the leader.
type Leader interface {
	State() *state.State
	Read(ctx context.Context) (*state.State, error)
	// Term returns the current term if this server is the leader, and 0 otherwise.
	Term() uint64
}

// RemovalHorizon tracks the log index up to which released blocks may be deleted from disk. Blocks
// released later may still have readers. The leader keeps the horizon in memory, so a new leader
// allows no deletions for PinDuration, during which all readers renew their pins. It is safe for
// concurrent use.
type RemovalHorizon struct {
	leader Leader

	mu    sync.Mutex
	term  uint64
	since time.Time // when the current term was first observed
	swept time.Time // when expired pins were last removed
	pins  map[uint64]sessionPin
}

// sessionPin is the pin held by one client session.
type sessionPin struct {
	index uint64
	count uint64 // sequence number of the session's latest request
	ended bool   // set if the pin was released; the record is kept only to detect stale requests
	until time.Time
}

// NewRemovalHorizon returns a RemovalHorizon, which takes effect whenever this server is the
// leader.
func NewRemovalHorizon(l Leader) *RemovalHorizon {
	return &RemovalHorizon{leader: l, pins: map[uint64]sessionPin{}}
}

// Pin records a reader's pin and returns an up-to-date log index. The pin is recorded first, so
// that the state read afterward is at least as recent as the pin.
func (h *RemovalHorizon) Pin(ctx context.Context, req *api.PinRequest) (uint64, error) {
	h.recordPin(req)
	s, err := h.leader.Read(ctx)
	if err != nil {
		return 0, err
	}
	return s.Changed(), nil // followers are more likely to have applied this index than the last index in the log
}

func (h *RemovalHorizon) recordPin(req *api.PinRequest) {
	now := h.leader.State().Index()
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.checkTerm() || req.GetEnd() && req.GetCount() == 0 { // a request without a pin only queries the index
		return
	}
	p, known := h.pins[req.GetSession()]
	switch {
	case known && req.GetCount() <= p.count:
		return // a later request has superseded this one
	case req.GetIndex() != 0:
		p.index = req.GetIndex() // the index advances as the reader closes its older files
	case !known || p.ended || time.Now().After(p.until):
		p.index = now
	}
	p.count, p.ended = req.GetCount(), req.GetEnd()
	p.until = time.Now().Add(PinDuration)
	h.pins[req.GetSession()] = p
	if time.Since(h.swept) >= PinDuration {
		h.removeExpired()
	}
}

// removeExpired deletes expired pins. A released pin is kept until it expires, so that a delayed
// older request is not mistaken for a new one. h.mu must be held.
func (h *RemovalHorizon) removeExpired() {
	h.swept = time.Now()
	maps.DeleteFunc(h.pins, func(_ uint64, p sessionPin) bool { return h.swept.After(p.until) })
}

// FreeableBlocks reports which of the given blocks may be deleted. The blocks must be unreferenced
// in the state at the given log index. A block may be deleted if it is also unreferenced in the
// latest state and no reader has pinned an earlier index. The caller must ensure that the blocks'
// leases have ended; an ended lease never reopens. FreeableBlocks works only on the leader.
func (h *RemovalHorizon) FreeableBlocks(ctx context.Context, ids []namespace.BlockID, index uint64) ([]bool, error) {
	// Read the pins before confirming leadership. In the opposite order, a pause between the two
	// steps could let the pins expire after this server had lost leadership.
	low := h.lowestPin(h.leader.State().Index())
	s, err := h.leader.Read(ctx)
	if err != nil {
		return nil, err
	}
	may := make([]bool, len(ids))
	if index > low {
		return may, ctx.Err()
	}
	at := make(map[namespace.BlockID]int, len(ids))
	for i, id := range ids {
		at[id], may[i] = i, true
	}
	for _, f := range s.Files().Files("") {
		for _, b := range f.Blocks.All() {
			if i, asked := at[b.ID]; asked {
				may[i] = false
			}
		}
	}
	return may, nil
}

// checkTerm reports whether this server is the leader, and discards all pins if the term has
// changed. h.mu must be held.
func (h *RemovalHorizon) checkTerm() bool {
	term := h.leader.Term()
	if term != h.term {
		h.term, h.since = term, time.Now()
		clear(h.pins)
	}
	return term != 0
}

// lowestPin returns the log index up to which released blocks may be deleted, or 0 if no blocks may
// be deleted.
func (h *RemovalHorizon) lowestPin(now uint64) uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.checkTerm() || time.Since(h.since) < PinDuration {
		return 0
	}
	h.removeExpired()
	low := now
	for _, p := range h.pins {
		if !p.ended {
			low = min(low, p.index)
		}
	}
	return low
}
