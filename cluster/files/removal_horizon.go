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

// Leader reads a state with all changes that were acknowledged before, if this server leads; else the error names the leader.
type Leader interface {
	State() *state.State
	Read(ctx context.Context) (*state.State, error)
	// Term is the term in which this server leads; 0: it does not.
	Term() uint64
}

// RemovalHorizon is the index of the log up to which given-up blocks may be removed from the disks: later ones may still be
// read. The leader keeps it, in memory. A new leader permits nothing for as long as a pin lasts: in that time all
// readers renew theirs. It is safe for concurrent use.
type RemovalHorizon struct {
	leader Leader

	mu    sync.Mutex
	term  uint64
	since time.Time // of the term, as far as is known here
	swept time.Time // when pins that are over were last forgotten
	pins  map[uint64]sessionPin
}

// sessionPin is a session's pin.
type sessionPin struct {
	index uint64
	count uint64 // of the session's requests, the latest
	ended bool   // it holds nothing: it is only remembered
	until time.Time
}

// NewRemovalHorizon makes a horizon. It is in use while this server leads.
func NewRemovalHorizon(l Leader) *RemovalHorizon {
	return &RemovalHorizon{leader: l, pins: map[uint64]sessionPin{}}
}

// Pin notes a reader's pin and gives an index as of now. The pin is noted first: what is read afterwards is no older.
func (h *RemovalHorizon) Pin(ctx context.Context, req *api.PinRequest) (uint64, error) {
	h.recordPin(req)
	s, err := h.leader.Read(ctx)
	if err != nil {
		return 0, err
	}
	return s.Changed(), nil // followers have most likely not applied the last entry yet, but they have this one
}

func (h *RemovalHorizon) recordPin(req *api.PinRequest) {
	now := h.leader.State().Index()
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.checkTerm() || req.GetEnd() && req.GetCount() == 0 { // a session without a pin asks for the index alone
		return
	}
	p, known := h.pins[req.GetSession()]
	switch {
	case known && req.GetCount() <= p.count:
		return // a later request has overtaken it
	case req.GetIndex() != 0:
		p.index = req.GetIndex() // may be later than before: older files were closed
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

// removeExpired forgets the pins that are over. A pin that has ended is kept as long as any other: an older request may still
// arrive, and must not be noted as if it were new. Called with the lock held.
func (h *RemovalHorizon) removeExpired() {
	h.swept = time.Now()
	maps.DeleteFunc(h.pins, func(_ uint64, p sessionPin) bool { return h.swept.After(p.until) })
}

// FreeableBlocks returns, if this server leads, which blocks may be removed that no entry names in the state at an index: no entry names them in
// the latest state either, and no reader has a state from before. The caller makes sure that the leases have ended under which they were
// written: an ended lease stays so.
func (h *RemovalHorizon) FreeableBlocks(ctx context.Context, ids []namespace.BlockID, index uint64) ([]bool, error) {
	// The pins come first: if this server were stopped between the two, they would be over, and it might not lead any more.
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

// checkTerm reports whether this server leads, and removes all pins in a new term. Called with the lock held.
func (h *RemovalHorizon) checkTerm() bool {
	term := h.leader.Term()
	if term != h.term {
		h.term, h.since = term, time.Now()
		clear(h.pins)
	}
	return term != 0
}

// lowestPin returns the index up to which given-up blocks may be removed; 0: none may.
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
