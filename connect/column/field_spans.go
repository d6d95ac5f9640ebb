// Package column builds Arrow columns from text that a format has already split into fields. It
// handles types and is independent of formats: a CSV field, a JSON token and a line are all
// represented as a Span of the chunk that they were read into.
package column

import (
	"sync"

	"github.com/rainsql/rainsql/connect"
)

// Kind specifies how the text of a Span encodes its value.
type Kind uint32

// The kinds of span. Plain must be zero.
const (
	Plain   Kind = 0       // the bytes are the value
	Quoted  Kind = 1 << 30 // the bytes are the value; the field was quoted, so an empty value is not NULL
	Escaped Kind = 2 << 30 // quoted, with escapes that the format must decode
	Null    Kind = 3 << 30 // no value

	kindMask = Null
)

// MaxChunk is the number of bytes that a Span can address.
const MaxChunk = 1 << 30

// A Span identifies a field by its start and end offsets in a chunk and its Kind.
type Span struct{ start, end uint32 }

// NewSpan returns the span of data[start:end].
func NewSpan(start, end int, kind Kind) Span {
	return Span{uint32(start), uint32(end) | uint32(kind)}
}

// Missing is the span of a NULL value.
var Missing = Span{0, uint32(Null)}

// Kind returns the span's kind.
func (s Span) Kind() Kind { return Kind(s.end) & kindMask }

// Bounds returns the start and end offsets of the field, excluding quotes.
func (s Span) Bounds() (start, end int) { return int(s.start), int(s.end &^ uint32(kindMask)) }

// Bytes returns the raw bytes of the field in data, excluding quotes.
func (s Span) Bytes(data []byte) []byte { return data[s.start : s.end&^uint32(kindMask)] }

// Spans holds the fields that a format has located in a block of rows, organized by column.
type Spans struct {
	Rows    int
	Starts  []uint32 // offset of each row in the chunk
	Cols    [][]Span // one span per row for each requested column
	Skipped int64    // number of malformed rows that were skipped, in all blocks so far
	Nulled  int64    // number of malformed rows that were padded with NULLs, in all blocks so far

	// Reject is called with the start offset of each skipped row and the reason. It may be nil.
	Reject func(start int, reason connect.Error)

	all *[]Span // backing array of Cols
}

// BlockRows is the number of rows in a block of Spans. It is small enough that the spans of about
// 20 columns stay in the CPU cache from when the fields are located until they are converted.
const BlockRows = 512

// spanPad is the padding between the spans of adjacent columns. Without it, the stride would be a
// power of two, and the columns would compete for the same cache lines.
const spanPad = 24

// spansPool recycles the backing arrays of Spans between readers.
var spansPool = sync.Pool{New: func() any { return new([]Span) }}

// NewSpans allocates a block with the given number of columns.
func NewSpans(cols int) *Spans { return NewShortSpans(cols, BlockRows) }

// NewShortSpans is like NewSpans, but allocates a block of fewer than BlockRows rows. Wide tables
// need such short blocks.
func NewShortSpans(cols, rows int) *Spans {
	s := &Spans{Starts: make([]uint32, BlockRows), Cols: make([][]Span, cols)}
	s.all = spansPool.Get().(*[]Span)
	if need := cols * (rows + spanPad); len(*s.all) < need {
		*s.all = make([]Span, need)
	}
	for i := range s.Cols {
		s.Cols[i] = (*s.all)[i*(rows+spanPad):][:rows]
	}
	return s
}

// Recycle returns the backing array to the pool. The spans must not be used afterward.
func (s *Spans) Recycle() {
	spansPool.Put(s.all)
	s.all, s.Cols = nil, nil
}

// drop removes the marked rows from the block.
func (s *Spans) drop(marked []bool) {
	keep := 0
	for i := range s.Rows {
		if marked[i] {
			continue
		}
		s.Starts[keep] = s.Starts[i]
		for _, col := range s.Cols {
			col[keep] = col[i]
		}
		keep++
	}
	s.Rows = keep
}
