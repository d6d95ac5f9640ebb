package scan

import (
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/expr/vec"
)

// A Chunk is a portion of a file to scan for rows.
type Chunk struct {
	Data    []byte // followed by column.Padding zero bytes within its capacity
	Mid     bool   // the chunk may start in the middle of another reader's row
	InQuote bool   // the chunk starts inside quotes
	Last    bool   // the chunk ends the file, so its last row needs no newline
}

// A ChunkSummary holds the properties of a chunk as a whole.
type ChunkSummary struct {
	Start   int  // start of the first row; -1 if no row starts in the chunk
	High    bool // the chunk contains non-ASCII bytes
	InQuote bool // the chunk ends inside quotes
}

// A Walker locates rows and their fields in a chunk. It is the format-specific part of a reader,
// and is not safe for concurrent use.
type Walker interface {
	// Begin starts processing a chunk, which stays valid until the next call to Begin or Close.
	Begin(c Chunk) ChunkSummary
	// Rows locates up to max complete rows that start before the limit offset. The result named
	// more is false when the chunk has no more rows. If the error is a *Fault, the preceding rows
	// are valid.
	Rows(out *column.Spans, max, limit int) (more bool, err error)
	// Count counts the complete rows that start before the limit offset. Malformed rows that were
	// skipped or padded are counted in the fields of the out argument.
	Count(out *column.Spans, limit int) (rows int, err error)
	// At returns the start of the first row not yet returned.
	At() int
	// Close releases scratch memory. It is idempotent.
	Close()
}

// A NestedWalker is a Walker that supports LIST and STRUCT columns.
type NestedWalker interface {
	// Column returns the converter for the column at the given index.
	Column(at int, alloc memory.Allocator) column.Converter
}

// RowTexts is implemented by a Walker whose rows are not simply the lines of the chunk.
type RowTexts interface {
	// RowText returns the source text of the rejected row that starts at the given offset of the
	// current block. It may rewrite the reason for the rejection.
	RowText(start int, reason *connect.Error) []byte
}

// A Fault is an error at an offset in a chunk. The reader adds the file name and line number.
type Fault struct {
	At  int
	Err connect.Error
}

// Error returns the message without the location.
func (f *Fault) Error() string { return f.Err.Error() }

// A MeteredWalker is a Walker whose rows can use far more memory than their text.
type MeteredWalker interface {
	// SetBudget is called before the first chunk. Memory requested from the allocator stays charged
	// to the query until the next chunk is read.
	SetBudget(mem *vec.MeteredAllocator)
}
