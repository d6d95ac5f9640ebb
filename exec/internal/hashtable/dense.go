package hashtable

import (
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/expr/vec/simd"
)

// A denseKeyTable maps a single integer key to its group by direct array indexing. It applies when
// the values are close together, as row numbers, dates and IDs often are. It needs no hashing or
// key comparison, and is much smaller than a hash table.
type denseKeyTable struct {
	on        bool
	off       bool                    // set if the array is not used because the values are too far apart
	isInteger bool                    // whether the key is a single integer
	sparse    sparseKeys              // used by a sealed table whose values are too far apart
	low       int64                   // the smallest value that the array covers
	groups    vec.ZeroedSlice[uint32] // group number plus 1, or 0 if absent; the first entry is for NULL
	rows      int                     // rows seen so far
	from      int64                   // this field and the next are the minimum and maximum values seen so far
	to        int64
}

// maxTableSize returns the size limit of the array. A larger array would take longer to clear than
// hashing the rows, or would use more memory than a hash table.
func (d *denseKeyTable) maxTableSize(groups int) uint64 {
	const least, some = 1 << 10, 1 << 18
	return uint64(max(least, min(8*d.rows, max(some, 16*groups))))
}

func (d *denseKeyTable) bytes() int64 { return d.groups.Bytes() + d.sparse.bytes() }

func (d *denseKeyTable) release(mem memory.Allocator) {
	d.groups.Release(mem)
	d.sparse.release(mem)
	*d = denseKeyTable{}
}

// addKeys updates the value range with the keys of a batch, and reports whether the array is used
// for that batch.
func (d *denseKeyTable) addKeys(t *Table, keys []arrow.Array, n int) bool {
	if d.off || len(keys) != 1 || t.full && !d.on {
		return false
	}
	if t.full {
		return true
	}
	from, to, ok := IntegerBounds(keys[0])
	if d.isInteger = ok; !ok {
		d.off = true
		return false
	}
	if d.rows > 0 {
		from, to = min(from, d.from), max(to, d.to)
	}
	d.from, d.to, d.rows = from, to, d.rows+n
	switch fits := uint64(to)-uint64(from) < d.maxTableSize(t.Len()); {
	case from > to: // only NULLs so far
		return false
	case !d.on && !fits:
		return false // do not use the array yet; it may pay off once there are more rows
	case !fits:
		d.on, d.off = false, true // switch to hashing; the hash slots are rebuilt from the rows
		d.groups.Release(t.mem)
		return false
	case !d.on:
		d.fillFromTable(t)
	case from < d.low || uint64(to)-uint64(d.low) >= uint64(len(d.groups.V)-1):
		d.growRange(t.mem)
	}
	return true
}

// fillFromTable moves the groups of a table into the array.
func (d *denseKeyTable) fillFromTable(t *Table) {
	d.on, d.low = true, d.from
	d.growRange(t.mem)
	for g := range uint32(t.Len()) {
		row := t.rows.row(g)
		at := uint64(0)
		if row[1] != 0 || row[0] == vec.HashInt(0) {
			at = row[1] - uint64(d.low) + 1
		}
		d.groups.V[at] = g + 1
	}
	t.slots.Release(t.mem)
}

// growRange resizes the array to cover all values seen so far, plus a 50% margin in the direction
// in which the values are growing.
func (d *denseKeyTable) growRange(mem memory.Allocator) {
	had := d.groups
	low := min(d.from, d.low)
	size := int64(uint64(d.to)-uint64(low)) + 1
	spare := size / 2
	if low < d.low && low > math.MinInt64+spare {
		low -= spare
	}
	d.groups = vec.ZeroedSlice[uint32]{}
	d.groups.Resize(mem, int(1+size+spare))
	if len(had.V) > 0 {
		d.groups.V[0] = had.V[0]
		copy(d.groups.V[1+uint64(d.low)-uint64(low):], had.V[1:])
		had.Release(mem)
	}
	d.low = low
}

