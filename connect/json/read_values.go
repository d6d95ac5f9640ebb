package json

import (
	"slices"

	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/expr/types"
)

// A valueNode describes what to do with the values at one position in a row.
type valueNode struct {
	kind   types.Kind    // kind of the output; Struct and List are built from child nodes
	more   *valueNode    // next node that receives the same values
	object *wantedObject // keys of a Struct, or of an object whose fields are separate columns

	// The following fields apply only to a node that represents a column.
	slot    int
	fields  []*valueNode // columns nested in this object; nil if the node is itself a column
	field   types.Field
	details column.ColumnDetails
	stored  types.Type // the type in the file; the type that is read may be a subset of it
	written bool       // keep JSON null as a value
	nested  *column.Nested
	row     int // last row that had a value for this node
	stray   int // offset of a non-object value where an object was expected

	// The following fields apply to every node of a nested column, including its root.
	tree         *column.Tree
	elements     *valueNode
	elementBytes int64 // estimated memory of one list element
	odd          int   // number of type mismatches in the last value
}

// readValue assigns the value at p to its columns. It returns the end offset, or -1 if the syntax
// is invalid.
func (w *walker) readValue(n *valueNode, p int) (end int) {
	for ; n != nil; n = n.more {
		switch {
		case n.fields != nil:
			end = w.readFields(n, p)
		case n.nested != nil:
			if end = w.replaceNested(n, w.rows, p); end >= 0 {
				w.spans[n.slot] = column.NewSpan(p, end, column.Plain)
				if w.data[p] == 'n' {
					w.spans[n.slot] = column.Missing
				}
			}
		case n.kind == types.Json:
			w.spans[n.slot], end = w.jsonValue(p, n.written)
		default:
			w.spans[n.slot], end = w.textValue(p)
		}
		if end < 0 {
			return -1
		}
	}
	return end
}

// readFields extracts columns from the fields of the value at p.
func (w *walker) readFields(n *valueNode, p int) (end int) {
	if n.row == w.row { // for duplicate keys, the last one wins
		w.clearColumns([]*valueNode{n})
	}
	n.row = w.row
	switch w.padded[p] {
	case '{':
		return w.readObject(n.object, nil, p+1)
	case 'n':
	default:
		n.stray = p
		w.strays = append(w.strays, n)
	}
	return w.skipValue(p)
}

// clearColumns discards the current row's values for the given columns.
func (w *walker) clearColumns(list []*valueNode) {
	for _, n := range list {
		switch {
		case n.fields != nil:
			w.strays = slices.DeleteFunc(w.strays, func(s *valueNode) bool { return s == n })
			w.clearColumns(n.fields)
			continue
		case n.nested != nil && n.tree.Len > w.rows:
			n.tree.Cut(w.rows)
			w.odd -= n.odd
		}
		w.spans[n.slot] = column.Missing
	}
}

// replaceNested is like addNested, but first truncates the node to the given number of values. As a
// result, if a key occurs several times, its last value wins.
func (w *walker) replaceNested(n *valueNode, before, p int) (end int) {
	if n.tree.Len > before {
		n.tree.Cut(before)
		w.odd -= n.odd
	}
	odd := w.odd
	end = w.addNested(n, p)
	n.odd = w.odd - odd
	return end
}

// addNested adds the value at p to a node of a nested column. It returns the end offset, or -1 if
// the syntax is invalid.
func (w *walker) addNested(n *valueNode, p int) (end int) {
	switch c := w.padded[p]; n.kind { //nolint:exhaustive // the walker treats all other kinds as text
	case types.Struct:
		if c == '{' {
			if end = w.readObject(n.object, n.tree, p+1); end >= 0 {
				n.tree.AddStruct()
			}
			return end
		}
	case types.List:
		if c == '[' {
			if end = w.readList(n, p+1); end >= 0 {
				n.tree.AddList()
			}
			return end
		}
	case types.Json:
		var s column.Span
		s, end = w.jsonValue(p, false)
		n.tree.Add(s)
		return end
	default:
		var s column.Span
		s, end = w.textValue(p)
		n.tree.Add(s)
		return end
	}
	if w.padded[p] != 'n' {
		w.odd++
	}
	n.tree.AddNull()
	return w.skipValue(p)
}

// readList records the elements of an array, starting after its opening bracket. It returns the end
// offset, or -1 if the syntax is invalid.
func (w *walker) readList(n *valueNode, p int) int {
	data := w.padded
	if p = w.skipWhitespace(p); data[p] == ']' && p < w.end {
		return p + 1
	}
	for p < w.end && w.lists.add(n.elementBytes) {
		if p = w.addNested(n.elements, p); p < 0 {
			return -1
		}
		p = w.skipWhitespace(p)
		switch {
		case p >= w.end:
			return -1
		case data[p] == ']':
			return p + 1
		case data[p] != ',':
			return -1
		}
		p = w.skipWhitespace(p + 1)
	}
	return -1
}
