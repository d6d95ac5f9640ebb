package vec

import (
	"bytes"
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
)

// Fill sets every element of dst to v. It copies blocks of elements, which is several times faster
// than a loop for a long slice.
func Fill[T any](dst []T, v T) {
	n := min(len(dst), 16)
	for i := range dst[:n] {
		dst[i] = v
	}
	for n < len(dst) {
		n += copy(dst[n:], dst[:n])
	}
}

// AllSame reports whether all elements are bitwise identical.
func AllSame[T FixedWidth](values []T) bool {
	if len(values) < 2 {
		return true
	}
	size := sizeOf(values[0])
	data := unsafe.Slice((*byte)(unsafe.Pointer(&values[0])), len(values)*size)
	return bytes.Equal(data[size:], data[:len(data)-size])
}

// IsRepeatedView reports whether an array consists of two or more views of the same string, as it
// does for a file name, a partition value or a constant.
func IsRepeatedView(a arrow.Array) bool {
	id := a.DataType().ID()
	return (id == arrow.STRING_VIEW || id == arrow.BINARY_VIEW) && a.Len() >= 2 && ValidityOf(a).None() &&
		AllSame(Values[[16]byte](a))
}
