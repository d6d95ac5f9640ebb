package optimize

import (
	"context"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// pushSemi moves a semi or anti join below an inner join, onto the input that it filters. It does
// so only if that input has no more rows than the inner join produces. A join whose condition can
// fail is not moved, because the condition would be evaluated on unmatched rows.
func pushSemi(ctx context.Context, plan *logical.Sink) *logical.Sink {
	sizes := logical.NewSizes(plan)
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		j, ok := n.(*logical.Join)
		if !ok || j.Kind != logical.SemiJoin && j.Kind != logical.AntiJoin || len(j.Keys) == 0 ||
			!hasSafeConditions(j) {
			return n
		}
		return pushSemiJoin(j, j.Left, sizes)
	})
}

// pushSemiJoin applies the semi join j to n, pushing it down as far as possible.
func pushSemiJoin(j *logical.Join, n logical.Node, sizes *logical.Sizes) logical.Node {
	in, ok := n.(*logical.Join)
	if ok && in.Kind == logical.InnerJoin && in.Out == nil {
		for i, side := range in.Inputs() {
			if filtersOnly(j, columnsOf(side)) && sizes.Rows(side) <= sizes.Rows(in) {
				sides := in.Inputs()
				sides[i] = pushSemiJoin(j, side, sizes)
				return in.With(sides)
			}
		}
	}
	return j.With([]logical.Node{n, j.Right})
}

// filtersOnly reports whether all columns that j reads from its left side are in ids.
func filtersOnly(j *logical.Join, ids map[int]bool) bool {
	for _, k := range j.Keys {
		if !readsOnlyOrNothing(k.Left, ids) {
			return false
		}
	}
	if j.Residual == nil {
		return true
	}
	right := columnsOf(j.Right)
	for _, id := range expr.Columns(j.Residual) {
		if !ids[id] && !right[id] {
			return false
		}
	}
	return true
}
