package logical

import "github.com/rainsql/rainsql/expr"

// Filter keeps the rows for which Cond is true.
type Filter struct {
	Input Node
	Cond  expr.Expr
}

// Columns implements Node.
func (n *Filter) Columns() []Column { return n.Input.Columns() }

// Inputs implements Node.
func (n *Filter) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Filter) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

// Reads implements PassThrough.
func (n *Filter) Reads() []Column { return nil }

func (n *Filter) mapExprs(f func(expr.Expr) expr.Expr) Node {
	return &Filter{Input: n.Input, Cond: f(n.Cond)}
}

func (n *Filter) describe() string { return "filter " + expr.String(n.Cond) }
