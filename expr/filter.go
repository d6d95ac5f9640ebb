package expr

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/vec"
)

// filter appends the positions in f of the rows for which n is true.
func filter(n node, f *frame, dst []int32) ([]int32, error) {
	if fn, ok := n.(filterNode); ok {
		return fn.filter(f, dst)
	}
	return filterByValue(n, f, dst)
}

// filterByValue evaluates the condition as a column and selects the rows that are true.
func filterByValue(n node, f *frame, dst []int32) ([]int32, error) {
	v, err := n.eval(f)
	if err != nil {
		return dst, err
	}
	defer v.Release()
	if f.n == 0 || v.Arr.DataType().ID() != arrow.BOOL {
		return dst, nil // no rows, or the constant NULL
	}
	bits, valid := vec.BoolsOf(v.Arr), vec.ValidityOf(v.Arr)
	if v.IsConstant {
		if valid.Valid(0) && bits.At(0) {
			dst = append(dst, vec.RowIndexes(f.n)...)
		}
		return dst, nil
	}
	dst, out := grow(dst, f.n)
	j := 0
	for i := range f.n {
		out[j] = int32(i)
		if bits.At(i) {
			j++
		}
	}
	return dropNulls(dst, out[:j], valid, nil), nil
}

// grow ensures that dst has capacity for n more positions. It returns dst and the spare capacity.
func grow(dst []int32, n int) (old, room []int32) {
	dst = slices.Grow(dst, n)
	return dst, dst[len(dst) : len(dst)+n]
}

// dropNulls appends the positions in the found slice to dst, skipping those whose rows are NULL.
// The found slice must be the spare capacity of dst, as returned by the grow function.
func dropNulls(dst, found []int32, valid vec.Validity, sel []int32) []int32 {
	if valid.None() {
		return dst[:len(dst)+len(found)]
	}
	for _, p := range found {
		r := p
		if sel != nil {
			r = sel[p]
		}
		if valid.Valid(int(r)) {
			dst = append(dst, p) // safe in place: writes never overtake reads
		}
	}
	return dst
}
