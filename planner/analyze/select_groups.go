package analyze

import (
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// selectGroups describes the grouping of a SELECT. The clauses evaluated after GROUP BY are bound
// against it, with each key and aggregate as a column.
type selectGroups struct {
	input    *scope // scope before grouping
	keys     []selectKey
	index    expr.Index // hash index over the key expressions added so far
	indexed  int
	computed bool                         // at least one indexed key is not a plain column
	calls    map[*ast.Call]logical.Column // result column of each aggregate call
	// constants holds the constant items that GROUP BY refers to by number, and maps each to its
	// key position.
	constants map[ast.Expr]int
	sets      [][]int       // grouping sets, as indexes into keys; a plain GROUP BY has a single set
	setsOfKey [][]expr.Expr // built by setsWith
	window    *groupWindow  // event-time window, or nil
	// set is the column that holds each row's grouping set number. It is nil if there is only one
	// set.
	set *logical.Column
}

type selectKey struct {
	value expr.Expr // expression over the ungrouped rows
	col   logical.Column
}

// indexKeys updates the index with the keys that were appended since the last call.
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

// isGrouped reports whether v has GROUP BY, HAVING or an aggregate.
func (a *Analyzer) isGrouped(v *ast.Select) bool {
	return v.GroupBy != nil || v.Having != nil || len(a.aggregatesOf(v)) > 0
}

// aggregatesOf returns the aggregate calls that belong to v, from the clauses that are evaluated
// after grouping.
func (a *Analyzer) aggregatesOf(v *ast.Select) (calls []*ast.Call) {
	visit := func(e ast.Expr) bool {
		if _, ok := e.(*ast.Lambda); ok { // a lambda cannot contain aggregates
			return false
		}
		c, ok := e.(*ast.Call)
		if !ok || c.Over != nil || !expr.IsAggregate(strings.ToLower(c.Name.Text)) ||
			a.env.macros.get(c.Name.Text) != nil {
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

// bindGroups adds the aggregation for v to t and replaces t's scope with the names that are visible
// after grouping.
func (a *Analyzer) bindGroups(t *boundTable, v *ast.Select) bool {
	a.separateAliasedKeys(t, v)
	g := &selectGroups{input: t.scope, calls: map[*ast.Call]logical.Column{}, constants: map[ast.Expr]int{}}
	var ok bool
	if g.sets, ok = a.bindSelectKeys(t, v, g); !ok {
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
	windows := &aggregateContext{}
	if g.window != nil && len(g.sets) == 1 {
		windows = g.window.of
	}
	noteGroups(t, agg, windows)
	t.node = agg
	if g.set != nil {
		t.node = a.addGrandTotals(agg, g)
	}
	out := &scope{source: t.scope.source, names: newSelectNames(v, g)}
	out.entries = g.entries(t.scope, agg.Aggs)
	stars := g.window != nil || a.checkGroupedStars(v, t.scope, out) // with a window, * expands to the keys
	t.scope, t.sorted = out, false
	return stars
}

// entries returns the names that are visible after grouping, which are the keys that are plain
// columns. With an event-time window, the other keys and the aggregates are visible too, under the
// names that AGGREGATE would use.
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

// checkGroupedStars rejects a * that includes ungrouped columns.
func (a *Analyzer) checkGroupedStars(v *ast.Select, rows, groups *scope) bool {
	for _, it := range v.Items {
		if it.Star == nil {
			continue
		}
		lists := newStarLists(it.Star)
		for _, e := range rows.starEntries(it.Star.Table) {
			if _, missing := groups.lookup(e.table, e.name); !lists.excludes(e) && missing != nil {
				a.errorf(it, "list the columns explicitly",
					"column %s, selected by *, must appear in GROUP BY or be used in an aggregate such as "+
						"any_value(%[1]s)", e.name)
				return false
			}
		}
	}
	return true
}

// isOfGroupedRows reports whether name is a column of the input before grouping.
func (s *scope) isOfGroupedRows(name string) bool {
	return s.names != nil && s.names.groups != nil && s.names.groups.input.hasColumn(name)
}

// bindSelectKeys binds the GROUP BY keys and returns the grouping sets, each as a list of indexes
// into g.keys.
func (a *Analyzer) bindSelectKeys(t *boundTable, v *ast.Select, g *selectGroups) (sets [][]int, ok bool) {
	if v.GroupBy == nil {
		return [][]int{nil}, true
	}
	if v.GroupBy.All {
		var all []int
		for _, it := range v.Items {
			if it.Star != nil {
				a.errorf(it, "list the columns explicitly", "GROUP BY ALL cannot be used with *")
				return nil, false
			}
			if len(a.aggregatesOf(&ast.Select{Items: []*ast.Item{it}})) > 0 ||
				isConstantItem(it.Expr) && len(a.aggregatesOf(v)) > 0 {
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
			a.errorf(k, "group by fewer keys", "GROUP BY produces more than %d grouping sets", maxGroupingSets)
			return nil, false
		}
		var product [][]int
		for _, have := range sets {
			for _, more := range of {
				if len(of) > 1 {
					have = slices.Clip(have) // force the next append to make a copy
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

// isConstantItem reports whether e is a constant. GROUP BY ALL skips constants, because grouping by
// a constant would suppress the single row that aggregates return for empty input.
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

// positionBytes estimates the memory used by one key index in a grouping set.
const positionBytes = 16

// itemAtPosition returns the select list item at the 1-based position n. It returns nil if n is out
// of range or the item is a star.
func itemAtPosition(items []*ast.Item, n *ast.NumberLit) *ast.Item {
	i, err := strconv.Atoi(n.Text)
	if err != nil || i < 1 || i > len(items) || items[i-1].Star != nil {
		return nil
	}
	return items[i-1]
}

// keySets expands one element of GROUP BY to grouping sets.
func (a *Analyzer) keySets(t *boundTable, v *ast.Select, k *ast.GroupingKey, g *selectGroups) (sets [][]int, ok bool) {
	if k.Kind == "" {
		e := k.Expr
		if n, isNumber := e.(*ast.NumberLit); isNumber {
			it := itemAtPosition(v.Items, n)
			if it == nil {
				a.errorf(k, "", "invalid GROUP BY position %s: the select list has %d columns", n.Text, len(v.Items))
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
			a.errorf(p, "make them separate elements of GROUPING SETS", "%s is not allowed inside %s", p.Kind, k.Kind)
			return nil, false
		}
		if parts[i], ok = a.keySets(t, v, p, g); !ok {
			return nil, false
		}
		// Check the limit before expanding the remaining parts.
		if count += len(parts[i]); k.Kind != "SET" && count > maxGroupingSets {
			a.errorf(k, "group by fewer keys", "GROUP BY produces more than %d grouping sets", maxGroupingSets)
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
			a.errorf(k, "group by fewer keys", "GROUP BY produces more than %d grouping sets", maxGroupingSets)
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

// addSelectKey binds a grouping key and returns its index in g.keys.
func (a *Analyzer) addSelectKey(t *boundTable, e ast.Expr, g *selectGroups) (int, bool) {
	if calls := a.aggregatesOf(&ast.Select{Items: []*ast.Item{{Expr: e}}}); len(calls) > 0 {
		a.errorf(calls[0], "", "aggregate function %s is not allowed in GROUP BY", a.nodeText(calls[0]))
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

// bindGroupAggregate binds an aggregate call against the ungrouped rows and assigns it an output
// column.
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

// findGrouped returns the key or aggregate column that has the value of e. ok is false if there is
// none, in which case e must be computed from its operands.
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
	if i, isKey := g.constants[e]; isKey && g.set != nil { // the key is NULL in the grouping sets that omit it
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

// bindSilently binds e in scope s. On failure, it returns nil without reporting an error.
func (b *exprBinder) bindSilently(e ast.Expr, s *scope) expr.Expr {
	b.a.inLet++
	mark := b.a.used
	x := (&exprBinder{a: b.a, scope: s, where: "GROUP BY", lambdas: b.lambdas}).bind(e)
	b.a.inLet--
	b.a.releaseTo(mark) // x is only used for comparison
	return x
}

// reportUngrouped reports an error and returns true if name is an input column that is not
// available after grouping.
func (b *exprBinder) reportUngrouped(n ast.Node, table string, name ast.Name) bool {
	e, err := b.scope.names.groups.input.lookup(table, name.Text)
	if err != nil || e.poison {
		return false
	}
	hint := ""
	if len(b.scope.names.groups.keys) == 0 {
		hint = "add OVER () to the aggregate to compute it alongside each row"
	}
	b.a.errorf(n, hint, "column %s must appear in GROUP BY or be used in an aggregate such as any_value(%[1]s)", e.name)
	return true
}
