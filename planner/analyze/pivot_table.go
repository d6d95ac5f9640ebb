package analyze

import (
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// A pivotColumn is a value of the keys of a PIVOT.
type pivotColumn struct {
	name string
	cond ast.Expr // true for the rows with this value; nil if there are no keys
}

// bindPivotTable binds the general form of PIVOT as an AGGREGATE that computes each item once for
// every combination of the keys' values.
func (a *Analyzer) bindPivotTable(t *boundTable, v *ast.PivotTable) {
	agg := a.aggregateOfPivot(t, v)
	if agg == nil {
		t.scope = &scope{poison: true}
		return
	}
	a.bindAggregateVerb(t, agg)
}

func (a *Analyzer) aggregateOfPivot(t *boundTable, v *ast.PivotTable) *ast.Aggregate {
	x := &expander{a: a, rows: t.scope}
	if t.scope.poison {
		return nil
	}
	items := x.items(v.Using)
	if len(v.Using) == 0 && len(v.On) > 0 {
		count := callAt(v.Span, "count")
		count.Star, items = true, []*ast.Item{{Span: v.Span, Expr: count}}
	}
	used, ok := a.checkPivotItems(t, items)
	if !ok || x.failed {
		return nil
	}
	columns := []pivotColumn{{}}
	for _, k := range v.On {
		if columns = a.withPivotKey(t, columns, k); columns == nil {
			return nil
		}
		addColumnsRead(used, k.Expr, t.scope)
	}
	agg := &ast.Aggregate{Span: v.Span}
	for _, n := range v.GroupBy {
		agg.Keys = append(agg.Keys, &ast.Item{Span: n.Span, Expr: &ast.Ref{Span: n.Span, Name: *n}})
	}
	for _, e := range t.scope.visible() {
		if len(v.GroupBy) == 0 && len(v.On) > 0 && !used[e.col.ID] {
			agg.Keys = append(agg.Keys, &ast.Item{Span: v.Span, Expr: columnReference(v.Span, e)})
		}
	}
	for _, column := range columns {
		for _, it := range items {
			name := column.name
			if len(v.On) == 0 {
				name = a.itemName(it)
			} else if it.Alias != nil || len(items) > 1 {
				name += "_" + a.itemName(it)
			}
			agg.Items = append(agg.Items, &ast.Item{
				Span: it.Span, Expr: a.withAggregateFilter(it.Expr, column.cond), Alias: quotedName(it.Span, name),
			})
		}
	}
	return agg
}

// checkPivotItems checks that each item aggregates, and returns the columns that the items read.
func (a *Analyzer) checkPivotItems(t *boundTable, items []*ast.Item) (used map[int]bool, ok bool) {
	used = map[int]bool{}
	for _, it := range items {
		if len(a.aggregatesOf(&ast.Select{Items: []*ast.Item{it}})) == 0 {
			a.errorf(it, "for example, write USING sum(x)", "each value of a PIVOT requires an aggregate function")
			return nil, false
		}
		if probe := *t; a.bindAggregate(&probe, it.Expr, &aggregateContext{}) == nil {
			return nil, false
		}
		addColumnsRead(used, it.Expr, t.scope)
	}
	return used, true
}

// addColumnsRead adds the IDs of the columns of s that e names to a set, and returns the first of
// those columns.
func addColumnsRead(set map[int]bool, e ast.Expr, s *scope) (first scopeEntry) {
	ast.Walk(e, func(e ast.Expr) bool {
		var table, name string
		switch e := e.(type) {
		case *ast.Ref:
			name = e.Name.Text
		case *ast.Call:
			if e.Schema != nil {
				name = e.Schema.Text
			}
		case *ast.Field:
			if r, ok := e.X.(*ast.Ref); ok {
				table, name = r.Name.Text, e.Name.Text
			}
		}
		if name == "" {
			return true
		}
		column, err := s.lookup(table, name)
		found := err == nil
		if !found {
			column, found = s.findSynonym(table, name)
		}
		if found {
			if set[column.col.ID] = true; first.name == "" {
				first = column
			}
		}
		return !found || table == ""
	})
	return first
}

// withAggregateFilter returns a copy of e in which each aggregate reads only the rows that satisfy
// the condition, which may be nil.
func (a *Analyzer) withAggregateFilter(e, cond ast.Expr) ast.Expr {
	return ast.Rewrite(e, func(e ast.Expr) ast.Expr {
		a.reserveExprNodes(1)
		if c, ok := e.(*ast.Call); ok && c.Over == nil && expr.IsAggregate(strings.ToLower(c.Name.Text)) {
			c.Filter = conjunction(cond, c.Filter)
		}
		return e
	})
}

// withPivotKey combines each of the columns with each value of another key. It returns nil after an
// error.
func (a *Analyzer) withPivotKey(t *boundTable, columns []pivotColumn, k *ast.PivotKey) []pivotColumn {
	values := a.valuesOfPivotKey(t, k)
	if values == nil {
		return nil
	}
	if len(columns)*len(values) > maxPivot {
		a.errorf(k, "list the values you need with IN ('a', 'b')", "PIVOT has more than %d combinations of values",
			maxPivot)
		return nil
	}
	product := []pivotColumn{}
	for _, c := range columns {
		for _, value := range values {
			if c.cond != nil {
				value = pivotColumn{c.name + "_" + value.name, conjunction(c.cond, value.cond)}
			}
			product = append(product, value)
		}
	}
	return product
}

// valuesOfPivotKey returns the values in the key's IN list or, without a list, the values that a
// query finds. It returns nil after an error.
func (a *Analyzer) valuesOfPivotKey(t *boundTable, k *ast.PivotKey) []pivotColumn {
	at, probe := k.Span, *t
	key := a.bind(&probe, k.Expr, "PIVOT")
	if key == nil {
		return nil
	}
	values := []pivotColumn{}
	for _, it := range k.Values {
		if it.Star != nil {
			a.errorf(it, "remove IN to get a column for every value", "IN must list values, not *")
			return nil
		}
		value, name := it.Expr, a.pivotValueName(it.Expr)
		if r, ok := value.(*ast.Ref); ok { // DuckDB reads a name as a string
			value = &ast.StringLit{Span: r.Span, Value: r.Name.Text}
		}
		if it.Alias != nil {
			name = it.Alias.Text
		}
		cond := &ast.Binary{Span: it.Span, Op: "IS NOT DISTINCT FROM", X: k.Expr, Y: value}
		values = append(values, pivotColumn{name, cond})
	}
	if len(values) > 0 {
		return values
	}
	found, ok := a.queryPivotValues(&probe, k, key)
	if !ok {
		return nil
	}
	text := &ast.Cast{Span: at, X: k.Expr, Type: &ast.TypeName{Span: at, Text: "STRING"}}
	for _, value := range found {
		cond := &ast.Binary{Span: at, Op: "=", X: text, Y: &ast.StringLit{Span: at, Value: value}}
		values = append(values, pivotColumn{value, cond})
	}
	return values
}

func (a *Analyzer) pivotValueName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.StringLit:
		return e.Value
	case *ast.TypedLit:
		return e.Value
	case *ast.Ref:
		return e.Name.Text
	case *ast.BoolLit:
		return strconv.FormatBool(e.Value)
	case *ast.Row:
		names := make([]string, len(e.Items))
		for i, item := range e.Items {
			names[i] = a.pivotValueName(item)
		}
		return strings.Join(names, "_")
	}
	return a.nodeText(e)
}

