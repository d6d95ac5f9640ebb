package dag

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// filterEarly splits the projection below a filter, so that the columns that the condition does not
// read are computed only for the rows that pass. It returns nil if there are no such columns.
//
// This is not an optimizer rule, because the optimized plan determines the descriptions of the
// states in a checkpoint.
func filterEarly(n *logical.Filter) logical.Node {
	p, ok := n.Input.(*logical.Project)
	if !ok || slices.ContainsFunc(logical.Exprs(p), expr.Volatile) {
		return nil
	}
	read := map[int]bool{}
	for _, id := range expr.Columns(n.Cond) {
		read[id] = true
	}
	before, after := &logical.Project{Input: p.Input}, &logical.Project{Items: slices.Clone(p.Items)}
	sources, defers := map[int]expr.Expr{}, false // sources maps each column of the first projection to its expression
	for i, it := range p.Items {
		if read[it.ID] {
			before.Items, after.Items[i].Expr, sources[it.ID] = append(before.Items, it), it.Ref(), it.Expr
		} else {
			_, isColumn := it.Expr.(*expr.Column)
			defers = defers || !isColumn && len(expr.Columns(it.Expr)) > 0
		}
	}
	if !defers || len(before.Items) == 0 {
		return nil
	}
	needed := map[int]bool{}
	for _, it := range p.Items {
		for _, id := range expr.Columns(it.Expr) {
			needed[id] = needed[id] || !read[it.ID]
		}
	}
	for _, c := range p.Input.Columns() {
		switch source := sources[c.ID]; {
		case !needed[c.ID]:
		case source == nil:
			before.Items = append(before.Items, logical.Item{Column: c, Expr: c.Ref()})
		case !expr.Equal(source, c.Ref()): // the projection reuses the column's ID for a different value
			return nil
		}
	}
	after.Input = &logical.Filter{Input: before, Cond: n.Cond}
	return after
}
