package hashtable

import (
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/vec"
)

// groupRows are the keys of groups, each a row of words, of which the first is the hash of the key. They lie in blocks: one slice
// would be copied whole as it grows.
type groupRows struct {
	mem    memory.Allocator
	width  int
	blocks []vec.ZeroedSlice[uint64]
	n      int
}

const (
	blockBits = 16
	blockRows = 1 << blockBits
)

// row returns the row of a group.
func (r *groupRows) row(g uint32) []uint64 {
	return r.blocks[g>>blockBits].V[int(g&(blockRows-1))*r.width:][:r.width]
}

// add appends a row, whose words after the hash are key.
func (r *groupRows) add(hash uint64, key []uint64) []uint64 {
	if at := r.n >> blockBits; at == len(r.blocks) || at == 0 && len(r.blocks[0].V) < (r.n+1)*r.width {
		r.addBlock()
	}
	row := r.row(uint32(r.n))
	r.n++
	row[0] = hash
	copy(row[1:], key)
	return row
}

// addBlock makes room for one row at least. The first block grows, as most tables are small.
func (r *groupRows) addBlock() {
	size := blockRows
	if r.n < blockRows {
		size = max(64, 2*r.n)
	}
	if at := r.n >> blockBits; at == len(r.blocks) {
		r.blocks = append(r.blocks, vec.ZeroedSlice[uint64]{})
	}
	r.blocks[r.n>>blockBits].Resize(r.mem, size*r.width)
}

func (r *groupRows) bytes() (n int64) {
	for i := range r.blocks {
		n += r.blocks[i].Bytes()
	}
	return n
}

func (r *groupRows) release() {
	for i := range r.blocks {
		r.blocks[i].Release(r.mem)
	}
	r.blocks, r.n = nil, 0
}
