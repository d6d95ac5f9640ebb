package logical

import (
	"fmt"
	"strings"
)

// A SortKey is a column and its sort order.
type SortKey struct {
	Column     Column
	Desc       bool
	NullsFirst bool
}

// Sort is a stable sort of its input.
type Sort struct {
	Input Node
	Keys  []SortKey
}

// Columns implements Node.
func (n *Sort) Columns() []Column { return n.Input.Columns() }

// Inputs implements Node.
func (n *Sort) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Sort) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

// Reads implements PassThrough.
func (n *Sort) Reads() []Column { return keyColumns(n.Keys) }

func (n *Sort) describe() string { return "sort " + keyList(n.Keys) }

// TopK sorts its input, skips Offset rows and outputs the next Count.
type TopK struct {
	Input         Node
	Keys          []SortKey
	Count, Offset int64
}

// Columns implements Node.
func (n *TopK) Columns() []Column { return n.Input.Columns() }

// Inputs implements Node.
func (n *TopK) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *TopK) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

// Reads implements PassThrough.
func (n *TopK) Reads() []Column { return keyColumns(n.Keys) }

func (n *TopK) describe() string {
	return fmt.Sprintf("top %d%s by %s", n.Count, offsetText(n.Offset), keyList(n.Keys))
}

func keyColumns(keys []SortKey) []Column {
	out := make([]Column, len(keys))
	for i, k := range keys {
		out[i] = k.Column
	}
	return out
}

func keyList(keys []SortKey) string {
	list := make([]string, len(keys))
	for i, k := range keys {
		list[i] = k.Column.Name
		if k.Desc {
			list[i] += " DESC"
		}
		if k.NullsFirst {
			list[i] += " NULLS FIRST"
		}
	}
	return strings.Join(list, ", ")
}
