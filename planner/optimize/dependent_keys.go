package optimize

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// dependentKeys removes the grouping keys that are constants or functions of other keys, because
// they cannot split a group. They are computed once per group instead.
func dependentKeys(ctx context.Context, plan *logical.Sink) *logical.Sink {
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		agg, ok := n.(*logical.Aggregate)
		if !ok || len(agg.Keys) < 2 || agg.Stream != nil {
			return n
		}
		plain := map[int]expr.Expr{} // maps each input column that is a grouping key to its key column
		for _, k := range agg.Keys {
			if c, ok := k.Expr.(*expr.Column); ok && hasOneRepresentation(c.T) {
				plain[c.ID] = k.Ref()
			}
		}
		out, after := *agg, &logical.Project{}
		out.Keys = nil
		for _, k := range agg.Keys {
			if isFunctionOf(k.Expr, plain) {
				after.Items = append(after.Items, logical.Item{Column: k.Column, Expr: replaceColumns(k.Expr, plain)})
			} else {
				out.Keys = append(out.Keys, k)
				after.Items = append(after.Items, logical.Item{Column: k.Column, Expr: k.Ref()})
			}
		}
		// Keep at least one key, because an aggregate without keys would return a row for empty
		// input.
		if len(out.Keys) == len(agg.Keys) || len(out.Keys) == 0 {
			return n
		}
		for _, a := range agg.Aggs {
			after.Items = append(after.Items, logical.Item{Column: a.Column, Expr: a.Ref()})
		}
		after.Input = &out
		return after
	})
}

// hasOneRepresentation reports whether equal values of a type are indistinguishable. For other
// types, equal values such as 0.0 and -0.0 share a group even though a function may map them to
// different results.
func hasOneRepresentation(t types.Type) bool {
	return t.IsInt() || t.HasClock() || t.Kind == types.Date || t.Kind == types.String || t.Kind == types.Bool ||
		t.Kind == types.Decimal
}

// isFunctionOf reports whether e is computed from the given columns alone. An expression that can
// fail does not count, because its error would no longer name the input row.
func isFunctionOf(e expr.Expr, columns map[int]expr.Expr) bool {
	if _, isColumn := e.(*expr.Column); isColumn || expr.Volatile(e) {
		return false
	}
	if _, _, isSafe := shiftedInteger(e, types.Int32); !isSafe && expr.CanFail(e) {
		return false
	}
	return !slices.ContainsFunc(expr.Columns(e), func(id int) bool { return columns[id] == nil })
}
