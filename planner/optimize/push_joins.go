package optimize

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// pushJoin lets conditions through to the side whose columns they read, where
// that side's rows are not kept for want of a partner; of an inner join, an
// equality of both sides becomes a key, and what else reads both a condition of
// the join, which may look it up by range. Below a join a condition would meet
// rows that have no partner, so none that can fail goes there.
func pushJoin(n *logical.Join, conds []expr.Expr) logical.Node {
	list := make([]joinCondition, len(conds))
	for i, c := range conds {
		list[i] = joinCondition{c, expr.Columns(c), !expr.CanFail(c) && !expr.Volatile(c)}
	}
	return pushIntoJoin(n, list)
}

// joinCondition is a condition with the facts about it that each join of a chain needs.
type joinCondition struct {
	expr    expr.Expr
	columns []int
	safe    bool // it cannot fail and is not volatile
}

// pushIntoJoin is pushJoin. It overwrites conds, and does not list the columns of the left side, which
// for a chain of joins would be quadratic.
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
		case n.Kind == logical.InnerJoin && !expr.Volatile(c) && !onlyLeft && !readsOnly(c, right) && (safe || len(above) == 0 && !isJoinOfJoins(n)):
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

// isJoinOfJoins reports a join of joins, whose order a condition that can fail would fix.
func isJoinOfJoins(n *logical.Join) bool {
	return slices.ContainsFunc(n.Inputs(), func(in logical.Node) bool { _, ok := in.(*logical.Join); return ok })
}

// pushResidual moves the parts of the residual condition that read one side to that side.
func pushResidual(n *logical.Join) logical.Node {
	if n.Residual == nil {
		return n
	}
	right := columnsOf(n.Right)
	var toLeft, toRight, rest []expr.Expr
	for _, c := range logical.Conjuncts(n.Residual) {
		safe := !expr.CanFail(c) && !expr.Volatile(c)
		switch {
		case safe && logical.ReadsOnly(c, n.Left) && (n.Kind == logical.InnerJoin || n.Kind == logical.SemiJoin || n.Kind == logical.RightJoin):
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

// addKey makes an equality between the sides a key.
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

// readsOnly reports that e reads some columns, and only of those.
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
