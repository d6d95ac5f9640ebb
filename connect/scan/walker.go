package scan

import (
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/expr/vec"
)

// Chunk is a piece of a file to find rows in.
type Chunk struct {
	Data    []byte // column.Padding more bytes, all zero, follow it in its capacity
	Mid     bool   // the first byte may lie within a row, whose reader is another
	InQuote bool   // and within quotes
	Last    bool   // the file ends with it, so its last row needs no newline
}

// ChunkSummary is a walker's finding about a chunk as a whole.
type ChunkSummary struct {
	Start   int  // where the first row begins; -1 if none does
	High    bool // there are bytes beyond ASCII
	InQuote bool // the chunk ends inside quotes
}

// Walker finds rows and their fields in a chunk: a format's half of a reader.
// It is used by one goroutine at a time.
type Walker interface {
	// Begin starts on a chunk, which stays valid until the next Begin or Close.
	Begin(c Chunk) ChunkSummary
	// Rows locates up to max whole rows that begin before limit. more is false
	// when the chunk has no further one. On a *Fault the rows before it are valid.
	Rows(out *column.Spans, max, limit int) (more bool, err error)
	// Count passes over all whole rows that begin before limit. Rows left out
	// or padded because of their shape are added to out.
	Count(out *column.Spans, limit int) (rows int, err error)
	// At is where the next row begins: the first that was not given out.
	At() int
	// Close gives scratch memory back. Idempotent.
	Close()
}

// NestedWalker is a Walker with columns of LIST and STRUCT.
type NestedWalker interface {
	// Column returns what makes the column of that position.
	Column(at int, alloc memory.Allocator) column.Converter
}

// Fault is an error at a place in a chunk; the reader adds file and line.
type Fault struct {
	At  int
	Err connect.Error
}

// Error returns the fault's text without its place.
func (f *Fault) Error() string { return f.Err.Error() }

// MeteredWalker is a Walker whose rows can take far more memory than their text.
type MeteredWalker interface {
	// SetBudget is called before the first chunk. Requests count until the next chunk is read.
	SetBudget(mem *vec.MeteredAllocator)
}
