package functions

import (
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/vec"
)

// A function that makes more data than it was given asks for the memory first: by ask, by room, or by the builder of a text column. They
// ask the purse of the evaluator, which asks the query's account only for amounts beyond the needs of an ordinary batch.

// requestMemory is for so many bytes beside the result's own.
func (c *kernelCall) requestMemory(bytes int) error { return vec.RequestMemory(c.mem, int64(bytes)) }

// memoryError is why a column that is being built is not whole: the builder did not get the memory that it asked for.
func (c *kernelCall) memoryError() error {
	if p, ok := c.mem.(*vec.MeteredAllocator); ok {
		return p.Err()
	}
	return nil
}

// growSlice makes place for n elements behind s.
func growSlice[T any](c *kernelCall, s []T, n int) ([]T, error) {
	if cap(s)-len(s) >= n {
		return s, nil
	}
	var t T
	most := max(len(s)+n, 2*cap(s))
	if err := c.requestMemory(most * int(unsafe.Sizeof(t))); err != nil {
		return s, err
	}
	return append(make([]T, 0, most), s...), nil
}

// appendWithMemory appends s where there is room for it.
func appendWithMemory[S string | []byte](c *kernelCall, dst []byte, s S) ([]byte, error) {
	dst, err := growSlice(c, dst, len(s))
	if err != nil {
		return dst, err
	}
	return append(dst, s...), nil
}

// buildTexts makes texts in the column itself: size says how long that of a row is, and write writes it.
func buildTexts(c *kernelCall, size func(i int) (int, error), write func(dst []byte, i int)) (arrow.Array, error) {
	b := vec.NewViewBuilder(c.mem, c.t.Arrow(), c.n)
	out := rowSink[int]{
		put:  func(i, n int) { b.AppendWith(n, func(dst []byte) { write(dst, i) }) },
		null: func(int) { b.AppendNull() }, finish: b.Finish, release: b.Release,
	}
	return mapRows(c, out, func(i int) (int, error) {
		n, err := size(i)
		if err == nil {
			err = c.textSizeError(n)
		}
		return n, err
	})
}

// textSizeError is an error about a text that no column holds, or else no memory.
func (c *kernelCall) textSizeError(size int) error { return vec.RequestText(c.mem, size) }

// printer appends values of a as text, or as JSON.
func (c *kernelCall) printer(a arrow.Array, asJSON bool) func(dst []byte, i int) ([]byte, error) {
	print := text.AppendValue
	if asJSON {
		print = text.AppendJSON
	}
	if !vec.IsText(a.DataType()) && a.DataType().ID() != arrow.LIST && a.DataType().ID() != arrow.STRUCT {
		return func(dst []byte, i int) ([]byte, error) { return print(dst, a, i), nil }
	}
	return func(dst []byte, i int) ([]byte, error) {
		dst, err := growSlice(c, dst, PrintedSize(a, i))
		if err != nil {
			return dst, err
		}
		return print(dst, a, i), nil
	}
}

// longestScalar is more than a value takes that is neither text nor nested.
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
		if to-from < short/longestScalar && vec.Width(values.DataType()) > 0 {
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

// textSize is at least how long a text is in quotes, with its escapes; exact from short bytes on.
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
