package hashtable

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/vec"
)

// groupRows stores the key of each group as a row of words, the first of which is the key's hash.
// The rows are stored in blocks, so that they do not all have to be copied when the table grows.
type groupRows struct {
	mem    memory.Allocator
	width  int
	blocks [][]uint64
	slabs  []vec.ZeroedSlice[uint64] // the allocations that hold the blocks
	n      int
}

const (
	blockBits = 16
	blockRows = 1 << blockBits
	// If a table has more than singleBlocks blocks, it allocates several blocks at a time, so that
	// the operating system can back them with huge pages.
	singleBlocks = 4
	slabBlocks   = 2
)

// row returns the row of a group.
func (r *groupRows) row(g uint32) []uint64 {
	return r.blocks[g>>blockBits][int(g&(blockRows-1))*r.width:][:r.width]
}

// firstWord returns the address of a group's row.
func (r *groupRows) firstWord(g uint32) *uint64 {
	return &r.blocks[g>>blockBits][int(g&(blockRows-1))*r.width]
}

// add appends a row that consists of the hash followed by the key.
func (r *groupRows) add(hash uint64, key []uint64) []uint64 {
	if at := r.n >> blockBits; at == len(r.blocks) || at == 0 && len(r.blocks[0]) < (r.n+1)*r.width {
		r.addBlock()
	}
	row := r.row(uint32(r.n))
	r.n++
	row[0] = hash
	for i, w := range key { // faster than copy for a few words
		row[1+i] = w
	}
	return row
}

// addBlock adds capacity for at least one more row. The first block starts small and grows
// gradually, because most tables are small.
func (r *groupRows) addBlock() {
	if r.n < blockRows {
		if r.slabs == nil {
			r.slabs, r.blocks = make([]vec.ZeroedSlice[uint64], 1), make([][]uint64, 1)
		}
		r.slabs[0].Resize(r.mem, max(64, 2*r.n)*r.width)
		r.blocks[0] = r.slabs[0].V
		return
	}
	blocks := 1
	if len(r.blocks) >= singleBlocks {
		blocks = slabBlocks
	}
	var slab vec.ZeroedSlice[uint64]
	slab.Resize(r.mem, blocks*blockRows*r.width)
	r.slabs = append(r.slabs, slab)
	r.blocks = slices.AppendSeq(r.blocks, slices.Chunk(slab.V, blockRows*r.width))
}

func (r *groupRows) bytes() (n int64) {
	for i := range r.slabs {
		n += r.slabs[i].Bytes()
	}
	return n
}

func (r *groupRows) release() {
	for i := range r.slabs {
		r.slabs[i].Release(r.mem)
	}
	r.blocks, r.slabs, r.n = nil, nil, 0
}
