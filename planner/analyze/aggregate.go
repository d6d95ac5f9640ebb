package analyze

import (
	"cmp"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/format"
	"github.com/rainsql/rainsql/planner/logical"
)

// An aggregateContext holds the state for binding the items of an AGGREGATE. In these items, a
// column outside an aggregate function must be a grouping key.
type aggregateContext struct {
	keys        []groupKey
	aggs        aggregateList
	keysByText  map[string]int // maps a key's text or lowercase name to the position of its first occurrence
	indexedKeys int
	after       []func(*boundTable) bool // deferred functions that join subqueries to the aggregated rows
	// windowed is set if the keys include an event-time window. The session field is set if that
	// window is a session window, whose extent depends on the other keys.
	windowed bool
	session  *sessionKey
	closes   *logical.TimeWindow // nil unless the window is over a stream
}

// aggregateList collects distinct aggregates.
type aggregateList struct {
	items []logical.AggItem // sorted by ID
	index expr.Index
}

// aggregateColumn returns the output column for an aggregate call. It adds the call to the list
// unless an equal one is already there.
func (a *Analyzer) aggregateColumn(l *aggregateList, written *ast.Call, call *expr.AggCall) logical.Column {
	for _, i := range l.index.Candidates(call.Exprs()...) {
		if expr.AggEqual(l.items[i].Call, call) {
			return l.items[i].Column
		}
	}
	col := a.newColumn(a.nodeText(written), call.T)
	l.index.Add(len(l.items), call.Exprs()...)
	l.items = append(l.items, logical.AggItem{Column: col, Call: call})
	return col
}

type groupKey struct {
	item   logical.Item
	name   string
	text   string // source text, used to match the expression in items
	window bool   // the start or end of an event-time window
}

func (a *Analyzer) bindAggregateVerb(t *boundTable, v *ast.Aggregate) {
	keys := v.Keys
	if len(v.Alone) > 0 {
		keys = v.Alone
	}
	if len(v.Items) == 0 && len(keys) == 0 {
		a.errorf(v, "for example, write AGGREGATE count(*) AS n BY column",
			"AGGREGATE requires at least one aggregate or grouping key")
		return
	}
	if block := selectOfGroupingSets(v, keys); block != nil {
		a.bindSelect(t, block)
		a.bindEmit(t, v.Emit)
		return
	}
	g := &aggregateContext{}
	out := &scope{}
	for _, k := range keys {
		a.bindKey(t, k, g, out)
	}
	if g.session != nil {
		a.numberSessions(t, g)
	}
	var items []logical.Item
	for _, k := range g.keys {
		items = append(items, logical.Item{Column: k.item.Column, Expr: k.item.Ref()})
	}
	for _, it := range v.Items {
		if it.Star != nil {
			a.errorf(it, "use count(*) to count rows", "* is not allowed in AGGREGATE")
			continue
		}
		name := a.itemName(it)
		x := a.bindAggregate(t, it.Expr, g)
		if x == nil {
			out.entries = append(out.entries, scopeEntry{name: name, poison: true})
			continue
		}
		e, item, _ := a.columnFor(name, x)
		g.renameAggregate(item, name)
		out.entries = append(out.entries, e)
		items = append(items, item)
	}
	agg := &logical.Aggregate{Input: t.node, Aggs: g.aggs.items}
	seen := map[int]bool{}
	for _, k := range g.keys {
		if !seen[k.item.ID] {
			seen[k.item.ID] = true
			agg.Keys = append(agg.Keys, k.item)
		}
	}
	if v.Emit != nil && g.closes != nil {
		g.closes.MustClose = v.Emit.On == "CLOSE"
	}
	noteGroups(t, agg, g)
	t.node = agg
	a.bindEmit(t, v.Emit)
	for _, join := range g.after {
		if !join(t) {
			out.poison = true
		}
	}
	t.node = projectUnlessSame(t.node, items)
	t.scope = out
	t.sorted = false
}

