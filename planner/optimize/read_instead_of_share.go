package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/planner/logical"
)

// readAgain has each place that reads a LET of one Parquet file read the file
// itself, so that conditions and columns of each reach it, and no rows wait for
// the slowest. All scans of a query read the file as one of them has opened it.
// The table around a subquery stays one: conditions on it go to both places.
func readAgain(ctx context.Context, plan *logical.Sink) *logical.Sink {
	again, asked := map[int]logical.Node{}, map[int]bool{}
	for _, root := range planRoots(plan) {
		logical.Walk(root, func(n logical.Node) {
			if s, ok := n.(*logical.SharedScan); ok && s.Asks {
				asked[s.ID] = true
			}
		})
	}
	kept := slices.DeleteFunc(slices.Clone(plan.Shared), func(sh *logical.Shared) bool {
		s, ok := sh.Input.(*logical.Scan)
		if !ok || asked[sh.ID] || s.Filter != nil || s.Size < 0 || s.Options.Format != "parquet" || s.Options.FixedColumns || connect.HasPattern(s.Path) {
			return false
		}
		again[sh.ID] = s
		return true
	})
	if len(again) == 0 {
		return plan
	}
	out := *plan
	out.Shared = kept
	return transformPlan(ctx, &out, func(n logical.Node) logical.Node {
		if s, ok := n.(*logical.SharedScan); ok && again[s.ID] != nil {
			return withColumnsOf(s, again[s.ID])
		}
		return n
	})
}
