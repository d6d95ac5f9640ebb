package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// outerToInner turns an outer join into an inner join if a filter or join directly above it removes
// the rows that it pads with NULLs. The join can then be reordered, and filters pushed through it.
func outerToInner(ctx context.Context, plan *logical.Sink) *logical.Sink {
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		switch n := n.(type) {
		case *logical.Filter:
			if inner := asInnerJoin(n.Input, n.Cond); inner != nil {
				return pushJoin(inner, logical.Conjuncts(n.Cond))
			}
		case *logical.Join:
			if n.Kind != logical.InnerJoin && n.Kind != logical.SemiJoin {
				break
			}
			for _, k := range n.Keys {
				if inner := asInnerJoin(n.Left, equation(k)); inner != nil {
					return n.With([]logical.Node{pushJoin(inner, nil), n.Right})
				}
			}
		}
		return n
	})
}

// asInnerJoin returns n as an inner join if it is an outer join whose padded rows fail cond, and
// nil otherwise.
func asInnerJoin(n logical.Node, cond expr.Expr) *logical.Join {
	j, ok := n.(*logical.Join)
	if !ok || !(j.Kind == logical.LeftJoin && !j.Ordered && rejectsNulls(cond, j.Right) ||
		j.Kind == logical.RightJoin && rejectsNulls(cond, j.Left)) {
		return nil
	}
	inner := *j
	inner.Kind = logical.InnerJoin
	return &inner
}

// rejectsNulls reports whether cond cannot be true if all columns of n are NULL.
func rejectsNulls(cond expr.Expr, n logical.Node) bool {
	switch c := cond.(type) {
	case *expr.Logic:
		if c.Or {
			return !slices.ContainsFunc(c.Args, func(e expr.Expr) bool { return !rejectsNulls(e, n) })
		}
		return slices.ContainsFunc(c.Args, func(e expr.Expr) bool { return rejectsNulls(e, n) })
	case *expr.In:
		return !c.Not && isNullWith(c.Arg, n)
	case *expr.Call:
		if c.Fn == "is_not_null" {
			return isNullWith(c.Args[0], n)
		}
	}
	return isNullWith(cond, n)
}

// isNullWith reports whether e is known to be NULL if all columns of n are NULL.
func isNullWith(e expr.Expr, n logical.Node) bool {
	switch e := e.(type) {
	case *expr.Column:
		return logical.HasColumn(n, e.ID)
	case *expr.Cast:
		return isNullWith(e.Arg, n)
	case *expr.Call:
		switch e.Fn {
		case "=", "<>", "<", "<=", ">", ">=", "+", "-", "*", "/", "like", "not":
			return slices.ContainsFunc(e.Args, func(arg expr.Expr) bool { return isNullWith(arg, n) })
		}
	}
	return false
}

// delayOuterJoins moves a left join above the inner joins that follow it, if those joins do not
// read its right side and are expected to remove most of its rows.
func delayOuterJoins(ctx context.Context, plan *logical.Sink) *logical.Sink {
	sizes := logical.NewSizes(plan)
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		j, ok := n.(*logical.Join)
		if !ok || !canReorder(j) {
			return n
		}
		rest, outer, cond := withoutLeftJoin(j, columnSet{}, maxSearchedTables)
		if outer == nil || 2*sizes.Rows(rest) > sizes.Rows(outer.Left) {
			return n
		}
		return filterUnlessEmpty(outer.With([]logical.Node{rest, outer.Right}), cond)
	})
}

// withoutLeftJoin searches a chain of inner joins, up to the given depth, for a left join whose
// right side the inner joins do not read. It returns the chain without the left join, the left join
// itself, and the conditions of the filter directly above it. It adds the columns that the chain
// reads to the "read" set.
func withoutLeftJoin(n logical.Node, read columnSet, depth int) (logical.Node, *logical.Join, []expr.Expr) {
	var conds []expr.Expr
	if f, ok := n.(*logical.Filter); ok && isSafe(f.Cond) {
		n, conds = f.Input, logical.Conjuncts(f.Cond)
	}
	j, ok := n.(*logical.Join)
	switch {
	case !ok || depth == 0 || j.Out != nil || !hasSafeConditions(j):
	case j.Kind == logical.LeftJoin && !j.Ordered:
		if len(read.filter(j.Right.Columns())) == 0 {
			return j.Left, j, conds
		}
	case j.Kind == logical.InnerJoin && conds == nil:
		for _, e := range logical.Exprs(j) {
			read.addColumnsOf(e)
		}
		if left, outer, conds := withoutLeftJoin(j.Left, read, depth-1); outer != nil {
			return j.With([]logical.Node{left, j.Right}), outer, conds
		}
	}
	return nil, nil, nil
}
