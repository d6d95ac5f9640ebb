// Package placement computes where each block of the distributed store belongs. It determines a
// block's owners, the servers that a writer sends it to, the order in which a reader tries servers,
// and the owners after all pending joins and leaves. It uses consistent hashing on the ring from
// package ring (Chord, Stoica et al., 2001), together with each node's status from the log. The
// protocol that uses it is described in docs/STORE.md.
//
// The package is deterministic and uses no clock, network or disk. Nodes that have applied the same
// log entries have the same Map.
package placement

import "encoding/binary"

// Status is the status of a node. The numeric values are part of the log format.
type Status uint8

// Node statuses.
const (
	Pending Status = 1 // joining or restarting; not counted as active yet
	Active  Status = 2
	Leaving Status = 3 // gets no new blocks, and is removed once its blocks have moved
	Down    Status = 4 // failed, but keeps its positions on the ring
	Evicted Status = 5 // permanently removed and not on the ring
)

// A Member is a node as recorded in the log.
type Member struct {
	ID           [16]byte
	Incarnation  uint64 // incremented on each start
	Status       Status
	OnRing       bool // the node has been active and is not evicted, so it owns ring positions
	AskedToLeave bool // the node has been asked to leave, regardless of its status
	Zone         string
}

// keepsBlocks reports whether a node should own blocks, either now or once it becomes active.
func (m Member) keepsBlocks() bool {
	return !m.AskedToLeave && m.Status != Leaving && m.Status != Evicted && (m.OnRing || m.Status == Pending)
}

// isOnRing reports whether a node currently owns blocks.
func (m Member) isOnRing() bool { return m.OnRing && m.Status != Evicted }

// takesNewBlocks reports whether new blocks are sent to a node.
func (m Member) takesNewBlocks() bool { return m.isOnRing() && m.Status == Active && !m.AskedToLeave }

// Position returns a block's position on the ring, which is the first 8 bytes of its random ID.
func Position(block [16]byte) uint64 { return binary.BigEndian.Uint64(block[:8]) }
