package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// implyFilters adds to each side of a join the filter implied by an OR over both sides. For
// example, if a and c read only the left side, (a AND b) OR (c AND d) implies a OR c. The original
// condition is kept, because it still determines which pairs match.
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

// impliedCondition returns the condition on the given columns that an OR implies. It returns nil if
// some branch does not restrict those columns.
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
