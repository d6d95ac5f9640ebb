package analyze

import (
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// selectGroups are the groups of a SELECT. What stands behind GROUP BY is bound over them: a key or an aggregate is a column there.
type selectGroups struct {
	input     *scope // the rows before they are grouped
	keys      []selectKey
	index     expr.Index // of the values of keys[:indexed]
	indexed   int
	computed  bool                         // one of keys[:indexed] is not a plain column
	calls     map[*ast.Call]logical.Column // the aggregates
	constants map[ast.Expr]int             // the positions in keys of constant items that GROUP BY names by number
	sets      [][]int                      // of keys, as positions in keys; one of all keys without GROUPING SETS and the like
	setsOfKey [][]expr.Expr                // built by setsWith
	window    *groupWindow                 // of event time; nil: there is none
	set       *logical.Column              // the position in sets of the one by which a row is grouped; nil: there is only one
}

type selectKey struct {
	value expr.Expr // over the rows
	col   logical.Column
}

// indexKeys adds the keys that were appended since the last call to the index.
func (g *selectGroups) indexKeys() {
	for ; g.indexed < len(g.keys); g.indexed++ {
		value := g.keys[g.indexed].value
		_, plain := value.(*expr.Column)
		g.computed = g.computed || !plain
		g.index.Add(g.indexed, value)
	}
}

// keyPosition returns the position of the key with the given value, or -1.
func (g *selectGroups) keyPosition(value expr.Expr) int {
	if value == nil {
		return -1
	}
	g.indexKeys()
	for _, i := range g.index.Candidates(value) {
		if expr.Equal(g.keys[i].value, value) {
			return i
		}
	}
	return -1
}

// isGrouped reports whether a SELECT makes groups: it has GROUP BY, HAVING or an aggregate.
func (a *Analyzer) isGrouped(v *ast.Select) bool {
	return v.GroupBy != nil || v.Having != nil || len(a.aggregatesOf(v)) > 0
}

// aggregatesOf lists the calls of aggregates in the clauses that are computed of groups.
func (a *Analyzer) aggregatesOf(v *ast.Select) (calls []*ast.Call) {
	visit := func(e ast.Expr) bool {
		if _, ok := e.(*ast.Lambda); ok { // which sees elements, no groups
			return false
		}
		c, ok := e.(*ast.Call)
		if !ok || c.Over != nil || !expr.IsAggregate(strings.ToLower(c.Name.Text)) || a.env.macros.get(c.Name.Text) != nil {
			return true
		}
		if a.outerAggregates.owner[c] == nil {
			calls = append(calls, c)
		}
		return false
	}
	for _, it := range v.Items {
		ast.Walk(it.Expr, visit)
	}
	ast.Walk(v.Having, visit)
	ast.Walk(v.Qualify, visit)
	for _, k := range v.OrderBy {
		ast.Walk(k.Expr, visit)
	}
	for _, w := range v.Windows {
		ast.Walk(&ast.Call{Over: w.Over}, visit)
	}
	return append(calls, a.outerAggregates.of[v]...)
}

// bindGroups groups the rows, and gives the table the names that can be used of groups.
func (a *Analyzer) bindGroups(t *boundTable, v *ast.Select) bool {
	g := &selectGroups{input: t.scope, calls: map[*ast.Call]logical.Column{}, constants: map[ast.Expr]int{}}
	var ok bool
	if g.sets, ok = a.bindSelectKeys(t, v, g); !ok {
		return false
	}
	if t.flow.kind == endless || t.flow.kind == windowed { // streamVerbs has no verbs for it
		a.errorf(v, "GROUP BY one set of keys, without DISTINCT ON", "these groups need all rows, and a source that is followed has no last one")
		return false
	}
	if !a.addSessions(t, g) {
		return false
	}
	var aggs aggregateList
	inner := &exprBinder{a: a, table: t, scope: t.scope, where: "an aggregate", inAggregate: true}
	for _, c := range a.aggregatesOf(v) {
		if !inner.bindGroupAggregate(c, g, &aggs) {
			return false
		}
	}
	var items []logical.Item
	for _, k := range g.keys {
		items = append(items, logical.Item{Column: k.col, Expr: k.value})
	}
	if len(g.sets) > 1 {
		items = a.repeatForSets(t, g, items)
	}
	agg := &logical.Aggregate{Input: t.node, Keys: items, Aggs: aggs.items}
	t.node = agg
	if g.set != nil {
		t.node = a.addGrandTotals(agg, g)
	}
	out := &scope{source: t.scope.source, names: newSelectNames(v, g)}
	out.entries = g.entries(t.scope, agg.Aggs)
	stars := g.window != nil || a.checkGroupedStars(v, t.scope, out) // with a window, * means the keys
	t.scope, t.sorted = out, false
	return stars
}

// entries are the names of groups: keys that are columns. Groups by a window of event time also have the names that AGGREGATE gives to other keys and to
// aggregates.
func (g *selectGroups) entries(rows *scope, aggs []logical.AggItem) (out []scopeEntry) {
	byColumn := map[int][]scopeEntry{}
	for _, e := range rows.entries {
		byColumn[e.col.ID] = append(byColumn[e.col.ID], e)
	}
	for i, k := range g.keys {
		c, isColumn := k.value.(*expr.Column)
		switch {
		case g.window != nil && (!isColumn || slices.Contains(g.window.keys[:], i)):
			out = append(out, scopeEntry{name: k.col.Name, col: k.col})
		case isColumn:
			for _, e := range byColumn[c.ID] {
				e.col = k.col
				out = append(out, e)
			}
		}
	}
	if g.window != nil {
		for _, it := range aggs {
			out = append(out, scopeEntry{name: it.Name, col: it.Column, hidden: true})
		}
	}
	return out
}

// checkGroupedStars refuses a * over groups that would leave out columns of the rows.
func (a *Analyzer) checkGroupedStars(v *ast.Select, rows, groups *scope) bool {
	for _, it := range v.Items {
		if it.Star == nil {
			continue
		}
		for _, e := range rows.starEntries(it.Star.Table) {
			excepted := slices.ContainsFunc(it.Star.Except, func(n *ast.Name) bool { return strings.EqualFold(n.Text, e.name) })
			if _, missing := groups.lookup(e.table, e.name); !excepted && missing != nil {
				a.errorf(it, "name the columns", "column %s of * must be in GROUP BY, or in an aggregate such as any_value(%[1]s)", e.name)
				return false
			}
		}
	}
	return true
}

// isOfGroupedRows reports whether a name is one of the rows that the groups here are made of.
func (s *scope) isOfGroupedRows(name string) bool {
	return s.names != nil && s.names.groups != nil && s.names.groups.input.hasColumn(name)
}

// bindSelectKeys binds the keys of GROUP BY, and returns the sets of them by which rows are grouped, each as positions in g.keys.
func (a *Analyzer) bindSelectKeys(t *boundTable, v *ast.Select, g *selectGroups) (sets [][]int, ok bool) {
	if v.GroupBy == nil {
		return [][]int{nil}, true
	}
	if v.GroupBy.All {
		var all []int
		for _, it := range v.Items {
			if it.Star != nil {
				a.errorf(it, "name the columns", "GROUP BY ALL with *")
				return nil, false
			}
			if len(a.aggregatesOf(&ast.Select{Items: []*ast.Item{it}})) > 0 || isConstantItem(it.Expr) && len(a.aggregatesOf(v)) > 0 {
				continue
			}
			i, ok := a.addSelectKey(t, it.Expr, g)
			if !ok {
				return nil, false
			}
			all = append(all, i)
		}
		return [][]int{all}, true
	}
	sets = [][]int{nil}
	for _, k := range v.GroupBy.Keys {
		of, ok := a.keySets(t, v, k, g)
		if !ok {
			return nil, false
		}
		if len(sets)*len(of) > maxGroupingSets {
			a.errorf(k, "group by fewer keys at once", "GROUP BY makes more than %d sets of keys", maxGroupingSets)
			return nil, false
		}
		var product [][]int
		for _, have := range sets {
			for _, more := range of {
				if len(of) > 1 {
					have = slices.Clip(have) // so that append copies it
					a.reserve(int64(len(have)) * positionBytes)
				}
				a.reserve(int64(len(more)) * positionBytes)
				product = append(product, append(have, more...))
			}
		}
		sets = product
	}
	return sets, true
}

// isConstantItem reports a literal. As a key of GROUP BY ALL, it would remove the total of no rows.
func isConstantItem(e ast.Expr) bool {
	switch e := ast.Unparen(e).(type) {
	case *ast.NumberLit, *ast.StringLit, *ast.BoolLit, *ast.NullLit, *ast.TypedLit, *ast.IntervalLit, *ast.Param:
		return true
	case *ast.Cast:
		return isConstantItem(e.X)
	case *ast.Unary:
		return isConstantItem(e.X)
	}
	return false
}

const maxGroupingSets = 4096

// positionBytes is the memory of a key's position in a set.
const positionBytes = 16

// itemAtPosition returns the item of a SELECT that a number names, from 1; nil if there is none, or a *.
func itemAtPosition(items []*ast.Item, n *ast.NumberLit) *ast.Item {
	i, err := strconv.Atoi(n.Text)
	if err != nil || i < 1 || i > len(items) || items[i-1].Star != nil {
		return nil
	}
	return items[i-1]
}

// keySets returns the sets that one part of GROUP BY stands for.
func (a *Analyzer) keySets(t *boundTable, v *ast.Select, k *ast.GroupingKey, g *selectGroups) (sets [][]int, ok bool) {
	if k.Kind == "" {
		e := k.Expr
		if n, isNumber := e.(*ast.NumberLit); isNumber {
			it := itemAtPosition(v.Items, n)
			if it == nil {
				a.errorf(k, "", "GROUP BY %s: SELECT has %d columns", n.Text, len(v.Items))
				return nil, false
			}
			e = it.Expr
		}
		if isEventWindow(e) {
			keys, ok := a.addWindowKeys(t, e.(*ast.Call), g)
			return [][]int{keys}, ok
		}
		i, ok := a.addSelectKey(t, e, g)
		if ok && isConstantItem(e) {
			g.constants[e] = i
		}
		return [][]int{{i}}, ok
	}
	parts, count := make([][][]int, len(k.Parts)), 0
	for i, p := range k.Parts {
		if k.Kind != "GROUPING SETS" && p.Kind != "" && p.Kind != "SET" {
			a.errorf(p, "GROUPING SETS takes both", "%s cannot stand in %s", p.Kind, k.Kind)
			return nil, false
		}
		if parts[i], ok = a.keySets(t, v, p, g); !ok {
			return nil, false
		}
		// Stop before the sets of the remaining parts are built.
		if count += len(parts[i]); k.Kind != "SET" && count > maxGroupingSets {
			a.errorf(k, "group by fewer keys at once", "GROUP BY makes more than %d sets of keys", maxGroupingSets)
			return nil, false
		}
	}
	switch k.Kind {
	case "GROUPING SETS":
		for _, p := range parts {
			sets = append(sets, p...)
		}
	case "SET":
		var all []int
		for _, p := range parts {
			all = append(all, p[0]...)
		}
		sets = [][]int{all}
	case "ROLLUP":
		for n := len(parts); n >= 0; n-- {
			var set []int
			for _, p := range parts[:n] {
				set = append(set, p[0]...)
			}
			sets = append(sets, set)
		}
	case "CUBE":
		if len(parts) > 12 {
			a.errorf(k, "group by fewer keys at once", "GROUP BY makes more than %d sets of keys", maxGroupingSets)
			return nil, false
		}
		for left := range 1 << len(parts) {
			var set []int
			for i, p := range parts {
				if left>>i&1 == 0 {
					set = append(set, p[0]...)
				}
			}
			sets = append(sets, set)
		}
	}
	return sets, true
}

// addSelectKey binds a key, and returns its position among the keys.
func (a *Analyzer) addSelectKey(t *boundTable, e ast.Expr, g *selectGroups) (int, bool) {
	if calls := a.aggregatesOf(&ast.Select{Items: []*ast.Item{{Expr: e}}}); len(calls) > 0 {
		a.errorf(calls[0], "", "GROUP BY cannot group by the aggregate %s", a.nodeText(calls[0]))
		return 0, false
	}
	x := a.bind(t, e, "GROUP BY")
	if x == nil {
		return 0, false
	}
	if i := g.keyPosition(x); i >= 0 {
		return i, true
	}
	_, item, _ := a.columnFor(a.nodeText(e), x)
	g.keys = append(g.keys, selectKey{value: x, col: item.Column})
	return len(g.keys) - 1, true
}

// bindGroupAggregate binds an aggregate over the rows, and gives it a column of the groups.
func (b *exprBinder) bindGroupAggregate(c *ast.Call, g *selectGroups, aggs *aggregateList) bool {
	over := c
	if c.NoNulls {
		rewritten, ok := b.rewriteIgnoreNulls(c).(*ast.Call)
		if !ok {
			return false
		}
		over = rewritten
	}
	call := b.newAggCall(over, b)
	if call == nil {
		return false
	}
	g.calls[c] = b.a.aggregateColumn(aggs, c, call)
	return true
}

// findGrouped returns the column of the groups that has the value of an expression; ok is false where it is computed of others.
func (b *exprBinder) findGrouped(e ast.Expr) (x expr.Expr, ok bool) {
	g := b.scope.names.groups
	if g.isWindow(e) {
		return g.keys[g.window.keys[0]].col.Ref(), true
	}
	if c, isCall := e.(*ast.Call); isCall && c.Over == nil {
		if col, ok := g.calls[c]; ok {
			return col.Ref(), true
		}
		if name := strings.ToLower(c.Name.Text); name == "grouping" || name == "grouping_id" {
			return b.bindGrouping(c), true
		}
	}
	if i, isKey := g.constants[e]; isKey && g.set != nil { // it is NULL in the sets that omit it
		return g.keys[i].col.Ref(), true
	}
	if g.indexKeys(); !g.computed {
		return nil, false
	}
	switch e.(type) {
	case *ast.Ref, *ast.Subquery, *ast.Exists, *ast.NumberLit, *ast.StringLit, *ast.NullLit, *ast.BoolLit, *ast.Paren:
		return nil, false
	}
	if i := g.keyPosition(b.bindSilently(e, g.input)); i >= 0 {
		return g.keys[i].col.Ref(), true
	}
	return nil, false
}

// bindSilently binds an expression over other names, and returns nil instead of an error.
func (b *exprBinder) bindSilently(e ast.Expr, s *scope) expr.Expr {
	b.a.inLet++
	mark := b.a.used
	x := (&exprBinder{a: b.a, scope: s, where: "GROUP BY", lambdas: b.lambdas}).bind(e)
	b.a.inLet--
	b.a.releaseTo(mark) // x is only compared
	return x
}

// reportUngrouped reports a column of the rows that the groups have not.
func (b *exprBinder) reportUngrouped(n ast.Node, table string, name ast.Name) bool {
	e, err := b.scope.names.groups.input.lookup(table, name.Text)
	if err != nil || e.poison {
		return false
	}
	hint := ""
	if len(b.scope.names.groups.keys) == 0 {
		hint = "an aggregate with OVER () stands beside each row"
	}
	b.a.errorf(n, hint, "column %s must be in GROUP BY, or in an aggregate such as any_value(%[1]s)", e.name)
	return true
}
