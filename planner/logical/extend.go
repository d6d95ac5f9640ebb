package logical

import "github.com/rainsql/rainsql/expr"

// Extend outputs all input columns followed by Items, which are all computed columns. Unlike
// Project, it does not list the input columns, so a chain of steps that each add a column takes
// linear space. Column pruning replaces it with a Project of the columns that are used.
type Extend struct {
	Input Node
	Items []Item
}

// Columns implements Node.
func (n *Extend) Columns() []Column { return appendColumnsOf(nil, n) }

// Inputs implements Node.
func (n *Extend) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Extend) With(in []Node) Node { return &Extend{Input: in[0], Items: n.Items} }

// Project returns the equivalent projection.
func (n *Extend) Project() *Project {
	passed := n.Input.Columns()
	items := make([]Item, len(passed), len(passed)+len(n.Items))
	for i, c := range passed {
		items[i] = Item{Column: c, Expr: c.Ref()}
	}
	return &Project{Input: n.Input, Items: append(items, n.Items...)}
}

// appendColumnsOf appends the columns of n to out. It fills one slice for a whole chain of joins
// and Extends instead of copying at each level.
func appendColumnsOf(out []Column, n Node) []Column {
	switch n := n.(type) {
	case *Extend:
		out = appendColumnsOf(out, n.Input)
		for i := range n.Items {
			out = append(out, n.Items[i].Column)
		}
		return out
	case *Join:
		if n.Out != nil {
			break
		}
		out = appendColumnsOf(out, n.Left)
		switch {
		case n.Kind.Pairs():
			return appendColumnsOf(out, n.Right)
		case n.Mark != nil:
			return append(out, *n.Mark)
		}
		return out
	}
	return append(out, n.Columns()...)
}

func (n *Extend) mapExprs(f func(expr.Expr) expr.Expr) Node {
	return &Extend{Input: n.Input, Items: mapItems(n.Items, f)}
}

func (n *Extend) describe() string { return "extend " + itemList(n.Items) }
