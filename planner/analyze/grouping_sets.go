package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/internal/decorrelate"
	"github.com/rainsql/rainsql/planner/logical"
)

// separateAliasedKeys gives each grouping key a column of its own. A subquery can return one column
// under two names, and a grouping set may contain one of the names without the other.
func (a *Analyzer) separateAliasedKeys(t *boundTable, v *ast.Select) {
	if v.GroupBy == nil || !slices.ContainsFunc(v.GroupBy.Keys, func(k *ast.GroupingKey) bool { return k.Kind != "" }) {
		return
	}
	names := map[string]bool{}
	for pending := slices.Clone(v.GroupBy.Keys); len(pending) > 0; {
		k, e := pending[0], pending[0].Expr
		pending = append(pending[1:], k.Parts...)
		if n, ok := e.(*ast.NumberLit); ok && itemAtPosition(v.Items, n) != nil {
			e = itemAtPosition(v.Items, n).Expr
		}
		ast.Walk(e, func(e ast.Expr) bool {
			switch e := e.(type) {
			case *ast.Ref:
				names[strings.ToLower(e.Name.Text)] = true
			case *ast.Field:
				names[strings.ToLower(e.Name.Text)] = true
			}
			return true
		})
	}
	var copies []logical.Item
	entries, firstName := slices.Clone(t.scope.entries), map[int]string{}
	for i, e := range entries {
		name := strings.ToLower(e.name)
		if e.poison || !names[name] {
			continue
		}
		if first, seen := firstName[e.col.ID]; !seen {
			firstName[e.col.ID] = name
		} else if first != name {
			entries[i].col = a.newColumn(e.name, e.col.Type)
			copies = append(copies, logical.Item{Column: entries[i].col, Expr: e.col.Ref()})
		}
	}
	if len(copies) > 0 {
		t.node, t.scope.entries, t.scope.index = extendNode(t.node, copies), entries, nil
	}
}

// repeatForSets repeats each row once per grouping set, with NULL for the keys that are not in the
// set, so that a single aggregation computes all sets.
func (a *Analyzer) repeatForSets(t *boundTable, g *selectGroups, keys []logical.Item) []logical.Item {
	numbers := make([]expr.Expr, len(g.sets))
	for i := range numbers {
		numbers[i] = expr.Constant(int64(i))
	}
	list := expr.MustBuild(expr.NewCall("list_value", numbers...))
	set := a.newColumn("grouping_set", types.INT)
	t.node = &logical.Unnest{Input: t.node, List: list, Element: set}
	g.set = &set
	var computed, out []logical.Item
	for i, k := range keys {
		a.reserveExprNodes(len(g.setsWith(i)))
		x := expr.MustBuild(expr.NewCase([]expr.When{{If: g.isInSet(i), Then: k.Expr}}, nil))
		col := a.newColumn(k.Name, k.Type)
		computed = append(computed, logical.Item{Column: col, Expr: x})
		out = append(out, logical.Item{Column: col, Expr: col.Ref()})
		g.keys[i].col = col
	}
	t.node = extendNode(t.node, computed)
	return append(out, logical.Item{Column: set, Expr: set.Ref()})
}

