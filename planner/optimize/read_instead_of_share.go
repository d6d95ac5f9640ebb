package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/planner/logical"
)

// readAgain makes each use of a LET over a single Parquet file scan the file directly. Each scan
// then gets its own filters and columns, and no reader waits for a slower one. All scans in a query
// see the same version of the file. The outer input of a subquery stays shared, so that its filters
// apply to both readers.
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
		if !ok || asked[sh.ID] || s.Filter != nil || s.Size < 0 || s.Options.Format != "parquet" ||
			s.Options.FixedColumns || connect.HasPattern(s.Path) {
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