// selectOfGroupingSets rewrites an AGGREGATE with grouping sets as an equivalent SELECT block. It
// returns nil if there are no grouping sets.
func selectOfGroupingSets(v *ast.Aggregate, keys []*ast.Item) *ast.Select {
	block := &ast.Select{Span: v.Span, GroupBy: &ast.GroupBy{Span: v.Span}}
	sets := false
	addItem := func(it *ast.Item) {
		if isEventWindow(it.Expr) {
			block.Items = append(block.Items, windowItems(it.Span)...)
		} else {
			block.Items = append(block.Items, it)
		}
	}
	var add func(k *ast.GroupingKey)
	add = func(k *ast.GroupingKey) {
		if k.Kind == "" {
			it := &ast.Item{Span: k.Span, Expr: k.Expr}
			if !slices.ContainsFunc(block.Items, func(have *ast.Item) bool {
				return format.Expr(have.Expr) == format.Expr(k.Expr)
			}) {
				addItem(it)
			}
		}
		for _, p := range k.Parts {
			add(p)
		}
	}
	for _, k := range keys {
		key, ok := k.Expr.(*ast.GroupingKey)
		if sets = sets || ok; ok {
			add(key)
		} else {
			key = &ast.GroupingKey{Span: k.Span, Expr: k.Expr}
			addItem(k)
		}
		block.GroupBy.Keys = append(block.GroupBy.Keys, key)
	}
	if !sets {
		return nil
	}
	block.Items = append(block.Items, v.Items...)
	return block
}

// renameAggregate gives an aggregate the name of its select list item, if the item consists of only
// that aggregate. This makes plans easier to read.
func (g *aggregateContext) renameAggregate(item logical.Item, name string) {
	i, found := slices.BinarySearchFunc(g.aggs.items, item.ID, func(agg logical.AggItem, id int) int {
		return cmp.Compare(agg.ID, id)
	})
	if found && item.IsPassThrough() {
		g.aggs.items[i].Name = name
	}
}

// projectUnlessSame adds a projection of items on top of agg, unless every item just passes a
// column through.
func projectUnlessSame(agg logical.Node, items []logical.Item) logical.Node {
	for _, it := range items {
		if !it.IsPassThrough() {
			return newProject(agg, items)
		}
	}
	return agg
}

func (a *Analyzer) bindKey(t *boundTable, k *ast.Item, g *aggregateContext, out *scope) {
	if k.Star != nil {
		a.errorf(k, "list the columns, or use DISTINCT", "* is not allowed in BY")
		return
	}
	if c, ok := k.Expr.(*ast.Call); ok && eventWindows[strings.ToLower(c.Name.Text)] != "" {
		a.bindEventWindow(t, k, c, g, out)
		return
	}
	name := a.itemName(k)
	x := a.bind(t, k.Expr, "BY")
	if x == nil {
		out.entries = append(out.entries, scopeEntry{name: name, poison: true})
		return
	}
	e, item, _ := a.columnFor(name, x)
	out.entries = append(out.entries, e)
	g.keys = append(g.keys, groupKey{item: item, name: name, text: strings.ToLower(a.nodeText(k.Expr))})
}

// bindAggregate binds one item of an AGGREGATE. It collects the aggregate calls in g and returns an
// expression over their results and the keys.
func (a *Analyzer) bindAggregate(t *boundTable, e ast.Expr, g *aggregateContext) expr.Expr {
	b := &exprBinder{a: a, table: t, scope: t.scope, where: "AGGREGATE", group: g}
	return b.bind(e)
}

// changeClauses lists the values of exprBinder.where in the statements that change a table, which
// have no AGGREGATE.
var changeClauses = []string{"UPDATE", "INSERT", "WHEN", "WHERE", "RETURNING"}

// bindAggregateCall binds an aggregate call and returns a reference to its output column.
func (b *exprBinder) bindAggregateCall(c *ast.Call) expr.Expr {
	if b.group == nil {
		text := b.a.nodeText(c)
		// the call refers to the unaliased result of an earlier AGGREGATE
		if b.scope.hasColumn(text) && !b.scope.poison {
			return b.bindColumn(c, "", ast.Name{Span: c.Name.Span, Text: text, Quoted: true})
		}
		switch {
		case b.scope.names == nil && slices.Contains(changeClauses, b.where):
			b.a.errorf(c, "compute the aggregate in a subquery: (SELECT "+text+" FROM …)",
				"aggregate function %s is not allowed in %s", strings.ToLower(c.Name.Text), b.where)
		case b.scope.names == nil:
			b.a.errorf(c, b.aggregateHint(c), "aggregate function %s is only allowed in AGGREGATE",
				strings.ToLower(c.Name.Text))
		case b.inAggregate:
			b.a.errorf(c, "compute the inner aggregate in a subquery: FROM (SELECT … GROUP BY …)",
				"aggregate function calls cannot be nested")
		default:
			b.a.errorf(c, "to filter groups, write HAVING "+text+" … after GROUP BY",
				"aggregate function %s is not allowed in %s", strings.ToLower(c.Name.Text), b.where)
		}
		return nil
	}
	inner := &exprBinder{a: b.a, table: b.table, scope: b.scope, where: "an aggregate", inAggregate: true}
	call := b.newAggCall(c, inner)
	if call == nil {
		return nil
	}
	return b.a.aggregateColumn(&b.group.aggs, c, call).Ref()
}

