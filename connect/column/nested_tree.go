package column

import (
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
)

// A Tree is a column of lists or structs, or a child of such a column. A child holds the list
// elements or one struct field. A format's parser records the values of a block of rows in the
// tree, node by node.
type Tree struct {
	Type  types.Type
	Parts []*Tree // the fields of a STRUCT, or the element of a LIST

	// The following fields hold the state of the current block.
	Len   int     // number of values
	Spans []Span  // the values, for a leaf node
	ends  []int32 // cumulative element count at the end of each list
	nulls []int32 // indexes of the NULL lists or structs

	// The following fields hold the state of the batch so far.
	alloc     memory.Allocator
	leaf      Converter
	capacity  int // number of values reserved in the leaf converter
	rows      int
	allEnds   []int32
	nullsSeen []int32
}

// newTree returns the tree for a type. It increments the ordinal counter for each leaf.
func newTree(alloc memory.Allocator, t types.Type, details ColumnDetails, ordinal *int) *Tree {
	tree := &Tree{Type: t, alloc: alloc}
	switch t.Kind { //nolint:exhaustive // other kinds have no children
	case types.List:
		tree.Parts = []*Tree{newTree(alloc, *t.Elem, details, ordinal)}
	case types.Struct:
		tree.Parts = make([]*Tree, len(t.Fields))
		for i, f := range t.Fields {
			tree.Parts[i] = newTree(alloc, f.Type, details, ordinal)
		}
	default:
		tree.leaf = newConverter(alloc, t, details, *ordinal)
		*ordinal++
	}
	return tree
}

// Add records a value that is neither a list nor a struct.
func (t *Tree) Add(s Span) {
	t.Spans = append(t.Spans, s)
	t.Len++
}

// AddStruct records a struct after its fields have been recorded. Missing fields become NULL.
func (t *Tree) AddStruct() {
	for _, p := range t.Parts {
		if p.Len == t.Len {
			p.AddNull()
		}
	}
	t.Len++
}

// AddList records a list after its elements have been recorded.
func (t *Tree) AddList() {
	t.ends = append(t.ends, int32(t.Parts[0].Len))
	t.Len++
}

// AddNull records a NULL.
func (t *Tree) AddNull() {
	switch t.Type.Kind { //nolint:exhaustive // other kinds have no children
	case types.List:
		t.nulls = append(t.nulls, int32(t.Len))
		t.AddList()
	case types.Struct:
		t.nulls = append(t.nulls, int32(t.Len))
		t.AddStruct()
	default:
		t.Add(Missing)
	}
}

// Cut discards the values of the current block starting at index n.
func (t *Tree) Cut(n int) {
	for len(t.nulls) > 0 && int(t.nulls[len(t.nulls)-1]) >= n {
		t.nulls = t.nulls[:len(t.nulls)-1]
	}
	switch t.Type.Kind { //nolint:exhaustive // other kinds have no children
	case types.List:
		t.ends = t.ends[:n]
		elements := 0
		if n > 0 {
			elements = int(t.ends[n-1])
		}
		t.Parts[0].Cut(elements)
	case types.Struct:
		for _, p := range t.Parts {
			p.Cut(min(n, p.Len))
		}
	default:
		t.Spans = t.Spans[:n]
	}
	t.Len = n
}

// convert appends the current block to the batch and clears the block. It returns false if any
// value is invalid for its type, in which case the tree must be rewound.
func (t *Tree) convert(text *ChunkText) (ok bool) {
	ok = true
	switch {
	case t.leaf != nil:
		if need := t.rows + len(t.Spans); need > t.capacity {
			t.reserve(max(need, 2*t.capacity))
		}
		ok = t.leaf.Convert(text, t.Spans, t.rows) < 0
		t.Spans = t.Spans[:0]
	case t.Type.Kind == types.List:
		before := int32(t.Parts[0].rows)
		for _, end := range t.ends {
			t.allEnds = append(t.allEnds, before+end)
		}
		t.ends = t.ends[:0]
	}
	for _, at := range t.nulls {
		t.nullsSeen = append(t.nullsSeen, int32(t.rows)+at)
	}
	t.nulls = t.nulls[:0]
	t.rows += t.Len
	t.Len = 0
	for _, p := range t.Parts {
		ok = p.convert(text) && ok
	}
	return ok
}

