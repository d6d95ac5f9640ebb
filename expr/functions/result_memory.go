package functions

import (
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/vec"
)

// A function whose output can be larger than its input must request the memory first, through
// requestMemory, growSlice or a string column builder. Requests go to the evaluator's
// vec.MeteredAllocator, which charges the query's budget only for memory beyond what an ordinary
// batch needs.

// requestMemory requests memory for scratch space or other data outside the result builder.
func (c *kernelCall) requestMemory(bytes int) error { return vec.RequestMemory(c.mem, int64(bytes)) }

// memoryError returns the error from a failed memory request, if any. After such a failure, the
// column being built is incomplete.
func (c *kernelCall) memoryError() error {
	if p, ok := c.mem.(*vec.MeteredAllocator); ok {
		return p.Err()
	}
	return nil
}

// growSlice ensures that s has capacity for n more elements, requesting the memory first.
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

// appendWithMemory appends s to dst, requesting memory if dst must grow.
func appendWithMemory[S string | []byte](c *kernelCall, dst []byte, s S) ([]byte, error) {
	dst, err := growSlice(c, dst, len(s))
	if err != nil {
		return dst, err
	}
	return append(dst, s...), nil
}

// buildTexts builds a string column in place. For each row, it calls the size callback to get the
// length of the string, and then the write callback to write the string to dst.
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

// textSizeError requests memory for a string of the given size. It fails if the string is too long
// for a column or the memory is not available.
func (c *kernelCall) textSizeError(size int) error { return vec.RequestText(c.mem, size) }

// printer returns a function that appends an array's values as strings or as JSON.
func (c *kernelCall) printer(a arrow.Array, asJSON bool) func(dst []byte, i int) ([]byte, error) {
	print := text.AppendValue
	if asJSON {
		print = text.AppendJSON
	}
	if !vec.IsText(a.DataType()) && a.DataType().ID() != arrow.LIST && a.DataType().ID() != arrow.STRUCT {
		return func(dst []byte, i int) ([]byte, error) { return print(dst, a, i), nil }
	}
	return func(dst []byte, i int) ([]byte, error) {
		dst, err := growSlice(c, dst, vec.PrintedSize(a, i))
		if err != nil {
			return dst, err
		}
		return print(dst, a, i), nil
	}
}
