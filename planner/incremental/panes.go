package incremental

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// aggregatePanes computes the partial states of n over overlapping windows, without copying each
// row into all of its windows. A pane is a set of rows that belong to the same windows. Each pane
// is aggregated first, and its states are then copied into its windows. The result has the columns
// of p. It is nil unless the input node assigns rows to hop or cumulate windows.
func (c *converter) aggregatePanes(input logical.Node, n *logical.Aggregate, p *logical.AggregatePhase) logical.Node {
	project, ok := input.(*logical.Project)
	if !ok || !n.HasMergeableStates() || len(c.epoch.Imports) > 0 {
		return nil
	}
	windows, ok := project.Input.(*logical.Unnest)
	if !ok {
		return nil
	}
	series, ok := windows.List.(*expr.Call)
	if !ok || series.Fn != "generate_series" || len(series.Args) != 3 || !isPositive(series.Args[2]) {
		return nil
	}
	n = logical.MapExprs(n, func(e expr.Expr) expr.Expr { return inlined(e, project) }).(*logical.Aggregate)
	readsWindow := func(e expr.Expr) bool { return slices.Contains(expr.Columns(e), windows.Element.ID) }
	if slices.ContainsFunc(logical.Exprs(n), expr.Volatile) ||
		slices.ContainsFunc(n.Aggs, func(a logical.AggItem) bool {
			return slices.ContainsFunc(a.Call.Exprs(), readsWindow)
		}) {
		return nil
	}
	first, last, step := series.Args[0], series.Args[1], series.Args[2]
	from := logical.Item{Column: c.newColumn("first window", first.Type()), Expr: first}
	// Round down the end of the series, so that it is the same for all rows of a pane.
	to := logical.Item{
		Column: c.newColumn("last window", last.Type()),
		Expr:   expr.MustCall("-", last, expr.MustCall("%", expr.MustCall("-", last, first), step)),
	}
	pane, items := &logical.Aggregate{Keys: []logical.Item{from, to}, Aggs: n.Aggs}, slices.Clone(n.Keys)
	for i, k := range n.Keys {
		if !readsWindow(k.Expr) {
			pane.Keys, items[i].Expr = append(pane.Keys, k), k.Ref()
		} else if slices.ContainsFunc(expr.Columns(k.Expr), func(id int) bool { return id != windows.Element.ID }) {
			return nil
		}
	}
	states := c.partial(&logical.Filter{Input: windows.Input, Cond: expr.MustCall("<=", first, last)}, pane)
	states.States = p.States
	copies := &logical.Unnest{
		Input: states, List: expr.MustCall("generate_series", from.Ref(), to.Ref(), step), Element: windows.Element,
	}
	return &logical.Project{Input: copies, Items: append(items, passed(p.States)...)}
}

// inlined rewrites an expression over a projection's output as an equivalent expression over the
// projection's input.
func inlined(e expr.Expr, p *logical.Project) expr.Expr {
	return expr.Rewrite(e, func(x expr.Expr) expr.Expr {
		if col, ok := x.(*expr.Column); ok {
			if at := slices.IndexFunc(p.Items, func(it logical.Item) bool { return it.ID == col.ID }); at >= 0 {
				return p.Items[at].Expr
			}
		}
		return x
	})
}