// reserve grows the tree to hold n values.
func (t *Tree) reserve(n int) {
	if t.leaf != nil && n > t.capacity {
		t.capacity = n
		t.leaf.Reserve(n)
	}
	if t.Type.Kind == types.Struct {
		for _, p := range t.Parts {
			p.reserve(n)
		}
	}
}

// rewind discards the values of the batch starting at index n.
func (t *Tree) rewind(n int) {
	for len(t.nullsSeen) > 0 && int(t.nullsSeen[len(t.nullsSeen)-1]) >= n {
		t.nullsSeen = t.nullsSeen[:len(t.nullsSeen)-1]
	}
	t.rows = n
	switch t.Type.Kind { //nolint:exhaustive // other kinds have no children
	case types.List:
		t.allEnds = t.allEnds[:n]
		elements := 0
		if n > 0 {
			elements = int(t.allEnds[n-1])
		}
		t.Parts[0].rewind(elements)
	case types.Struct:
		for _, p := range t.Parts {
			p.rewind(n)
		}
	default:
		t.leaf.Rewind(n)
	}
}

// finish returns the column and resets the tree. The caller owns the column.
func (t *Tree) finish(text *ChunkText) arrow.Array {
	rows := t.rows
	t.rows, t.capacity = 0, 0
	if t.leaf != nil {
		return t.leaf.Finish(text, rows)
	}
	parts := make([]arrow.ArrayData, len(t.Parts))
	for i, p := range t.Parts {
		part := p.finish(text)
		defer part.Release()
		parts[i] = part.Data()
	}
	buffers := []*memory.Buffer{t.validity(rows)}
	if t.Type.Kind == types.List {
		buffers = append(buffers, t.offsets(rows))
	}
	data := array.NewData(t.Type.Arrow(), rows, buffers, parts, len(t.nullsSeen), 0)
	defer data.Release()
	for _, b := range buffers {
		if b != nil {
			b.Release()
		}
	}
	t.nullsSeen, t.allEnds = t.nullsSeen[:0], t.allEnds[:0]
	return array.MakeFromData(data)
}

// validity returns the validity bitmap, or nil if no row is NULL.
func (t *Tree) validity(rows int) *memory.Buffer {
	if len(t.nullsSeen) == 0 {
		return nil
	}
	bitmap := allocate(t.alloc, (rows+63)/64*8, 0)
	bits := bitmap.Bytes()
	for i := range bits {
		bits[i] = 0xff
	}
	for _, at := range t.nullsSeen {
		bits[at>>3] &^= 1 << (at & 7)
	}
	return bitmap
}

// offsets returns the Arrow offsets buffer of a list column.
func (t *Tree) offsets(rows int) *memory.Buffer {
	buf := allocate(t.alloc, 4*(rows+1), 0)
	offsets := unsafe.Slice((*int32)(unsafe.Pointer(unsafe.SliceData(buf.Bytes()))), rows+1)
	offsets[0] = 0
	copy(offsets[1:], t.allEnds)
	return buf
}

// release frees any buffers that the finish method has not returned.
func (t *Tree) release() {
	if t.leaf != nil {
		t.leaf.Release()
	}
	for _, p := range t.Parts {
		p.release()
	}
	t.Spans, t.ends, t.nulls, t.Len = t.Spans[:0], t.ends[:0], t.nulls[:0], 0
	t.allEnds, t.nullsSeen, t.rows, t.capacity = t.allEnds[:0], t.nullsSeen[:0], 0, 0
}
