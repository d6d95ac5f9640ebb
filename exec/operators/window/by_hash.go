package window

import (
	"context"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// IsHashable reports whether every window function is a min or max over a whole partition, on a
// column with an exact type. Those results do not depend on the order of the rows, so a hash
// aggregation can compute them without sorting and without frames.
func IsHashable(spec *dag.Window) bool {
	return len(spec.Order) == 0 && !slices.ContainsFunc(spec.Items, func(it dag.WindowItem) bool {
		if it.Agg == nil || it.Frame.Start.Kind != dag.UnboundedPreceding ||
			it.Frame.End.Kind != dag.UnboundedFollowing || it.Frame.Exclude != "" {
			return true
		}
		call := it.Agg.AggCall
		if call.Fn != "min" && call.Fn != "max" || call.Filter != nil || call.Distinct || len(call.Inputs()) != 1 {
			return true
		}
		_, isColumn := call.Args[0].(*expr.Column)
		return !isColumn || !call.T.IsInt() && !call.T.HasClock() && call.T.Kind != types.Decimal
	})
}

// finishByHash computes and emits the results of n rows for a spec that IsHashable accepts.
func (w *Window) finishByHash(ctx context.Context, cols []arrow.Array, n int, out op.Output) error {
	groups, partitions, err := w.numberPartitions(cols, n)
	if err != nil {
		return err
	}
	var results []arrow.Array
	defer func() { vec.ReleaseAll(results) }()
	for _, it := range w.spec.Items {
		col, err := w.aggregateGroups(it.Agg.AggCall, cols, groups, partitions)
		if err != nil {
			return err
		}
		results = append(results, col)
		if err := w.accountForResult(col); err != nil {
			return err
		}
	}
	rank := make([]int32, n)
	for i, g := range groups {
		rank[i] = int32(g)
	}
	return w.emitResults(ctx, &windowRows{cols: cols, n: n}, results, rank, out)
}

func (w *Window) aggregateGroups(call *expr.AggCall, cols []arrow.Array, groups []uint32, n int) (arrow.Array, error) {
	acc, err := expr.NewAccumulator(call, w.env.Alloc)
	if err != nil {
		return nil, err
	}
	defer acc.Release()
	acc.Resize(n)
	if err := acc.Update(groups, []arrow.Array{cols[call.Args[0].(*expr.Column).ID]}); err != nil {
		return nil, err
	}
	return acc.Result()
}
