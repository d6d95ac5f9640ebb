package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/format"
	"github.com/rainsql/rainsql/planner/logical"
)

// withWindowStarts substitutes window_start for each select list item or ORDER BY key that repeats
// the window call from GROUP BY.
func withWindowStarts(s *ast.Select) *ast.Select {
	if !hasEventWindow(s) {
		return s
	}
	isKey := func(e ast.Expr) bool {
		return isEventWindow(e) && slices.ContainsFunc(s.GroupBy.Keys, func(k *ast.GroupingKey) bool {
			return k.Expr != nil && format.Expr(k.Expr) == format.Expr(e)
		})
	}
	name := ast.Name{Text: "window_start"}
	out := *s
	out.Items, out.OrderBy = slices.Clone(s.Items), slices.Clone(s.OrderBy)
	for i, it := range s.Items {
		if it.Star != nil || !isKey(it.Expr) {
			continue
		}
		out.Items[i] = &ast.Item{
			Span: it.Span, Expr: &ast.Ref{Span: it.Span, Name: ast.Name{Text: "window_start"}}, Alias: it.Alias,
		}
		if it.Alias != nil {
			name = *it.Alias // ORDER BY must use the alias
		}
	}
	for i, k := range s.OrderBy {
		if isKey(k.Expr) {
			key := *k
			key.Expr = &ast.Ref{Span: k.Span, Name: name}
			out.OrderBy[i] = &key
		}
	}
	return &out
}

// hasEventWindow reports whether s groups by an event-time window such as tumble.
func hasEventWindow(s *ast.Select) bool {
	return s.GroupBy != nil &&
		slices.ContainsFunc(s.GroupBy.Keys, func(k *ast.GroupingKey) bool { return isEventWindow(k.Expr) })
}

func isEventWindow(e ast.Expr) bool {
	c, ok := e.(*ast.Call)
	return ok && eventWindows[strings.ToLower(c.Name.Text)] != ""
}

// windowItems returns items for window_start and window_end, the columns that an event-time window
// produces.
func windowItems(at ast.Span) []*ast.Item {
	return []*ast.Item{
		{Span: at, Expr: &ast.Ref{Span: at, Name: ast.Name{Span: at, Text: "window_start"}}},
		{Span: at, Expr: &ast.Ref{Span: at, Name: ast.Name{Span: at, Text: "window_end"}}},
	}
}

// isWindowBound reports whether name is window_start or window_end.
func isWindowBound(name string) bool {
	return strings.EqualFold(name, "window_start") || strings.EqualFold(name, "window_end")
}

// A groupWindow is the event-time window among the grouping keys of a SELECT. Its start and end are
// added as columns before the rows are grouped.
type groupWindow struct {
	text string // canonical text of the call
	keys [2]int // indexes of the start and end among the keys
	of   *aggregateContext
}

// addWindowKeys binds an event-time window in GROUP BY and returns the indexes of its two keys.
func (a *Analyzer) addWindowKeys(t *boundTable, c *ast.Call, g *selectGroups) ([]int, bool) {
	text := format.Expr(c)
	if g.window != nil && g.window.text == text {
		return g.window.keys[:], true
	}
	w := &groupWindow{
		text: text, keys: [2]int{len(g.keys), len(g.keys) + 1}, of: &aggregateContext{windowed: g.window != nil},
	}
	a.bindEventWindow(t, &ast.Item{Span: c.Span, Expr: c}, c, w.of, &scope{})
	if len(w.of.keys) == 0 { // an error was reported
		return nil, false
	}
	g.window = w
	for _, k := range w.of.keys {
		g.keys = append(g.keys, selectKey{value: k.item.Expr, col: k.item.Column})
	}
	return w.keys[:], true
}

// addSessions computes the session windows if g groups by session(). It must run after the other
// keys are bound, because sessions depend on them.
func (a *Analyzer) addSessions(t *boundTable, g *selectGroups) bool {
	if g.window == nil || g.window.of.session == nil {
		return true
	}
	if len(g.sets) > 1 {
		a.errorf(g.window.of.session.at, "write one query per grouping set, and combine them with UNION ALL",
			"session() cannot be used with multiple grouping sets")
		return false
	}
	for i, k := range g.keys {
		if !slices.Contains(g.window.keys[:], i) {
			g.window.of.keys = append(g.window.of.keys, groupKey{item: logical.Item{Column: k.col, Expr: k.value}})
		}
	}
	a.numberSessions(t, g.window.of)
	return true
}

// isWindow reports whether e is the window call that the rows are grouped by.
func (g *selectGroups) isWindow(e ast.Expr) bool {
	return g.window != nil && isEventWindow(e) && format.Expr(e) == g.window.text
}

// withWindowsWrittenOut rewrites a SELECT that groups by an event-time window, so that the window
// call appears in GROUP BY and nowhere else. It returns any other verb unchanged.
func (a *Analyzer) withWindowsWrittenOut(t *boundTable, v ast.Verb) ast.Verb {
	s, ok := v.(*ast.Select)
	if !ok || s.GroupBy == nil || s.GroupBy.All && hasStar(s.Items) {
		return v
	}
	if s.GroupBy.All {
		s = a.withAllKeys(t.scope, s)
	}
	if s = withKeysWrittenOut(t.scope, s); !hasEventWindow(s) {
		return v
	}
	return withWindowStarts(s)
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

// withKeysWrittenOut replaces GROUP BY keys that refer to a select list item with that item's
// expression. This applies to keys that are positions or aliases of an event-time window.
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
