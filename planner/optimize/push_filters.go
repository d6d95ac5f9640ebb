package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// pushFilters pushes conditions down toward and into the scans, where they are cheapest. A
// condition that can fail is evaluated only on rows that satisfy the conditions before it. A
// condition that cannot fail may move ahead of others, which only reduces the rows that they see.
func pushFilters(ctx context.Context, plan *logical.Sink) *logical.Sink {
	filtersBelow := map[logical.Node]int{} // maximum number of filters on any path below a node
	return transformPlan(ctx, mergeFilters(plan).(*logical.Sink), func(n logical.Node) logical.Node {
		count := 0
		for _, in := range n.Inputs() {
			count = max(count, filtersBelow[in])
		}
		switch old := n.(type) {
		case *logical.Filter:
			count++
			if _, overJoin := old.Input.(*logical.Join); overJoin || count <= maxStackedFilters {
				n = pushConditions(old.Input, logical.Conjuncts(old.Cond))
			}
		case *logical.Join:
			n = pushJoin(old, nil)
		}
		if count > 0 {
			filtersBelow[n] = count
		}
		return n
	})
}

// maxStackedFilters limits the number of filters on one path that are pushed down. Each push
// rebuilds the plan below it, which takes quadratic time for a long chain. A filter directly above
// a join is always pushed, because it may contain the join keys.
const maxStackedFilters = 64

// mergeFilters merges adjacent filters into one. If they were pushed separately, each would copy
// the conditions of the earlier ones.
func mergeFilters(n logical.Node) logical.Node {
	f, ok := n.(*logical.Filter)
	if !ok {
		old := n.Inputs()
		inputs, changed := make([]logical.Node, len(old)), false
		for i, in := range old {
			inputs[i] = mergeFilters(in)
			changed = changed || inputs[i] != in
		}
		if changed {
			return n.With(inputs)
		}
		return n
	}
	var chain []expr.Expr // the conditions, in reverse order of evaluation
	under := n
	for ok {
		chain = append(chain, f.Cond)
		under = f.Input
		f, ok = under.(*logical.Filter)
	}
	in := mergeFilters(under)
	if len(chain) == 1 && in == under {
		return n
	}
	slices.Reverse(chain)
	return &logical.Filter{Input: in, Cond: conjunction(chain)}
}

// conjunction combines conditions with AND, preserving their order of evaluation.
func conjunction(list []expr.Expr) expr.Expr {
	if len(list) == 1 {
		return list[0]
	}
	var flat []expr.Expr
	for _, e := range list {
		flat = append(flat, logical.Conjuncts(e)...)
	}
	return &expr.Logic{Args: flat}
}

// pushConditions applies conds to n, pushing them down as far as possible. The order of conds
// matters: each is evaluated only on rows that satisfy the earlier ones.
func pushConditions(n logical.Node, conds []expr.Expr) logical.Node {
	if len(conds) == 0 {
		return n
	}
	switch n := n.(type) {
	case *logical.Scan:
		out := *n
		if n.Filter != nil {
			conds = append([]expr.Expr{n.Filter}, conds...)
		}
		out.Filter = conjunction(conds)
		return &out
	case *logical.Filter:
		return pushConditions(n.Input, append(append([]expr.Expr(nil), logical.Conjuncts(n.Cond)...), conds...))
	case *logical.Project:
		return pushProject(n, conds)
	case *logical.Extend:
		computed := make(map[int]bool, len(n.Items))
		for _, it := range n.Items {
			computed[it.ID] = true
		}
		below, above := splitConditions(conds, func(c expr.Expr) bool { return !readsAny(c, computed) })
		return filterUnlessEmpty(withInput(n, pushConditions(n.Input, below)), above)
	case *logical.Sort:
		return n.With([]logical.Node{pushConditions(n.Input, conds)})
	case *logical.Distinct:
		if !n.Ordered {
			below, above := splitConditions(conds, func(c expr.Expr) bool { return !expr.Volatile(c) })
			return filterUnlessEmpty(n.With([]logical.Node{pushConditions(n.Input, below)}), above)
		}
	case *logical.Aggregate:
		return pushAggregate(n, conds)
	case *logical.SetOp:
		if n.Kind == logical.UnionAll {
			return pushUnion(n, conds)
		}
	case *logical.Join:
		return pushJoin(n, conds)
	case *logical.Window:
		return pushWindow(n, conds)
	case *logical.Unnest:
		below, above := splitConditions(conds, func(c expr.Expr) bool {
			return !expr.CanFail(c) && !expr.Volatile(c) && !readsAny(c, map[int]bool{n.Element.ID: true})
		})
		return filterUnlessEmpty(n.With([]logical.Node{pushConditions(n.Input, below)}), above)
	case *logical.Empty:
		return n
	}
	return &logical.Filter{Input: n, Cond: conjunction(conds)}
}

