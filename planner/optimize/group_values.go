package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// groupValues marks the DISTINCT aggregations that can first group rows by the DISTINCT argument,
// so that no task has to hold all values of a group.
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

// maxBranches limits the number of branches, each of which processes every input row.
const maxBranches = 4

// canUseBranches reports whether agg has a DISTINCT aggregate and can be computed by merging the
// states of separate branches. At least one branch must see every group.
func canUseBranches(agg *logical.Aggregate) bool {
	if agg.Stream != nil || !agg.WithoutDistinct().HasMergeableStates() {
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

// projectKeysFirst computes the grouping keys that are not plain columns once, below agg, instead
// of in each branch.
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
