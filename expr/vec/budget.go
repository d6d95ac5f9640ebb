package vec

import (
	"errors"
	"math"

	"github.com/apache/arrow-go/v18/arrow/memory"
)

// A Budget limits the memory that a query may use. It is safe for concurrent use.
type Budget interface {
	// Hold adjusts the memory reserved by the named function. The second argument is the change in
	// bytes, which may be negative, and the third is the new total. If Hold returns an error, the
	// reservation is unchanged.
	Hold(function string, more, all int64) error
}

// Limited is an allocator with an associated budget. It may be shared between goroutines.
type Limited struct {
	memory.Allocator
	Budget Budget
	// Function is the name of the requesting function, for error messages.
	Function string
}

// WithFunction returns a version of mem that names the given function in its error messages.
func WithFunction(mem memory.Allocator, function string) memory.Allocator {
	if m, ok := mem.(*Limited); ok {
		return &Limited{Allocator: m.Allocator, Budget: m.Budget, Function: function}
	}
	return mem
}

// A MeteredAllocator is the allocator of one evaluator. Functions allocate from it as usual, but a
// function whose output can be larger than its input must call Request first. Requested memory
// stays reserved until ReturnAll, by which time the rows have passed to other operators. A
// MeteredAllocator is not safe for concurrent use.
type MeteredAllocator struct {
	memory.Allocator
	// Function is the name of the requesting function, for error messages.
	Function string

	budget Budget // nil if memory is unlimited
	made   int64
	held   int64 // bytes reserved from the budget
	err    error
}

// UnmeteredBytes is the number of bytes that a MeteredAllocator grants without consulting its
// budget, an amount that covers most batches. Tests set it to -1 so that a budget can reject any
// request.
var UnmeteredBytes int64 = 1 << 20

// minRequest is the granularity at which a MeteredAllocator reserves memory from its budget.
const minRequest = 256 << 10

// NewMeteredAllocator returns a MeteredAllocator that uses the budget of mem, if it has one.
func NewMeteredAllocator(mem memory.Allocator, function string) *MeteredAllocator {
	switch m := mem.(type) {
	case *MeteredAllocator:
		// Keep the name of the enclosing function for error messages.
		return &MeteredAllocator{Allocator: m.Allocator, Function: m.Function, budget: m.budget}
	case *Limited:
		return &MeteredAllocator{Allocator: m.Allocator, Function: function, budget: m.Budget}
	}
	return &MeteredAllocator{Allocator: mem, Function: function}
}

var errTooLong = errors.New("the string would exceed the maximum value size of 2 GB")

// Request reserves the given number of additional bytes. After an error, every call fails until
// ReturnAll.
func (p *MeteredAllocator) Request(bytes int64) error {
	if p.err != nil || p.budget == nil {
		return p.err
	}
	p.made += bytes
	if p.made <= max(UnmeteredBytes, p.held) && UnmeteredBytes >= 0 {
		return nil
	}
	want := (p.made + minRequest - 1) / minRequest * minRequest
	if p.err = p.budget.Hold(p.Function, want-p.held, want); p.err == nil {
		p.held = want
	}
	return p.err
}

// Requested returns the number of bytes requested since the last ReturnAll. It is always 0 if there
// is no budget.
func (p *MeteredAllocator) Requested() int64 { return p.made }

// KeepOnly records that only the given number of requested bytes are still in use. The reservation
// is not returned to the budget until ReturnAll.
func (p *MeteredAllocator) KeepOnly(made int64) { p.made = min(p.made, made) }

// Err returns the error from the first failed request since the last ReturnAll.
func (p *MeteredAllocator) Err() error { return p.err }

// ReturnAll returns all reserved memory to the budget and clears any error.
func (p *MeteredAllocator) ReturnAll() {
	if p.held > 0 {
		_ = p.budget.Hold(p.Function, -p.held, 0) // releasing memory never fails
	}
	p.made, p.held, p.err = 0, 0, nil
}

// ReserveMemory reserves part of mem's budget while a large result is built. The reservation is
// visible to other tasks, which prevents several tasks from passing the same budget check and then
// all allocating at once. The caller must call the returned release function, which is a no-op if
// the reservation failed. The operator that keeps the result then charges it to its own account. If
// mem has no budget, ReserveMemory always succeeds.
func ReserveMemory(mem memory.Allocator, bytes int64) (release func(), err error) {
	switch m := mem.(type) {
	case *MeteredAllocator:
		return releaseNothing, m.Request(bytes) // the memory stays reserved until ReturnAll
	case *Limited:
		if bytes <= UnmeteredBytes {
			break
		}
		// a zero-byte request reaches this point only in tests
		if err := m.Budget.Hold(m.Function, bytes, bytes); err != nil || bytes == 0 {
			return releaseNothing, err
		}
		return func() { _ = m.Budget.Hold(m.Function, -bytes, 0) }, nil // releasing memory never fails
	}
	return releaseNothing, nil
}

// reserveGrowth is like ReserveMemory, but for the size difference between a result and its input.
// The difference may be negative.
func reserveGrowth(mem memory.Allocator, bytes int64) (release func(), err error) {
	if bytes <= 0 {
		return releaseNothing, nil
	}
	return ReserveMemory(mem, bytes)
}

func releaseNothing() {}

// RequestMemory is like ReserveMemory but has no release function. A MeteredAllocator holds the
// bytes until ReturnAll. With a shared allocator, RequestMemory only checks that the memory is
// available, which suits code that repeats the request each time its data grows.
func RequestMemory(mem memory.Allocator, bytes int64) error {
	release, err := ReserveMemory(mem, bytes)
	release()
	return err
}

// RequestText checks whether a string of the given length fits in a column, and returns nil if it
// does. Otherwise it returns an out-of-memory error if the budget cannot cover the string, or else
// an error about its length.
func RequestText(mem memory.Allocator, length int) error {
	if length <= math.MaxInt32 {
		return nil
	}
	if err := RequestMemory(mem, int64(length)); err != nil {
		return err
	}
	return errTooLong
}
