package sorter

import (
	"encoding/binary"
	"math"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/vec"
)

// Prefixes returns a function that maps a row to a 64-bit prefix of its value. A row with a smaller
// prefix sorts first in the given order. Rows with equal prefixes must be compared in full.
func Prefixes(a arrow.Array, o vec.SortOrder) func(row int32) uint64 {
	return sortPrefixesAfter(0, a, o)
}

// sortPrefixesAfter is like Prefixes, but skips the given number of leading string bytes, which all
// rows share.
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
// without prefixes.
func ValuePrefixes(a arrow.Array) func(int) uint64 {
	switch a.DataType().ID() {
	case arrow.INT64, arrow.TIMESTAMP:
		v := vec.Values[int64](a)
		return func(i int) uint64 { return uint64(v[i]) ^ 1<<63 }
	case arrow.INT32, arrow.DATE32:
		v := vec.Values[int32](a)
		return func(i int) uint64 { return uint64(int64(v[i])) ^ 1<<63 }
	case arrow.FLOAT64:
		v := vec.Values[float64](a)
		return func(i int) uint64 { return floatPrefix(v[i]) }
	case arrow.STRING_VIEW, arrow.STRING:
		return textPrefixes(a, 0)
	}
	return nil
}

func textPrefixes(a arrow.Array, from int) func(int) uint64 {
	r := vec.Strings(a)
	return func(i int) uint64 {
		var b [8]byte
		copy(b[:], r.At(i)[from:])
		return binary.BigEndian.Uint64(b[:])
	}
}

// commonPrefixLength returns the length of the longest prefix shared by all strings in a column.
func commonPrefixLength(a arrow.Array) int {
	if id := a.DataType().ID(); id != arrow.STRING_VIEW && id != arrow.STRING {
		return 0
	}
	r := vec.Strings(a)
	var first []byte
	for i := range a.Len() {
		switch text := r.At(i); {
		case r.Null(i):
		case first == nil:
			first = text
		default:
			n := 0
			for n < len(first) && n < len(text) && first[n] == text[n] {
				n++
			}
			first = first[:n]
		}
		if first != nil && len(first) == 0 {
			return 0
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
