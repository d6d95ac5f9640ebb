package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// caseToFilter rewrites sum(CASE WHEN c THEN x END) as sum(x) FILTER (WHERE c), and likewise for
// the other aggregates that ignore NULLs. The aggregate then visits only the matching rows.
func caseToFilter(ctx context.Context, plan *logical.Sink) *logical.Sink {
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		agg, ok := n.(*logical.Aggregate)
		if !ok || !slices.ContainsFunc(agg.Aggs, func(a logical.AggItem) bool { return soleBranch(a.Call) != nil }) {
			return n
		}
		out := *agg
		out.Aggs = slices.Clone(agg.Aggs)
		for i, a := range agg.Aggs {
			if branch := soleBranch(a.Call); branch != nil {
				call := *a.Call
				call.Args, call.Filter = []expr.Expr{branch.Then}, branch.If
				out.Aggs[i].Call = &call
			}
		}
		return &out
	})
}

// soleBranch matches an aggregate that ignores NULLs and whose argument is a CASE with a single
// non-NULL branch. It returns that branch, or nil if there is no match.
func soleBranch(call *expr.AggCall) *expr.When {
	if !slices.Contains([]string{"sum", "avg", "count", "min", "max"}, call.Fn) || len(call.Args) != 1 ||
		call.Filter != nil || call.Distinct || len(call.OrderBy) > 0 {
		return nil
	}
	c, ok := call.Args[0].(*expr.Case)
	if !ok || len(c.Whens) != 1 || !c.Whens[0].Then.Type().Equal(c.Type()) {
		return nil
	}
	if otherwise, ok := c.Else.(*expr.Literal); c.Else != nil && (!ok || otherwise.Value != nil) {
		return nil
	}
	return &c.Whens[0]
}
