package namespace

import (
	"encoding/hex"
	"iter"
	"slices"
)

// A BlockID identifies a block. It consists of 128 random bits and is never reused.
type BlockID [16]byte

func (id BlockID) String() string { return hex.EncodeToString(id[:]) }

// A Block describes a contiguous range of a file's content, stored under its ID.
type Block struct {
	ID     BlockID
	Length uint32 // size in bytes; at least 1
	CRC    uint32 // CRC32C of the content
}

// Blocks is an immutable, ordered list of blocks. Each change returns a new list that shares most
// of its memory with the old one, so appending is cheap even for a long list. The zero value is the
// empty list.
type Blocks struct {
	root   *node
	height int // height of the root; 0 if the root is a leaf
}

// A node is either a leaf that holds blocks or an inner node with children. It is immutable and
// never empty.
type node struct {
	leaf  []Block
	kids  []*node
	count int
	size  int64
}

// maxChildren is the maximum number of blocks or children in a node.
const maxChildren = 32

func newLeaf(blocks []Block) *node {
	n := &node{leaf: blocks, count: len(blocks)}
	for _, b := range blocks {
		n.size += int64(b.Length)
	}
	return n
}

func newInner(kids []*node) *node {
	n := &node{kids: kids}
	for _, k := range kids {
		n.count += k.count
		n.size += k.size
	}
	return n
}

// Len returns the number of blocks.
func (b Blocks) Len() int {
	if b.root == nil {
		return 0
	}
	return b.root.count
}

// Size returns the total size of the blocks in bytes.
func (b Blocks) Size() int64 {
	if b.root == nil {
		return 0
	}
	return b.root.size
}

// Append returns the list with more blocks added at the end. It does not retain the slice.
func (b Blocks) Append(more ...Block) Blocks {
	if len(more) == 0 {
		return b
	}
	if b.root != nil {
		last := b.root
		for range b.height {
			last = last.kids[len(last.kids)-1]
		}
		if room := min(maxChildren-len(last.leaf), len(more)); room > 0 {
			b.root = withLast(b.root, newLeaf(slices.Concat(last.leaf, more[:room])))
			more = more[room:]
		}
	}
	for part := range slices.Chunk(more, maxChildren) {
		b = b.push(newLeaf(slices.Clone(part)))
	}
	return b
}

// withLast replaces the last leaf under n.
func withLast(n, leaf *node) *node {
	if n.kids == nil {
		return leaf
	}
	kids := slices.Clone(n.kids)
	kids[len(kids)-1] = withLast(kids[len(kids)-1], leaf)
	return newInner(kids)
}

func (b Blocks) push(leaf *node) Blocks {
	if b.root == nil {
		return Blocks{root: leaf}
	}
	root, over := push(b.root, leaf)
	if over == nil {
		return Blocks{root: root, height: b.height}
	}
	return Blocks{root: newInner([]*node{root, over}), height: b.height + 1}
}

// push adds a leaf at the right end of n. If n is full, it returns the leaf in a new sibling with
// the same height as n.
func push(n, leaf *node) (*node, *node) {
	if n.kids == nil {
		return n, leaf
	}
	last := len(n.kids) - 1
	kid, over := push(n.kids[last], leaf)
	if over != nil && len(n.kids) == maxChildren {
		return n, newInner([]*node{over}) // reuse n unchanged, because a child overflows only if it was already full
	}
	kids := append(make([]*node, 0, len(n.kids)+1), n.kids...)
	kids[last] = kid
	if over != nil {
		kids = append(kids, over)
	}
	return newInner(kids), nil
}

// All yields every block with its starting offset.
func (b Blocks) All() iter.Seq2[int64, Block] { return b.From(0) }

// From yields the block that contains offset off and all later blocks, each with its starting
// offset.
func (b Blocks) From(off int64) iter.Seq2[int64, Block] {
	return func(yield func(int64, Block) bool) {
		if b.root != nil {
			b.root.from(0, off, yield)
		}
	}
}

func (n *node) from(start, off int64, yield func(int64, Block) bool) bool {
	for _, k := range n.kids {
		if off < start+k.size && !k.from(start, off, yield) {
			return false
		}
		start += k.size
	}
	for _, b := range n.leaf {
		end := start + int64(b.Length)
		if off < end && !yield(start, b) {
			return false
		}
		start = end
	}
	return true
}

// replaceRange replaces the blocks that start in [from, to) with a single block. It rebuilds the
// inner nodes and shares the leaves outside the range.
func (b Blocks) replaceRange(from, to int64, replacement Block) Blocks {
	var leaves []*node
	add := func(blocks []Block, whole *node) {
		if len(blocks) == 0 {
			return
		}
		if last := len(leaves) - 1; last >= 0 && len(leaves[last].leaf)+len(blocks) <= maxChildren {
			leaves[last] = newLeaf(slices.Concat(leaves[last].leaf, blocks))
			return
		}
		if whole == nil {
			whole = newLeaf(slices.Clone(blocks))
		}
		leaves = append(leaves, whole)
	}
	done := false
	var walk func(n *node, start int64)
	walk = func(n *node, start int64) {
		if n.leaf != nil && (start >= to || start+n.size <= from) {
			if start >= to && !done {
				add([]Block{replacement}, nil)
				done = true
			}
			add(n.leaf, n)
			return
		}
		for _, k := range n.kids {
			walk(k, start)
			start += k.size
		}
		var before, after []Block
		for _, blk := range n.leaf {
			switch {
			case start < from:
				before = append(before, blk)
			case start >= to:
				after = append(after, blk)
			}
			start += int64(blk.Length)
		}
		if n.leaf == nil {
			return
		}
		add(before, nil)
		if start >= to && !done {
			add([]Block{replacement}, nil)
			done = true
		}
		add(after, nil)
	}
	if b.root != nil {
		walk(b.root, 0)
	}
	return buildTree(leaves)
}

// buildTree builds a tree from its leaves.
func buildTree(level []*node) Blocks {
	if len(level) == 0 {
		return Blocks{}
	}
	height := 0
	for len(level) > 1 {
		var up []*node
		for part := range slices.Chunk(level, maxChildren) {
			up = append(up, newInner(slices.Clone(part)))
		}
		level = up
		height++
	}
	return Blocks{root: level[0], height: height}
}
