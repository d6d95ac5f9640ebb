package expr

import (
	"encoding/binary"
	"math"
	"math/bits"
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
	return appendTrueRows(dst, v, f.n), nil
}

// appendTrueRows appends the positions of the true values in a vector of n rows.
func appendTrueRows(dst []int32, v vector, n int) []int32 {
	if n == 0 || v.Arr.DataType().ID() != arrow.BOOL {
		return dst // no rows, or the constant NULL
	}
	values, valid := vec.BoolsOf(v.Arr), vec.ValidityOf(v.Arr)
	if v.IsConstant {
		if valid.Valid(0) && values.At(0) {
			dst = appendAllRows(dst, n)
		}
		return dst
	}
	dst, out := grow(dst, n)
	return dropNulls(dst, out[:pickTrue(values, out)], valid, nil)
}

// pickTrue finds the true values among the first len(out) rows. It writes their positions to the
// out slice and returns how many it wrote.
func pickTrue(values vec.Bools, out []int32) (found int) {
	from := 0
	if bitmap, ok := values.Bits(); ok {
		for ; from+64 <= len(out); from += 64 {
			if binary.LittleEndian.Uint64(bitmap[from/8:]) != math.MaxUint64 {
				break
			}
		}
		vec.SetRowIndexes(out[:from])
		for found = from; from+64 <= len(out); from += 64 {
			for word := binary.LittleEndian.Uint64(bitmap[from/8:]); word != 0; word &= word - 1 {
				out[found] = int32(from + bits.TrailingZeros64(word))
				found++
			}
		}
	}
	for i := from; i < len(out); i++ {
		if out[found] = int32(i); values.At(i) {
			found++
		}
	}
	return found
}

// appendAllRows appends the positions 0 to n-1.
func appendAllRows(dst []int32, n int) []int32 {
	dst, out := grow(dst, n)
	vec.SetRowIndexes(out)
	return dst[:len(dst)+n]
}

// grow ensures that dst has capacity for n more positions. It returns dst and the spare capacity.
func grow(dst []int32, n int) (old, room []int32) {
	dst = slices.Grow(dst, n)
	return dst, dst[len(dst) : len(dst)+n]
}

// dropNulls appends the given positions to dst, skipping those whose rows are NULL. The positions
// must be stored in the spare capacity of dst, as returned by grow().
func dropNulls(dst, found []int32, valid vec.Validity, sel []int32) []int32 {
	if valid.None() {
		return dst[:len(dst)+len(found)]
	}
	n := 0
	for _, p := range found {
		r := p
		if sel != nil {
			r = sel[p]
		}
		found[n] = p // safe in place: writes never overtake reads
		n += int(valid.Bit(int(r)))
	}
	return dst[:len(dst)+n]
}
