package optimize

import (
	"context"
	"fmt"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// factorOr factors common conditions out of an OR, so that (a AND b) OR (a AND c) becomes a AND (b
// OR c). The condition a can then be pushed down or become a join key.
func factorOr(ctx context.Context, plan *logical.Sink) *logical.Sink {
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		switch n := n.(type) {
		case *logical.Filter:
			if cond, ok := factorCondition(n.Cond); ok {
				return &logical.Filter{Input: n.Input, Cond: cond}
			}
		case *logical.Join:
			if n.Residual == nil {
				return n
			}
			if cond, ok := factorCondition(n.Residual); ok {
				out := *n
				out.Residual = cond
				return &out
			}
		}
		return n
	})
}

func factorCondition(cond expr.Expr) (expr.Expr, bool) {
	var out []expr.Expr
	changed := false
	for _, c := range logical.Conjuncts(cond) {
		common, rest := splitCommon(c)
		changed = changed || len(common) > 0
		out = append(out, common...)
		if rest != nil {
			out = append(out, rest)
		}
	}
	if !changed {
		return nil, false
	}
	return conjunction(out), true
}

// splitCommon splits an OR into the conditions common to all branches and an OR of the remainders.
// The remainder is nil if some branch has only common conditions.
func splitCommon(e expr.Expr) (common []expr.Expr, rest expr.Expr) {
	or, ok := e.(*expr.Logic)
	if !ok || !or.Or || expr.CanFail(e) || expr.Volatile(e) {
		return nil, e
	}
	in := map[string]int{} // number of branches that contain each condition
	for _, branch := range or.Args {
		seen := map[string]bool{}
		for _, c := range logical.Conjuncts(branch) {
			if k := exprKey(c); !seen[k] {
				seen[k] = true
				in[k]++
			}
		}
	}
	branches := make([]expr.Expr, 0, len(or.Args))
	for i, branch := range or.Args {
		var left []expr.Expr
		for _, c := range logical.Conjuncts(branch) {
			switch {
			case in[exprKey(c)] < len(or.Args):
				left = append(left, c)
			case i == 0:
				common = append(common, c)
			}
		}
		if len(left) == 0 {
			return common, nil
		}
		branches = append(branches, conjunction(left))
	}
	if len(common) == 0 {
		return nil, e
	}
	return common, &expr.Logic{Or: true, Args: branches}
}

// exprKey returns a string that identifies an expression by its text and the IDs of the columns
// that it reads.
func exprKey(e expr.Expr) string {
	var ids []int
	expr.Walk(e, func(e expr.Expr) bool {
		if c, ok := e.(*expr.Column); ok {
			ids = append(ids, c.ID)
		}
		return true
	})
	return fmt.Sprint(expr.String(e), ids)
}
