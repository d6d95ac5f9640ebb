package expr

import (
	"bytes"
	"math"
	"math/bits"
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/expr/vec/simd"
)

// A columnFilter compares a column with a constant, which is the most common kind of filter. It
// reads the input column in place, even when there is a selection vector.
type columnFilter struct {
	*callNode
	op    functions.CompareOp
	col   *columnNode
	konst arrow.Array // nil for IS NULL; owned by the call's constNode
	value any
}

// newColumnFilter returns a columnFilter if the call compares a column with a constant, and nil
// otherwise. It skips a widening cast of an integer or float column and compares the original
// values.
func newColumnFilter(name string, c *callNode, e *Call) node {
	op, ok := functions.CompareOps[name]
	if !ok {
		return nil
	}
	if op >= functions.OpNull {
		if col, ok := c.args[0].(*columnNode); ok {
			return &columnFilter{callNode: c, op: op, col: col}
		}
		return nil
	}
	left, right := 0, 1
	k, ok := c.args[1].(*constNode)
	if !ok {
		if k, ok = c.args[0].(*constNode); !ok {
			return nil
		}
		left, right, op = 1, 0, op.Mirror()
	}
	arg := c.args[left]
	if w, ok := arg.(*castNode); ok && (w.from.IsInt() && w.to.IsInt() || w.from.IsFloat() && w.to.IsFloat()) &&
		w.from.Kind < w.to.Kind {
		arg = w.arg
	}
	col, ok := arg.(*columnNode)
	lit, isLit := e.Args[right].(*Literal)
	if !ok || !isLit {
		return nil
	}
	return &columnFilter{callNode: c, op: op, col: col, konst: k.arr, value: lit.Value}
}

func (n *columnFilter) filter(f *frame, dst []int32) ([]int32, error) {
	if err := f.check(n.col); err != nil {
		return dst, err
	}
	a := f.in.Cols[n.col.id]
	valid := vec.ValidityOf(a)
	if n.op >= functions.OpNull {
		return filterNulls(f, valid, n.op == functions.OpNull, dst), nil
	}
	if n.value == nil || f.n == 0 {
		return dst, nil
	}
	if a.DataType().ID() == arrow.DICTIONARY {
		return n.callNode.filter(f, dst)
	}
	dst, out := grow(dst, f.n)
	found, ok := n.pick(a, f, out)
	if !ok {
		return filterByValue(n.callNode, f, dst)
	}
	return dropNulls(dst, out[:found], valid, f.sel), nil
}

func filterNulls(f *frame, valid vec.Validity, want bool, dst []int32) []int32 {
	if valid.None() && want {
		return dst
	}
	if valid.None() {
		return appendAllRows(dst, f.n)
	}
	for i := range f.n {
		if valid.Null(f.row(i)) == want {
			dst = append(dst, int32(i))
		}
	}
	return dst
}

// pick writes the positions that satisfy the comparison to the out slice. The positions may include
// NULL rows. ok is false if the array layout is not supported.
func (n *columnFilter) pick(a arrow.Array, f *frame, out []int32) (found int, ok bool) {
	switch k := n.value.(type) {
	case int64:
		return n.pickInt(a, f, k, out)
	case arrow.Date32:
		return n.pickInt(a, f, int64(k), out)
	case arrow.Timestamp:
		return n.pickInt(a, f, int64(k), out)
	case float64:
		switch a.DataType().ID() {
		case arrow.FLOAT64:
			return pickFloats(vec.Values[float64](a), f.sel, k, n.op, out), true
		case arrow.FLOAT32:
			return pickFloats(vec.Values[float32](a), f.sel, k, n.op, out), true
		}
	case decimal128.Num:
		if k, ok := rescaledConstant(a, k, functions.ScaleOf(n.konst)); ok {
			return pickDecimals(vec.Values[decimal128.Num](a), f.sel, k, n.op, out), true
		}
	case string:
		return n.pickText(a, f, []byte(k), out)
	case []byte:
		return n.pickText(a, f, k, out)
	}
	return 0, false
}

func pickIf(f *frame, out []int32, holds func(row int) bool) int {
	j := 0
	for i := range f.n {
		out[j] = int32(i)
		if holds(f.row(i)) {
			j++
		}
	}
	return j
}