// addGrandTotals makes sure that each empty grouping set produces a row even if the input is empty.
// Other grouping sets produce no rows in that case.
func (a *Analyzer) addGrandTotals(agg *logical.Aggregate, g *selectGroups) logical.Node {
	var all, empty []expr.Expr
	for i, set := range g.sets {
		all = append(all, expr.Constant(int64(i)))
		if len(set) == 0 {
			empty = append(empty, expr.Constant(int64(i)))
		}
	}
	if len(empty) == 0 {
		return agg
	}
	number := a.newColumn("grouping_set", types.INT)
	sets := &logical.Unnest{
		Input: &logical.Values{Rows: 1}, List: expr.MustBuild(expr.NewCall("list_value", all...)), Element: number,
	}
	join := &logical.Join{
		Kind: logical.RightJoin, Left: agg, Right: sets,
		Keys: []logical.JoinKey{{Left: g.set.Ref(), Right: number.Ref()}},
	}
	found := not(expr.MustBuild(expr.NewCall("is_null", g.set.Ref())))
	exists := &expr.Logic{Or: true, Args: []expr.Expr{found, expr.MustBuild(expr.NewIn(number.Ref(), empty, false))}}
	var items []logical.Item
	for _, k := range agg.Keys {
		if k.ID != g.set.ID {
			items = append(items, logical.Item{Column: k.Column, Expr: k.Ref()})
		}
	}
	g.set = &number
	items = append(items, logical.Item{Column: number, Expr: number.Ref()})
	agg.Aggs = slices.Clone(agg.Aggs)
	for i, it := range agg.Aggs {
		value := expr.Expr(it.Ref())
		if none := decorrelate.ResultOfNoRows(it.Call); none != nil {
			agg.Aggs[i].Column = a.newColumn(it.Name, it.Type)
			value = expr.MustBuild(expr.NewCall("coalesce", agg.Aggs[i].Ref(), none))
		}
		items = append(items, logical.Item{Column: it.Column, Expr: value})
	}
	return newProject(&logical.Filter{Input: join, Cond: exists}, items)
}

// isInSet returns a condition that is true if the row's grouping set contains the key.
func (g *selectGroups) isInSet(key int) expr.Expr {
	return expr.MustBuild(expr.NewIn(g.set.Ref(), g.setsWith(key), false))
}

// setsWith returns the indexes of the grouping sets that contain the key.
func (g *selectGroups) setsWith(key int) []expr.Expr {
	if g.setsOfKey == nil {
		g.setsOfKey = make([][]expr.Expr, len(g.keys))
		for i, set := range g.sets {
			var number expr.Expr = expr.Constant(int64(i))
			for _, k := range set {
				if with := g.setsOfKey[k]; len(with) == 0 || with[len(with)-1] != number {
					g.setsOfKey[k] = append(with, number)
				}
			}
		}
	}
	return g.setsOfKey[key]
}

// groupsOf returns the grouping that a call of grouping() refers to, which is that of the innermost
// query whose columns the call reads. It returns nil if that query is not grouped.
func (b *exprBinder) groupsOf(c *ast.Call) *selectGroups {
	groups := func(s *scope) (g *selectGroups, isRead bool) {
		if s.names == nil || s.names.groups == nil {
			return nil, readsColumnOf(c, s)
		}
		return s.names.groups, readsColumnOf(c, s.names.groups.input)
	}
	own, isRead := groups(b.scope)
	for i := len(b.a.outer) - 1; i >= 0 && !isRead; i-- {
		f := b.a.outer[i]
		var g *selectGroups
		if g, isRead = groups(f.scope); isRead && g != nil {
			if g.set != nil && !slices.ContainsFunc(f.used, func(c logical.Column) bool { return c.ID == g.set.ID }) {
				f.used = append(f.used, *g.set)
			}
			return g
		}
	}
	return own
}

// bindGrouping binds grouping(a, b), a bit mask with one bit per argument. A bit is 1 if the key is
// not in the row's grouping set.
func (b *exprBinder) bindGrouping(c *ast.Call) expr.Expr {
	g := b.groupsOf(c)
	if g == nil {
		b.a.errorf(c, "", "%s is only allowed in the clauses that follow GROUP BY", strings.ToLower(c.Name.Text))
		return nil
	}
	var sum expr.Expr = expr.Constant(int64(0))
	for _, arg := range c.Args {
		at := g.keyPosition(b.bindSilently(arg, g.input))
		if at < 0 {
			b.a.errorf(arg, "", "the arguments of %s must be GROUP BY keys, but %s is not",
				strings.ToLower(c.Name.Text), b.a.nodeText(arg))
			return nil
		}
		var bit expr.Expr = expr.Constant(int64(0))
		if g.set != nil {
			bit = expr.MustBuild(expr.NewCase([]expr.When{{If: g.isInSet(at), Then: bit}}, expr.Constant(int64(1))))
		}
		if sum = b.newCall(c, nil, "*", sum, expr.Constant(int64(2))); sum != nil {
			sum = b.newCall(c, nil, "+", sum, bit)
		}
		if sum == nil {
			return nil
		}
	}
	return sum
}
