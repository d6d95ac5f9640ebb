package hashtable

import (
	"math"
	"math/bits"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/vec"
)

// sparseKeys maps a single integer key to its group using a bitmap of the values in a sealed table.
// The bitmap usually fits in the CPU cache even when the hash slots do not, and looking up an
// absent key costs a single memory access.
type sparseKeys struct {
	low    int64
	bits   vec.ZeroedSlice[uint64] // one bit per value, starting at the lowest value
	before vec.ZeroedSlice[uint32] // number of set bits before each word of the bitmap
	groups vec.ZeroedSlice[uint32] // groups in key order
}

func (s *sparseKeys) isEnabled() bool { return len(s.bits.V) > 0 }

func (s *sparseKeys) bytes() int64 { return s.bits.Bytes() + s.before.Bytes() + s.groups.Bytes() }

func (s *sparseKeys) release(mem memory.Allocator) {
	s.bits.Release(mem)
	s.before.Release(mem)
	s.groups.Release(mem)
}

// Seal declares that only Find will be called from now on. If the keys are suitable integers, it
// replaces the slots and rows with a bitmap.
func (t *Table) Seal() {
	if t.dense.on || !t.dense.isInteger || t.Len() == 0 {
		return
	}
	from, to := int64(math.MaxInt64), int64(math.MinInt64)
	for g := range uint32(t.Len()) {
		row := t.rows.row(g)
		if row[0] == vec.HashNull {
			return
		}
		from, to = min(from, int64(row[1])), max(to, int64(row[1]))
	}
	const some = 1 << 17 // the size in words of a bitmap that covers eight million consecutive keys
	words := (uint64(to)-uint64(from))/64 + 1
	if words > uint64(max(some, 4*t.Len())) { // the bitmap would be larger than the slots and rows
		return
	}
	s := &t.dense.sparse
	s.low = from
	s.bits.Resize(t.mem, int(words))
	s.before.Resize(t.mem, int(words))
	s.groups.Resize(t.mem, t.Len())
	for g := range uint32(t.Len()) {
		at := t.rows.row(g)[1] - uint64(from)
		s.bits.V[at/64] |= 1 << (at % 64)
	}
	n := 0
	for w, b := range s.bits.V {
		s.before.V[w] = uint32(n)
		n += bits.OnesCount64(b)
	}
	for g := range uint32(t.Len()) {
		s.groups.V[s.valuesBefore(t.rows.row(g)[1]-uint64(from))] = g
	}
	t.slots.Release(t.mem)
	t.rows.release()
	t.rows.n = len(s.groups.V)
}

// valuesBefore returns the rank of a value in the bitmap. The value must be present.
func (s *sparseKeys) valuesBefore(at uint64) int {
	return int(s.before.V[at/64]) + bits.OnesCount64(s.bits.V[at/64]&(1<<(at%64)-1))
}

func findSparse[T int8 | int16 | int32 | int64, G int32 | uint32](s *sparseKeys, v []T, null vec.Validity, out []G) {
	there, low, none := s.bits.V, uint64(s.low), null.None()
	for i := range out {
		g := uint32(Rejected)
		if at := uint64(int64(v[i])) - low; at/64 < uint64(len(there)) && there[at/64]>>(at%64)&1 == 1 &&
			(none || null.Valid(i)) {
			g = s.groups.V[s.valuesBefore(at)]
		}
		out[i] = G(g)
	}
}
