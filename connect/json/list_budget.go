package json

import "github.com/rainsql/rainsql/expr/vec"

const (
	bytesPerValue = 32       // memory per element: a span and a converted value, in buffers that grow by doubling
	freeListBytes = 16 << 20 // bytes that are not charged to the budget; enough for the lists in a typical chunk
	listBytesStep = 1 << 20  // bytes requested at a time
)

// listBudget charges the list elements of a chunk to the query's memory budget. An element such as
// {} takes three bytes in the file, but in memory it needs a value for each field of its type.
type listBudget struct {
	mem     *vec.MeteredAllocator // nil if there is no budget
	pending int64                 // bytes not yet requested from the budget; starts at -freeListBytes
	err     error
}

// add reports whether there is memory for another element.
func (b *listBudget) add(bytes int64) bool {
	if b.pending += bytes; b.pending < listBytesStep || b.mem == nil {
		return true
	}
	if b.err = b.mem.Request(b.pending); b.err == nil {
		b.pending = 0
	}
	return b.err == nil
}

// SetBudget implements scan.MeteredWalker.
func (w *walker) SetBudget(mem *vec.MeteredAllocator) { w.lists.mem = mem }
