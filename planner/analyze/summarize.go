package analyze

import (
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// Summarize is a bound SUMMARIZE statement. Plan returns a single row of strings: the row count,
// followed by the Statistics of each column in turn.
type Summarize struct {
	Plan   *logical.Sink
	Schema types.Schema
}

// Statistics returns the names of the per-column statistics that SUMMARIZE computes, in plan order.
// A statistic that does not apply to a column's type is NULL.
func Statistics() []string {
	names := make([]string, len(statistics))
	for i, s := range statistics {
		names[i] = s.name
	}
	return names
}

// A statistic is an aggregate that SUMMARIZE computes for each column.
type statistic struct {
	name  string
	fn    string
	more  []expr.Expr
	takes func(types.Type) bool
}

func acceptsAnyType(types.Type) bool { return true }
func isOrdered(t types.Type) bool    { return !t.IsNested() && t.Kind != types.Null }

var statistics = []statistic{
	{name: "count", fn: "count", takes: acceptsAnyType},
	{name: "min", fn: "min", takes: isOrdered},
	{name: "max", fn: "max", takes: isOrdered},
	{name: "approx_unique", fn: "approx_count_distinct", takes: acceptsAnyType},
	{name: "avg", fn: "avg", takes: types.Type.IsNumeric},
	{name: "std", fn: "stddev", takes: types.Type.IsNumeric},
	{name: "q25", fn: "approx_quantile", more: []expr.Expr{expr.Constant(0.25)}, takes: types.Type.IsNumeric},
	{name: "q50", fn: "approx_quantile", more: []expr.Expr{expr.Constant(0.5)}, takes: types.Type.IsNumeric},
	{name: "q75", fn: "approx_quantile", more: []expr.Expr{expr.Constant(0.75)}, takes: types.Type.IsNumeric},
}

func (a *Analyzer) bindSummarize(b *ast.Summarize) Statement {
	t := a.bindSource(b.Source)
	if t == nil || t.scope.poison || a.defers {
		return nil
	}
	if !a.requireBounded(t, b.Source, "SUMMARIZE", "remove FOLLOW to summarize the existing rows") {
		return nil
	}
	s := &Summarize{Schema: t.scope.schema()}
	agg := &logical.Aggregate{Input: t.node}
	var items []logical.Item
	add := func(fn string, args ...expr.Expr) {
		call := expr.MustAggregate(fn, nil, args...)
		col := a.newColumn(fn, call.T)
		agg.Aggs = append(agg.Aggs, logical.AggItem{Column: col, Call: call})
		items = append(items, logical.Item{
			Column: a.newColumn(fn, types.STRING), Expr: mustCast(col.Ref(), types.STRING),
		})
	}
	add("count")
	for _, e := range t.scope.visible() {
		for _, st := range statistics {
			if st.takes(e.col.Type) {
				add(st.fn, append([]expr.Expr{e.col.Ref()}, st.more...)...)
			} else {
				items = append(items, logical.Item{
					Column: a.newColumn(st.name, types.STRING), Expr: expr.Null(types.STRING),
				})
			}
		}
	}
	s.Plan = &logical.Sink{Input: newProject(agg, items), Shared: a.sharedInReadOrder()}
	for _, it := range items {
		s.Plan.Cols = append(s.Plan.Cols, it.Column)
		s.Plan.Names = append(s.Plan.Names, it.Name)
	}
	return s
}
