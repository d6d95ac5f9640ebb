package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// pushShared moves the conditions on the table around a subquery into that
// table, where they stand above the only place that reads it for its rows. The
// others ask it for the values of which the subquery is computed, and a row that
// the conditions drop asks for nothing.
func pushShared(ctx context.Context, plan *logical.Sink) *logical.Sink {
	readers := map[int]int{} // by shared table: the scans that want its rows
	for _, root := range planRoots(plan) {
		logical.Walk(root, func(n logical.Node) {
			if s, ok := n.(*logical.SharedScan); ok && !s.Asks {
				readers[s.ID]++
			}
		})
	}
	moved := map[int][]expr.Expr{} // by shared table: conditions over its own columns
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
	// A table comes before its readers, so going backwards finds its conditions first.
	for i, sh := range slices.Backward(plan.Shared) {
		input := logical.Transform(pushConditions(sh.Input, moved[sh.ID]), removeFilter)
		out.Shared[i] = &logical.Shared{ID: sh.ID, Name: sh.Name, Input: input}
	}
	if len(moved) == 0 {
		return plan
	}
	return &out
}

// planRoots are the plan and the tables that it shares.
func planRoots(plan *logical.Sink) []logical.Node {
	out := []logical.Node{plan.Input}
	for _, sh := range plan.Shared {
		out = append(out, sh.Input)
	}
	return out
}
