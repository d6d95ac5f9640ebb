// Package offheap provides an allocator that maps large blocks directly from the operating system
// instead of using the Go heap. The garbage collector lets the heap grow to twice the live data,
// and growing a heap block requires a copy. Mapped memory is returned as soon as it is freed and
// grows by remapping pages.
package offheap

import (
	"sync/atomic"

	"github.com/apache/arrow-go/v18/arrow/memory"
)

// MinBytes is the default minimum size of a mapped allocation. Smaller ones are not worth the few
// microseconds that a mapping costs.
const MinBytes = 64 << 10

// A process is limited to about 65,000 mappings, and the Go heap needs some of them. Each allocator
// therefore creates at most mostSmall small mappings. A mapping counts as small if its size is
// below the "small" constant.
const (
	mostSmall = 16_000
	small     = 4 << 20
)

// An Allocator maps large blocks and passes small requests to a fallback allocator. It is safe for
// concurrent use if the fallback is.
type Allocator struct {
	under  memory.Allocator
	least  int
	smalls atomic.Int32
}

// New returns an allocator that maps requests of at least minBytes and passes smaller ones to the
// fallback allocator. The caller must free every allocation and must not use it afterward.
func New(fallback memory.Allocator, minBytes int) *Allocator {
	return &Allocator{under: fallback, least: minBytes}
}

// Allocate implements memory.Allocator. Mapped memory is zeroed.
func (a *Allocator) Allocate(size int) []byte {
	if size >= a.least && (size >= small || a.smalls.Load() < mostSmall) {
		if b := mapMemory(size); b != nil {
			a.count(b, 1)
			return b[:size]
		}
	}
	return a.under.Allocate(size)
}

// Reallocate implements memory.Allocator.
func (a *Allocator) Reallocate(size int, b []byte) []byte {
	switch {
	case size < a.least && cap(b) < a.least:
		return a.under.Reallocate(size, b)
	case size >= a.least && size <= cap(b) && size >= cap(b)/2:
		return b[:size]
	case size >= a.least && cap(b) >= a.least:
		if moved := remapMemory(b, size); moved != nil {
			a.count(b, -1)
			a.count(moved, 1)
			return moved[:size]
		}
	}
	next := a.Allocate(size)
	copy(next, b)
	a.Free(b)
	return next
}

// Free implements memory.Allocator.
func (a *Allocator) Free(b []byte) {
	if cap(b) >= a.least && unmapMemory(b) {
		a.count(b, -1)
		return
	}
	a.under.Free(b)
}

// FreeAll frees several blocks, and overwrites the slice. It unmaps adjacent blocks together, which
// avoids splitting their huge pages.
func (a *Allocator) FreeAll(blocks [][]byte) {
	mapped := blocks[:0]
	for _, b := range blocks {
		if cap(b) >= a.least && unregister(b) {
			a.count(b, -1)
			mapped = append(mapped, b[:cap(b)])
		} else {
			a.under.Free(b)
		}
	}
	unmapTogether(mapped)
}

// count records that a mapping was added (n = 1) or removed (n = -1).
func (a *Allocator) count(b []byte, n int32) {
	mappedBytes.Add(int64(n) * int64(cap(b)))
	if cap(b) < small {
		a.smalls.Add(n)
	}
}

var mappedBytes atomic.Int64

// MappedBytes returns the memory that all allocators of the process hold outside the Go heap.
func MappedBytes() int64 { return mappedBytes.Load() }
