package analyze

import (
	"slices"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// Some syntax expands to several items or calls, and their number depends on the input's columns.
// It is expanded in the syntax tree, so that grouping and window functions see only plain items.

// An expansion is the cached result of expandVerb. An aggregate that belongs to an outer query is
// identified by its node, so binding the verb again must produce the same nodes.
type expansion struct {
	input  types.Schema
	result ast.Verb
}

// expressionsOf returns the expressions of the verbs that expandVerb rewrites. Some may be nil.
func expressionsOf(v ast.Verb) (list []ast.Expr) {
	var items []*ast.Item
	var keys []*ast.SortKey
	switch v := v.(type) {
	case *ast.Select:
		items, keys, list = v.Items, v.OrderBy, append([]ast.Expr{v.Where, v.Having, v.Qualify}, v.On...)
		if v.GroupBy != nil {
			for _, k := range v.GroupBy.Keys {
				list = append(list, k.Expr)
			}
		}
	case *ast.Transform:
		items = v.Items
	case *ast.Extend:
		items = v.Items
	case *ast.Aggregate:
		items = slices.Concat(v.Items, v.Keys, v.Alone)
	case *ast.Filter:
		list = []ast.Expr{v.Cond}
	case *ast.Sort:
		keys = v.Keys
	}
	for _, it := range items {
		list = append(list, it.Expr)
	}
	for _, k := range keys {
		list = append(list, k.Expr)
	}
	return list
}

// needsExpansion reports whether e may contain syntax that an expander rewrites.
func (a *Analyzer) needsExpansion(e ast.Expr) bool {
	_, isStar := e.(*ast.Star)
	return isStar || findCall(e, func(c *ast.Call) bool {
		return a.isBuiltinCall(c, "columns") || a.isBuiltinCall(c, "unnest") || a.fractionsOf(c) != nil
	}) != nil
}

// An expander rewrites the clauses of one verb.
type expander struct {
	a      *Analyzer
	rows   *scope // the verb's input
	failed bool
}

// expandVerb returns v with COLUMNS(…), ORDER BY *, unnested structs and lists of quantiles written
// out. It returns nil after an error.
func (a *Analyzer) expandVerb(t *boundTable, v ast.Verb) ast.Verb {
	written := v
	if s, ok := v.(*ast.Select); ok && s.GroupBy != nil && len(s.GroupBy.Keys) == 1 &&
		isWordAll(s.GroupBy.Keys[0].Expr) && !t.scope.hasColumn("all") { // the parser cannot rule out a column
		all := *s
		all.GroupBy = &ast.GroupBy{Span: s.GroupBy.Span, All: true}
		v = &all
	}
	if !slices.ContainsFunc(expressionsOf(v), a.needsExpansion) {
		return v
	}
	if t.scope.poison {
		return nil
	}
	input := t.scope.schema()
	if known, ok := a.expansions[written]; ok && slices.EqualFunc(known.input, input, func(x, y types.Field) bool {
		return x.Name == y.Name && x.Type.Equal(y.Type)
	}) {
		return known.result
	}
	x := &expander{a: a, rows: t.scope}
	result := x.verb(v)
	if x.failed {
		return nil
	}
	if a.expansions == nil {
		a.expansions = map[ast.Verb]expansion{}
	}
	a.expansions[written] = expansion{input, result}
	return result
}

func (x *expander) errorf(at ast.Node, hint, format string, args ...any) {
	x.a.errorf(at, hint, format, args...)
	x.failed = true
}

func (x *expander) verb(v ast.Verb) ast.Verb {
	switch v := v.(type) {
	case *ast.Select:
		return x.block(*v)
	case *ast.Transform:
		return &ast.Transform{Span: v.Span, Distinct: v.Distinct, Items: x.selectList(v.Items)}
	case *ast.Extend:
		return &ast.Extend{Span: v.Span, Items: x.items(v.Items)}
	case *ast.Aggregate:
		out := *v
		out.Items, out.Keys, out.Alone = x.items(v.Items), x.items(v.Keys), x.items(v.Alone)
		return &out
	case *ast.Filter:
		return &ast.Filter{Span: v.Span, Cond: x.condition(v.Cond)}
	case *ast.Sort:
		return &ast.Sort{Span: v.Span, Keys: x.sortKeys(v.Keys)}
	}
	return v
}

func (x *expander) block(s ast.Select) *ast.Select {
	s.Items, s.OrderBy = x.selectList(s.Items), x.sortKeys(s.OrderBy)
	s.Where, s.Having, s.Qualify = x.condition(s.Where), x.condition(s.Having), x.condition(s.Qualify)
	var on []ast.Expr
	for _, e := range s.On {
		on = append(on, x.expressions(e)...)
	}
	if s.On = on; s.GroupBy == nil {
		return &s
	}
	by := &ast.GroupBy{Span: s.GroupBy.Span, All: s.GroupBy.All}
	for _, k := range s.GroupBy.Keys {
		for _, e := range x.expressions(k.Expr) {
			by.Keys = append(by.Keys, &ast.GroupingKey{Span: k.Span, Kind: k.Kind, Expr: e, Parts: k.Parts})
		}
	}
	s.GroupBy = by
	return &s
}

// selectList is like the items method, for a list that may also contain unnest.
func (x *expander) selectList(list []*ast.Item) (out []*ast.Item) {
	for _, it := range x.items(list) {
		out = append(out, x.unnestedItems(it)...)
	}
	return out
}

func (x *expander) items(list []*ast.Item) (out []*ast.Item) {
	for _, written := range list {
		for _, it := range x.repeatForColumns(written) {
			if e := x.withQuantileLists(it.Expr); e != it.Expr {
				it = &ast.Item{Span: it.Span, Expr: e, Alias: quotedName(it.Span, x.a.itemName(it))}
			}
			out = append(out, it)
		}
	}
	return out
}

// expressions returns the expressions that e expands to. A nil e expands to itself.
func (x *expander) expressions(e ast.Expr) (out []ast.Expr) {
	if e == nil {
		return []ast.Expr{nil}
	}
	if star, ok := e.(*ast.Star); ok {
		e = callAt(star.Span, "columns", star)
	}
	for _, it := range x.items([]*ast.Item{{Span: spanOf(e), Expr: e}}) {
		out = append(out, it.Expr)
	}
	return out
}

// condition requires each conjunct of e to hold for all the columns that it is repeated for.
func (x *expander) condition(e ast.Expr) (out ast.Expr) {
	if !x.a.needsExpansion(e) {
		return e
	}
	for _, part := range conjunctsOf(e) {
		for _, one := range x.expressions(part) {
			out = conjunction(out, one)
		}
	}
	return out
}

func (x *expander) sortKeys(keys []*ast.SortKey) (out []*ast.SortKey) {
	if len(keys) == 1 && x.a.nodeText(keys[0].Expr) == "*" && !x.rows.hasColumn("all") { // all output columns
		all := *keys[0]
		all.Expr = &ast.Ref{Span: all.Span, Name: ast.Name{Span: all.Span, Text: "ALL"}}
		return []*ast.SortKey{&all}
	}
	for _, k := range keys {
		for _, e := range x.expressions(k.Expr) {
			out = append(out, &ast.SortKey{Span: k.Span, Expr: e, Dir: k.Dir, Nulls: k.Nulls})
		}
	}
	return out
}
