package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// existenceJoins turns an inner join into a semi join if the columns of one side are not used, and
// the result is consumed as a set, as by IN or DISTINCT. The join then no longer produces
// duplicates that would only be discarded. The rule relies on the output columns that pruneColumns
// has set.
func existenceJoins(ctx context.Context, plan *logical.Sink) *logical.Sink {
	r := &existenceRewriter{ctx: ctx, sizes: logical.NewSizes(plan), countsRows: map[int]bool{}}
	out := *plan
	out.Input, out.Shared = r.rewrite(plan.Input, false), slices.Clone(plan.Shared)
	for i, sh := range slices.Backward(plan.Shared) { // visit readers before the tables they read
		out.Shared[i] = &logical.Shared{ID: sh.ID, Name: sh.Name, Input: r.rewrite(sh.Input, !r.countsRows[sh.ID])}
	}
	if !r.changed {
		return plan
	}
	return &out
}

type existenceRewriter struct {
	ctx        context.Context
	sizes      *logical.Sizes
	countsRows map[int]bool // the shared tables with a reader to which duplicates matter
	changed    bool
}

// rewrite rewrites the plan below n. If isSet is true, the duplicates in n's result do not matter.
func (r *existenceRewriter) rewrite(n logical.Node, isSet bool) logical.Node {
	switch old := n.(type) {
	case *logical.SharedScan:
		r.countsRows[old.ID] = r.countsRows[old.ID] || !isSet
	case *logical.Join:
		if isSet && r.ctx.Err() == nil {
			n = r.asSemiJoin(old)
		}
	}
	inputs, changed := slices.Clone(n.Inputs()), false
	for i, in := range inputs {
		inputs[i] = r.rewrite(in, readsAsSet(n, i, isSet))
		changed = changed || inputs[i] != in
	}
	if changed {
		return n.With(inputs)
	}
	return n
}

// asSemiJoin returns a semi join with the same distinct rows as j, or j itself if there is none or
// j does not multiply its rows.
func (r *existenceRewriter) asSemiJoin(j *logical.Join) *logical.Join {
	if j.Kind != logical.InnerJoin || j.Out == nil || len(j.Keys) == 0 || !hasSafeConditions(j) ||
		r.sizes.Rows(j) < max(minRowsForPhases, 2*r.sizes.Rows(j.Left), 2*r.sizes.Rows(j.Right)) {
		return j
	}
	suppliesOutput := func(side logical.Node) bool {
		has := columnsOf(side)
		return !slices.ContainsFunc(j.Out, func(c logical.Column) bool { return !has[c.ID] })
	}
	out := *j
	switch out.Kind = logical.SemiJoin; {
	case suppliesOutput(j.Left):
	case suppliesOutput(j.Right) && !j.Ordered:
		out.Left, out.Right, out.Keys = j.Right, j.Left, swappedKeys(j.Keys)
	default:
		return j
	}
	r.changed = true
	return &out
}

func swappedKeys(keys []logical.JoinKey) []logical.JoinKey {
	out := make([]logical.JoinKey, len(keys))
	for i, k := range keys {
		out[i] = logical.JoinKey{Left: k.Right, Right: k.Left, NullSafe: k.NullSafe}
	}
	return out
}

// readsAsSet reports whether the duplicates in an input of n do not matter. The isSet argument
// reports the same for the result of n.
func readsAsSet(n logical.Node, input int, isSet bool) bool {
	isSet = isSet && !slices.ContainsFunc(logical.Exprs(n), expr.Volatile)
	switch n := n.(type) {
	case *logical.Project, *logical.Extend, *logical.Filter:
		return isSet
	case *logical.Distinct:
		return !n.Ordered
	case *logical.SetOp:
		return n.Kind == logical.UnionAll && isSet
	case *logical.Join:
		if input == 1 && !n.Kind.Pairs() {
			return n.Residual == nil || !expr.Volatile(n.Residual)
		}
		return isSet && (input == 0 || n.Kind != logical.SingleJoin)
	case *logical.Aggregate:
		return n.Stream == nil && !slices.ContainsFunc(logical.Exprs(n), expr.Volatile) &&
			!slices.ContainsFunc(n.Aggs, func(a logical.AggItem) bool {
				return a.Call.Fn != "min" && a.Call.Fn != "max" && (a.Call.Fn != "count" || !a.Call.Distinct)
			})
	}
	return false
}
