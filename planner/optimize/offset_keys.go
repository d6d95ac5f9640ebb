package optimize

import (
	"context"
	"math"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// offsetKeys turns a condition such as a.n = b.n + 1 into a key of an inner join. The push-filters
// rule cannot do that, because the addition may overflow for a row that has no match. The key is
// NULL for such a row, which therefore matches nothing.
func offsetKeys(ctx context.Context, plan *logical.Sink) *logical.Sink {
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		input, cond := n, expr.Expr(nil)
		switch n := n.(type) {
		case *logical.Filter:
			input, cond = n.Input, n.Cond
		case *logical.Join:
			if n.Kind == logical.InnerJoin {
				bare := *n
				input, cond, bare.Residual = &bare, n.Residual, nil
			}
		}
		j, ok := input.(*logical.Join)
		if !ok || cond == nil {
			return n
		}
		conds := logical.Conjuncts(cond)
		rest := slices.DeleteFunc(slices.Clone(conds), func(c expr.Expr) bool {
			keyed := withKey(j, withoutOverflow(c))
			if keyed != nil {
				j = keyed
			}
			return keyed != nil
		})
		if len(rest) == len(conds) {
			return n
		}
		if _, isJoin := n.(*logical.Join); isJoin && len(rest) > 0 {
			j.Residual = conjunction(rest)
			return j
		}
		return filterUnlessEmpty(j, rest)
	})
}

// withKey returns a copy of a tree of inner joins in which the equality is a key of one join. It
// returns nil if the equality is nil or does not connect the inputs of any join.
func withKey(n logical.Node, equality expr.Expr) *logical.Join {
	j, ok := n.(*logical.Join)
	if !ok || equality == nil || j.Kind != logical.InnerJoin {
		return nil
	}
	out := *j
	if addKey(&out, equality) {
		return &out
	}
	for _, side := range []*logical.Node{&out.Left, &out.Right} {
		if keyed := withKey(*side, equality); keyed != nil {
			*side = keyed
			return &out
		}
	}
	return nil
}

// withoutOverflow rewrites an equality in which one operand is an INT plus or minus a constant, so
// that an overflow yields NULL. It returns nil for any other condition.
func withoutOverflow(cond expr.Expr) expr.Expr {
	equality, ok := cond.(*expr.Call)
	if !ok || equality.Fn != "=" {
		return nil
	}
	for i, operand := range equality.Args {
		sum, ok := operand.(*expr.Call)
		if !ok || sum.Fn != "+" && sum.Fn != "-" || len(sum.Args) != 2 || sum.T.Kind != types.Int64 ||
			sum.Args[0].Type().Kind != types.Int64 || !isSafe(sum.Args[0]) || !isSafe(equality.Args[1-i]) {
			continue
		}
		constant, ok := sum.Args[1].(*expr.Literal)
		if !ok {
			continue
		}
		offset, ok := constant.Value.(int64)
		if !ok || offset < 0 {
			continue
		}
		fits := expr.MustCall("<=", sum.Args[0], expr.Constant(math.MaxInt64-offset))
		if sum.Fn == "-" {
			fits = expr.MustCall(">=", sum.Args[0], expr.Constant(math.MinInt64+offset))
		}
		out := *equality
		out.Args = slices.Clone(equality.Args)
		out.Args[i] = expr.MustBuild(expr.NewCase([]expr.When{{If: fits, Then: sum}}, nil))
		return &out
	}
	return nil
}
