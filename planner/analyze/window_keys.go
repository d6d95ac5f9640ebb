package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/format"
	"github.com/rainsql/rainsql/planner/logical"
)

// withWindowStarts replaces each select list item or ORDER BY key that repeats the GROUP BY window
// with window_start.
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