func (n *columnFilter) pickText(a arrow.Array, f *frame, k []byte, out []int32) (int, bool) {
	if !vec.IsText(a.DataType()) {
		return 0, false
	}
	r := vec.Strings(a)
	if n.op != functions.OpEq && n.op != functions.OpNe {
		return pickIf(f, out, func(row int) bool { return n.op.Holds(bytes.Compare(r.At(row), k)) }), true
	}
	eq, want := r.EqualTo(k), n.op == functions.OpEq
	if f.sel == nil && vec.IsRepeatedView(a) {
		if eq.At(0) != want {
			return 0, true
		}
		vec.SetRowIndexes(out)
		return len(out), true
	}
	if found, ok := eq.PickShort(f.sel, want, out); ok {
		return found, true
	}
	j := 0
	for i := range f.n {
		out[j] = int32(i)
		if eq.At(f.row(i)) == want {
			j++
		}
	}
	return j, true
}

func (n *columnFilter) pickInt(a arrow.Array, f *frame, k int64, out []int32) (int, bool) {
	// Every comparison reduces to a test for whether the value is inside or outside a range.
	lo, hi, outside := int64(math.MinInt64), int64(math.MaxInt64), false
	switch n.op {
	case functions.OpEq:
		lo, hi = k, k
	case functions.OpNe:
		lo, hi, outside = k, k, true
	case functions.OpGe:
		lo = k
	case functions.OpLt:
		lo, outside = k, true
	case functions.OpLe:
		hi = k
	case functions.OpGt:
		hi, outside = k, true
	}
	switch a.DataType().ID() {
	case arrow.INT8:
		return pickInts(vec.Values[int8](a), f.sel, lo, hi, outside, out), true
	case arrow.INT16:
		return pickInts(vec.Values[int16](a), f.sel, lo, hi, outside, out), true
	case arrow.INT32, arrow.DATE32:
		return pickInts(vec.Values[int32](a), f.sel, lo, hi, outside, out), true
	case arrow.INT64, arrow.TIMESTAMP:
		return pickInts(vec.Values[int64](a), f.sel, lo, hi, outside, out), true
	}
	return 0, false
}

// pickInts always writes the position and conditionally advances the index, which avoids branch
// mispredictions.
func pickInts[T int8 | int16 | int32 | int64](vals []T, sel []int32, lo, hi int64, outside bool, out []int32) int {
	width := uint64(hi) - uint64(lo)
	if outside { // modulo 2^64, the complement of a range is also a range
		if lo == math.MinInt64 && hi == math.MaxInt64 {
			return 0
		}
		lo, width = hi+1, ^width-1
	}
	j := 0
	if sel == nil {
		vals = vals[:len(out)]
		var from int
		from, j = pickIntsInBulk(vals, uint64(lo), width, out)
		for i, x := range vals[from:] {
			out[j] = int32(from + i)
			if uint64(int64(x))-uint64(lo) <= width {
				j++
			}
		}
		return j
	}
	for i, r := range sel {
		out[j] = int32(i)
		if uint64(int64(vals[r]))-uint64(lo) <= width {
			j++
		}
	}
	return j
}

// pickIntsInBulk processes a prefix of the values and selects those between lo and lo+width, modulo
// 2^64. It returns the length of the prefix and the number of positions written.
func pickIntsInBulk[T int8 | int16 | int32 | int64](vals []T, lo, width uint64, out []int32) (done, found int) {
	var marks [vec.MaxBatchRows / 32]uint32
	if from, span, ok := narrowRange[T](lo, width); ok {
		done = simd.MarkInRange(marks[:], vals[:len(vals)&^63], from, span)
	}
	if done == 0 {
		// A condition on a sorted column usually holds for either all rows of a batch or none.
		if done = leadingInRange(vals, lo, width); done > 0 || width == math.MaxUint64 {
			vec.SetRowIndexes(out[:done])
			return done, done
		}
		return leadingInRange(vals, lo+width+1, ^width-1), 0
	}
	for found < done && marks[found/32]&marks[found/32+1] == math.MaxUint32 {
		found += 64
	}
	vec.SetRowIndexes(out[:found])
	for row := found; row < done; row += 64 {
		for word := uint64(marks[row/32]) | uint64(marks[row/32+1])<<32; word != 0; word &= word - 1 {
			out[found] = int32(row + bits.TrailingZeros64(word))
			found++
		}
	}
	return done, found
}

