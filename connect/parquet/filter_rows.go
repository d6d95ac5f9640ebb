package parquet

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/parquet/internal/encoding"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/expr/vec/simd"
)

// minOmittedShare sets how selective the conditions must be. Rows are omitted only if at most a
// fraction 1/minOmittedShare of them remain. With more rows, picking individual values costs more
// than decoding all of them.
const minOmittedShare = 3

// readFilter reads the columns that have conditions, and stores them in arrs. Once the conditions
// have excluded enough rows, each further column is read only for the remaining rows. The result
// lists the rows that the arrays hold, or is nil if they hold all rows. Filtering is suspended if
// it rarely saves work.
func (gr *groupReader) readFilter(arrs []arrow.Array, n int, first int64) (rows []int32, err error) {
	sifted := &gr.r.src.sifted
	if len(gr.filter) == 0 || !sifted.isWorthwhile() {
		return nil, nil
	}
	where := make([]connect.Condition, 0, len(gr.r.scan.Where))
	for _, c := range gr.r.scan.Where {
		if c, ok := c.WithBoundValue(); ok {
			where = append(where, c)
		}
	}
	where = withoutImpliedBounds(where)
	if len(where) == 0 {
		return nil, nil
	}
	gr.keep = vec.Scratch(gr.keep, n)
	keep, unread := gr.keep, len(gr.cols)
	vec.Fill(keep, true)
	for _, at := range gr.filter {
		col := gr.cols[at]
		if unread == 1 && rows == nil {
			break // applying a condition to the last column would not save any decoding
		}
		if !slices.ContainsFunc(where, func(c connect.Condition) bool { return c.Index == col.index }) {
			continue
		}
		if arrs[at], err = gr.read(col, n, rows, first); err != nil {
			return nil, err
		}
		unread--
		for _, c := range where {
			if c.Index == col.index && !applyContains(arrs[at], c, keep) {
				applyCondition(arrs[at], c, keep)
			}
		}
		kept := keptRows(keep, len(keep)/minOmittedShare)
		if kept == nil {
			continue
		}
		if len(kept) == 0 {
			rows = kept
			break
		}
		if rows, err = gr.omitRows(arrs, rows, kept); err != nil {
			return nil, err
		}
		keep = keep[:len(rows)]
		vec.Fill(keep, true)
	}
	sifted.record(rows != nil)
	return rows, nil
}

// withoutImpliedBounds removes the upper bound that follows a set of keys, since it would exclude
// few further rows.
func withoutImpliedBounds(where []connect.Condition) []connect.Condition {
	hasKeys := -1 // the column of the previous condition, if that has a set of keys
	return slices.DeleteFunc(where, func(c connect.Condition) bool {
		isImplied := c.Op == connect.LessEqual && c.Index == hasKeys
		if hasKeys = -1; c.Keys != nil {
			hasKeys = c.Index
		}
		return isImplied
	})
}

// omitRows filters the arrays so that only the kept positions remain. It takes the list of rows
// that the arrays hold, and returns the updated list.
func (gr *groupReader) omitRows(arrs []arrow.Array, rows, kept []int32) (_ []int32, err error) {
	for i, a := range arrs {
		if a == nil {
			continue
		}
		if arrs[i], err = takeAndRelease(gr.r.scan.Alloc, a, kept); err != nil {
			return nil, err
		}
	}
	if rows != nil {
		for i, at := range kept {
			kept[i] = rows[at]
		}
	}
	return kept, nil
}

// keptRows returns the indexes of the true elements, or nil if their number exceeds the given
// limit.
func keptRows(keep []bool, limit int) []int32 {
	mask := bytesOfBools(keep)
	whole, n := len(mask)&^63, 0
	for i := 0; i < whole; i += 8 {
		n += bits.OnesCount64(binary.LittleEndian.Uint64(mask[i:]))
	}
	for _, m := range mask[whole:] {
		n += int(m)
	}
	if n > limit {
		return nil
	}
	rows := make([]int32, 0, n)
	for from := 0; from < whole && len(rows) < n; from += 64 {
		word := uint64(0)
		for i := 0; i < 64; i += 8 {
			word |= uint64(encoding.PackMask(mask[from+i:])) << i
		}
		for ; word != 0; word &= word - 1 {
			rows = append(rows, int32(from+bits.TrailingZeros64(word)))
		}
	}
	for i := whole; i < len(keep); i++ {
		if keep[i] {
			rows = append(rows, int32(i))
		}
	}
	return rows
}

// applyContains is like applyCondition, but handles only substring searches in string views. It
// runs the search over whole pages. It returns false for any other condition or layout.
func applyContains(a arrow.Array, c connect.Condition, keep []bool) bool {
	sought, isText := c.Value.(string)
	if c.Op != connect.Contains || !isText || a.DataType().ID() != arrow.STRING_VIEW {
		return false
	}
	texts, next := vec.Strings(a), 0
	for row := range texts.RowsContaining([]byte(sought), len(keep), simd.Index) {
		clear(keep[next:row])
		next = row + 1
	}
	clear(keep[next:])
	return true
}
