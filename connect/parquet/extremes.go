package parquet

import (
	"math"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// extremesOf returns two rows with the minimum and the maximum of each column of a row group, taken
// from the footer. It returns nil unless all columns are integers, dates or timestamps with exact
// statistics. Other types do not qualify, because writers truncate strings and ignore NaNs.
func (r *reader) extremesOf(g *group) *connect.Batch {
	if slices.Contains(r.slots, -1) || len(r.cols) == 0 {
		return nil
	}
	bounds := make([][2]int64, len(r.cols))
	for i, column := range r.cols {
		l := r.src.leafToPrune(connect.Condition{Index: column})
		if l == nil || l.index < len(r.src.orders) && !r.src.orders[l.index] || !l.hasSignedStatistics() {
			return nil
		}
		known := false
		_ = g.Chunks(func(k int, m *meta.Chunk) error { // the metadata was validated when the file was opened
			if k == l.index {
				bounds[i], known = l.exactBounds(m.Stats)
			}
			return nil
		})
		if !known {
			return nil
		}
	}
	cols := make([]arrow.Array, len(r.cols))
	for i, column := range r.cols {
		switch t := r.src.schema[column].Type.Arrow(); vec.Width(t) {
		case 1:
			cols[i] = columnOfBounds[int8](r.scan.Alloc, t, bounds[i])
		case 2:
			cols[i] = columnOfBounds[int16](r.scan.Alloc, t, bounds[i])
		case 4:
			cols[i] = columnOfBounds[int32](r.scan.Alloc, t, bounds[i])
		default:
			cols[i] = columnOfBounds[int64](r.scan.Alloc, t, bounds[i])
		}
	}
	r.stats.Rows += g.Rows - 2
	return r.finish(cols, g.first, 2, nil)
}

// exactBounds returns the minimum and the maximum of a chunk. The ok result is false if they are
// unknown, or if reading them from the data would fail because they do not fit the column's type.
func (l *leaf) exactBounds(st meta.Statistics) (bounds [2]int64, ok bool) {
	if st.Inexact || !l.typ.IsInt() && !l.typ.IsTemporal() {
		return bounds, false
	}
	least, hasLeast := l.integer(st.Min)
	most, hasMost := l.integer(st.Max)
	lowest, highest := validRange(l.typ)
	return [2]int64{least, most}, hasLeast && hasMost && lowest <= least && least <= most && most <= highest
}

// validRange returns a range of values that every column of type t can hold.
func validRange(t types.Type) (lowest, highest int64) {
	const firstDay, lastDay, microsPerDay = -719_162, 2_932_896, 24 * 60 * 60 * 1_000_000 // the years 1 to 9999
	switch {
	case t.Kind == types.Date:
		return firstDay, lastDay
	case t.IsTemporal():
		return firstDay * microsPerDay, lastDay * microsPerDay
	}
	unusedBits := 64 - 8*vec.Width(t.Arrow())
	return math.MinInt64 >> unusedBits, math.MaxInt64 >> unusedBits
}

func columnOfBounds[T int8 | int16 | int32 | int64](
	mem memory.Allocator, t arrow.DataType, bounds [2]int64,
) arrow.Array {
	b := vec.NewFixedBuilder[T](mem, t, len(bounds))
	b.Values[0], b.Values[1] = T(bounds[0]), T(bounds[1])
	return b.Finish()
}
