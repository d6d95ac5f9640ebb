package ring

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/zeebo/xxh3"
)

// NewRing returns the ring of the given nodes. Duplicates are ignored.
func NewRing(nodes [][16]byte) *Ring {
	nodes = slices.Clone(nodes)
	slices.SortFunc(nodes, compareIDs)
	nodes = slices.Compact(nodes)
	places := make([]position, 0, len(nodes)*Positions)
	for i, n := range nodes {
		for _, at := range nodePositions(n) {
			places = append(places, position{value: at, node: uint32(i)})
		}
	}
	return build(nodes, places)
}

// nodePositions returns a node's positions, unsorted. This function must never change, because it
// determines where existing data is stored.
func nodePositions(node [16]byte) (list [Positions]uint64) {
	var seed [24]byte
	copy(seed[:], node[:])
	for i := range list {
		binary.LittleEndian.PutUint64(seed[16:], uint64(i))
		list[i] = xxh3.Hash(seed[:])
	}
	return list
}

// build sorts positions into buckets by their leading bits, and then sorts each bucket. Hashes are
// uniformly distributed, so a bucket holds about two positions. The buckets also speed up searches.
// Equal positions are ordered by node.
func build(nodes [][16]byte, places []position) *Ring {
	width := bits.Len(uint(len(places) / 4))
	r := &Ring{
		nodes: nodes, positions: make([]position, len(places)), buckets: make([]uint32, 1<<width+1),
		shift: uint(64 - width),
	}
	for _, p := range places {
		r.buckets[p.value>>r.shift+1]++
	}
	for b := 1; b < len(r.buckets); b++ {
		r.buckets[b] += r.buckets[b-1]
	}
	next := slices.Clone(r.buckets)
	for _, p := range places {
		b := p.value >> r.shift
		r.positions[next[b]] = p
		next[b]++
	}
	for b := range len(r.buckets) - 1 {
		if bucket := r.positions[r.buckets[b]:r.buckets[b+1]]; len(bucket) > 1 {
			slices.SortFunc(bucket, func(x, y position) int {
				return cmp.Or(cmp.Compare(x.value, y.value), cmp.Compare(x.node, y.node))
			})
		}
	}
	return r
}

// firstAtOrAfter returns the index of the first position at or after the given value, wrapping
// around the ring.
func (r *Ring) firstAtOrAfter(at uint64) int {
	if len(r.positions) == 0 {
		return 0
	}
	low, high := r.buckets[at>>r.shift], r.buckets[at>>r.shift+1]
	i, _ := slices.BinarySearchFunc(r.positions[low:high], at, func(p position, at uint64) int {
		return cmp.Compare(p.value, at)
	})
	if i += int(low); i < len(r.positions) {
		return i
	}
	return 0
}

func compareIDs(a, b [16]byte) int { return bytes.Compare(a[:], b[:]) }
