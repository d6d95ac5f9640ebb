package aggregates

import "github.com/apache/arrow-go/v18/arrow"

// Rows is a run of input rows in the form that Accumulator.Update takes.
type Rows struct {
	Groups []uint32
	Args   []arrow.Array
}

// HeldRows returns the input rows that an accumulator stores, in input order. Passing them to
// Update of a new accumulator reproduces it exactly, without the copy that State makes. The
// columns are borrowed. If ok is false, the accumulator can only be saved with State.
func HeldRows(a Accumulator) (rows []Rows, ok bool) {
	if h, holds := a.(interface{ heldRows() ([]Rows, bool) }); holds {
		return h.heldRows()
	}
	return nil, false
}

// ScratchBytes estimates the memory that Result or State needs in addition to Bytes. It is 0 for
// accumulators whose groups have a fixed size.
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

// Rows that were merged from states carry a count, which Update cannot take.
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

// The rows are copied into group order.
func (c *collector) scratchBytes() int64 { return c.Bytes() }

// The chunks are concatenated, and the index is copied as it grows.
func (d *distinctAccumulator) scratchBytes() int64 { return d.Bytes() }

// The kept rows are copied whenever replaced ones are dropped.
func (k *rowKeeper) scratchBytes() int64 { return k.Bytes() }

// Sketches are serialized for State.
func (f *stateAccumulator[S]) scratchBytes() int64 {
	if f.size == nil {
		return 0
	}
	return f.Bytes()
}
