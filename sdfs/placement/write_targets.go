package placement

import "iter"

// WriteTargets yields the active nodes in placement order, each once. A writer sends a new block to
// them in turn until it has enough replicas. The active owners come first. Their successors follow,
// and hold the block in place of owners that are down, leaving, restarting or unresponsive.
func (m *Map) WriteTargets(pos uint64) iter.Seq[[16]byte] {
	return func(yield func([16]byte) bool) {
		for i := range m.current.blockOrder(pos) {
			if n := m.current.members[i]; n.takesNewBlocks() && !yield(n.ID) {
				return
			}
		}
	}
}
