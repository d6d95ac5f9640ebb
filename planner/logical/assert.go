package logical

import (
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/internal/errkind"
)

// Assert fails the query if Cond is not true for some row. The error shows the columns Cols of the
// failing rows, labeled with Names.
type Assert struct {
	Input   Node
	Cond    expr.Expr
	Message string
	Cols    []Column
	Names   []string
	// Kind is set if the assertion enforces a constraint. The error then has this kind and does not
	// mention ASSERT.
	Kind errkind.Kind
}

// Columns implements Node.
func (n *Assert) Columns() []Column { return n.Input.Columns() }

// Inputs implements Node.
func (n *Assert) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Assert) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

// Reads implements PassThrough.
func (n *Assert) Reads() []Column { return n.Cols }

func (n *Assert) mapExprs(f func(expr.Expr) expr.Expr) Node {
	c := *n
	c.Cond = f(n.Cond)
	return &c
}

func (n *Assert) describe() string { return "assert " + expr.String(n.Cond) }
