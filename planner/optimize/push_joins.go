package optimize

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// pushJoin pushes each condition to the side whose columns it reads, unless an outer join pads that
// side with NULLs. For an inner join, an equality between the sides becomes a key, and any other
// condition on both sides becomes part of the residual, where it may enable a range lookup. A
// condition that can fail is never pushed below the join, because it would be evaluated on
// unmatched rows.
func pushJoin(n *logical.Join, conds []expr.Expr) logical.Node {
	list := make([]joinCondition, len(conds))
	for i, c := range conds {
		list[i] = joinCondition{c, expr.Columns(c), !expr.CanFail(c) && !expr.Volatile(c)}
	}
	return pushIntoJoin(n, list)
}

// A joinCondition is a condition together with precomputed properties. Every join in a chain needs
// these properties.
type joinCondition struct {
	expr    expr.Expr
	columns []int
	safe    bool // cannot fail and is not volatile
}

// pushIntoJoin implements pushJoin and overwrites conds. It avoids listing the columns of the left
// side, which would take quadratic time for a chain of joins.
func pushIntoJoin(n *logical.Join, conds []joinCondition) logical.Node {
	var right map[int]bool
	if len(conds) > 0 {
		right = columnsOf(n.Right)
	}
	isNotLeft := func(id int) bool { return right[id] || n.Mark != nil && n.Mark.ID == id }
	intoLeft := n.Kind != logical.RightJoin && n.Kind != logical.FullJoin
	intoRight := n.Kind == logical.InnerJoin || n.Kind == logical.RightJoin
	out := *n
	toLeft := conds[:0]
	var toRight, within, above []expr.Expr
	for _, cond := range conds {
		c, safe := cond.expr, cond.safe
		onlyLeft := len(cond.columns) > 0 && !slices.ContainsFunc(cond.columns, isNotLeft)
		switch {
		case safe && intoLeft && onlyLeft:
			toLeft = append(toLeft, cond)
		case safe && intoRight && readsOnly(c, right):
			toRight = append(toRight, c)
		case safe && n.Kind == logical.InnerJoin && addKey(&out, c):
		case n.Kind == logical.InnerJoin && !expr.Volatile(c) && !onlyLeft && !readsOnly(c, right) &&
			(safe || len(above) == 0 && !isJoinOfJoins(n)):
			within = append(within, c)
		default:
			above = append(above, c)
		}
	}
	if len(within) > 0 {
		if n.Residual != nil {
			within = append([]expr.Expr{n.Residual}, within...)
		}
		out.Residual = conjunction(within)
	}
	if left, ok := out.Left.(*logical.Join); ok && len(toLeft) > 0 {
		out.Left = pushIntoJoin(left, toLeft)
	} else {
		list := make([]expr.Expr, len(toLeft))
		for i, cond := range toLeft {
			list[i] = cond.expr
		}
		out.Left = pushConditions(out.Left, list)
	}
	out.Right = pushConditions(out.Right, toRight)
	return filterUnlessEmpty(pushResidual(&out), above)
}

// isJoinOfJoins reports whether an input of n is itself a join. Adding a condition that can fail to
// such a join would prevent reordering.
func isJoinOfJoins(n *logical.Join) bool {
	return slices.ContainsFunc(n.Inputs(), func(in logical.Node) bool { _, ok := in.(*logical.Join); return ok })
}

// pushResidual pushes the parts of the residual condition that read only one side into that side.
func pushResidual(n *logical.Join) logical.Node {
	if n.Residual == nil {
		return n
	}
	right := columnsOf(n.Right)
	var toLeft, toRight, rest []expr.Expr
	for _, c := range logical.Conjuncts(n.Residual) {
		safe := !expr.CanFail(c) && !expr.Volatile(c)
		switch {
		case safe && logical.ReadsOnly(c, n.Left) &&
			(n.Kind == logical.InnerJoin || n.Kind == logical.SemiJoin || n.Kind == logical.RightJoin):
			toLeft = append(toLeft, c)
		case safe && readsOnly(c, right) && n.Kind != logical.RightJoin && n.Kind != logical.FullJoin && !n.In:
			toRight = append(toRight, c)
		default:
			rest = append(rest, c)
		}
	}
	n.Left, n.Right, n.Residual = pushConditions(n.Left, toLeft), pushConditions(n.Right, toRight), nil
	if len(rest) > 0 {
		n.Residual = conjunction(rest)
	}
	return n
}

// addKey adds e to the join's keys if it is an equality between the two sides, and reports whether
// it did.
func addKey(n *logical.Join, e expr.Expr) bool {
	key, ok := logical.KeyOf(e, n.Left, n.Right)
	if ok {
		n.Keys = append(append([]logical.JoinKey(nil), n.Keys...), key)
	}
	return ok
}

func columnsOf(n logical.Node) map[int]bool {
	cols := n.Columns()
	out := make(map[int]bool, len(cols))
	for _, c := range cols {
		out[c.ID] = true
	}
	return out
}

// readsOnly reports whether e reads at least one column and all its columns are in ids.
func readsOnly(e expr.Expr, ids map[int]bool) bool {
	if c, ok := e.(*expr.Column); ok {
		return ids[c.ID]
	}
	cols := expr.Columns(e)
	for _, id := range cols {
		if !ids[id] {
			return false
		}
	}
	return len(cols) > 0
}
