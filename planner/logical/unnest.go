package logical

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
)

// Unnest yields a row for each element of List, a LIST, of each row: its
// columns, then the element. A row whose list is empty or NULL yields none.
type Unnest struct {
	Input   Node
	List    expr.Expr
	Element Column
	Out     []Column // of the input's, those that it yields; nil: all
}

// KeptColumns are the columns of the input that it yields.
func (n *Unnest) KeptColumns() []Column {
	if n.Out != nil {
		return slices.Clone(n.Out)
	}
	return slices.Clone(n.Input.Columns())
}

// Columns implements Node.
func (n *Unnest) Columns() []Column { return append(n.KeptColumns(), n.Element) }

// Inputs implements Node.
func (n *Unnest) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Unnest) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

func (n *Unnest) mapExprs(f func(expr.Expr) expr.Expr) Node {
	c := *n
	c.List = f(n.List)
	return &c
}

func (n *Unnest) describe() string { return "unnest " + withAlias(expr.String(n.List), n.Element.Name) }
