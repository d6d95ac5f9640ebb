package scan

import (
	"sync"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/vec"
)

const (
	usualCompressionRatio = 32
	freeExpansionBytes    = 16 << 20
)

// An Expansion charges decompressed data to the query's memory budget when the data is
// disproportionately large for the file. A reader is charged only for data that exceeds both the
// usualCompressionRatio and the freeExpansionBytes limits. Ordinary files are therefore never
// rejected, no matter how small the budget is. It is safe for concurrent use.
type Expansion struct {
	mu      sync.Mutex
	budget  *vec.MeteredAllocator
	bytes   int64
	retired int64 // the part of the total, in bytes, that DropRetired will free
}

// NewExpansion returns an Expansion for one reader of a file. The caller must call Release.
func NewExpansion(mem memory.Allocator) *Expansion {
	return &Expansion{budget: vec.NewMeteredAllocator(mem, "decompressed data")}
}

// Add accounts for a buffer that is about to be decompressed. It returns the byte count to pass to
// Retire later.
func (e *Expansion) Add(compressed, decompressed int64) (counted int64, err error) {
	if counted = decompressed - compressed*usualCompressionRatio; counted <= 0 {
		return 0, nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.bytes += counted
	return counted, e.request()
}

// Retire marks bytes as no longer in use, except possibly by the current batch.
func (e *Expansion) Retire(counted int64) {
	if counted > 0 {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.retired += counted
	}
}

// DropRetired returns the retired bytes to the budget. It is called between batches.
func (e *Expansion) DropRetired() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.retired == 0 {
		return nil
	}
	e.bytes, e.retired = e.bytes-e.retired, 0
	e.budget.ReturnAll()
	return e.request()
}

// Release returns all bytes to the budget.
func (e *Expansion) Release() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.bytes, e.retired = 0, 0
	e.budget.ReturnAll()
}

func (e *Expansion) request() error {
	if more := e.bytes - freeExpansionBytes - e.budget.Requested(); more > 0 {
		if err := e.budget.Request(more); err != nil {
			// Wrap the error, so that the file is not reported as damaged.
			return &connect.Error{Msg: err.Error(), Err: err}
		}
	}
	return nil
}
