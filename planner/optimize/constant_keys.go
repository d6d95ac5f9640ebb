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
		out := *j
		for i, k := range slices.Backward(j.Keys[:min(len(j.Keys), maxFilteredConditions)]) {
			// Remove a key that is constant on both sides, because it would lower the join's row
			// estimate. The last key must stay, which is harmless only if the join keeps all left
			// rows anyway.
			isLast := len(out.Keys) == 1
			if (!isLast || j.Kind == logical.LeftJoin) && copyConstant(&out, k) && !isLast {
				out.Keys = slices.Delete(slices.Clone(out.Keys), i, i+1)
			}
		}
		if out.Left == j.Left && out.Right == j.Right {
			return n
		}
		return &out
	})
}

// copyConstant checks whether a key is constant in one input of j and, if so, filters the other
// input by that constant. It reports whether it added a filter.
func copyConstant(j *logical.Join, k logical.JoinKey) bool {
	l, isColumn := k.Left.(*expr.Column)
	r, bothColumns := k.Right.(*expr.Column)
	if !isColumn || !bothColumns || !hasOneRepresentation(l.T) {
		return false
	}
	ofLeft, ofRight := constantIn(j.Left, l.ID, maxConstantDepth), constantIn(j.Right, r.ID, maxConstantDepth)
	switch {
	case ofLeft != nil && ofRight == nil && j.Kind != logical.RightJoin:
		j.Right = pushConditions(j.Right, []expr.Expr{equalTo(r, ofLeft)})
	case ofLeft == nil && ofRight != nil &&
		(j.Kind == logical.InnerJoin || j.Kind == logical.SemiJoin || j.Kind == logical.RightJoin):
		j.Left = pushConditions(j.Left, []expr.Expr{equalTo(l, ofRight)})
	default:
		return false
	}
	return true
}

func equalTo(c *expr.Column, value *expr.Literal) expr.Expr { return expr.MustCall("=", c, value) }

// maxConstantDepth limits the search, which would take quadratic time for a long chain of joins.
const maxConstantDepth = 12

// constantIn returns the constant that a filter forces a column to equal in every row of n, or nil
// if there is none.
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
