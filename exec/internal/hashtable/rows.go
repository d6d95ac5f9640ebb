package hashtable

import (
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/vec"
)

// groupRows stores the key of each group as a row of words, the first of which is the key's hash.
// The rows are stored in blocks to avoid copying them all on growth.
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

// add appends a row that consists of the hash followed by the key.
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

// addBlock adds capacity for at least one more row. The first block starts small and grows
// gradually, because most tables are small.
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
