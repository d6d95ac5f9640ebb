// Package logical is the plan of a query as relational algebra: what is to be
// computed, with every name and type bound, and nothing of how or where.
//
// A column has an identity (ID) that is unique in its plan and survives the
// nodes that pass it through, so a rule may move a node without renumbering
// expressions. Nodes are plain data, immutable once built: a rule returns new ones.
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

// Ref returns the expression that reads the column.
func (c Column) Ref() *expr.Column { return &expr.Column{ID: c.ID, Name: c.Name, T: c.Type} }

// Node is a relational operator. Each node has a file with all its methods.
//
// A node that holds expressions must also have the method mapExprs (see MapExprs). It may implement
// PassThrough. Nothing else needs to know a new node except dag.Build: optimizer rules treat it as
// a barrier that reads all columns of its inputs and must be executed.
type Node interface {
	// Columns returns the node's columns, in order.
	Columns() []Column
	// Inputs returns the nodes that it reads.
	Inputs() []Node
	// With returns a copy of the node with other inputs, as many as Inputs returns.
	With(inputs []Node) Node
	// describe returns the node's line in EXPLAIN.
	describe() string
}

// PassThrough is a node with one input whose columns it returns unchanged. Unused columns can be
// pruned below it.
type PassThrough interface {
	Node
	// Reads returns the input columns that the node itself uses, apart from those in its expressions.
	Reads() []Column
}

// Transform rebuilds a plan bottom up: f gets each node with its inputs already
// rebuilt and returns the node that takes its place.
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

// Walk calls f for every node, a node before its inputs.
func Walk(n Node, f func(Node)) {
	f(n)
	for _, in := range n.Inputs() {
		Walk(in, f)
	}
}

// Exprs lists the expressions of a node, without those of its inputs.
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