// narrowRange converts the range [lo, lo+width], modulo 2^64, to an equivalent range over the
// narrower type T. The ok result is false if neither end of the range fits in T.
func narrowRange[T int8 | int16 | int32 | int64](lo, width uint64) (from, span T, ok bool) {
	first, last := int64(lo), int64(lo+width)
	least := T(1) << (8*unsafe.Sizeof(from) - 1)
	hasFirst, hasLast := int64(T(first)) == first, int64(T(last)) == last
	from, to := least, ^least
	if hasFirst {
		from = T(first)
	}
	if hasLast {
		to = T(last)
	}
	return from, to - from, hasFirst || hasLast
}

// leadingInRange counts the leading values that are between lo and lo+width, modulo 2^64. It may
// undercount by a few values.
func leadingInRange[T int8 | int16 | int32 | int64](vals []T, lo, width uint64) int {
	rest := vals
	for len(rest) >= 4 && uint64(rest[0])-lo <= width && uint64(rest[1])-lo <= width &&
		uint64(rest[2])-lo <= width && uint64(rest[3])-lo <= width {
		rest = rest[4:]
	}
	return len(vals) - len(rest)
}

// rescaledConstant converts k to the scale of column a. ok is false if a is not a decimal column or
// k cannot be represented exactly at that scale.
func rescaledConstant(a arrow.Array, k decimal128.Num, scale int) (_ decimal128.Num, ok bool) {
	if a.DataType().ID() != arrow.DECIMAL128 {
		return k, false
	}
	to := functions.ScaleOf(a)
	out, ok := functions.Rescale(k, scale, to, types.MaxPrecision)
	if !ok || to >= scale {
		return out, ok
	}
	back, ok := functions.Rescale(out, to, scale, types.MaxPrecision)
	return out, ok && back == k
}

// pickDecimals compares by subtraction to avoid branch mispredictions.
func pickDecimals(vals []decimal128.Num, sel []int32, k decimal128.Num, op functions.CompareOp, out []int32) int {
	const sign = 1 << 63
	equal, not := op == functions.OpEq || op == functions.OpNe, uint64(0)
	if op == functions.OpLe || op == functions.OpGt { // x <= k is equivalent to x < k+1
		k = k.Add(decimal128.FromU64(1))
	}
	if op == functions.OpNe || op == functions.OpGe || op == functions.OpGt {
		not = 1
	}
	high, low := uint64(k.HighBits())^sign, k.LowBits()
	j := 0
	for i := range out {
		row := i
		if sel != nil {
			row = int(sel[i])
		}
		v := vals[row]
		rest, below := bits.Sub64(v.LowBits(), low, 0)
		more, below := bits.Sub64(uint64(v.HighBits())^sign, high, below)
		if equal {
			rest |= more
			below = 1 ^ (rest|-rest)>>63
		}
		out[j] = int32(i)
		j += int(below ^ not)
	}
	return j
}

// pickFloats treats NaN as equal to itself and greater than all other numbers.
func pickFloats[T float32 | float64](vals []T, sel []int32, k float64, op functions.CompareOp, out []int32) int {
	n := len(out)
	at := func(i int) float64 {
		if sel != nil {
			i = int(sel[i])
		}
		return float64(vals[i])
	}
	j := 0
	switch {
	case k != k:
		for i := range n {
			out[j] = int32(i)
			if op.Holds(vec.CompareFloats(at(i), k)) {
				j++
			}
		}
	case op == functions.OpLt || op == functions.OpGe:
		not := op == functions.OpGe
		for i := range n {
			out[j] = int32(i)
			if (at(i) < k) != not {
				j++
			}
		}
	case op == functions.OpLe || op == functions.OpGt:
		not := op == functions.OpGt
		for i := range n {
			out[j] = int32(i)
			if (at(i) <= k) != not {
				j++
			}
		}
	default:
		not := op == functions.OpNe
		for i := range n {
			out[j] = int32(i)
			if (at(i) == k) != not {
				j++
			}
		}
	}
	return j
}
