package placement

import (
	"bytes"
	"slices"

	"github.com/rainsql/rainsql/sdfs/ring"
)

// A Map is the placement of blocks for one epoch and one set of node statuses. It is immutable and
// safe for concurrent use. The caller owns any slice that its methods return.
type Map struct {
	epoch   uint64
	copies  int
	members []Member // sorted by ID
	current ringMembers
	future  ringMembers // same as the current ring if no node is joining or leaving
}

// ringMembers holds a ring and its members, in the same order as the ring's Nodes.
type ringMembers struct {
	ring    *ring.Ring
	members []Member
	zones   *zoneTable // nil if zones do not affect placement
}

// NewMap returns the map for an epoch, given its members and the number of replicas per block,
// which is at least one. If a node is listed twice, the last entry is used.
func NewMap(epoch uint64, members []Member, copies int) *Map {
	return buildMap(nil, epoch, members, copies)
}

// Next returns an updated map for the same cluster. The result is the same as that of NewMap, but
// is much cheaper to compute if only statuses have changed, because the rings are reused.
func (m *Map) Next(epoch uint64, members []Member) *Map { return buildMap(m, epoch, members, m.copies) }

func buildMap(old *Map, epoch uint64, members []Member, copies int) *Map {
	m := &Map{epoch: epoch, copies: max(copies, 1), members: sortMembers(members)}
	var known []*ring.Ring
	if old != nil {
		known = append(known, old.current.ring, old.future.ring)
	}
	m.current = m.newRingMembers(Member.isOnRing, known)
	m.future = m.newRingMembers(Member.keepsBlocks, append(known, m.current.ring))
	return m
}

// newRingMembers returns the ring of the members that satisfy the given predicate. It reuses an
// earlier ring that has the same nodes.
func (m *Map) newRingMembers(in func(Member) bool, earlier []*ring.Ring) ringMembers {
	var s ringMembers
	var ids [][16]byte
	for _, n := range m.members {
		if in(n) {
			s.members, ids = append(s.members, n), append(ids, n.ID)
		}
	}
	same := func(r *ring.Ring) bool { return slices.Equal(r.Nodes(), ids) }
	if k := slices.IndexFunc(earlier, same); k >= 0 {
		s.ring = earlier[k]
	} else {
		s.ring = ring.NewRing(ids)
	}
	s.zones = newZoneTable(s.members)
	return s
}

// sortMembers returns the members sorted by ID, keeping only the last entry for each ID.
func sortMembers(members []Member) []Member {
	list := slices.Clone(members)
	slices.Reverse(list) // reverse the list, so that the stable sort and CompactFunc keep the last duplicate
	slices.SortStableFunc(list, func(a, b Member) int { return bytes.Compare(a.ID[:], b.ID[:]) })
	return slices.CompactFunc(list, func(a, b Member) bool { return a.ID == b.ID })
}

// Epoch returns the ring's epoch, which is the index of the log entry that created the ring.
func (m *Map) Epoch() uint64 { return m.epoch }

// Copies returns the replication factor R, which is the number of owners per block.
func (m *Map) Copies() int { return m.copies }

// Member returns the node with the given ID, even if it has been evicted.
func (m *Map) Member(id [16]byte) (Member, bool) {
	k, found := slices.BinarySearchFunc(m.members, id, func(n Member, id [16]byte) int {
		return bytes.Compare(n.ID[:], id[:])
	})
	if !found {
		return Member{}, false
	}
	return m.members[k], true
}

// Ring returns the ring for the map's epoch.
func (m *Map) Ring() *ring.Ring { return m.current.ring }

// FutureRing returns the ring as it will be after all pending joins and leaves. If none are
// pending, it is the same as Ring.
func (m *Map) FutureRing() *ring.Ring { return m.future.ring }

// Owners returns the first R distinct nodes on the ring starting at pos, regardless of their
// status, or all nodes if there are fewer than R. A node that is down for a few minutes keeps its
// positions, so no data moves. If nodes have zones, the owners span as many zones as possible.
func (m *Map) Owners(pos uint64) [][16]byte { return m.current.owners(pos, m.copies) }

// FutureOwners returns the owners in FutureRing. Leaving nodes can be removed only after these
// owners hold the block.
func (m *Map) FutureOwners(pos uint64) [][16]byte { return m.future.owners(pos, m.copies) }