// pushProject pushes down the conditions that read only passed-through columns. A condition on a
// computed column stays above the projection, so that nothing is computed twice.
func pushProject(n *logical.Project, conds []expr.Expr) logical.Node {
	by := map[int]expr.Expr{}
	computed := map[int]bool{}
	for _, it := range n.Items {
		by[it.ID] = it.Expr
		if _, plain := it.Expr.(*expr.Column); !plain {
			computed[it.ID] = true
		}
	}
	below, above := splitConditions(conds, func(c expr.Expr) bool { return !readsAny(c, computed) })
	return filterUnlessEmpty(n.With([]logical.Node{pushConditions(n.Input, replaceInConditions(below, by))}), above)
}

// splitConditions splits conds into those that can be pushed below a node and those that stay above
// it. Once one condition stays, later ones are pushed only if they cannot fail.
func splitConditions(conds []expr.Expr, passes func(expr.Expr) bool) (below, above []expr.Expr) {
	for _, c := range conds {
		if passes(c) && (len(above) == 0 || !expr.CanFail(c) && !expr.Volatile(c)) {
			below = append(below, c)
		} else {
			above = append(above, c)
		}
	}
	return below, above
}

// filterUnlessEmpty returns a filter of conds over n, or n itself if conds is empty.
func filterUnlessEmpty(n logical.Node, conds []expr.Expr) logical.Node {
	if len(conds) == 0 {
		return n
	}
	return &logical.Filter{Input: n, Cond: conjunction(conds)}
}

func replaceInConditions(conds []expr.Expr, replacements map[int]expr.Expr) []expr.Expr {
	out := make([]expr.Expr, len(conds))
	for i, c := range conds {
		out[i] = replaceColumns(c, replacements)
	}
	return out
}

func readsAny(e expr.Expr, ids map[int]bool) bool {
	for _, id := range expr.Columns(e) {
		if ids[id] {
			return true
		}
	}
	return false
}

// pushAggregate pushes down conditions on plain grouping keys, since they select whole groups. It
// pushes nothing below a streaming aggregate, whose state must include all groups because the job
// may resume with a different filter.
func pushAggregate(n *logical.Aggregate, conds []expr.Expr) logical.Node {
	if len(n.Keys) == 0 || n.Stream != nil {
		return &logical.Filter{Input: n, Cond: conjunction(conds)}
	}
	by := map[int]expr.Expr{}
	for _, k := range n.Keys {
		if _, plain := k.Expr.(*expr.Column); plain {
			by[k.ID] = k.Expr
		}
	}
	below, above := splitConditions(conds, func(c expr.Expr) bool {
		return !expr.CanFail(c) && !expr.Volatile(c) && readsOnlyReplaced(c, by)
	})
	return filterUnlessEmpty(n.With([]logical.Node{pushConditions(n.Input, replaceInConditions(below, by))}), above)
}

func readsOnlyReplaced(e expr.Expr, replacements map[int]expr.Expr) bool {
	for _, id := range expr.Columns(e) {
		if _, ok := replacements[id]; !ok {
			return false
		}
	}
	return true
}

// maxCopiedNodes limits the number of expression nodes that pushUnion creates. Conditions of up to
// shortConditionNodes nodes are always pushed.
const (
	maxCopiedNodes      = 200_000
	shortConditionNodes = 32
)

// pushUnion pushes the conditions into each input of a union.
func pushUnion(n *logical.SetOp, conds []expr.Expr) logical.Node {
	all := conjunction(conds)
	if most := max(maxCopiedNodes/len(n.Parts), shortConditionNodes); len(n.Parts) > 2 &&
		logical.CountNodes(all, most) > most {
		return &logical.Filter{Input: n, Cond: all}
	}
	parts := make([]logical.Node, len(n.Parts))
	for i, p := range n.Parts {
		by := map[int]expr.Expr{}
		for j, c := range n.Out {
			by[c.ID] = n.Cols[i][j].Ref()
		}
		parts[i] = pushConditions(p, replaceInConditions(conds, by))
	}
	return n.With(parts)
}
