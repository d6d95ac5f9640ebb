package state

import (
	"encoding/binary"
	"fmt"
	"strconv"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// BlockHolders lists the nodes that store the blocks of a namespace entry. The list is checked when
// the entry is applied. A node that has since restarted, or lost its disk and rejoined under a new
// ID, does not count.
type BlockHolders struct {
	Nodes []Holder
	// Blocks lists the holders of each block, as indexes into Nodes. It covers the blocks of the
	// entry and of its parts, in order.
	Blocks [][]int
}

// Holder identifies one incarnation of a node.
type Holder struct {
	Node        ID
	Incarnation uint64
}

// holderBytes is the encoded size of a Holder.
const holderBytes = 16 + 8

func (h BlockHolders) encode() (nodes, blocks []byte) {
	for _, n := range h.Nodes {
		nodes = binary.BigEndian.AppendUint64(append(nodes, n.Node[:]...), n.Incarnation)
	}
	for _, list := range h.Blocks {
		blocks = binary.AppendUvarint(blocks, uint64(len(list)))
		for _, i := range list {
			blocks = binary.AppendUvarint(blocks, uint64(i))
		}
	}
	return nodes, blocks
}

// encodeHolders encodes a list of holders.
func encodeHolders(list ...Holder) []byte {
	b, _ := BlockHolders{Nodes: list}.encode()
	return b
}

func decodeHolders(nodes, blocks []byte) (BlockHolders, error) {
	bad := func(reason string) (BlockHolders, error) {
		return BlockHolders{}, fmt.Errorf("%w: invalid holders: %s", ErrEntry, reason)
	}
	if len(nodes)%holderBytes != 0 {
		return bad("the list is truncated")
	}
	var h BlockHolders
	for ; len(nodes) > 0; nodes = nodes[holderBytes:] {
		h.Nodes = append(h.Nodes, Holder{Node: ID(nodes[:16]), Incarnation: binary.BigEndian.Uint64(nodes[16:])})
	}
	number := func() (int, bool) {
		v, n := binary.Uvarint(blocks)
		if n <= 0 || n > 1 && blocks[n-1] == 0 { // accept only the canonical encoding
			return 0, false
		}
		blocks = blocks[n:]
		return int(min(v, 1<<30)), true
	}
	for len(blocks) > 0 {
		count, ok := number()
		if !ok || count > len(h.Nodes) || count > len(blocks) {
			return bad("the count is out of range")
		}
		list := make([]int, count)
		for i := range list {
			if list[i], ok = number(); !ok || list[i] >= len(h.Nodes) {
				return bad("a node index is out of range")
			}
		}
		h.Blocks = append(h.Blocks, list)
	}
	return h, nil
}

// DefaultReplicas is the default number of replicas per block.
const DefaultReplicas = 3

// MaxReplicas is the maximum number of replicas per block.
const MaxReplicas = 9

// ReplicasSetting is the name of the setting for the number of replicas per block.
const ReplicasSetting = "replicas"

// Replicas returns the configured number of replicas per block.
func (s *State) Replicas() int {
	text, _ := s.settings.Get([]byte(ReplicasSetting))
	if n, err := strconv.Atoi(text); err == nil && n >= 1 && n <= MaxReplicas {
		return n
	}
	return DefaultReplicas
}

// RequiredCopies returns the number of active nodes that must store a block before an entry may
// reference it. Restarting nodes count toward the cluster size, because otherwise the first blocks
// written after a cluster-wide power loss would have only one or two replicas. Nodes with full
// disks are not counted, but full disks never reduce the requirement below minCopies.
func (s *State) RequiredCopies() int {
	count, room := 0, 0
	for n := range s.Nodes() {
		if n.Status == Active || n.Status == Pending && n.OnRing && !n.AskedToLeave {
			count++
			if !n.DiskFull {
				room++
			}
		}
	}
	return max(1, min(s.Replicas(), max(room, min(count, minCopies))))
}

// minCopies is the lowest number of replicas that is required if enough nodes are running. It
// applies no matter how many disks are full.
const minCopies = 2

// HasEnoughCopies reports whether the given number of holders would satisfy the replica
// requirement, assuming that the disks of all other nodes are full.
func (s *State) HasEnoughCopies(holders int) bool {
	return holders >= min(s.RequiredCopies(), minCopies)
}

// checkHolders rejects an entry if any of its blocks is stored on too few active nodes.
func (s *State) checkHolders(e Entry) error {
	var blocks []namespace.Block
	for _, part := range append([]namespace.Entry{e.Files}, e.Files.List...) {
		blocks = append(blocks, part.Blocks...)
	}
	if len(blocks) == 0 {
		return nil
	}
	refuse := func(detail string) error {
		return &Refusal{Reason: namespace.ErrHolders, Name: e.Files.Name, Detail: detail}
	}
	if len(e.Held.Blocks) != len(blocks) {
		return refuse(fmt.Sprintf("the entry lists holders for %d of its %d blocks", len(e.Held.Blocks), len(blocks)))
	}
	counts := make([]bool, len(e.Held.Nodes))
	seen := map[ID]bool{}
	for i, h := range e.Held.Nodes {
		n, known := s.Node(h.Node)
		counts[i] = known && n.Status == Active && n.Incarnation == h.Incarnation && !seen[h.Node]
		seen[h.Node] = true
	}
	needed := s.RequiredCopies()
	for i, list := range e.Held.Blocks {
		had := map[int]bool{}
		for _, at := range list {
			if counts[at] {
				had[at] = true
			}
		}
		if len(had) < needed {
			return refuse(fmt.Sprintf("block %s has %d of %d required replicas", blocks[i].ID, len(had), needed))
		}
	}
	return nil
}
