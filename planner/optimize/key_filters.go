package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// The rules in this file add a semi join that removes rows early. The original join or filter stays
// in place and would remove the same rows later, so the result is the same.

const (
	// minRowsForKeyFilter is the estimated number of rows below which a semi join saves too little.
	minRowsForKeyFilter = 100_000
	// maxKeyFilterShare is the largest estimated share of rows that an added semi join may keep.
	maxKeyFilterShare = 0.25
	// maxKeyFilters limits the number of tables that one rule shares, since each needs more tasks.
	maxKeyFilters = 16
)

// pushScalarSubqueries applies a comparison with an uncorrelated scalar subquery to the table whose
// column it compares, before that table is joined.
func pushScalarSubqueries(ctx context.Context, plan *logical.Sink) *logical.Sink {
	return transformAndShare(ctx, plan, func(n logical.Node, tables *tableSharer) logical.Node {
		sizes := tables.sizes
		f, ok := n.(*logical.Filter)
		if !ok {
			return n
		}
		j, ok := f.Input.(*logical.Join)
		if !ok || j.Kind != logical.SingleJoin || len(j.Keys) > 0 || j.Residual != nil ||
			sizes.Rows(j.Left) < minRowsForKeyFilter {
			return n
		}
		for _, c := range logical.Conjuncts(f.Cond) {
			key, ok := logical.KeyOf(c, j.Left, j.Right)
			// An empty subquery yields NULL, but gives the semi join no rows. The two agree only if
			// the comparison is then NULL as well.
			if !ok || key.NullSafe || !isSafe(key.Left) || !isSafe(key.Right) || !isNullWith(key.Right, j.Right) {
				continue
			}
			target := findKeyFilterTarget(j.Left, []logical.JoinKey{key}, sizes)
			right, copied, replacements := tables.share(j.Right, "scalar subquery")
			left := target.addSemiJoin(copied, replacements)
			return withInput(f, j.With([]logical.Node{left, right}))
		}
		return n
	})
}

// reduceBuildSides filters the right input of a join by the keys of a much smaller left input. It
// applies where the right input would otherwise be processed in full: if the join must build a hash
// table from it, or if it is aggregated before the join.
func reduceBuildSides(ctx context.Context, plan *logical.Sink) *logical.Sink {
	if canStopEarly(plan) { // the rule reads the whole left input before the join produces a row
		return plan
	}
	return transformAndShare(ctx, plan, func(n logical.Node, tables *tableSharer) logical.Node {
		sizes := tables.sizes
		j, ok := n.(*logical.Join)
		if !ok || len(j.Keys) == 0 || j.In || j.Kind == logical.RightJoin || j.Kind == logical.FullJoin ||
			slices.ContainsFunc(j.Keys, func(k logical.JoinKey) bool { return !isSafe(k.Left) || !isSafe(k.Right) }) {
			return n
		}
		target := findKeyFilterTarget(j.Right, swappedKeys(j.Keys), sizes)
		rows := sizes.Rows(target.node)
		canSwapSides := j.Kind == logical.InnerJoin || j.Kind == logical.LeftJoin
		if canSwapSides && !target.isAggregated || rows < minRowsForKeyFilter ||
			sizes.Rows(j.Left) > maxKeyFilterShare*rows {
			return n
		}
		filtered := &logical.Join{Kind: logical.SemiJoin, Left: target.node, Right: j.Left, Keys: target.keys}
		if sizes.Rows(filtered) > maxKeyFilterShare*rows {
			return n
		}
		left, copied, replacements := tables.share(j.Left, "join keys")
		return j.With([]logical.Node{left, target.addSemiJoin(copied, replacements)})
	})
}

// canStopEarly reports whether the plan has a LIMIT that can be satisfied before a join has read
// all its input.
func canStopEarly(plan *logical.Sink) (found bool) {
	visit := func(n logical.Node) {
		limit, ok := n.(*logical.Limit)
		found = found || ok && mayStreamFromJoin(limit.Input)
	}
	logical.Walk(plan.Input, visit)
	for _, sh := range plan.Shared {
		logical.Walk(sh.Input, visit)
	}
	return found
}

// mayStreamFromJoin reports whether n may produce rows while a join below it is still running.
func mayStreamFromJoin(n logical.Node) bool {
	switch n.(type) {
	case *logical.Sort, *logical.Aggregate:
		return false
	case *logical.Join, *logical.SharedScan:
		return true
	}
	return slices.ContainsFunc(n.Inputs(), mayStreamFromJoin)
}

