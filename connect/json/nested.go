package json

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/expr/types"
)

// Column implements scan.NestedWalker.
func (w *walker) Column(at int, alloc memory.Allocator) column.Converter {
	n := w.columns[at]
	n.nested = column.NewNested(alloc, n.field.Type, n.details, at)
	n.parts(n.nested.Tree, n.field.Name, n.stored, n.details.Guessed)
	w.nested = append(w.nested, n)
	n.nested.Again = func(s column.Span) bool {
		start, end := s.Bounds()
		w.marks.markValue(start, end)
		w.end, w.odd = end, 0
		budget := w.lists
		w.lists = listBudget{} // the value was counted when it was first read
		defer func() { w.lists = budget }()
		return w.addNested(n, start) >= 0 && w.odd == 0
	}
	return n.nested
}

// parts creates the nodes for the fields or elements of node n. The argument named stored is the
// type of the value in the file, as far as it is known. Unknown keys are rejected only if all of a
// struct's fields are read.
func (n *valueNode) parts(t *column.Tree, path string, stored types.Type, refuseUnknownKeys bool) {
	n.kind, n.tree = t.Type.Kind, t
	switch n.kind { //nolint:exhaustive // other kinds have no children
	case types.List:
		n.elements, n.elementBytes = &valueNode{}, int64(t.Type.Elem.ValuesPerRow())*bytesPerValue
		n.elements.parts(t.Parts[0], path, *stored.Elem, refuseUnknownKeys)
	case types.Struct:
		n.object = newObject(path+".", refuseUnknownKeys && len(t.Type.Fields) == len(stored.Fields))
		for i, f := range t.Type.Fields {
			at := i
			if stored.Fields[at].Name != f.Name { // only some fields are read
				at = slices.IndexFunc(stored.Fields, func(s types.Field) bool { return s.Name == f.Name })
			}
			field := &valueNode{}
			field.parts(t.Parts[i], path+"."+f.Name, stored.Fields[at].Type, refuseUnknownKeys)
			n.object.addNode(f.Name, field)
		}
	}
}
