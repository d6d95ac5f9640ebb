package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// aggregateEarly moves the partial phase of an aggregate below the joins that only add its grouping
// keys. For example, sales are summed by product ID before they are joined with the product names.
// If the joins repeat or drop a partial state, the effect is the same as repeating or dropping the
// rows that it summarizes, so the rule needs no knowledge of unique keys.
func aggregateEarly(ctx context.Context, plan *logical.Sink) *logical.Sink {
	sizes, columns, changed := logical.NewSizes(plan), &columnAllocator{plan: plan}, false
	// statesOf returns a node with the keys and states of agg, or nil if that would not save work.
	statesOf := func(agg *logical.Aggregate, states []logical.Column) (logical.Node, []logical.Column) {
		if len(agg.Keys) == 0 || !canSplitIntoPhases(agg, sizes) || slices.ContainsFunc(agg.Aggs, canFailEarly) {
			return nil, nil
		}
		side, keys := cheapestEarlyInput(agg, sizes)
		if side == nil {
			return nil, nil
		}
		partial := columns.partialPhase(side, passedItems(keys), agg.Aggs)
		if changed = true; states != nil {
			partial.States = states
		}
		items := slices.Concat(agg.Keys, passedItems(partial.States))
		return &logical.Project{Input: replaceJoinInput(agg.Input, side, partial), Items: items}, partial.States
	}
	out := transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		switch n := n.(type) {
		case *logical.Aggregate:
			if input, states := statesOf(n, nil); input != nil {
				return mergePhase(logical.Final, input, columnsOfItems(n.Keys), states, n.Aggs)
			}
		case *logical.AggregatePhase:
			if n.Phase != logical.Partial {
				break
			}
			if input, _ := statesOf(withInput(n.Of, n.Input).(*logical.Aggregate), n.States); input != nil {
				return input
			}
		}
		return n
	})
	if !changed {
		return plan
	}
	return pruneColumns(ctx, out)
}

// canFailEarly reports whether an aggregate could fail on rows that a later join would remove.
func canFailEarly(a logical.AggItem) bool {
	return canOverflow(a) || slices.ContainsFunc(a.Call.Exprs(), func(e expr.Expr) bool { return !isSafeArithmetic(e) })
}

// These are the relative costs of processing one row.
const (
	joinCost    = 2.0
	groupCost   = 2.0 // cost of finding and updating a group, excluding its keys
	keyCost     = 1.0
	textKeyCost = 3.0
	stateCost   = 1.25 // a multiplier, because each task has its own states
	// maxEarlyCost is the threshold for applying the rule, as a fraction of the original plan's
	// cost. The margin allows for errors in the estimates.
	maxEarlyCost = 0.7
)

// maxEarlyGroups limits the estimated number of groups. A partial phase holds a limited number of
// groups at a time, so it would merge few rows if there were far more groups than that.
const maxEarlyGroups = 500_000

func groupingCost(keys []logical.Column) float64 {
	cost := groupCost
	for _, k := range keys {
		if k.Type.Kind == types.String {
			cost += textKeyCost
		} else {
			cost += keyCost
		}
	}
	return cost
}

// cheapestEarlyInput chooses which join input below agg is cheapest to aggregate early. It returns
// that input and the columns to group it by, or nil if no input qualifies.
func cheapestEarlyInput(agg *logical.Aggregate, sizes *logical.Sizes) (best logical.Node, keys []logical.Column) {
	arguments, read := columnSet{}, columnSet{}
	for _, a := range agg.Aggs {
		for _, e := range a.Call.Exprs() {
			arguments.addColumnsOf(e)
		}
	}
	for _, k := range agg.Keys {
		read.addColumnsOf(k.Expr)
	}
	above := sizes.Rows(agg.Input) * groupingCost(columnsOfItems(agg.Keys)) // the cost of the nodes above n
	bestSaving := 0.0
	for n, depth := agg.Input, 0; depth < maxSearchedTables; depth++ {
		j, ok := n.(*logical.Join)
		if !ok || slices.ContainsFunc(logical.Exprs(j), expr.Volatile) {
			break
		}
		if n = sideWithArguments(j, arguments, sizes); n == nil {
			break
		}
		for _, e := range logical.Exprs(j) {
			read.addColumnsOf(e)
		}
		rows, by := sizes.Rows(n), read.filter(n.Columns())
		above += rows * joinCost
		if len(by) == 0 ||
			slices.ContainsFunc(by, func(c logical.Column) bool { return !hasOneRepresentation(c.Type) }) {
			continue
		}
		groups := sizes.Groups(n, by)
		cost := rows*groupingCost(by) + stateCost*above*groups/rows
		if saving := maxEarlyCost*above - cost; saving > bestSaving && groups <= maxEarlyGroups {
			best, keys, bestSaving = n, by, saving
		}
	}
	return best, keys
}

// sideWithArguments returns the larger input of j that has all the given columns and is never
// padded with NULLs, or nil.
func sideWithArguments(j *logical.Join, arguments columnSet, sizes *logical.Sizes) (side logical.Node) {
	hasAll := func(n logical.Node) bool { return len(arguments.filter(n.Columns())) == len(arguments) }
	if j.Kind != logical.RightJoin && j.Kind != logical.FullJoin && hasAll(j.Left) {
		side = j.Left
	}
	if j.Kind == logical.InnerJoin && hasAll(j.Right) && sizes.Rows(j.Right) > sizes.Rows(side) {
		side = j.Right
	}
	return side
}

// replaceJoinInput replaces a node below a tree of joins. The joins above it then output all their
// columns.
func replaceJoinInput(n, old, replacement logical.Node) logical.Node {
	if n == old {
		return replacement
	}
	j, ok := n.(*logical.Join)
	if !ok {
		return n
	}
	out := *j
	if out.Left = replaceJoinInput(j.Left, old, replacement); out.Left == j.Left {
		if out.Right = replaceJoinInput(j.Right, old, replacement); out.Right == j.Right {
			return n
		}
	}
	out.Out = nil
	return &out
}
