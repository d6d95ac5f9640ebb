package logical

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
)

// Unnest outputs one row per element of List for each input row. Its columns are the input columns
// followed by Element. An empty or NULL list produces no rows.
type Unnest struct {
	Input   Node
	List    expr.Expr
	Element Column
	Out     []Column // input columns to output; nil means all
}

// KeptColumns returns the input columns that n outputs.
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
