package vec

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
)

// jsonRank returns the sort rank of a JSON value's kind. The order is booleans, numbers, strings,
// arrays, objects and null.
func jsonRank(v []byte) byte {
	if len(v) == 0 {
		return 0
	}
	switch v[0] {
	case 'f', 't':
		return 1
	case '"':
		return 3
	case '[':
		return 4
	case '{':
		return 5
	case 'n':
		return 6
	}
	return 2
}

// jsonComparer compares JSON numbers numerically and JSON strings by their contents. Numbers are
// equal only if they are written identically, so 1 differs from 1.0.
func jsonComparer(a, b arrow.Array) func(i, j int) int {
	x, y := Strings(a), Strings(b)
	var s, t []byte
	return func(i, j int) int {
		v, w := x.At(i), y.At(j)
		rank := jsonRank(v)
		if c := cmp.Compare(rank, jsonRank(w)); c != 0 {
			return c
		}
		switch rank {
		case 2:
			p, _ := text.ParseFloat(v)
			q, _ := text.ParseFloat(w)
			if c := CompareFloats(p, q); c != 0 {
				return c
			}
		case 3:
			s, t = text.AppendJSONText(s[:0], v), text.AppendJSONText(t[:0], w)
			return bytes.Compare(s, t)
		}
		return bytes.Compare(v, w)
	}
}

// AppendJSONOrder appends a sort key for a JSON value. Comparing keys bytewise orders the values.
func AppendJSONOrder(dst, v []byte) []byte {
	dst = append(dst, jsonRank(v))
	switch jsonRank(v) {
	case 2:
		f, _ := text.ParseFloat(v)
		bits := math.Float64bits(f)
		if f < 0 {
			bits = ^bits
		} else {
			bits = math.Float64bits(f+0) | 1<<63 // adding 0 normalizes -0
		}
		dst = binary.BigEndian.AppendUint64(dst, bits)
	case 3:
		return text.AppendJSONText(dst, v)
	}
	return append(dst, v...)
}
