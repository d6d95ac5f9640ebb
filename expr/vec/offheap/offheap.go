// Package offheap has an allocator that takes large memory from the system instead of the Go heap. The collector lets as much garbage lie around as
// there is live memory, and to grow is to copy. Here memory is given back as soon as it is freed, and growing moves pages.
package offheap

import (
	"sync/atomic"

	"github.com/apache/arrow-go/v18/arrow/memory"
)

// MinBytes is from which size on requests go to the system, if nothing else is said: a mapping costs some microseconds.
const MinBytes = 64 << 10

// A process may have about 65,000 mappings, of which the Go heap needs some. So many may be small.
const (
	mostSmall = 16_000
	small     = 4 << 20
)

// Allocator takes small memory from the one under it. It is safe for concurrent use if that is.
type Allocator struct {
	under  memory.Allocator
	least  int
	smalls atomic.Int32
}

// New returns an allocator that takes requests of minBytes and more from the system, and others from fallback. The caller frees all that it allocates,
// and does not use it afterwards.
func New(fallback memory.Allocator, minBytes int) *Allocator {
	return &Allocator{under: fallback, least: minBytes}
}

// Allocate implements memory.Allocator. Large memory is zero.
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

// count adds (n = 1) or removes (n = -1) a mapping.
func (a *Allocator) count(b []byte, n int32) {
	mappedBytes.Add(int64(n) * int64(cap(b)))
	if cap(b) < small {
		a.smalls.Add(n)
	}
}

var mappedBytes atomic.Int64

// MappedBytes returns the memory that all allocators of the process hold outside the Go heap.
func MappedBytes() int64 { return mappedBytes.Load() }
