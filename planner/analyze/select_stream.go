package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/format"
)

// streamVerbs translates a SELECT block over a stream into pipeline verbs, which implement the
// streaming rules. It returns nil if v should be bound unchanged.
func (a *Analyzer) streamVerbs(t *boundTable, v ast.Verb) []ast.Verb {
	s, ok := v.(*ast.Select)
	if !ok || len(s.On) > 0 && t.flow.kind != bounded {
		return nil
	}
	if s.GroupBy != nil && s.GroupBy.All {
		if hasStar(s.Items) {
			return nil
		}
		s = a.withAllKeys(t.scope, s)
	}
	s = withKeysWrittenOut(t.scope, s)
	if t.flow.kind == bounded {
		if hasEventWindow(s) {
			return []ast.Verb{withWindowStarts(s)}
		}
		return nil
	}
	s = withWindowStarts(s)
	var verbs []ast.Verb
	if s.Where != nil {
		verbs = append(verbs, &ast.Filter{Span: s.Span, Cond: s.Where})
	}
	items := s.Items
	if a.isGrouped(s) {
		group := &ast.Aggregate{Span: s.Span}
		items = nil
		for _, it := range s.Items {
			if it.Star != nil || len(a.aggregatesOf(&ast.Select{Items: []*ast.Item{it}})) == 0 {
				items = append(items, a.itemOfKeys(t.scope, it, s.GroupBy))
				continue
			}
			name := ast.Name{Span: it.Span, Text: a.itemName(it), Quoted: true}
			group.Items = append(group.Items, &ast.Item{Span: it.Span, Expr: it.Expr, Alias: &name})
			items = append(items, &ast.Item{Span: it.Span, Expr: &ast.Ref{Span: it.Span, Name: name}})
		}
		if s.GroupBy != nil {
			for _, k := range s.GroupBy.Keys {
				if _, isPosition := k.Expr.(*ast.NumberLit); isPosition || k.Kind != "" {
					return nil // an invalid position, or grouping sets
				}
				group.Keys = append(group.Keys, keyOfItems(t.scope, k, s.Items))
			}
		}
		if s.Having != nil { // HAVING finds an unaliased aggregate by its text
			for _, c := range a.aggregatesOf(&ast.Select{Having: s.Having}) {
				same := func(it *ast.Item) bool { return it.Alias == nil && format.Expr(it.Expr) == format.Expr(c) }
				if !slices.ContainsFunc(group.Items, same) {
					group.Items = append(group.Items, &ast.Item{Span: c.Span, Expr: c})
				}
			}
		}
		if verbs = append(verbs, group); s.Having != nil {
			verbs = append(verbs, &ast.Filter{Span: s.Span, Cond: s.Having})
		}
	}
	if s.Qualify != nil {
		verbs = append(verbs, &ast.Filter{Span: s.Span, Cond: s.Qualify})
	}
	verbs = append(verbs, &ast.Transform{Span: s.Span, Distinct: s.Distinct, Items: items})
	if len(s.OrderBy) > 0 {
		verbs = append(verbs, &ast.Sort{Span: s.Span, Keys: s.OrderBy})
	}
	return verbs
}

// withAllKeys expands GROUP BY ALL to all items that contain no aggregate.
func (a *Analyzer) withAllKeys(rows *scope, s *ast.Select) *ast.Select {
	out, by := *s, &ast.GroupBy{Span: s.GroupBy.Span}
	windows := slices.ContainsFunc(s.Items, func(it *ast.Item) bool { return isEventWindow(it.Expr) })
	for _, it := range s.Items {
		if r, ok := it.Expr.(*ast.Ref); ok && windows && isWindowBound(r.Name.Text) && !rows.hasColumn(r.Name.Text) {
			continue // the window already provides this key
		}
		if len(a.aggregatesOf(&ast.Select{Items: []*ast.Item{it}})) == 0 {
			by.Keys = append(by.Keys, &ast.GroupingKey{Span: it.Span, Expr: it.Expr})
		}
	}
	out.GroupBy = by
	return &out
}

// withKeysWrittenOut replaces each GROUP BY key that is a position, or the alias of an event-time
// window, with the expression of that item.
func withKeysWrittenOut(rows *scope, s *ast.Select) *ast.Select {
	if s.GroupBy == nil {
		return s
	}
	out, by := *s, *s.GroupBy
	by.Keys = slices.Clone(by.Keys)
	for i, k := range by.Keys {
		key := *k
		switch e := k.Expr.(type) {
		case *ast.NumberLit:
			if it := itemAtPosition(s.Items, e); it != nil {
				key.Expr = it.Expr
			}
		case *ast.Ref:
			if it := keyOfItems(rows, k, s.Items); isEventWindow(it.Expr) {
				key.Expr = it.Expr
			}
		}
		by.Keys[i] = &key
	}
	out.GroupBy = &by
	return &out
}

// itemOfKeys rewrites a select list item without aggregates. If the item is a grouping key, the
// result refers to that key's column.
func (a *Analyzer) itemOfKeys(rows *scope, it *ast.Item, by *ast.GroupBy) *ast.Item {
	if it.Star != nil || by == nil {
		return it
	}
	if it.Alias != nil && !rows.hasColumn(it.Alias.Text) && slices.ContainsFunc(by.Keys, func(k *ast.GroupingKey) bool {
		r, ok := k.Expr.(*ast.Ref)
		return ok && strings.EqualFold(r.Name.Text, it.Alias.Text)
	}) {
		return &ast.Item{Span: it.Span, Expr: &ast.Ref{Span: it.Span, Name: *it.Alias}}
	}
	text := format.Expr(it.Expr)
	for _, k := range by.Keys {
		if _, plain := k.Expr.(*ast.Ref); !plain && k.Expr != nil && format.Expr(k.Expr) == text {
			name := ast.Name{Span: it.Span, Text: text, Quoted: true}
			return &ast.Item{Span: it.Span, Expr: &ast.Ref{Span: it.Span, Name: name}, Alias: it.Alias}
		}
	}
	return it
}

// keyOfItems converts a GROUP BY key to an item for BY. A name that is not an input column may
// refer to the alias of a select list item.
func keyOfItems(rows *scope, k *ast.GroupingKey, items []*ast.Item) *ast.Item {
	if r, ok := k.Expr.(*ast.Ref); ok && !rows.hasColumn(r.Name.Text) {
		for _, it := range items {
			if it.Alias != nil && strings.EqualFold(r.Name.Text, it.Alias.Text) {
				return &ast.Item{Span: k.Span, Expr: it.Expr, Alias: it.Alias}
			}
		}
	}
	return &ast.Item{Span: k.Span, Expr: k.Expr}
}
