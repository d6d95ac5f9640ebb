package json

import (
	"slices"

	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/expr/types"
)

// valueNode is what becomes of the values in one place of a row.
type valueNode struct {
	kind   types.Kind    // of what is made of them; Struct or List: by their parts
	more   *valueNode    // which gets the same values
	object *wantedObject // of a Struct, or of one whose fields are columns of their own

	// of a column
	slot    int
	fields  []*valueNode // the columns of a struct that is none itself; nil: it is one
	field   types.Field
	how     column.ColumnDetails
	stored  types.Type // what the file has, of which this may be a part
	written bool       // null is a value
	nested  *column.Nested
	row     int // the last one that had a value here
	stray   int // where that is no object though fields of it are wanted

	// of a part of a nested column, and of its top
	tree         *column.Tree
	elements     *valueNode
	elementBytes int64 // estimated memory of one list element
	odd          int   // parts of the last value that are of another type
}

// readValue gives the value at p to columns, and returns where it ends; -1 if it is not JSON.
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

// readFields looks for columns among the fields of the value at p.
func (w *walker) readFields(n *valueNode, p int) (end int) {
	if n.row == w.row { // the last of equal keys wins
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

// clearColumns forgets what the row at hand has for columns.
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

// replaceNested is note for a value that takes the place of an earlier one, if there are more than so many: the last of equal keys wins.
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

// addNested adds the value at p to a part of a nested column, and returns where it ends; -1 if it is not JSON.
func (w *walker) addNested(n *valueNode, p int) (end int) {
	switch c := w.padded[p]; n.kind { //nolint:exhaustive // the others are texts to the walker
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

// readList notes the elements of an array, from behind its opening bracket, and returns where it ends; -1 if it is not JSON.
func (w *walker) readList(n *valueNode, p int) int {
	data := w.padded
	if p = w.skipBlanks(p); data[p] == ']' && p < w.end {
		return p + 1
	}
	for p < w.end && w.lists.add(n.elementBytes) {
		if p = w.addNested(n.elements, p); p < 0 {
			return -1
		}
		p = w.skipBlanks(p)
		switch {
		case p >= w.end:
			return -1
		case data[p] == ']':
			return p + 1
		case data[p] != ',':
			return -1
		}
		p = w.skipBlanks(p + 1)
	}
	return -1
}
