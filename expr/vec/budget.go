package vec

import (
	"errors"
	"math"

	"github.com/apache/arrow-go/v18/arrow/memory"
)

// Budget is the memory that a query may hold. It is safe for concurrent use.
type Budget interface {
	// Hold notes that a function holds so many bytes more, or fewer, and its new sum. An error means that it may not: then it
	// holds as much as before.
	Hold(function string, more, all int64) error
}

// Limited is an allocator that knows of a budget. It may be shared.
type Limited struct {
	memory.Allocator
	Budget Budget
	// Function is the one that asks, for errors.
	Function string
}

// WithFunction is mem as a function has it that is named in errors.
func WithFunction(mem memory.Allocator, function string) memory.Allocator {
	if m, ok := mem.(*Limited); ok {
		return &Limited{Allocator: m.Allocator, Budget: m.Budget, Function: function}
	}
	return mem
}

// MeteredAllocator is the allocator of one evaluator. Functions take memory from it as from any other, but a function that makes more data than it was given asks
// first. The memory asked for counts until the purse is emptied: the rows have passed to other operators by then. One goroutine uses it at a time.
type MeteredAllocator struct {
	memory.Allocator
	// Function is the one that asks, for errors.
	Function string

	budget Budget // nil: there is none
	made   int64
	held   int64 // of the budget
	err    error
}

// UnmeteredBytes is how many bytes a purse gives without asking the budget: enough for most batches. Tests set it to -1, so that a budget can refuse any request.
var UnmeteredBytes int64 = 1 << 20

// minRequest is the least that a purse asks for.
const minRequest = 256 << 10

// NewMeteredAllocator is a purse that asks the budget behind mem, if there is one.
func NewMeteredAllocator(mem memory.Allocator, function string) *MeteredAllocator {
	switch m := mem.(type) {
	case *MeteredAllocator:
		return &MeteredAllocator{Allocator: m.Allocator, Function: m.Function, budget: m.budget} // it works for that function
	case *Limited:
		return &MeteredAllocator{Allocator: m.Allocator, Function: function, budget: m.Budget}
	}
	return &MeteredAllocator{Allocator: mem, Function: function}
}

var errTooLong = errors.New("the text would be longer than 2 GB, the most that one value has")

// Request asks for so many bytes more. After an error every call fails until the purse is emptied.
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

// Requested returns the memory asked for since the purse was emptied. Without a budget it is not counted.
func (p *MeteredAllocator) Requested() int64 { return p.made }

// KeepOnly tells that of what was asked for only so much is still in use. The budget gets it back when the purse is emptied.
func (p *MeteredAllocator) KeepOnly(made int64) { p.made = min(p.made, made) }

// Err is why the purse has no more.
func (p *MeteredAllocator) Err() error { return p.err }

// ReturnAll gives everything back.
func (p *MeteredAllocator) ReturnAll() {
	if p.held > 0 {
		_ = p.budget.Hold(p.Function, -p.held, 0) // less is always allowed
	}
	p.made, p.held, p.err = 0, 0, nil
}

// ReserveMemory holds part of mem's budget while a large result is built. Other tasks see the
// reservation, so they cannot all pass the same check and then allocate together. release must follow,
// and does nothing after an error. The operator that keeps the result then charges it to its account.
// If mem has no budget, ReserveMemory always succeeds.
func ReserveMemory(mem memory.Allocator, bytes int64) (release func(), err error) {
	switch m := mem.(type) {
	case *MeteredAllocator:
		return releaseNothing, m.Request(bytes) // held until ReturnAll
	case *Limited:
		if bytes <= UnmeteredBytes {
			break
		}
		if err := m.Budget.Hold(m.Function, bytes, bytes); err != nil || bytes == 0 { // 0 gets here in tests
			return releaseNothing, err
		}
		return func() { _ = m.Budget.Hold(m.Function, -bytes, 0) }, nil // giving back never fails
	}
	return releaseNothing, nil
}

// reserveGrowth is ReserveMemory for the difference between the sizes of a result and its input, which may be negative.
func reserveGrowth(mem memory.Allocator, bytes int64) (release func(), err error) {
	if bytes <= 0 {
		return releaseNothing, nil
	}
	return ReserveMemory(mem, bytes)
}

func releaseNothing() {}

// RequestMemory is ReserveMemory for expressions, whose MeteredAllocator holds the bytes until ReturnAll. With a shared
// allocator it only checks that there is room, which suits code that asks again as it grows.
func RequestMemory(mem memory.Allocator, bytes int64) error {
	release, err := ReserveMemory(mem, bytes)
	release()
	return err
}

// RequestText is RequestMemory for a text of that length, if it is longer than a column can hold. Then there is an error in any case: about the memory, or the length.
func RequestText(mem memory.Allocator, length int) error {
	if length <= math.MaxInt32 {
		return nil
	}
	if err := RequestMemory(mem, int64(length)); err != nil {
		return err
	}
	return errTooLong
}
