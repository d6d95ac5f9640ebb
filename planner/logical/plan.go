// Package logical defines the logical plan of a query as relational algebra. A plan specifies what
// to compute, with all names and types resolved, but not how or where.
//
// Each column has an ID that is unique within its plan and is preserved by nodes that pass the
// column through, so a rule can move a node without renumbering expressions. Nodes are plain data
// and are immutable once built; rules return new nodes.
package logical

import (
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// Column is a column of a plan.
type Column struct {
	ID   int
	Name string
	Type types.Type
}

// Ref returns an expression that reads the column.
func (c Column) Ref() *expr.Column { return &expr.Column{ID: c.ID, Name: c.Name, T: c.Type} }

// Node is a relational operator. Each node type is defined in one file with all its methods.
//
// A node that holds expressions must also implement mapExprs (see MapExprs), and any node may
// implement PassThrough. Only dag.Build needs to know about a new node type. Optimizer rules treat
// an unknown node as a barrier that reads all columns of its inputs and must be executed.
type Node interface {
	// Columns returns the node's columns, in order.
	Columns() []Column
	// Inputs returns the node's children.
	Inputs() []Node
	// With returns a copy of the node with new inputs. The number of inputs must not change.
	With(inputs []Node) Node
	// describe returns the node's line in EXPLAIN.
	describe() string
}

// A PassThrough is a node that has one input and outputs its columns unchanged. Unused columns can
// be pruned below it.
type PassThrough interface {
	Node
	// Reads returns the input columns that the node itself uses, apart from those in its
	// expressions.
	Reads() []Column
}

// Transform rebuilds a plan bottom-up. It calls f for each node after rebuilding the node's inputs,
// and replaces the node with the result.
func Transform(n Node, f func(Node) Node) Node {
	old := n.Inputs()
	if len(old) > 0 {
		inputs := make([]Node, len(old))
		changed := false
		for i, in := range old {
			inputs[i] = Transform(in, f)
			changed = changed || inputs[i] != in
		}
		if changed {
			n = n.With(inputs)
		}
	}
	return f(n)
}

// Walk calls f for every node in preorder.
func Walk(n Node, f func(Node)) {
	f(n)
	for _, in := range n.Inputs() {
		Walk(in, f)
	}
}

// Exprs returns the expressions of n, excluding those of its inputs.
func Exprs(n Node) []expr.Expr {
	var out []expr.Expr
	MapExprs(n, func(e expr.Expr) expr.Expr {
		out = append(out, e)
		return e
	})
	return out
}

// MapExprs returns the node with f applied to each of its expressions. f must preserve types.
func MapExprs(n Node, f func(expr.Expr) expr.Expr) Node {
	if m, ok := n.(exprHolder); ok {
		return m.mapExprs(f)
	}
	return n
}

type exprHolder interface {
	mapExprs(f func(expr.Expr) expr.Expr) Node
}
