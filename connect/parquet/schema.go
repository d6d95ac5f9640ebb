package parquet

import (
	"fmt"

	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/expr/types"
)

// Limits for a schema. maxColumnDepth matches the nesting limit for types in queries.
const (
	maxSchemaDepth = 1000 // a deeper schema makes the whole file unreadable
	maxColumnDepth = 100  // deeper nesting makes only that column unreadable
)

// A node is a field of the schema, together with the information needed to read it.
type node struct {
	name        string
	typ         types.Type
	unsupported string // why the field is unsupported; empty if it is supported
	def         uint8  // minimum definition level at which the field is not NULL
	elemDef     uint8  // for a LIST, the minimum definition level at which it has an element
	rep         uint8  // for a LIST, the repetition level of elements after the first
	isList      bool
	children    []*node // the element of a LIST or the fields of a STRUCT; empty for a leaf
	leaf        *leaf
}

// A leaf is a field that stores values. It has one column chunk in each row group.
type leaf struct {
	index          int // index among all leaves
	elem           meta.Element
	maxDef, maxRep uint8
	slotDef        uint8 // minimum definition level at which the leaf has a slot, which holds a value or a NULL
	nested         bool  // set if the leaf is inside a LIST or STRUCT
	leafReading
}

// schemaReader reads the elements of a schema, which are in preorder.
type schemaReader struct {
	elems  []meta.Element
	next   int
	leaves []*leaf
}

// newTree returns the top-level columns and all the leaves of a schema.
func newTree(elems []meta.Element) ([]*node, []*leaf, error) {
	t := &schemaReader{elems: elems, next: 1}
	root := elems[0]
	if root.IsLeaf {
		return nil, nil, fmt.Errorf("the schema root is not a group")
	}
	cols := make([]*node, 0, min(int(root.Children), len(elems)))
	for range root.Children {
		n, err := t.field(parentLevels{})
		if err != nil {
			return nil, nil, err
		}
		cols = append(cols, n)
	}
	if t.next != len(elems) {
		return nil, nil, fmt.Errorf("the schema has %d extra fields", len(elems)-t.next)
	}
	return cols, t.leaves, nil
}

// parentLevels holds the repetition and definition levels accumulated from the ancestors of a
// field.
type parentLevels struct {
	def, rep, slotDef int
	depth             int
}

func (t *schemaReader) nextElement() (meta.Element, error) {
	if t.next >= len(t.elems) {
		return meta.Element{}, fmt.Errorf("the schema is truncated")
	}
	t.next++
	return t.elems[t.next-1], nil
}

// field reads a field. A repeated field becomes a LIST.
func (t *schemaReader) field(at parentLevels) (*node, error) {
	e, err := t.nextElement()
	if err != nil {
		return nil, err
	}
	if e.Repetition != meta.Repeated {
		return t.value(e, at)
	}
	// A repeated field is a list even without a LIST annotation.
	list, in := newList(e.Name, at)
	elem, err := t.value(asRequired(e), in)
	if err != nil {
		return nil, err
	}
	list.setElement(elem)
	return list, nil
}

func asRequired(e meta.Element) meta.Element {
	e.Repetition = meta.Required
	return e
}

// newList returns a non-nullable LIST at the given levels, and the levels of its elements.
func newList(name string, at parentLevels) (*node, parentLevels) {
	n := &node{
		name: name, isList: true, def: clampLevel(at.def), elemDef: clampLevel(at.def + 1), rep: clampLevel(at.rep + 1),
	}
	return n, parentLevels{def: at.def + 1, rep: at.rep + 1, slotDef: at.def + 1, depth: at.depth + 1}
}

// clampLevel limits a level to eight bits. Columns that are this deep are rejected anyway.
func clampLevel(n int) uint8 { return uint8(min(n, 255)) }

func (n *node) setElement(elem *node) {
	n.children, n.typ, n.unsupported = []*node{elem}, types.ListOf(elem.typ), elem.unsupported
}

// value reads a required or optional field.
func (t *schemaReader) value(e meta.Element, at parentLevels) (*node, error) {
	if at.depth > maxSchemaDepth {
		return nil, fmt.Errorf("the schema is nested more than %d levels deep", maxSchemaDepth)
	}
	if e.Repetition == meta.Optional {
		at.def++
	}
	var n *node
	var err error
	switch {
	case e.IsLeaf:
		n = t.newLeaf(e, at)
	case e.Logical == meta.List || e.Logical == meta.Map:
		n, err = t.list(e, at)
	default:
		n, err = t.group(e, at)
	}
	if err == nil && at.depth > maxColumnDepth {
		n.unsupported = fmt.Sprintf("the type is nested more than %d levels deep", maxColumnDepth)
	}
	return n, err
}

func (t *schemaReader) newLeaf(e meta.Element, at parentLevels) *node {
	l := &leaf{
		index: len(t.leaves), elem: e, maxDef: clampLevel(at.def), maxRep: clampLevel(at.rep),
		slotDef: clampLevel(at.slotDef), nested: at.depth > 0,
	}
	t.leaves = append(t.leaves, l)
	n := &node{name: e.Name, def: l.maxDef, leaf: l}
	r, err := readingOf(e)
	if err != nil {
		n.typ, n.unsupported = types.BYTES, err.Error()
		return n
	}
	l.leafReading = r
	n.typ = r.typ
	return n
}

func (t *schemaReader) group(e meta.Element, at parentLevels) (*node, error) {
	n := &node{name: e.Name, def: clampLevel(at.def)}
	in := at
	in.depth++
	var fields []types.Field
	for range e.Children {
		c, err := t.field(in)
		if err != nil {
			return nil, err
		}
		n.children = append(n.children, c)
		fields = append(fields, types.Field{Name: c.name, Type: c.typ})
		if c.unsupported != "" && n.unsupported == "" {
			n.unsupported = "field " + c.name + ": " + c.unsupported
		}
	}
	n.typ = types.StructOf(fields...)
	if len(n.children) == 0 {
		n.typ, n.unsupported = types.BYTES, "structs without fields are not supported"
	}
	return n, nil
}

// list reads a group that is annotated as LIST or MAP. The group has a single repeated field, which
// is either the element itself or a wrapper around the element.
func (t *schemaReader) list(e meta.Element, at parentLevels) (*node, error) {
	if e.Children != 1 || t.next >= len(t.elems) || t.elems[t.next].Repetition != meta.Repeated {
		return t.group(e, at)
	}
	rep, err := t.nextElement()
	if err != nil {
		return nil, err
	}
	n, in := newList(e.Name, at)
	var elem *node
	if e.Logical == meta.List && t.isListWrapper(rep, e) {
		elem, err = t.field(in)
	} else {
		elem, err = t.value(asRequired(rep), in)
	}
	if err != nil {
		return nil, err
	}
	if e.Logical == meta.Map && len(elem.typ.Fields) == 2 && elem.leaf == nil && !elem.isList {
		elem.typ.Fields[0].Name, elem.typ.Fields[1].Name = "key", "value"
	}
	n.setElement(elem)
	return n, nil
}

// isListWrapper reports whether the repeated group of a LIST only wraps the element. This is the
// standard layout, which all writers except old ones use.
func (t *schemaReader) isListWrapper(rep, list meta.Element) bool {
	if rep.IsLeaf || rep.Children != 1 || t.next >= len(t.elems) {
		return false
	}
	return rep.Name != "array" && rep.Name != list.Name+"_tuple" && t.elems[t.next].Repetition != meta.Repeated
}
