package analyze

import (
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// selectNames holds the non-column names, such as aliases and windows, that the clauses of one
// SELECT share.
type selectNames struct {
	block   *ast.Select
	items   []*ast.Item
	windows []*ast.NamedWindow
	aliases map[string][]*ast.Item // items by folded alias; built on first use
	within  map[*ast.Item]bool     // aliases currently being bound, to prevent recursion
	groups  *selectGroups          // nil unless the rows have been grouped
}

// selectBlock converts a leading SELECT verb with aggregates to an SQL SELECT block, because the
// verb cannot compute aggregates. It does the same for a SELECT without FROM that reuses its own
// aliases. A GROUP BY after the verb becomes part of the block. It returns the block and the number
// of verbs consumed, or nil if the verbs do not have this form.
func (a *Analyzer) selectBlock(t *boundTable, verbs []ast.Verb) (*ast.Select, int) {
	v, ok := verbs[0].(*ast.Transform)
	if !ok {
		return nil, 0
	}
	block := &ast.Select{Span: v.Span, Distinct: v.Distinct, Items: v.Items}
	a.findOuterAggregates(t.scope, block)
	calls := a.aggregatesOf(block)
	if len(calls) == 0 && len(t.scope.entries) == 0 && len(a.outer) == 0 && !t.scope.poison && readsOwnAlias(v.Items) {
		return block, 1
	}
	if len(calls) == 0 ||
		slices.ContainsFunc(calls, func(c *ast.Call) bool { return t.scope.hasColumn(a.nodeText(c)) }) {
		return nil, 0
	}
	if len(verbs) == 1 {
		return block, 1
	}
	group, ok := verbs[1].(*ast.Aggregate)
	if !ok || len(group.Alone) == 0 || group.Emit != nil {
		return block, 1
	}
	block.GroupBy = &ast.GroupBy{Span: group.Span}
	for _, k := range group.Alone {
		block.GroupBy.Keys = append(block.GroupBy.Keys, &ast.GroupingKey{Span: k.Span, Expr: k.Expr})
	}
	return block, 2
}

// readsOwnAlias reports whether an item refers to the alias of an earlier item.
func readsOwnAlias(items []*ast.Item) (found bool) {
	aliases := map[string]bool{}
	for _, it := range items {
		ast.Walk(it.Expr, func(e ast.Expr) bool {
			switch e := e.(type) {
			case *ast.Ref:
				found = found || aliases[foldName(e.Name.Text)]
			case *ast.Call:
				found = found || e.Schema != nil && aliases[foldName(e.Schema.Text)]
			}
			return !found
		})
		if it.Alias != nil {
			aliases[foldName(it.Alias.Text)] = true
		}
	}
	return found
}

// bindSelect binds a SELECT block. t holds the result of its FROM clause.
func (a *Analyzer) bindSelect(t *boundTable, v *ast.Select) {
	a.findOuterAggregates(t.scope, v)
	a.retryWithOuterAggregates(t, v, func() { a.bindSelectClauses(t, v) })
}

func newSelectNames(v *ast.Select, groups *selectGroups) *selectNames {
	return &selectNames{block: v, items: v.Items, windows: v.Windows, within: map[*ast.Item]bool{}, groups: groups}
}

func (a *Analyzer) bindSelectClauses(t *boundTable, v *ast.Select) {
	names := newSelectNames(v, nil)
	t.scope.names = names
	if v.Where != nil {
		if cond := a.bindCondition(t, v.Where, "WHERE"); cond != nil {
			t.node = &logical.Filter{Input: t.node, Cond: cond}
		}
	}
	if a.isGrouped(v) && !a.bindGroups(t, v) {
		t.scope = &scope{poison: true}
		return
	}
	if v.Having != nil {
		if cond := a.bindCondition(t, v.Having, "HAVING"); cond != nil {
			t.node = &logical.Filter{Input: t.node, Cond: cond}
		}
	}
	before := len(a.diags.List)
	entries, items := a.bindItems(t, a.unfoldItems(t, v), "SELECT")
	noteOrigins(entries, t.scope)
	out := &scope{entries: entries}
	if hasStar(v.Items) && names.groups == nil {
		out.poison, out.all, out.emptySources = t.scope.poison, t.scope.all, t.scope.emptySources
	}
	if len(a.diags.List) > before {
		t.scope = out
		return
	}
	keys, keyItems, ok := a.bindSelectOrder(t, v, entries, items)
	distinct := a.bindDistinctOn(t, v.On, out)
	if v.Qualify != nil { // applied last, so window functions see the unfiltered rows
		if cond := a.bindCondition(t, v.Qualify, "QUALIFY"); cond != nil {
			t.node = &logical.Filter{Input: t.node, Cond: cond}
		}
	}
	if !ok {
		t.scope = out
		return
	}
	switch {
	case v.Distinct && len(v.On) == 0:
		t.node = newProject(t.node, items)
		t.scope = out
		a.bindDistinct(t, &ast.Distinct{Span: v.Span})
		t.node = extendNode(t.node, keyItems)
	default:
		var on []logical.Column
		for i, x := range distinct {
			_, item, _ := a.columnFor(a.nodeText(v.On[i]), x)
			keyItems, on = append(keyItems, item), append(on, item.Column)
		}
		t.node = extendNode(t.node, append(items, keyItems...))
		if len(on) > 0 {
			if len(keys) > 0 {
				t.node = &logical.Sort{Input: t.node, Keys: keys}
			}
			t.node = &logical.Distinct{Input: t.node, On: distinctColumns(on), Ordered: true}
			keys = nil
		}
		t.scope = out
	}
	if t.sorted = len(v.OrderBy) > 0; len(keys) > 0 {
		t.node = &logical.Sort{Input: t.node, Keys: keys}
	}
}

// bindDistinctOn binds the keys of DISTINCT ON. As in ORDER BY, a position or name refers to an
// output column.
func (a *Analyzer) bindDistinctOn(t *boundTable, keys []ast.Expr, selected *scope) (out []expr.Expr) {
	for _, k := range keys {
		switch e, found, valid := a.findOrdered(k, selected); {
		case !valid || e.poison:
		case found:
			out = append(out, e.col.Ref())
		default:
			if x := a.bind(t, k, "DISTINCT ON"); x != nil {
				out = append(out, x)
			}
		}
	}
	return out
}

// bindSelectOrder binds ORDER BY. Each key is the position or name of an output column, or an
// expression over the input. The "computed" result holds the additional items needed for the keys.
func (a *Analyzer) bindSelectOrder(
	t *boundTable, v *ast.Select, entries []scopeEntry, items []logical.Item,
) (keys []logical.SortKey, computed []logical.Item, ok bool) {
	add := func(k *ast.SortKey, x expr.Expr) {
		x = expr.SortedBy(x)
		_, item, _ := a.columnFor(a.nodeText(k.Expr), x)
		if !item.IsPassThrough() {
			computed = append(computed, item)
		}
		keys = append(keys, logical.SortKey{
			Column: item.Column, Desc: strings.EqualFold(k.Dir, "DESC"),
			NullsFirst: a.sortsNullsFirst(k),
		})
	}
	selected := &scope{entries: entries}
	var distinct computedColumns
	if v.Distinct && len(v.OrderBy) > 0 {
		for _, it := range items {
			distinct.add(it)
		}
	}
	for _, k := range v.OrderBy {
		if isWordAll(k.Expr) && len(v.OrderBy) == 1 && !t.scope.hasColumn("all") {
			for _, e := range entries {
				add(k, e.col.Ref())
			}
			return keys, computed, true
		}
		e, found, valid := a.findOrdered(k.Expr, selected)
		if !valid {
			return nil, nil, false
		}
		if found {
			if e.poison {
				return nil, nil, false
			}
			add(k, e.col.Ref())
			continue
		}
		x := a.bind(t, k.Expr, "ORDER BY")
		if x == nil {
			return nil, nil, false
		}
		if v.Distinct && len(v.On) == 0 {
			col, ok := distinct.find(x)
			if !ok {
				a.errorf(k, "add it to the select list",
					"with SELECT DISTINCT, ORDER BY expressions must appear in the select list")
				return nil, nil, false
			}
			x = col.Ref()
		}
		add(k, x)
	}
	return keys, computed, true
}

// isWordAll reports whether e is the word ALL, which means all items in ORDER BY and GROUP BY.
func isWordAll(e ast.Expr) bool {
	r, ok := e.(*ast.Ref)
	return ok && !r.Name.Quoted && strings.EqualFold(r.Name.Text, "all")
}

// findOrdered returns the output column that an ORDER BY key refers to by position or name. The
// "valid" result is false after an error.
func (a *Analyzer) findOrdered(e ast.Expr, s *scope) (found scopeEntry, ok, valid bool) {
	entries := s.entries
	switch e := ast.Unparen(e).(type) {
	case *ast.NumberLit:
		if len(entries) == 0 { // an error was already reported
			return found, false, false
		}
		n, err := strconv.Atoi(e.Text)
		if err != nil || n < 1 || n > len(entries) {
			a.report(errkind.UndefinedColumn, e, "",
				"column position %s is out of range: the select list has %d columns", e.Text, len(entries))
			return found, false, false
		}
		return entries[n-1], true, true
	case *ast.Ref:
		if found, err := s.lookup("", e.Name.Text); err == nil {
			return found, true, true
		}
	}
	return found, false, true
}

// bindAlias binds the select list item whose alias is name. It is used when no input column has
// that name.
func (b *exprBinder) bindAlias(name string) (expr.Expr, bool) {
	names := b.scope.names
	if names == nil {
		return nil, false
	}
	if names.aliases == nil {
		names.aliases = map[string][]*ast.Item{}
		for _, it := range names.items {
			if it.Alias != nil {
				key := foldName(it.Alias.Text)
				names.aliases[key] = append(names.aliases[key], it)
			}
		}
	}
	for _, it := range names.aliases[foldName(name)] {
		if !strings.EqualFold(it.Alias.Text, name) || names.within[it] {
			continue
		}
		names.within[it] = true
		defer delete(names.within, it)
		x := b.bind(it.Expr)
		if x != nil && expr.Volatile(x) { // evaluating it again would yield a different value
			b.a.errorf(it, "compute it in a subquery: FROM (SELECT …)",
				"cannot refer to the alias %s, because its expression is volatile", it.Alias.Text)
			return nil, true
		}
		return x, true
	}
	return nil, false
}
