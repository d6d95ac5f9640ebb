package analyze

import (
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// maxPivot limits the number of distinct values that PIVOT turns into columns when there is no IN
// list.
const maxPivot = 1000

// A pivotValue is a value of the pivot key and the name of its output column.
type pivotValue struct {
	expr ast.Expr
	name string
}

// bindPivot binds PIVOT aggregates FOR c [IN (…)] as an equivalent AGGREGATE. Each aggregate is
// computed once per value of c, filtered to the rows with that value. The grouping keys are all
// columns other than c that no aggregate uses.
func (a *Analyzer) bindPivot(t *boundTable, v *ast.Pivot) {
	used, ok := a.checkPivot(t, v)
	if !ok {
		t.scope = &scope{poison: true}
		return
	}
	key, _ := t.scope.lookup("", v.Key.Text)
	used[key.col.ID] = true
	agg := &ast.Aggregate{Span: v.Span}
	for _, e := range t.scope.visible() {
		if !used[e.col.ID] {
			agg.Keys = append(agg.Keys, &ast.Item{
				Span: v.Span, Expr: columnReference(v.Span, e), Alias: &ast.Name{Text: e.name},
			})
		}
	}
	values, text, ok := a.pivotValues(t, v, key)
	if !ok {
		t.scope = &scope{poison: true}
		return
	}
	for _, value := range values {
		cond := columnReference(v.Key.Span, key)
		if text {
			cond = &ast.Cast{Span: v.Key.Span, X: cond, Type: &ast.TypeName{Text: "STRING"}, Short: true}
		}
		if _, isNull := value.expr.(*ast.NullLit); isNull {
			cond = &ast.Is{Span: v.Span, X: cond, What: "NULL"}
		} else {
			cond = &ast.Binary{Span: v.Span, Op: "=", X: cond, Y: value.expr}
		}
		for _, it := range v.Items {
			call := *it.Expr.(*ast.Call)
			if call.Filter = cond; it.Expr.(*ast.Call).Filter != nil {
				call.Filter = &ast.Binary{Span: v.Span, Op: "AND", X: cond, Y: it.Expr.(*ast.Call).Filter}
			}
			name := value.name
			if it.Alias != nil || len(v.Items) > 1 {
				name += "_" + a.itemName(it)
			}
			agg.Items = append(agg.Items, &ast.Item{Span: it.Span, Expr: &call, Alias: &ast.Name{Text: name}})
		}
	}
	if len(agg.Items)+len(agg.Keys) == 0 {
		a.errorf(v, "", "PIVOT produces no columns because its input has no rows")
		t.scope = &scope{poison: true}
		return
	}
	a.bindAggregateVerb(t, agg)
}

// columnReference returns a syntax tree expression that refers to e.
func columnReference(at ast.Span, e scopeEntry) ast.Expr {
	name := ast.Name{Span: at, Text: e.name, Quoted: true}
	if e.table == "" {
		return &ast.Ref{Span: at, Name: name}
	}
	return &ast.Field{
		Span: at, X: &ast.Ref{Span: at, Name: ast.Name{Span: at, Text: e.table, Quoted: true}}, Name: name,
	}
}

// checkPivot checks the aggregates and the key, and returns the columns that the aggregates read.
func (a *Analyzer) checkPivot(t *boundTable, v *ast.Pivot) (used map[int]bool, ok bool) {
	if t.scope.poison {
		return nil, false
	}
	before := len(a.diags.List)
	if _, hint, err := t.scope.find("", v.Key.Text); err != nil {
		a.errorf(v.Key, hint, "%s", err)
	}
	used = map[int]bool{}
	for _, it := range v.Items {
		call, is := it.Expr.(*ast.Call)
		if !is || !expr.IsAggregate(strings.ToLower(call.Name.Text)) || call.Over != nil {
			a.errorf(it, "do further calculations in an EXTEND after the PIVOT",
				"PIVOT requires aggregate function calls, as in PIVOT sum(x) FOR c")
			continue
		}
		g, probe := &aggregateContext{}, *t
		a.bindAggregate(&probe, call, g)
		for _, agg := range g.aggs.items {
			for _, e := range agg.Call.Exprs() {
				for _, id := range expr.Columns(e) {
					used[id] = true
				}
			}
		}
	}
	return used, len(a.diags.List) == before
}

// pivotValues returns the values in the IN list or, without one, all distinct values of the key.
// The boolean "text" result is true if the values are strings that must be compared with the key
// cast to STRING.
func (a *Analyzer) pivotValues(t *boundTable, v *ast.Pivot, key scopeEntry) (list []pivotValue, text, ok bool) {
	for _, it := range v.Values {
		if it.Star != nil {
			a.errorf(it, "remove IN to get a column for every value", "IN must list values of %q, not *", key.name)
			return nil, false, false
		}
		name := a.itemName(it)
		if s, is := it.Expr.(*ast.StringLit); is && it.Alias == nil {
			name = s.Value
		}
		list = append(list, pivotValue{it.Expr, name})
	}
	if len(list) > 0 {
		return list, false, true
	}
	if a.stream != nil || t.flow.kind != bounded {
		a.errorf(v, "list the values: PIVOT … FOR "+key.name+" IN ('a', 'b')", "PIVOT on a stream requires an IN list")
		return nil, false, false
	}
	if a.defers { // the file will be written by an earlier statement that has not run yet
		return nil, false, false
	}
	found, err := a.catalog.QueryValues(a.ctx, a.columnValuesQuery(t, key))
	switch {
	case err != nil:
		a.errorf(v.Key, "", "cannot read the values of %q: %s", key.name, err)
		return nil, false, false
	case len(found) > maxPivot:
		a.errorf(v.Key, "list the values you need: PIVOT … FOR "+key.name+" IN ('a', 'b')",
			"cannot pivot on %q: it has more than %d distinct values", key.name, maxPivot)
		return nil, false, false
	}
	for _, value := range found {
		list = append(list, pivotValue{&ast.StringLit{Span: v.Key.Span, Value: value}, value})
	}
	return list, true, true
}

// columnValuesQuery returns a query for the sorted distinct values of a column, as strings.
func (a *Analyzer) columnValuesQuery(t *boundTable, key scopeEntry) *logical.Sink {
	there := not(expr.MustBuild(expr.NewCall("is_null", key.col.Ref())))
	rows := newProject(&logical.Filter{Input: t.node, Cond: there},
		[]logical.Item{{Column: key.col, Expr: key.col.Ref()}})
	distinct := &logical.Distinct{Input: rows, On: []logical.Column{key.col}}
	first := &logical.Limit{
		Input: &logical.Sort{Input: distinct, Keys: []logical.SortKey{{Column: key.col}}}, Count: maxPivot + 1,
	}
	text := mustCast(key.col.Ref(), types.STRING)
	col := a.newColumn(key.name, types.STRING)
	return &logical.Sink{
		Input: newProject(first, []logical.Item{{Column: col, Expr: text}}), Shared: a.sharedInReadOrder(),
		Cols: []logical.Column{col}, Names: []string{key.name},
	}
}
