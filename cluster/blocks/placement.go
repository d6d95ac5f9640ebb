package blocks

import (
	"context"
	"sync"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/sdfs/placement"
)

// Log is this server's copy of the replicated state.
type Log interface {
	State() *state.State
	WaitApplied(ctx context.Context, index uint64) (*state.State, error)
}

// Dial returns the connection to an address. The caller must not close it.
type Dial func(addr string) (grpc.ClientConnInterface, error)

// Placement is the block placement for one cluster state.
type Placement struct {
	*placement.Map
	state *state.State
}

// RequiredCopies returns the number of active servers that must store a block before a log entry
// may reference it.
func (v *Placement) RequiredCopies() int { return v.state.RequiredCopies() }

// Addr returns the address of a server, or "" if it is unknown.
func (v *Placement) Addr(id state.ID) string {
	n, ok := v.state.Node(id)
	if !ok || n.Status == state.Evicted {
		return ""
	}
	return n.Addr
}

// Name returns a server's name.
func (v *Placement) Name(id state.ID) string {
	if n, ok := v.state.Node(id); ok {
		return n.Name
	}
	return id.Short()
}

// position returns a block's position on the ring.
func position(b namespace.Block) uint64 { return placement.Position(b.ID) }

// isFull reports whether a server has reported that its disk is full.
func (v *Placement) isFull(id state.ID) bool {
	n, ok := v.state.Node(id)
	return ok && n.DiskFull
}

// isActive reports whether a server is active in the given incarnation.
func (v *Placement) isActive(h state.Holder) bool {
	n, ok := v.state.Node(h.Node)
	return ok && n.Status == state.Active && n.Incarnation == h.Incarnation
}

// PlacementCache builds placements from cluster states and caches the most recent placement. It is
// safe for concurrent use.
type PlacementCache struct {
	mu   sync.Mutex
	last *Placement
}

// PlacementOf returns the placement for s.
func (v *PlacementCache) PlacementOf(s *state.State) *Placement {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.last != nil && v.last.state.SameMembers(s) {
		return v.last
	}
	members := PlacementMembers(s)
	view := &Placement{state: s}
	if old := v.last; old != nil && old.Copies() == s.Replicas() {
		view.Map = old.Next(s.Epoch(), members)
	} else {
		view.Map = placement.NewMap(s.Epoch(), members, s.Replicas())
	}
	v.last = view
	return view
}

// PlacementMembers converts the nodes of s to placement members.
func PlacementMembers(s *state.State) []placement.Member {
	var list []placement.Member
	for n := range s.Nodes() {
		list = append(list, placement.Member{
			ID: n.ID, Incarnation: n.Incarnation, Status: placement.Status(n.Status), OnRing: n.OnRing,
			AskedToLeave: n.AskedToLeave, Zone: n.Zone,
		})
	}
	return list
}
