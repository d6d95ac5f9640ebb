package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/planner/logical"
)

// inlineShared inlines shared tables that have a single reader and drops those that have none. The
// remaining tables are computed once.
func inlineShared(ctx context.Context, plan *logical.Sink) *logical.Sink {
	uses := map[int]int{}
	count := func(n logical.Node) {
		logical.Walk(n, func(n logical.Node) {
			if s, ok := n.(*logical.SharedScan); ok {
				uses[s.ID]++
			}
		})
	}
	count(plan.Input)
	for _, sh := range plan.Shared {
		count(sh.Input)
	}
	// Iterate backward, because dropping a table removes its reads of earlier tables.
	once := map[int]logical.Node{}
	var kept []*logical.Shared
	for i := len(plan.Shared) - 1; i >= 0; i-- {
		sh := plan.Shared[i]
		switch uses[sh.ID] {
		case 0:
			logical.Walk(sh.Input, func(n logical.Node) {
				if s, ok := n.(*logical.SharedScan); ok {
					uses[s.ID]--
				}
			})
		case 1:
			once[sh.ID] = sh.Input
		default:
			kept = append(kept, sh)
		}
	}
	if len(kept) == len(plan.Shared) {
		return plan
	}
	slices.Reverse(kept)
	var inline func(n logical.Node) logical.Node
	inline = func(n logical.Node) logical.Node {
		s, ok := n.(*logical.SharedScan)
		if !ok || once[s.ID] == nil {
			return n
		}
		return withColumnsOf(s, logical.Transform(once[s.ID], inline))
	}
	out := *plan
	out.Shared = kept
	return transformPlan(ctx, &out, inline)
}

// withColumnsOf projects input to the output columns of the scan s.
func withColumnsOf(s *logical.SharedScan, input logical.Node) logical.Node {
	by := map[int]logical.Column{}
	for _, c := range input.Columns() {
		by[c.ID] = c
	}
	p := &logical.Project{Input: input}
	for _, c := range s.Out {
		p.Items = append(p.Items, logical.Item{Column: c.Column, Expr: by[c.From].Ref()})
	}
	return p
}
