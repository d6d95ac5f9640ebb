package block

import (
	"iter"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// An index maps each block to its location. It is sharded by the first byte of the ID, so that a
// range of the ring can be scanned one shard at a time without holding the lock for long. The zero
// value is an empty index.
type index struct {
	parts [256]map[namespace.BlockID]location
	count int
}

// A location identifies a copy of a block on disk. Two locations are equal only if they refer to
// the same copy.
type location struct {
	segment uint64 // 0 for a large block with its own file
	off     int64
	length  uint32
	serial  uint16 // distinguishes a large block's file from earlier files with the same name
	claimed bool   // the block is live
}

func (x *index) get(id namespace.BlockID) (location, bool) {
	p, ok := x.parts[id[0]][id]
	return p, ok
}

func (x *index) set(id namespace.BlockID, p location) {
	part := x.parts[id[0]]
	if part == nil {
		part = map[namespace.BlockID]location{}
		x.parts[id[0]] = part
	}
	x.count -= len(part)
	part[id] = p
	x.count += len(part)
}

func (x *index) remove(id namespace.BlockID) {
	part := x.parts[id[0]]
	x.count -= len(part)
	delete(part, id)
	x.count += len(part)
}

// all yields every block in unspecified order. The loop body may set or remove the current block.
func (x *index) all() iter.Seq2[namespace.BlockID, location] {
	return func(yield func(namespace.BlockID, location) bool) {
		for _, part := range x.parts {
			for id, p := range part {
				if !yield(id, p) {
					return
				}
			}
		}
	}
}
