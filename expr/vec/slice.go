package vec

import (
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow/memory"
)

// ZeroedSlice is a slice in the memory of an allocator that gives zeros, for tables that may become large. T has no pointers. The zero value is empty.
type ZeroedSlice[T any] struct {
	V    []T
	buf  []byte
	used int // the longest V: what lies beyond it has not been touched, and may have no memory yet
}

// Resize makes it n long; what is new is zero. It takes more than it needs, so that it can grow often.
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

// Bytes is the memory held.
func (s *ZeroedSlice[T]) Bytes() int64 { return int64(cap(s.buf)) }

// Release frees it. The slice can be used again.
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
