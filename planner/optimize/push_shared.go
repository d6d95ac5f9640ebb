package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// pushShared pushes a filter into the shared outer input of a decorrelated subquery. The filter
// must be above the only scan that reads that input's rows. The other scans only supply outer
// values to the subquery, and the values of filtered-out rows are not needed.
func pushShared(ctx context.Context, plan *logical.Sink) *logical.Sink {
	readers := map[int]int{} // number of scans that do not have the Asks flag, by shared table ID
	for _, root := range planRoots(plan) {
		logical.Walk(root, func(n logical.Node) {
			if s, ok := n.(*logical.SharedScan); ok && !s.Asks {
				readers[s.ID]++
			}
		})
	}
	moved := map[int][]expr.Expr{} // conditions to push, by shared table ID
	removeFilter := func(n logical.Node) logical.Node {
		f, ok := n.(*logical.Filter)
		if !ok || ctx.Err() != nil {
			return n
		}
		s, ok := f.Input.(*logical.SharedScan)
		if !ok || s.Asks || readers[s.ID] != 1 || expr.Volatile(f.Cond) {
			return n
		}
		by := map[int]expr.Expr{}
		for _, c := range s.Out {
			by[c.ID] = &expr.Column{ID: c.From, Name: c.Name, T: c.Type}
		}
		moved[s.ID] = append(moved[s.ID], replaceInConditions(logical.Conjuncts(f.Cond), by)...)
		return s
	}
	out := *plan
	out.Input = logical.Transform(plan.Input, removeFilter)
	out.Shared = slices.Clone(plan.Shared)
	// A shared table precedes its readers in the list, so iterating backward collects all of its
	// conditions before the table is visited.
	for i, sh := range slices.Backward(plan.Shared) {
		input := logical.Transform(pushConditions(sh.Input, moved[sh.ID]), removeFilter)
		out.Shared[i] = &logical.Shared{ID: sh.ID, Name: sh.Name, Input: input}
	}
	if len(moved) == 0 {
		return plan
	}
	return &out
}

// planRoots returns the root nodes of the plan and of its shared tables.
func planRoots(plan *logical.Sink) []logical.Node {
	out := []logical.Node{plan.Input}
	for _, sh := range plan.Shared {
		out = append(out, sh.Input)
	}
	return out
}
