// Package ring assigns blocks to nodes by consistent hashing. Nodes and blocks have positions on a
// single ring of identifiers, as in Chord (Stoica et al., "Chord: A Scalable Peer-to-peer Lookup
// Service for Internet Applications", 2001). Each node has several positions, so that the replicas
// of its blocks are spread over many other nodes.
//
// A Ring is computed in full from the membership committed in the log. It does not use Chord's
// stabilization protocol, which is incorrect under churn (Zave, "Using lightweight modeling to
// understand Chord", 2012). It also needs no finger tables, because every node has the entire ring.
//
// The package is deterministic and uses no clock, network or disk. Rings are immutable and safe for
// concurrent use.
package ring

import "iter"

// Positions is the number of ring positions per node.
const Positions = 64

// A Ring is the sorted list of all node positions. It depends only on the set of members and not on
// their order, so every node computes the same owners. The zero value is an empty ring.
type Ring struct {
	nodes     [][16]byte // in ascending order
	positions []position // in ascending order
	buckets   []uint32   // start index of each bucket in positions, plus a final sentinel
	shift     uint       // a position's bucket is its value >> shift
}

// A position is one of a node's points on the ring. It owns the range from the previous position
// (exclusive) to itself (inclusive).
type position struct {
	value uint64
	node  uint32 // index into Ring.nodes
}

// Nodes returns the distinct members of the ring, sorted by ID. The caller must not modify the
// result.
func (r *Ring) Nodes() [][16]byte { return r.nodes }

// Owners returns the first n distinct nodes at or after a position, or all nodes if there are
// fewer.
func (r *Ring) Owners(at uint64, n int) [][16]byte {
	if n = min(n, len(r.nodes)); n <= 0 {
		return nil
	}
	list := make([][16]byte, 0, n)
	for k := range r.NodesFrom(at) {
		if list = append(list, r.nodes[k]); len(list) == n {
			break
		}
	}
	return list
}

// NodesFrom yields every node once, in ring order starting at the given position, so the owners
// come first and their successors follow. For each node, it yields the node's index in Nodes and
// its first position at or after the starting point.
func (r *Ring) NodesFrom(from uint64) iter.Seq2[int, uint64] {
	return func(yield func(int, uint64) bool) {
		var nodes nodeSet
		i := r.firstAtOrAfter(from)
		for range r.positions {
			if p := r.positions[i]; nodes.add(p.node, len(r.nodes)) &&
				(!yield(int(p.node), p.value) || nodes.count == len(r.nodes)) {
				return
			}
			if i++; i == len(r.positions) {
				i = 0
			}
		}
	}
}

// Shares returns the fraction of the ring for which each node is the first owner.
func (r *Ring) Shares() map[[16]byte]float64 {
	shares := make(map[[16]byte]float64, len(r.nodes))
	for i, p := range r.positions {
		shares[r.nodes[p.node]] += r.shareOf(i)
	}
	return shares
}

// shareOf returns the fraction of the ring that the ith position owns. It is zero if the previous
// position has the same value.
func (r *Ring) shareOf(i int) float64 {
	before := r.positions[(i+len(r.positions)-1)%len(r.positions)].value
	return float64(r.positions[i].value-before) / (1 << 63) / 2 // modulo 2^64, like the ring
}