// queryPivotValues returns the distinct values of a key as strings. They come from the key's IN
// query, in its order, or else from t, in which case they are sorted as strings.
func (a *Analyzer) queryPivotValues(t *boundTable, k *ast.PivotKey, key expr.Expr) (values []string, ok bool) {
	errs := len(a.diags.List)
	if k.Query != nil {
		t = a.bindPipeline(k.Query)
		if t.scope.poison {
			return nil, false
		}
		column, ok := (&exprBinder{a: a}).singleColumn(k.Query, t, "IN (query)")
		if !ok {
			return nil, false
		}
		key = mustCast(column.Ref(), key.Type())
	}
	if a.stream != nil || t.flow.kind != bounded {
		a.errorf(k, "list the values with IN ('a', 'b')", "PIVOT on a stream requires an IN list")
	}
	if a.defers || len(a.diags.List) > errs {
		return nil, false
	}
	e, item, _ := a.columnFor("value", mustCast(a.beforeCast(key, types.STRING), types.STRING))
	texts := &boundTable{node: newProject(t.node, []logical.Item{item})}
	query := a.columnValuesQuery(texts, e)
	if k.Query != nil {
		known := &logical.Filter{Input: texts.node, Cond: not(expr.MustCall("is_null", item.Ref()))}
		query.Cols = []logical.Column{item.Column}
		query.Input = &logical.Limit{
			Input: &logical.Distinct{Input: known, On: query.Cols, Ordered: true}, Count: maxPivot + 1,
		}
	}
	values, err := a.catalog.QueryValues(a.ctx, query)
	if err != nil {
		a.errorf(k, "", "cannot read the values of %s: %s", a.nodeText(k.Expr), err)
	}
	return values, err == nil
}
