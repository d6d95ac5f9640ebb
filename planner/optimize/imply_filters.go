package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// implyFilters gives each side of a join the filter that an OR over both sides
// implies for it: of (a AND b) OR (c AND d), where a and c read the left side, it
// is a OR c. The OR stays, as it also says which rows fit together.
func implyFilters(ctx context.Context, plan *logical.Sink) *logical.Sink {
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		j, ok := n.(*logical.Join)
		if !ok || j.Residual == nil || j.Kind != logical.InnerJoin && j.Kind != logical.SemiJoin {
			return n
		}
		if !slices.ContainsFunc(logical.Conjuncts(j.Residual), isOr) {
			return n
		}
		left, right := columnsOf(j.Left), columnsOf(j.Right)
		var toLeft, toRight []expr.Expr
		for _, c := range logical.Conjuncts(j.Residual) {
			if e := impliedCondition(c, left); e != nil {
				toLeft = append(toLeft, e)
			}
			if e := impliedCondition(c, right); e != nil {
				toRight = append(toRight, e)
			}
		}
		if len(toLeft)+len(toRight) == 0 {
			return n
		}
		return j.With([]logical.Node{pushConditions(j.Left, toLeft), pushConditions(j.Right, toRight)})
	})
}

// impliedCondition is what an OR says of some columns, nil if a branch says nothing of them.
func impliedCondition(e expr.Expr, ids map[int]bool) expr.Expr {
	or, ok := e.(*expr.Logic)
	if !ok || !or.Or || expr.CanFail(e) || expr.Volatile(e) {
		return nil
	}
	branches := make([]expr.Expr, 0, len(or.Args))
	for _, branch := range or.Args {
		var of []expr.Expr
		for _, c := range logical.Conjuncts(branch) {
			if readsOnly(c, ids) {
				of = append(of, c)
			} else if e := impliedCondition(c, ids); e != nil {
				of = append(of, e)
			}
		}
		if len(of) == 0 {
			return nil
		}
		branches = append(branches, conjunction(of))
	}
	return &expr.Logic{Or: true, Args: branches}
}

func isOr(e expr.Expr) bool {
	l, ok := e.(*expr.Logic)
	return ok && l.Or
}