// withoutAll removes the ALL quantifier from an argument, as in sum(ALL -x). The parser reads that
// argument as the subtraction ALL - x.
func withoutAll(e ast.Expr) ast.Expr {
	bin, ok := e.(*ast.Binary)
	if !ok {
		return e
	}
	out := *bin
	if isWordAll(bin.X) && (bin.Op == "-" || bin.Op == "+") {
		return &ast.Unary{Span: bin.Span, Op: bin.Op, X: bin.Y}
	}
	out.X = withoutAll(bin.X)
	return &out
}

// newAggCall binds an aggregate call, using the inner binder for its arguments.
func (b *exprBinder) newAggCall(c *ast.Call, inner *exprBinder) *expr.AggCall {
	c = b.rewriteCountOfTable(b.withReceiver(c))
	if len(c.Args) == 1 && !b.scope.hasColumn("all") {
		bare := *c
		bare.Args = []ast.Expr{withoutAll(c.Args[0])}
		c = &bare
	}
	args, ok := inner.bindAll(c.Args)
	if c.Star && !strings.EqualFold(c.Name.Text, "count") {
		b.a.errorf(c, "", "%s(*) is not valid; only count accepts *", strings.ToLower(c.Name.Text))
		return nil
	}
	var filter expr.Expr
	if c.Filter != nil {
		if filter = inner.bindCondition(c.Filter, "FILTER (WHERE …)"); filter == nil {
			ok = false
		}
	}
	var order []expr.SortKey
	for _, k := range c.OrderBy {
		x := inner.bind(k.Expr)
		if x == nil {
			ok = false
			continue
		}
		order = append(order, expr.SortKey{
			Expr: expr.SortedBy(x), Desc: strings.EqualFold(k.Dir, "DESC"),
			NullsFirst: b.a.sortsNullsFirst(k),
		})
	}
	if !ok {
		return nil
	}
	b.a.overrideAggregateArguments(c, args)
	embedJSONText(c.Name.Text, args)
	call, err := expr.NewAgg(strings.ToLower(c.Name.Text), args, c.Distinct, filter, order)
	if err != nil {
		b.reportCallError(c, c.Args, err)
		return nil
	}
	return call
}

func (b *exprBinder) aggregateHint(c *ast.Call) string {
	text := b.a.nodeText(c)
	switch {
	case b.inAggregate:
		return "name the inner aggregate with AGGREGATE … AS s BY …, then use EXTEND sum(s) OVER () or AGGREGATE sum(s)"
	case b.where == "FILTER":
		return "move the FILTER after the AGGREGATE"
	case b.where == "EXTEND", b.where == "SET", b.whole != nil && b.whole != ast.Expr(c):
		// The user may want a total next to each row, for example to compute a percentage.
		return "write " + text + " OVER () to add the aggregate of all rows to each row"
	}
	return "write AGGREGATE " + text
}

// findKey returns the grouping key that matches e, an expression outside any aggregate function.
func (b *exprBinder) findKey(e ast.Expr) (expr.Expr, bool) {
	g := b.group
	if len(g.keys) == 0 {
		return nil, false
	}
	if g.indexedKeys != len(g.keys) {
		g.keysByText, g.indexedKeys = make(map[string]int, 2*len(g.keys)), len(g.keys)
		for i, k := range slices.Backward(g.keys) {
			g.keysByText[k.text], g.keysByText[strings.ToLower(k.name)] = i, i
		}
	}
	if i, ok := g.keysByText[strings.ToLower(b.a.nodeText(e))]; ok {
		return g.keys[i].item.Ref(), true
	}
	return nil, false
}

// reportNotAKey reports an error for a column that is neither a grouping key nor inside an
// aggregate. If the column is a key under another name, it returns that key instead.
func (b *exprBinder) reportNotAKey(e ast.Expr, en scopeEntry) expr.Expr {
	for _, k := range b.group.keys {
		if k.item.IsPassThrough() && k.item.ID == en.col.ID {
			return k.item.Ref()
		}
	}
	hint := "add it to BY, or use any_value(" + en.name + ")"
	if en.col.Type.Kind == types.Null {
		hint = "add it to BY"
	}
	b.a.errorf(e, hint, "column %q must be a grouping key or be used in an aggregate function", en.name)
	return nil
}
