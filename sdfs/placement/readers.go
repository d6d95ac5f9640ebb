package placement

import (
	"cmp"
	"slices"
)

// A candidate is a node that may have a block, and its priority for reads.
type candidate struct {
	id    [16]byte
	order readOrder
}

type readOrder int

const (
	orderSelf readOrder = iota
	orderOwner
	orderLeavingOwner // the node has old blocks but no new ones
	orderSuccessor    // the node may hold a block on behalf of an owner that was down
	orderRestarting
	orderDown // tried last, in case the log's status is out of date
)

// Readers returns the nodes that a reader should try for a block, in this order:
//
//   - the reader itself, if it is a candidate
//   - the active owners, and then the leaving owners
//   - their successors, which may have received the block in place of an owner
//   - restarting nodes
//   - nodes that are down, since the log may be out of date
//
// The candidates are the first 2R active nodes on the ring, plus up to 2R inactive nodes that
// precede the last of those active nodes. Writers also count only active nodes, so a new block is
// always found, no matter how many nodes are down or leaving. A block is also found if up to R of
// the currently active nodes were down when it was written.
//
// Active owners are not ordered by proximity, so a caller with that information may reorder them. A
// node does not need Readers to look for a block on its own disk.
func (m *Map) Readers(pos uint64, self [16]byte) [][16]byte {
	list := m.candidates(pos, self)
	slices.SortStableFunc(list, func(a, b candidate) int { return cmp.Compare(a.order, b.order) })
	ids := make([][16]byte, len(list))
	for i, r := range list {
		ids[i] = r.id
	}
	return ids
}

// candidates returns the nodes for Readers, in placement order.
func (m *Map) candidates(pos uint64, self [16]byte) []candidate {
	list := make([]candidate, 0, 2*m.copies)
	met, active, others := 0, 0, 0
	for i := range m.current.blockOrder(pos) {
		n := m.current.members[i]
		if n.takesNewBlocks() {
			active++
		} else if others++; others > 2*m.copies {
			continue
		}
		list = append(list, candidate{n.ID, orderOf(n, met < m.copies, self)})
		if met++; active == 2*m.copies {
			break
		}
	}
	return list
}

func orderOf(n Member, owns bool, self [16]byte) readOrder {
	switch {
	case n.ID == self:
		return orderSelf
	case n.Status == Down:
		return orderDown
	case n.Status == Pending:
		return orderRestarting
	case !owns:
		return orderSuccessor
	case !n.takesNewBlocks():
		return orderLeavingOwner
	}
	return orderOwner
}
