// Package recycle has an allocator that keeps freed memory for the next caller: the work on a stream of batches wants the same
// few sizes again and again. Fresh memory has to be mapped, cleared and collected each time, and is in no cache of the processor.
package recycle

import (
	"math/bits"
	"reflect"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/arrow/memory"
)

// Pool is an allocator over another one. It is safe for concurrent use.
type Pool struct {
	under  memory.Allocator
	keep   int
	clears bool
	lent   atomic.Int64 // bytes that callers hold

	mu     sync.Mutex
	free   [classes][][]byte
	idle   int // bytes that lie in free
	closed bool
}

// Idle memory of all pools in the process, and its limit (0: none).
var totalIdle, totalIdleLimit atomic.Int64

// LimitTotalIdle bounds the freed memory that all pools of the process keep together. Without it,
// idle memory grows with the number of concurrent queries. 0 removes the bound.
func LimitTotalIdle(bytes int64) { totalIdleLimit.Store(bytes) }

// mayKeep reports whether the process has room for more idle memory.
func mayKeep(bytes int) bool {
	limit := totalIdleLimit.Load()
	return limit == 0 || totalIdle.Load()+int64(bytes) <= limit
}

// OverwriteFreed has what is freed overwritten, so that tests show a use after that. It is set before the first Pool is made.
var OverwriteFreed bool

const (
	smallest = 1 << 10 // smaller requests are not worth keeping
	largest  = 8 << 20 // larger ones are too rare
	classes  = 4 * 14  // four sizes to each power of two between them
)

// New returns a pool that keeps at most maxBytes. What it allocates holds old content. Close must follow.
func New(parent memory.Allocator, maxBytes int) *Pool { return &Pool{under: parent, keep: maxBytes} }

// NewCleared is New for callers that rely on zeros.
func NewCleared(parent memory.Allocator, maxBytes int) *Pool {
	return &Pool{under: parent, keep: maxBytes, clears: true}
}

// sizeClass returns the kept size that holds n bytes; ok is false if there is none.
func sizeClass(n int) (index, size int, ok bool) {
	if n < smallest || n > largest {
		return 0, n, false
	}
	step := 1 << (bits.Len(uint(n-1)) - 3) // a quarter of the power of two below
	steps := (n + step - 1) / step         // 5 to 8
	return 4*(bits.Len(uint(n-1))-10) + steps - 5, steps * step, true
}

// Allocate implements memory.Allocator. The capacity of what it returns is the kept size.
func (p *Pool) Allocate(size int) []byte {
	b := p.allocate(size)
	p.lent.Add(int64(cap(b)))
	return b
}

// InUse returns how many bytes have been allocated and not freed.
func (p *Pool) InUse() int64 { return p.lent.Load() }

func (p *Pool) allocate(size int) []byte {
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
		if p.clears {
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

// Close frees idle memory. What is in use is freed as it comes back.
func (p *Pool) Close() {
	p.mu.Lock()
	p.closed = true // first: what comes back from now on is not kept
	p.mu.Unlock()
	p.Trim()
}

// Trim frees idle memory.
func (p *Pool) Trim() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, list := range p.free {
		for _, b := range list {
			p.under.Free(b)
		}
		p.free[i] = nil
	}
	totalIdle.Add(int64(-p.idle))
	p.idle = 0
}

// Pools has one pool for each allocator that the readers of a source bring. The zero value is ready.
type Pools struct {
	mu  sync.Mutex
	all []*Pool
}

// mostIdle is how many bytes a pool of Pools keeps.
const mostIdle = 48 << 20

// Of returns the pool over an allocator.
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
		p.closed = true // it keeps nothing
	}
	return p
}

// Trim frees the idle memory of all.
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