// A keyFilterTarget is the lowest node of a plan at which rows can be removed by their keys.
type keyFilterTarget struct {
	node         logical.Node
	keys         []logical.JoinKey // the left expressions read the node's columns
	isAggregated bool              // there is an aggregate above the node
	path         []inputOfNode     // from the root of the plan to the node
}

type inputOfNode struct {
	node  logical.Node
	input int
}

// findKeyFilterTarget follows the left expressions of the keys from n down to their source.
func findKeyFilterTarget(n logical.Node, keys []logical.JoinKey, sizes *logical.Sizes) keyFilterTarget {
	t := keyFilterTarget{node: n, keys: keys}
	for len(t.path) < maxStackedFilters {
		input, keys := inputWithKeys(t.node, t.keys, sizes)
		if keys == nil {
			break
		}
		switch t.node.(type) {
		case *logical.Aggregate, *logical.Distinct:
			t.isAggregated = true
		}
		t.path = append(t.path, inputOfNode{t.node, input})
		t.node, t.keys = t.node.Inputs()[input], keys
	}
	return t
}

// inputWithKeys returns the input of n that can be filtered in place of n, and the keys in terms of
// that input. The keys are nil if there is no such input.
func inputWithKeys(n logical.Node, keys []logical.JoinKey, sizes *logical.Sizes) (int, []logical.JoinKey) {
	if slices.ContainsFunc(logical.Exprs(n), expr.Volatile) {
		return 0, nil
	}
	switch n := n.(type) {
	case *logical.Filter:
		return 0, keys
	case *logical.Project:
		return 0, keysThroughItems(keys, n.Items)
	case *logical.Extend:
		return 0, keysThroughItems(keys, n.Project().Items)
	case *logical.Distinct:
		return 0, keysThroughItems(keys, passedItems(n.On))
	case *logical.Aggregate:
		if n.Stream == nil {
			return 0, keysThroughItems(keys, n.Keys)
		}
	case *logical.Join:
		for i, side := range n.Inputs() {
			isPadded := n.Kind == logical.FullJoin || n.Kind == logical.RightJoin && i == 0 ||
				n.Kind != logical.InnerJoin && n.Kind != logical.RightJoin && i == 1
			if !isPadded && !slices.ContainsFunc(keys, func(k logical.JoinKey) bool {
				return !logical.ReadsOnly(k.Left, side)
			}) && sizes.Rows(side) <= sizes.Rows(n)/maxKeyFilterShare {
				return i, keys
			}
		}
	}
	return 0, nil
}

// keysThroughItems rewrites keys in terms of the input of the items. It returns nil unless all the
// columns that the keys read are passed through unchanged.
func keysThroughItems(keys []logical.JoinKey, items []logical.Item) []logical.JoinKey {
	passed := map[int]expr.Expr{}
	for _, it := range items {
		if _, ok := it.Expr.(*expr.Column); ok {
			passed[it.ID] = it.Expr
		}
	}
	out := slices.Clone(keys)
	for i, k := range keys {
		// An expression could distinguish values that a group treats as equal, such as 0.0 and
		// -0.0.
		_, isColumn := k.Left.(*expr.Column)
		if !readsOnlyReplaced(k.Left, passed) || !isColumn && !isIntegerCast(k.Left) {
			return nil
		}
		out[i].Left = replaceColumns(k.Left, passed)
	}
	return out
}

func isIntegerCast(e expr.Expr) bool {
	c, ok := e.(*expr.Cast)
	return ok && c.Arg.Type().IsInt()
}

// addSemiJoin returns the root of the plan, with the target restricted to the keys that occur in
// the values node. The replacements map the columns of the right expressions to that node.
func (t keyFilterTarget) addSemiJoin(values logical.Node, replacements map[int]expr.Expr) logical.Node {
	semi := &logical.Join{Kind: logical.SemiJoin, Left: t.node, Right: values, Ordered: true}
	for _, k := range t.keys {
		k.Right = replaceColumns(k.Right, replacements)
		semi.Keys = append(semi.Keys, k)
	}
	var n logical.Node = semi
	for _, above := range slices.Backward(t.path) {
		inputs := slices.Clone(above.node.Inputs())
		inputs[above.input] = n
		n = above.node.With(inputs)
	}
	return n
}
