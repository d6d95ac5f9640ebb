package optimize

import (
	"context"

	"github.com/rainsql/rainsql/planner/logical"
)

// partialAggregation marks aggregates that can be computed partially in each task and then merged,
// so that only groups cross the exchange. It skips aggregates that depend on row order or need all
// values of a group together, such as those with DISTINCT or ORDER BY.
func partialAggregation(ctx context.Context, plan *logical.Sink) *logical.Sink {
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		agg, ok := n.(*logical.Aggregate)
		if !ok {
			return n
		}
		if !agg.HasMergeableStates() {
			return n
		}
		out := *agg
		out.Partial = true
		return &out
	})
}
