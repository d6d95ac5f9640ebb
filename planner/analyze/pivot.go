package analyze

import (
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// maxPivot bounds the columns that PIVOT makes of values in the data.
const maxPivot = 1000

// pivotValue is a value of the key, with the name of its column.
type pivotValue struct {
	expr ast.Expr
	name string
}

// bindPivot binds PIVOT aggregates FOR c [IN (…)] as the AGGREGATE that it stands for:
// each aggregate once for each value, of the rows that have it, BY the columns that
// neither is the key nor stands in an aggregate.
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
			agg.Keys = append(agg.Keys, &ast.Item{Span: v.Span, Expr: columnReference(v.Span, e), Alias: &ast.Name{Text: e.name}})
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
		a.errorf(v, "", "PIVOT leaves no column: there are no rows")
		t.scope = &scope{poison: true}
		return
	}
	a.bindAggregateVerb(t, agg)
}

// columnReference is an expression that names a column of the scope.
func columnReference(at ast.Span, e scopeEntry) ast.Expr {
	name := ast.Name{Span: at, Text: e.name, Quoted: true}
	if e.table == "" {
		return &ast.Ref{Span: at, Name: name}
	}
	return &ast.Field{Span: at, X: &ast.Ref{Span: at, Name: ast.Name{Span: at, Text: e.table, Quoted: true}}, Name: name}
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
			a.errorf(it, "compute with the results by EXTEND behind it", "PIVOT takes aggregates, as in PIVOT sum(x) FOR c")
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

// pivotValues are those that IN lists, or all that the key has. text says that they are the key's as text.
func (a *Analyzer) pivotValues(t *boundTable, v *ast.Pivot, key scopeEntry) (list []pivotValue, text, ok bool) {
	for _, it := range v.Values {
		if it.Star != nil {
			a.errorf(it, "leave IN out to have a column for each value", "IN lists the values of %q", key.name)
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
		a.errorf(v, "list them: PIVOT … FOR "+key.name+" IN ('a', 'b')", "the values of a source that is followed are not known")
		return nil, false, false
	}
	if a.defers { // a statement before this one writes the file: its values are found when that has run
		return nil, false, false
	}
	found, err := a.catalog.QueryValues(a.ctx, a.columnValuesQuery(t, key))
	switch {
	case err != nil:
		a.errorf(v.Key, "", "the values of %q: %s", key.name, err)
		return nil, false, false
	case len(found) > maxPivot:
		a.errorf(v.Key, "list some: PIVOT … FOR "+key.name+" IN ('a', 'b')", "%q has more than %d values, and each would be a column", key.name, maxPivot)
		return nil, false, false
	}
	for _, value := range found {
		list = append(list, pivotValue{&ast.StringLit{Span: v.Key.Span, Value: value}, value})
	}
	return list, true, true
}

// columnValuesQuery is the query for the values of a column, as text and in order.
func (a *Analyzer) columnValuesQuery(t *boundTable, key scopeEntry) *logical.Sink {
	there := not(expr.MustBuild(expr.NewCall("is_null", key.col.Ref())))
	rows := newProject(&logical.Filter{Input: t.node, Cond: there}, []logical.Item{{Column: key.col, Expr: key.col.Ref()}})
	distinct := &logical.Distinct{Input: rows, On: []logical.Column{key.col}}
	first := &logical.Limit{Input: &logical.Sort{Input: distinct, Keys: []logical.SortKey{{Column: key.col}}}, Count: maxPivot + 1}
	text := mustCast(key.col.Ref(), types.STRING)
	col := a.newColumn(key.name, types.STRING)
	return &logical.Sink{
		Input: newProject(first, []logical.Item{{Column: col, Expr: text}}), Shared: a.sharedInReadOrder(),
		Cols: []logical.Column{col}, Names: []string{key.name},
	}
}
