package logical

import (
	"strings"

	"github.com/rainsql/rainsql/expr"
)

// An Item is an output column and its expression. An item that only passes a column through keeps
// that column's ID.
type Item struct {
	Column
	Expr expr.Expr
}

// IsPassThrough reports whether the item outputs an input column unchanged.
func (i Item) IsPassThrough() bool {
	c, ok := i.Expr.(*expr.Column)
	return ok && c.ID == i.ID
}

// Project outputs exactly the columns in Items.
type Project struct {
	Input Node
	Items []Item
}

// Columns implements Node.
func (n *Project) Columns() []Column { return itemColumns(n.Items) }

// Inputs implements Node.
func (n *Project) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Project) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

func (n *Project) mapExprs(f func(expr.Expr) expr.Expr) Node {
	return &Project{Input: n.Input, Items: mapItems(n.Items, f)}
}

func (n *Project) describe() string { return "project " + itemList(n.Items) }

func itemColumns(items []Item) []Column {
	out := make([]Column, len(items))
	for i, it := range items {
		out[i] = it.Column
	}
	return out
}

func mapItems(items []Item, f func(expr.Expr) expr.Expr) []Item {
	out := make([]Item, len(items))
	for i, it := range items {
		out[i] = Item{Column: it.Column, Expr: f(it.Expr)}
	}
	return out
}

func itemList(items []Item) string {
	list := make([]string, len(items))
	for i, it := range items {
		list[i] = withAlias(expr.String(it.Expr), it.Name)
	}
	return strings.Join(list, ", ")
}
