package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// groupValues marks aggregates with DISTINCT where rows can be grouped by its
// value first, so that no task has to hold all values of a group.
func groupValues(ctx context.Context, plan *logical.Sink) *logical.Sink {
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		agg, ok := n.(*logical.Aggregate)
		if !ok || !canUseBranches(agg) {
			return n
		}
		out := *agg
		out.ValuesFirst = true
		if len(agg.DistinctBranches()) > 1 {
			return projectKeysFirst(&out)
		}
		return &out
	})
}

// maxBranches bounds how often the rows of an aggregate are looked at.
const maxBranches = 4

// canUseBranches reports whether an aggregate has DISTINCT, and can be put together
// from states that its branches make. One of them at least must meet every group.
func canUseBranches(agg *logical.Aggregate) bool {
	if agg.Resume != nil || !agg.WithoutDistinct().HasMergeableStates() {
		return false
	}
	if slices.ContainsFunc(agg.Keys, func(k logical.Item) bool { return expr.Volatile(k.Expr) }) {
		return false
	}
	branches := agg.FirstDistinctBranches(maxBranches + 1)
	distinct, complete := false, len(agg.Keys) == 0
	for _, c := range branches {
		if c.Distinct && (len(c.Args) != 1 || slices.ContainsFunc(c.Exprs(), expr.Volatile)) {
			return false
		}
		distinct = distinct || c.Distinct
		complete = complete || !c.Distinct || c.Filter == nil
	}
	return distinct && complete && len(branches) <= maxBranches
}

// projectKeysFirst has keys that are no columns computed once, not in each branch.
func projectKeysFirst(agg *logical.Aggregate) logical.Node {
	p := &logical.Project{Input: agg.Input}
	for _, c := range agg.Input.Columns() {
		p.Items = append(p.Items, logical.Item{Column: c, Expr: c.Ref()})
	}
	had := len(p.Items)
	agg.Keys = slices.Clone(agg.Keys)
	for i, k := range agg.Keys {
		if _, column := k.Expr.(*expr.Column); !column {
			p.Items = append(p.Items, k)
			agg.Keys[i].Expr = k.Ref()
		}
	}
	if len(p.Items) == had {
		return agg
	}
	return agg.With([]logical.Node{p})
}
