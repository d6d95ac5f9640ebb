package aggregates

import "github.com/apache/arrow-go/v18/arrow"

// Rows is a sequence of input rows in the form that Accumulator.Update accepts.
type Rows struct {
	Groups []uint32
	Args   []arrow.Array
}

// HeldRows returns the input rows that an accumulator stores, in input order. Passing them to a new
// accumulator's Update method reproduces the original exactly, and avoids the copy that State
// makes. The columns are borrowed. If ok is false, the accumulator can only be saved with State.
func HeldRows(a Accumulator) (rows []Rows, ok bool) {
	if h, holds := a.(interface{ heldRows() ([]Rows, bool) }); holds {
		return h.heldRows()
	}
	return nil, false
}

// ScratchBytes estimates the memory that the Result or State method needs beyond what Bytes
// reports. It is 0 for accumulators whose groups have a fixed size.
func ScratchBytes(a Accumulator) int64 {
	if s, ok := a.(interface{ scratchBytes() int64 }); ok {
		return s.scratchBytes()
	}
	return 0
}

func splitByChunks(groups []uint32, chunks [][]arrow.Array) []Rows {
	rows := make([]Rows, len(chunks))
	for i, chunk := range chunks {
		n := chunk[0].Len()
		rows[i], groups = Rows{groups[:n], chunk}, groups[n:]
	}
	return rows
}

func (c *collector) heldRows() ([]Rows, bool) { return splitByChunks(c.of.V, c.chunks), true }

// heldRows returns false if any rows were merged from states. Such rows carry occurrence counts,
// which Update cannot accept.
func (v *valueCollector) heldRows() ([]Rows, bool) {
	if len(v.times) > 0 {
		return nil, false
	}
	return v.collector.heldRows()
}

func (d *distinctAccumulator) heldRows() ([]Rows, bool) {
	groups := make([]uint32, len(d.rows))
	for i, r := range d.rows {
		groups[i] = r.group
	}
	return splitByChunks(groups, d.chunks), true
}

// scratchBytes accounts for copying the rows into group order.
func (c *collector) scratchBytes() int64 { return c.Bytes() }

// scratchBytes accounts for concatenating the chunks and growing the index.
func (d *distinctAccumulator) scratchBytes() int64 { return d.Bytes() }

// scratchBytes accounts for copying the live rows during compaction.
func (k *rowKeeper) scratchBytes() int64 { return k.Bytes() }

// scratchBytes accounts for serializing sketches in State.
func (f *stateAccumulator[S]) scratchBytes() int64 {
	if f.size == nil {
		return 0
	}
	return f.Bytes()
}
