package optimize

import (
	"cmp"
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// orderConditions sorts the operands of an AND so that cheap, selective conditions come first and
// the others are evaluated on fewer rows. If any condition can fail, the order is kept, because
// earlier conditions may guard it.
func orderConditions(ctx context.Context, plan *logical.Sink) *logical.Sink {
	sizes := logical.NewSizes(plan)
	order := func(cond expr.Expr) (expr.Expr, bool) {
		conds := logical.Conjuncts(cond)
		if len(conds) < 2 || expr.CanFail(cond) || expr.Volatile(cond) {
			return cond, false
		}
		ranks := map[expr.Expr]float64{}
		for _, c := range conds {
			ranks[c] = evaluationCost(c) / max(0.01, 1-sizes.Selectivity(c))
		}
		sorted := slices.Clone(conds)
		slices.SortStableFunc(sorted, func(a, b expr.Expr) int { return cmp.Compare(ranks[a], ranks[b]) })
		return &expr.Logic{Args: sorted}, !slices.Equal(conds, sorted)
	}
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		switch n := n.(type) {
		case *logical.Scan:
			if n.Filter != nil {
				if cond, changed := order(n.Filter); changed {
					out := *n
					out.Filter = cond
					return &out
				}
			}
		case *logical.Filter:
			if cond, changed := order(n.Cond); changed {
				return &logical.Filter{Input: n.Input, Cond: cond}
			}
		}
		return n
	})
}

// evaluationCost estimates the cost of evaluating e for one row, in units of one numeric
// comparison.
func evaluationCost(e expr.Expr) float64 {
	sum := 0.0
	expr.Walk(e, func(e expr.Expr) bool {
		switch e := e.(type) {
		case *expr.Column, *expr.Literal:
		case *expr.Cast:
			sum++
		case *expr.In:
			sum += 4
		case *expr.Call:
			switch {
			case e.Fn == "like", e.Fn == "ilike", e.Fn == "contains", e.Fn == "regexp_matches":
				sum += 20
			case len(e.Args) > 0 && e.Args[0].Type().Kind == types.String:
				sum += 4
			default:
				sum++
			}
		default:
			sum++
		}
		return true
	})
	return sum
}
