package vec

import (
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow/memory"
)

// A ZeroedSlice is a growable slice for large tables, backed by an allocator that returns zeroed
// memory. T must not contain pointers. The zero value is an empty slice.
type ZeroedSlice[T any] struct {
	V    []T
	buf  []byte
	used int // high-water mark of len(V); memory beyond it is untouched
}

// Resize sets the length to n. New elements are zero. The capacity grows geometrically, so frequent
// small increases are cheap.
func (s *ZeroedSlice[T]) Resize(mem memory.Allocator, n int) {
	old := len(s.V)
	if n > cap(s.V) {
		var t T
		more := cap(s.V)
		if more > 1<<16 {
			more /= 2
		}
		size := max(n, cap(s.V)+more) * int(unsafe.Sizeof(t))
		if s.buf == nil {
			s.buf = mem.Allocate(size)
		} else {
			s.buf = mem.Reallocate(size, s.buf)
		}
		s.V = cast[T](s.buf)
	}
	s.V = s.V[:n]
	if to := min(n, s.used); old < to {
		clear(s.V[old:to])
	}
	s.used = max(s.used, n)
}

// Bytes returns the size of the allocation.
func (s *ZeroedSlice[T]) Bytes() int64 { return int64(cap(s.buf)) }

// Release frees the memory and resets s to an empty slice.
func (s *ZeroedSlice[T]) Release(mem memory.Allocator) {
	if s.buf != nil {
		mem.Free(s.buf)
	}
	*s = ZeroedSlice[T]{}
}

// Scratch returns a slice of length n with undefined contents, reusing s if it is large enough.
func Scratch[T any](s []T, n int) []T {
	if cap(s) < n {
		return make([]T, n, n+n/4)
	}
	return s[:n]
}
