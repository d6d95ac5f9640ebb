package parquet

import (
	"bytes"
	"cmp"
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/expr/vec/simd"
)

// applyCondition clears matches[i] for each row that does not satisfy the condition. If it cannot
// evaluate the condition, it keeps all rows.
func applyCondition(a arrow.Array, c connect.Condition, matches []bool) {
	valid := vec.ValidityOf(a)
	if c.Op == connect.IsNull || c.Op == connect.NotNull {
		for i := range matches {
			matches[i] = matches[i] && valid.Null(i) == (c.Op == connect.IsNull)
		}
		return
	}
	valid.ClearNulls(matches)
	if applyToNumbers(a, c, matches) {
		return
	}
	if test := rowTest(a, c); test != nil {
		for i := range matches {
			matches[i] = matches[i] && test(i)
		}
	}
}

// applyToNumbers implements applyCondition for integers and floats. It returns false for other
// types.
func applyToNumbers(a arrow.Array, c connect.Condition, matches []bool) bool {
	switch want := c.Value.(type) {
	case int64:
		switch a.DataType().ID() {
		case arrow.INT8:
			applyToIntegers(vec.Values[int8](a), c, want, matches)
		case arrow.INT16:
			applyToIntegers(vec.Values[int16](a), c, want, matches)
		case arrow.INT32, arrow.DATE32:
			applyToIntegers(vec.Values[int32](a), c, want, matches)
		case arrow.INT64, arrow.TIMESTAMP:
			applyToIntegers(vec.Values[int64](a), c, want, matches)
		}
		return true
	case float64:
		switch a.DataType().ID() {
		case arrow.FLOAT32:
			compareAll(vec.Values[float32](a), c.Op, want, matches)
		case arrow.FLOAT64:
			compareAll(vec.Values[float64](a), c.Op, want, matches)
		}
		return true
	}
	return false
}

func applyToIntegers[T int8 | int16 | int32 | int64](vals []T, c connect.Condition, want int64, matches []bool) {
	if c.Keys != nil {
		connect.ClearAbsent(c.Keys, vals, matches)
		return
	}
	// The bounds are much cheaper than the comparisons, and often decide the whole batch.
	least, most := simd.Bounds(vals[:len(matches)])
	if !satisfies(c.Op, cmp.Compare(int64(least), want)) || !satisfies(c.Op, cmp.Compare(int64(most), want)) {
		compareAll(vals, c.Op, want, matches)
	}
}

// compareAll clears matches[i] where the comparison is false. NaN is greater than all numbers, and
// the constant in the want argument must not be NaN.
func compareAll[T int8 | int16 | int32 | int64 | float32 | float64, N int64 | float64](
	vals []T, op connect.Comparison, want N, matches []bool,
) {
	mask := bytesOfBools(matches)
	vals = vals[:len(mask)]
	switch op {
	case connect.Equal:
		for i, v := range vals {
			mask[i] &= uint8(boolToInt(N(v) == want))
		}
	case connect.Less:
		for i, v := range vals {
			mask[i] &= uint8(boolToInt(N(v) < want))
		}
	case connect.LessEqual:
		for i, v := range vals {
			mask[i] &= uint8(boolToInt(N(v) <= want))
		}
	case connect.Greater:
		for i, v := range vals {
			mask[i] &= uint8(boolToInt(!(N(v) <= want)))
		}
	case connect.GreaterEqual:
		for i, v := range vals {
			mask[i] &= uint8(boolToInt(!(N(v) < want)))
		}
	}
}

// rowTest returns a predicate for non-NULL rows, or nil if the condition cannot be evaluated.
func rowTest(a arrow.Array, c connect.Condition) func(i int) bool {
	switch want := c.Value.(type) {
	case string:
		return textTest(a, c.Op, []byte(want))
	case decimal128.Num:
		if a.DataType().ID() == arrow.DECIMAL128 {
			v := vec.Values[decimal128.Num](a)
			return func(i int) bool { return satisfies(c.Op, v[i].Cmp(want)) }
		}
	case bool:
		if a.DataType().ID() == arrow.BOOL {
			v := vec.BoolsOf(a)
			return func(i int) bool { return satisfies(c.Op, cmp.Compare(boolToInt(v.At(i)), boolToInt(want))) }
		}
	}
	return nil
}

// bytesOfBools reinterprets a slice of bools as bytes that are 0 or 1, which can be combined
// without branches.
func bytesOfBools(b []bool) []uint8 {
	return unsafe.Slice((*uint8)(unsafe.Pointer(unsafe.SliceData(b))), len(b))
}

func boolToInt(b bool) int {
	if b {
		return 1
	}
	return 0
}

// textTest returns a predicate for a string column. For a dictionary-encoded column, it evaluates
// each distinct value once.
func textTest(a arrow.Array, op connect.Comparison, want []byte) func(i int) bool {
	if !vec.IsText(a.DataType()) {
		return nil
	}
	if d, ok := a.(*array.Dictionary); ok && d.Dictionary().Len() <= d.Len() {
		one := textTest(d.Dictionary(), op, want)
		table := make([]bool, d.Dictionary().Len())
		for i := range table {
			table[i] = one(i)
		}
		codes := vec.Codes(d)
		return func(i int) bool { return table[codes[i]] }
	}
	r := vec.Strings(a)
	if op == connect.Contains {
		return func(i int) bool { return bytes.Contains(r.At(i), want) }
	}
	return func(i int) bool { return satisfies(op, bytes.Compare(r.At(i), want)) }
}

// satisfies reports whether the comparison result c, as returned by cmp.Compare, satisfies the
// operator op.
func satisfies(op connect.Comparison, c int) bool {
	switch op {
	case connect.Equal:
		return c == 0
	case connect.Less:
		return c < 0
	case connect.LessEqual:
		return c <= 0
	case connect.Greater:
		return c > 0
	case connect.GreaterEqual:
		return c >= 0
	}
	return true
}