// IntegerBounds returns the minimum and maximum of an integer column. If all values are NULL, the
// returned minimum is greater than the maximum. The ok result is false for other types.
func IntegerBounds(a arrow.Array) (from, to int64, ok bool) {
	null := vec.ValidityOf(a)
	switch a.DataType().ID() {
	case arrow.INT8:
		from, to = boundsOf(vec.Values[int8](a), null)
	case arrow.INT16:
		from, to = boundsOf(vec.Values[int16](a), null)
	case arrow.INT32, arrow.DATE32:
		from, to = boundsOf(vec.Values[int32](a), null)
	case arrow.INT64, arrow.TIMESTAMP:
		from, to = boundsOf(vec.Values[int64](a), null)
	default:
		return 0, 0, false
	}
	return from, to, true
}

func boundsOf[T int8 | int16 | int32 | int64](v []T, null vec.Validity) (from, to int64) {
	from, to = math.MaxInt64, math.MinInt64
	if !null.None() {
		for i, x := range v {
			if null.Valid(i) {
				from, to = min(from, int64(x)), max(to, int64(x))
			}
		}
		return from, to
	}
	if len(v) == 0 {
		return from, to
	}
	least, most := simd.Bounds(v)
	return int64(least), int64(most)
}

// groupDense looks up the groups of rows in the array, creating groups for new keys.
func (t *Table) groupDense(a arrow.Array, n int, out []uint32) {
	switch a.DataType().ID() {
	case arrow.INT8:
		groupDense(t, vec.Values[int8](a), vec.ValidityOf(a), out[:n])
	case arrow.INT16:
		groupDense(t, vec.Values[int16](a), vec.ValidityOf(a), out[:n])
	case arrow.INT32, arrow.DATE32:
		groupDense(t, vec.Values[int32](a), vec.ValidityOf(a), out[:n])
	default:
		groupDense(t, vec.Values[int64](a), vec.ValidityOf(a), out[:n])
	}
}

func groupDense[T int8 | int16 | int32 | int64](t *Table, v []T, null vec.Validity, out []uint32) {
	if t.full {
		findDense(&t.dense, v, null, out)
		return
	}
	groups, low, none := t.dense.groups.V, t.dense.low-1, null.None()
	for i := range out {
		at := uint64(int64(v[i]) - low)
		if !none && null.Null(i) {
			at = 0
		}
		if groups[at] == 0 {
			t.addDense(i, at)
		}
		out[i] = groups[at] - 1
	}
}

// addDense creates a group for a row and stores it at the given index of the array.
func (t *Table) addDense(row int, at uint64) {
	word, hash := uint64(0), vec.HashNull
	if at > 0 {
		word = at - 1 + uint64(t.dense.low)
		hash = vec.HashInt(int64(word))
	}
	t.rows.add(hash, []uint64{word})
	t.dense.groups.V[at] = uint32(t.Len())
	t.fresh = append(t.fresh, int32(row))
}

// find writes the group of each row, or NotFound, to the out slice.
func (d *denseKeyTable) find(a arrow.Array, out []int32) {
	switch a.DataType().ID() {
	case arrow.INT8:
		findDense(d, vec.Values[int8](a), vec.ValidityOf(a), out)
	case arrow.INT16:
		findDense(d, vec.Values[int16](a), vec.ValidityOf(a), out)
	case arrow.INT32, arrow.DATE32:
		findDense(d, vec.Values[int32](a), vec.ValidityOf(a), out)
	default:
		findDense(d, vec.Values[int64](a), vec.ValidityOf(a), out)
	}
}

// findDense writes the group of each row to the out slice. For an absent key it writes NotFound or
// Rejected, which have the same 32-bit representation.
func findDense[T int8 | int16 | int32 | int64, G int32 | uint32](d *denseKeyTable, v []T, null vec.Validity, out []G) {
	if d.sparse.isEnabled() {
		findSparse(&d.sparse, v, null, out)
		return
	}
	groups, low := d.groups.V[1:], uint64(d.low)
	for i, value := range v[:len(out)] {
		g := uint32(0)
		if at := uint64(int64(value)) - low; at < uint64(len(groups)) {
			g = groups[at]
		}
		out[i] = G(g - 1)
	}
	for i := range null.NullRows(len(out)) {
		out[i] = G(d.groups.V[0] - 1)
	}
}
