// Package recycle provides an allocator that reuses freed memory. Processing a stream of batches
// allocates the same few sizes repeatedly. Fresh memory would have to be mapped, zeroed and garbage
// collected each time, and it would not be in the CPU cache.
package recycle

import (
	"math/bits"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/arrow/memory"
)

// A Pool is an allocator that caches freed blocks from an underlying allocator. It is safe for
// concurrent use.
type Pool struct {
	under  memory.Allocator
	keep   int
	clears bool
	lent   atomic.Int64 // bytes in use by callers

	mu     sync.Mutex
	free   [classes][][]byte
	idle   int // total bytes in the free lists
	closed bool
}

// totalIdle is the idle memory of all pools in the process, and totalIdleLimit is its limit. A
// limit of 0 means unlimited.
var totalIdle, totalIdleLimit atomic.Int64

// LimitTotalIdle bounds the freed memory that all pools of the process keep together. Without it,
// idle memory grows with the number of concurrent queries. A limit of 0 removes the bound.
func LimitTotalIdle(bytes int64) { totalIdleLimit.Store(bytes) }

// mayKeep reports whether the process-wide limit allows the given number of additional idle bytes.
func mayKeep(bytes int) bool {
	limit := totalIdleLimit.Load()
	return limit == 0 || totalIdle.Load()+int64(bytes) <= limit
}

// OverwriteFreed causes freed memory to be overwritten, so that tests detect use after free. It
// must be set before the first Pool is created.
var OverwriteFreed bool

const (
	smallest = 1 << 10  // smaller blocks are not worth pooling
	largest  = 16 << 20 // larger blocks are too rare to pool
	classes  = 4 * 15   // four size classes per power of two
)

// New returns a pool that keeps at most maxBytes of idle memory. Its allocations are not zeroed.
// The caller must call Close.
func New(parent memory.Allocator, maxBytes int) *Pool { return &Pool{under: parent, keep: maxBytes} }

// NewCleared is like New, but the pool zeroes its allocations.
func NewCleared(parent memory.Allocator, maxBytes int) *Pool {
	return &Pool{under: parent, keep: maxBytes, clears: true}
}

// sizeClass returns the smallest size class that holds n bytes. ok is false if blocks of that size
// are not pooled.
func sizeClass(n int) (index, size int, ok bool) {
	if n < smallest || n > largest {
		return 0, n, false
	}
	step := 1 << (bits.Len(uint(n-1)) - 3) // a quarter of the next lower power of two
	steps := (n + step - 1) / step         // always between 5 and 8
	return 4*(bits.Len(uint(n-1))-10) + steps - 5, steps * step, true
}

// Allocate implements memory.Allocator. The capacity of the result is rounded up to its size class.
func (p *Pool) Allocate(size int) []byte { return p.lend(size, p.clears) }

// Uncleared returns an allocator that shares the pool but does not zero reused blocks. It is for
// callers that overwrite the whole allocation.
func (p *Pool) Uncleared() memory.Allocator { return unclearedPool{p} }

type unclearedPool struct{ *Pool }

func (u unclearedPool) Allocate(size int) []byte { return u.lend(size, false) }

func (p *Pool) lend(size int, clears bool) []byte {
	b := p.allocate(size, clears)
	p.lent.Add(int64(cap(b)))
	return b
}

// InUse returns how many bytes have been allocated and not freed.
func (p *Pool) InUse() int64 { return p.lent.Load() }

func (p *Pool) allocate(size int, clears bool) []byte {
	i, room, ok := sizeClass(size)
	if !ok {
		return p.under.Allocate(size)
	}
	p.mu.Lock()
	if n := len(p.free[i]); n > 0 {
		b := p.free[i][n-1]
		p.free[i][n-1] = nil
		p.free[i] = p.free[i][:n-1]
		p.idle -= room
		p.mu.Unlock()
		totalIdle.Add(int64(-room))
		if clears {
			clear(b)
		}
		return b[:size]
	}
	p.mu.Unlock()
	return p.under.Allocate(room)[:size:room]
}

// Reallocate implements memory.Allocator.
func (p *Pool) Reallocate(size int, b []byte) []byte {
	if _, room, ok := sizeClass(size); ok && room == cap(b) {
		return b[:size]
	}
	if size > largest && cap(b) > largest {
		resized := p.under.Reallocate(size, b)
		p.lent.Add(int64(cap(resized) - cap(b)))
		return resized
	}
	grown := p.Allocate(size)
	copy(grown, b)
	p.Free(b)
	return grown
}

// Free implements memory.Allocator.
func (p *Pool) Free(b []byte) {
	p.lent.Add(int64(-cap(b)))
	if OverwriteFreed {
		for i := range b[:cap(b)] {
			b[:cap(b)][i] = 0xa5
		}
	}
	i, room, ok := sizeClass(cap(b))
	if !ok || room != cap(b) {
		p.under.Free(b)
		return
	}
	b = b[:room]
	p.mu.Lock()
	if !p.closed && p.idle+room <= p.keep && mayKeep(room) {
		p.free[i] = append(p.free[i], b)
		p.idle += room
		totalIdle.Add(int64(room))
		b = nil
	}
	p.mu.Unlock()
	if b != nil {
		p.under.Free(b)
	}
}

// Buffer returns a buffer of n bytes.
func (p *Pool) Buffer(n int) *memory.Buffer { return memory.NewBufferWithAllocator(p.Allocate(n), p) }

// Close frees all idle memory. Blocks that are still in use go back to the underlying allocator
// when they are freed.
func (p *Pool) Close() {
	p.mu.Lock()
	p.closed = true // set before Trim so that blocks freed from now on are not pooled
	p.mu.Unlock()
	p.Trim()
}

// Trim frees idle memory.
func (p *Pool) Trim() {
	p.mu.Lock()
	defer p.mu.Unlock()
	blocks := slices.Concat(p.free[:]...)
	clear(p.free[:])
	if bulk, ok := p.under.(interface{ FreeAll([][]byte) }); ok {
		bulk.FreeAll(blocks)
	} else {
		for _, b := range blocks {
			p.under.Free(b)
		}
	}
	totalIdle.Add(int64(-p.idle))
	p.idle = 0
}

// Pools keeps a Pool for each allocator that the readers of a source use. The zero value is ready
// to use.
type Pools struct {
	mu  sync.Mutex
	all []*Pool
}

// mostIdle is the idle memory limit of each pool in a Pools.
const mostIdle = 48 << 20

// Of returns the pool for alloc, creating it if necessary.
func (ps *Pools) Of(alloc memory.Allocator) *Pool {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	comparable := reflect.TypeOf(alloc).Comparable()
	for _, p := range ps.all {
		if comparable && p.under == alloc {
			return p
		}
	}
	p := New(alloc, mostIdle)
	if comparable {
		ps.all = append(ps.all, p)
	} else {
		p.closed = true // a closed pool caches nothing
	}
	return p
}

// Trim frees the idle memory of all pools.
func (ps *Pools) Trim() {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	for _, p := range ps.all {
		p.Trim()
	}
}

// Close closes the pools.
func (ps *Pools) Close() {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	for _, p := range ps.all {
		p.Close()
	}
}
