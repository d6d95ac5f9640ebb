package vec

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/text"
)

// longestScalar is an upper bound on the formatted length of a value that is neither a string nor
// nested.
const longestScalar = 64

// PrintedSize returns an upper bound on the length of a value as JSON. It is tight only for long
// values.
func PrintedSize(arr arrow.Array, i int) int {
	const short = 4 << 10
	if arr.IsNull(i) {
		return len("null")
	}
	switch a := arr.(type) {
	case *array.Dictionary:
		return PrintedSize(a.Dictionary(), a.GetValueIndex(i))
	case *array.List:
		from, to := a.ValueOffsets(i)
		n, values := 2, a.ListValues()
		if to-from < short/longestScalar && Width(values.DataType()) > 0 {
			return int(to-from)*longestScalar + n
		}
		for k := from; k < to; k++ {
			n += PrintedSize(values, int(k)) + 1
		}
		return n
	case *array.Struct:
		n := 2
		for k, f := range a.DataType().(*arrow.StructType).Fields() {
			n += len(f.Name) + 4 + PrintedSize(a.Field(k), i)
		}
		return n
	}
	switch a := arr.(type) {
	case interface{ Value(int) string }:
		return textSize(a.Value(i), short)
	case interface{ Value(int) []byte }:
		return len(`\\x00`)*len(a.Value(i)) + 2
	}
	var scratch [longestScalar]byte
	return len(text.AppendJSON(scratch[:0], arr, i))
}

// textSize returns an upper bound on the length of s as a quoted and escaped JSON string. The
// result is exact if s has at least exactFrom bytes.
func textSize(s string, exactFrom int) int {
	const longestEscape = len(`\u0000`)
	if len(s) < exactFrom {
		return longestEscape*len(s) + 2
	}
	n := len(s) + 2
	for i := range len(s) {
		switch b := s[i]; {
		case b < ' ':
			n += longestEscape - 1
		case b == '"' || b == '\\':
			n++
		}
	}
	return n
}
