package column

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
)

// Nested converts a LIST or STRUCT column. The format's parser records the values in the Tree while
// it locates the rows of a block. Each value is therefore traversed only once, and its leaves are
// converted in bulk. The spans of the rows give only the positions of the values.
type Nested struct {
	*Tree
	Fresh bool // set if the tree already holds the rows of the next block to convert
	Odd   bool // set if some rows of that block do not match the tree's types

	// The Again function re-adds the value of a span to the tree, which is needed after rows have
	// been discarded. It returns false if the value does not match the type.
	Again func(s Span) (ok bool)
}

// NewNested returns a column of a nested type.
func NewNested(alloc memory.Allocator, t types.Type, details ColumnDetails, ordinal int) *Nested {
	return &Nested{Tree: newTree(alloc, t, details, &ordinal)}
}

// Reserve implements Converter.
func (n *Nested) Reserve(rows int) { n.reserve(rows) }

// Convert implements Converter. If the block has an invalid value, Convert retries row by row to
// find it.
func (n *Nested) Convert(t *ChunkText, spans []Span, at int) int {
	if n.Fresh && !n.Odd && n.Len == len(spans) {
		n.Fresh = false
		if n.convert(t) {
			return -1
		}
		n.rewind(at)
	}
	n.Fresh = false
	for i, s := range spans {
		n.Cut(0)
		ok := true
		if s.Kind() == Null {
			n.AddNull()
		} else {
			ok = n.Again(s)
		}
		if !ok || !n.convert(t) {
			n.Cut(0)
			n.rewind(at + i)
			return i
		}
	}
	return -1
}

// Rewind implements Converter.
func (n *Nested) Rewind(at int) { n.rewind(min(at, n.rows)) }

// Finish implements Converter.
func (n *Nested) Finish(t *ChunkText, _ int) arrow.Array { return n.finish(t) }

// Release implements Converter.
func (n *Nested) Release() { n.release() }
