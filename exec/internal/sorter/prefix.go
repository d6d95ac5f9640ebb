package sorter

import (
	"encoding/binary"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// Prefixes returns a function that maps a row to a 64-bit prefix of its value. A row with a smaller
// prefix sorts first in the given order. Rows with equal prefixes must be compared in full.
func Prefixes(a arrow.Array, o vec.SortOrder) func(row int32) uint64 {
	return sortPrefixesAfter(0, a, o)
}

// sortPrefixesAfter is like Prefixes, but skips the given number of bytes at the start of each
// string. All rows must share those bytes.
func sortPrefixesAfter(same int, a arrow.Array, o vec.SortOrder) func(row int32) uint64 {
	value := ValuePrefixes(a)
	if same > 0 {
		value = textPrefixes(a, same)
	}
	null := vec.ValidityOf(a)
	ofNull := uint64(math.MaxUint64)
	if o.NullsFirst {
		ofNull = 0
	}
	flip := uint64(0)
	if o.Desc {
		flip = math.MaxUint64
	}
	return func(row int32) uint64 {
		switch {
		case null.Null(int(row)):
			return ofNull
		case value == nil:
			return math.MaxUint64 / 2
		}
		return value(int(row)) ^ flip
	}
}

// ValuePrefixes is like Prefixes, but for ascending non-NULL values. It returns nil for a type
// without prefixes. A value has the same prefix in every layout of its type, so prefixes from
// different batches can be compared.
func ValuePrefixes(a arrow.Array) func(int) uint64 {
	switch a.DataType().ID() {
	case arrow.INT64, arrow.TIMESTAMP:
		return integerPrefixes(vec.Values[int64](a))
	case arrow.INT32, arrow.DATE32:
		return integerPrefixes(vec.Values[int32](a))
	case arrow.INT16:
		return integerPrefixes(vec.Values[int16](a))
	case arrow.INT8:
		return integerPrefixes(vec.Values[int8](a))
	case arrow.DECIMAL128:
		v := vec.Values[decimal128.Num](a)
		return func(i int) uint64 {
			if vec.IsSmall(v[i]) {
				return v[i].LowBits() ^ 1<<63
			}
			return ^uint64(v[i].HighBits() >> 63) // saturate
		}
	case arrow.FLOAT64:
		v := vec.Values[float64](a)
		return func(i int) uint64 { return floatPrefix(v[i]) }
	case arrow.FLOAT32:
		v := vec.Values[float32](a)
		return func(i int) uint64 { return floatPrefix(float64(v[i])) }
	}
	if isOrderedByBytes(a) {
		return textPrefixes(a, 0)
	}
	return nil
}

// HaveComparablePrefixes reports whether the prefixes of two types that can be compared are in the
// same order as their values. The prefix of a decimal depends on its scale.
func HaveComparablePrefixes(a, b arrow.DataType) bool {
	x, isDecimal := a.(*arrow.Decimal128Type)
	if !isDecimal {
		return true
	}
	y, isDecimal := b.(*arrow.Decimal128Type)
	return isDecimal && x.Scale == y.Scale
}

func isOrderedByBytes(a arrow.Array) bool {
	return vec.IsText(a.DataType()) && !types.IsJSON(a.DataType())
}

func integerPrefixes[T int8 | int16 | int32 | int64](v []T) func(int) uint64 {
	return func(i int) uint64 { return uint64(int64(v[i])) ^ 1<<63 }
}

func textPrefixes(a arrow.Array, from int) func(int) uint64 {
	r := vec.Strings(a)
	return func(i int) uint64 {
		var b [8]byte
		copy(b[:], r.At(i)[from:])
		return binary.BigEndian.Uint64(b[:])
	}
}

// commonPrefixLength returns the length of the longest prefix shared by n strings of a column. The
// row function lists them, and they are known to share the given number of bytes. It returns 0 for
// a column of another type.
func commonPrefixLength(a arrow.Array, known, n int, row func(i int) int) int {
	if !isOrderedByBytes(a) {
		return 0
	}
	r := vec.Strings(a)
	var first []byte
	found := false
	for i := 0; i < n && (!found || len(first) > known); i++ {
		switch at := row(i); {
		case r.Null(at):
		case !found:
			first, found = r.At(at), true
		default:
			text, same := r.At(at), known
			for same < len(first) && same < len(text) && first[same] == text[same] {
				same++
			}
			first = first[:same]
		}
	}
	return len(first)
}

// floatPrefix maps floats to integers in sort order. -0.0 equals 0.0, and NaN is the greatest
// value.
func floatPrefix(f float64) uint64 {
	bits := vec.FloatBits(f)
	if f != f {
		return math.MaxUint64 - 1
	}
	if bits>>63 == 1 {
		return ^bits
	}
	return bits | 1<<63
}
