package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// constantKeys copies a filter of the form key = constant from one side of a join to the other.
// Unlike the bounds that a join passes to a scan at run time, the copy also reaches inputs that are
// aggregated or shuffled before the join.
func constantKeys(ctx context.Context, plan *logical.Sink) *logical.Sink {
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		j, ok := n.(*logical.Join)
		if !ok || j.Kind == logical.FullJoin || j.In {
			return n
		}
		left, right := j.Left, j.Right
		for _, k := range j.Keys[:min(len(j.Keys), maxFilteredConditions)] {
			l, isColumn := k.Left.(*expr.Column)
			r, bothColumns := k.Right.(*expr.Column)
			if !isColumn || !bothColumns || !hasOneRepresentation(l.T) {
				continue
			}
			ofLeft, ofRight := constantIn(left, l.ID, maxConstantDepth), constantIn(right, r.ID, maxConstantDepth)
			switch {
			case ofLeft != nil && ofRight == nil && j.Kind != logical.RightJoin:
				right = pushConditions(right, []expr.Expr{equalTo(r, ofLeft)})
			case ofLeft == nil && ofRight != nil &&
				(j.Kind == logical.InnerJoin || j.Kind == logical.SemiJoin || j.Kind == logical.RightJoin):
				left = pushConditions(left, []expr.Expr{equalTo(l, ofRight)})
			}
		}
		if left == j.Left && right == j.Right {
			return n
		}
		return j.With([]logical.Node{left, right})
	})
}

func equalTo(c *expr.Column, value *expr.Literal) expr.Expr { return expr.MustCall("=", c, value) }

// maxConstantDepth limits the search, which would take quadratic time for a long chain of joins.
const maxConstantDepth = 12

// constantIn returns the value that a filter requires of a column in every row of n, or nil.
func constantIn(n logical.Node, id, depth int) *expr.Literal {
	if depth == 0 {
		return nil
	}
	var items []logical.Item
	switch n := n.(type) {
	case *logical.Scan:
		return requiredValue(n.Filter, id)
	case *logical.Filter:
		if value := requiredValue(n.Cond, id); value != nil {
			return value
		}
		return constantIn(n.Input, id, depth-1)
	case *logical.Join:
		isRight := logical.HasColumn(n.Right, id)
		switch {
		case isRight && (n.Kind == logical.InnerJoin || n.Kind == logical.RightJoin):
			return constantIn(n.Right, id, depth-1)
		case !isRight && n.Kind != logical.RightJoin && n.Kind != logical.FullJoin:
			return constantIn(n.Left, id, depth-1)
		}
	case *logical.Project:
		items = n.Items
	case *logical.Aggregate:
		items = n.Keys
	}
	if i := slices.IndexFunc(items, func(it logical.Item) bool { return it.ID == id }); i >= 0 {
		if c, ok := items[i].Expr.(*expr.Column); ok {
			return constantIn(n.Inputs()[0], c.ID, depth-1)
		}
	}
	return nil
}

// requiredValue returns the constant that a condition compares a column with, or nil. The condition
// may be nil.
func requiredValue(cond expr.Expr, id int) *expr.Literal {
	for _, e := range logical.Conjuncts(cond) {
		call, ok := e.(*expr.Call)
		if !ok || call.Fn != "=" {
			continue
		}
		c, isColumn := call.Args[0].(*expr.Column)
		value, isConstant := call.Args[1].(*expr.Literal)
		if isColumn && isConstant && c.ID == id && value.Value != nil && value.T.Equal(c.T) {
			return value
		}
	}
	return nil
}
