package analyze

import (
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// asofCondition is the condition of an ASOF JOIN in parts: keys that are equal, and
// the two values of which one follows the other.
type asofCondition struct {
	left, right []expr.Expr // the keys, then the value
	op          string      // how the left value relates to the right one: >=, >, <=, < or NEAREST
}

// bindAsofJoin binds [LEFT] ASOF JOIN: each row of the left with the one row of the right
// that is the next, by the plan
//
//	both tables in one, sorted by keys and value → the last row of the right up to each row of the left
//
// so that neither table meets all of the other.
func (a *Analyzer) bindAsofJoin(t *boundTable, v *ast.Join) {
	right := a.bindSource(v.Source)
	t.sorted = false
	poison := func() { t.scope = &scope{poison: true} }
	if v.Kind != "" && v.Kind != "LEFT" && v.Kind != "INNER" {
		a.errorf(v, "write ASOF JOIN or LEFT ASOF JOIN", "there is no %s ASOF JOIN", v.Kind)
		poison()
		return
	}
	if v.On == nil {
		a.errorf(v, "write ON a.k = b.k AND a.t >= b.t", "ASOF JOIN needs ON")
		poison()
		return
	}
	if !a.checkJoinOfStream(t, right, v, v.Kind) || t.scope.poison || right.scope.poison {
		poison()
		return
	}
	on, ok := a.parseAsofCondition(t, right, v.On)
	if !ok {
		poison()
		return
	}
	within, ok := a.bindWithin(v, on)
	if !ok {
		poison()
		return
	}
	m := a.mergeTables(t, right, on)
	match := a.matchedRightRow(m, on, within)
	if match == nil {
		poison()
		return
	}
	a.restoreLeftRows(t, m, match, v.Kind == "LEFT")
}

// parseAsofCondition reads a condition whose parts are equalities between the two tables and one comparison.
func (a *Analyzer) parseAsofCondition(t, right *boundTable, e ast.Expr) (on asofCondition, ok bool) {
	both := &scope{entries: append(slices.Clone(t.scope.entries), right.scope.entries...), source: t.scope.source}
	b := &exprBinder{a: a, scope: both, where: "ON"}
	parts := conjunctsOf(e)
	flipped := map[string]string{"=": "=", ">=": "<=", ">": "<", "<=": ">=", "<": ">", "NEAREST": "NEAREST"}
	var last [2]expr.Expr
	for _, part := range parts {
		bin, is := part.(*ast.Binary)
		if !is || flipped[bin.Op] == "" {
			a.errorf(part, "FILTER the tables before, or the result", "ASOF JOIN takes equalities and one comparison, as in a.k = b.k AND a.t >= b.t")
			return on, false
		}
		x, y, op := b.bind(bin.X), b.bind(bin.Y), bin.Op
		if x == nil || y == nil {
			return on, false
		}
		if readsOnly(x, right.node) && readsOnly(y, t.node) {
			x, y, op = y, x, flipped[op]
		}
		common, comparable := types.ComparisonType(x.Type(), y.Type())
		switch {
		case !readsOnly(x, t.node) || !readsOnly(y, right.node):
			a.errorf(part, "one side of it is of the left table, the other of the right", "ASOF JOIN compares the two tables")
			return on, false
		case !comparable:
			a.errorf(part, "CAST one of them", "%s and %s do not compare", x.Type(), y.Type())
			return on, false
		}
		x, y = mustCast(x, common), mustCast(y, common)
		if op == "=" {
			on.left, on.right = append(on.left, x), append(on.right, y)
			continue
		}
		if on.op != "" {
			a.errorf(part, "FILTER the result by the other", "ASOF JOIN takes one comparison besides equalities")
			return on, false
		}
		on.op, last = op, [2]expr.Expr{x, y}
	}
	if on.op == "" {
		a.errorf(e, "write AND a.t >= b.t for the latest before, or a.t NEAREST b.t", "ASOF JOIN needs a comparison besides equalities")
		return on, false
	}
	on.left, on.right = append(on.left, last[0]), append(on.right, last[1])
	return on, true
}

// conjunctsOf takes a AND b AND … apart.
func conjunctsOf(e ast.Expr) []ast.Expr {
	switch x := e.(type) {
	case *ast.Paren:
		return conjunctsOf(x.X)
	case *ast.Binary:
		if x.Op == "AND" {
			return append(conjunctsOf(x.X), conjunctsOf(x.Y)...)
		}
	}
	return []ast.Expr{e}
}

// readsOnly reports whether an expression reads columns of a node, and no others.
func readsOnly(e expr.Expr, n logical.Node) bool {
	there := map[int]bool{}
	for _, c := range n.Columns() {
		there[c.ID] = true
	}
	ids := expr.Columns(e)
	return len(ids) > 0 && !slices.ContainsFunc(ids, func(id int) bool { return !there[id] })
}

// bindWithin binds WITHIN: how far apart the values may be. nil is without limit.
func (a *Analyzer) bindWithin(v *ast.Join, on asofCondition) (expr.Expr, bool) {
	if v.Within == nil {
		return nil, true
	}
	d := (&exprBinder{a: a, scope: &scope{}, where: "WITHIN"}).bind(v.Within)
	if d == nil {
		return nil, false
	}
	value := on.left[len(on.left)-1]
	if gap, err := expr.NewCall("-", value, value); err == nil {
		if _, err := expr.NewCall("<=", gap, d); err == nil {
			return d, true
		}
	}
	a.errorf(v.Within, "it is the largest distance: 5m between times, a number between numbers", "WITHIN is %s, and the values are %s", d.Type(), value.Type())
	return nil, false
}

// mergedTables is the rows of both tables in one.
type mergedTables struct {
	*boundTable                        // k0, k1, … are the keys, at the value, side 0 for the right and 1 for the left, other the right row
	keys        int                    // how many
	left        map[int]logical.Column // the left's columns, by their identities there
	fields      []scopeEntry           // the right's, in the struct other
}

func (a *Analyzer) mergeTables(t, right *boundTable, on asofCondition) *mergedTables {
	m := &mergedTables{boundTable: &boundTable{scope: &scope{}}, keys: len(on.left) - 1, left: map[int]logical.Column{}}
	set := &logical.SetOp{Kind: logical.UnionAll, Cols: make([][]logical.Column, 2)}
	var items [2][]logical.Item
	add := func(name string, l, r expr.Expr) logical.Column {
		out := a.newColumn(name, l.Type())
		set.Out = append(set.Out, out)
		for i, x := range []expr.Expr{l, r} {
			col := a.newColumn(name, l.Type())
			items[i] = append(items[i], logical.Item{Column: col, Expr: x})
			set.Cols[i] = append(set.Cols[i], col)
		}
		return out
	}
	for _, c := range t.node.Columns() {
		m.left[c.ID] = add(c.Name, c.Ref(), expr.Null(c.Type))
	}
	offer := func(name string, l, r expr.Expr) {
		m.scope.entries = append(m.scope.entries, scopeEntry{name: name, col: add(name, l, r)})
	}
	for i := range on.left {
		name := fmt.Sprint("k", i)
		if i == m.keys {
			name = "at"
		}
		offer(name, on.left[i], on.right[i])
	}
	offer("side", expr.Constant(int64(1)), expr.Constant(int64(0)))
	names, values := []string{"at"}, []expr.Expr{on.right[m.keys]}
	for i, e := range right.scope.visible() {
		m.fields = append(m.fields, e)
		names, values = append(names, fmt.Sprint("c", i)), append(values, e.col.Ref())
	}
	other := expr.MustBuild(expr.NewStruct(names, values))
	offer("other", expr.Null(other.Type()), other)
	for _, x := range on.right { // NULL equals nothing, and follows nothing
		right.node = &logical.Filter{Input: right.node, Cond: not(expr.MustBuild(expr.NewCall("is_null", x)))}
	}
	set.Parts = []logical.Node{newProject(t.node, items[0]), newProject(right.node, items[1])}
	m.node = set
	return m
}

// matchedRightRow is the row of the right for each row of the left, as a struct, or NULL. It is nil after an error.
func (a *Analyzer) matchedRightRow(m *mergedTables, on asofCondition, within expr.Expr) expr.Expr {
	var found []expr.Expr
	if on.op != "<=" && on.op != "<" {
		found = append(found, a.nearestRightRow(m, false, on.op == ">"))
	}
	if on.op == "NEAREST" || on.op == "<=" || on.op == "<" {
		found = append(found, a.nearestRightRow(m, true, on.op != "<="))
	}
	if slices.Contains(found, nil) {
		return nil
	}
	at, _ := m.scope.lookup("", "at")
	distance := func(match expr.Expr) expr.Expr {
		there := expr.MustBuild(expr.NewCall("struct_extract", match, expr.Constant("at")))
		near := expr.MustBuild(expr.NewCall("-", at.col.Ref(), there))
		far := expr.MustBuild(expr.NewCall("-", there, at.col.Ref()))
		later := expr.MustBuild(expr.NewCall("<", at.col.Ref(), there))
		return expr.MustBuild(expr.NewCase([]expr.When{{If: later, Then: far}}, near))
	}
	match := found[0]
	if len(found) == 2 {
		before, after := found[0], found[1]
		closer := expr.MustBuild(expr.NewCall("<", distance(after), distance(before)))
		match = expr.MustBuild(expr.NewCase([]expr.When{
			{If: expr.MustBuild(expr.NewCall("is_null", before)), Then: after},
			{If: closer, Then: after},
		}, before))
	}
	var wrong []expr.When
	for _, e := range m.scope.entries[:m.keys+1] {
		wrong = append(wrong, expr.When{If: expr.MustBuild(expr.NewCall("is_null", e.col.Ref())), Then: expr.Null(match.Type())})
	}
	if within != nil {
		wrong = append(wrong, expr.When{If: expr.MustBuild(expr.NewCall(">", distance(match), within)), Then: expr.Null(match.Type())})
	}
	return expr.MustBuild(expr.NewCase(wrong, match))
}

// nearestRightRow is the last row of the right up to each row, or the next one from it on. With strictly, rows of the same value do not count.
func (a *Analyzer) nearestRightRow(m *mergedTables, next, strictly bool) expr.Expr {
	ref := func(name string) ast.Expr { return &ast.Ref{Name: ast.Name{Text: name}} }
	dir := func(desc bool) string {
		if desc {
			return "DESC"
		}
		return ""
	}
	over := &ast.Over{
		OrderBy: []*ast.SortKey{{Expr: ref("at"), Dir: dir(next)}, {Expr: ref("side"), Dir: dir(strictly)}},
		Frame:   &ast.Frame{Unit: "ROWS", Start: &ast.Bound{Kind: "UNBOUNDED PRECEDING"}, End: &ast.Bound{Kind: "CURRENT ROW"}},
	}
	for i := range m.keys {
		over.Partition = append(over.Partition, ref(fmt.Sprint("k", i)))
	}
	there := &ast.Is{X: ref("other"), What: "NULL", Not: true}
	return a.bind(m.boundTable, &ast.Call{Name: ast.Name{Text: "last"}, Args: []ast.Expr{ref("other")}, Filter: there, Over: over}, "ASOF JOIN")
}

// restoreLeftRows gives t the rows of the left again, with the columns of the right beside them.
func (a *Analyzer) restoreLeftRows(t *boundTable, m *mergedTables, match expr.Expr, all bool) {
	found := a.newColumn("match", match.Type())
	node := extendNode(m.node, []logical.Item{{Column: found, Expr: match}})
	side, _ := m.scope.lookup("", "side")
	node = &logical.Filter{Input: node, Cond: expr.MustBuild(expr.NewCall("=", side.col.Ref(), expr.Constant(int64(1))))}
	if !all {
		node = &logical.Filter{Input: node, Cond: not(expr.MustBuild(expr.NewCall("is_null", found.Ref())))}
	}
	out := &scope{source: t.scope.source}
	var items []logical.Item
	for _, e := range t.scope.entries {
		if !e.poison {
			e.col = m.left[e.col.ID]
			items = append(items, logical.Item{Column: e.col, Expr: e.col.Ref()})
		}
		out.entries = append(out.entries, e)
	}
	for i, e := range m.fields {
		_, item, _ := a.columnFor(e.name, expr.MustBuild(expr.NewCall("struct_extract", found.Ref(), expr.Constant(fmt.Sprint("c", i)))))
		e.col = item.Column
		items, out.entries = append(items, item), append(out.entries, e)
	}
	t.node, t.scope = newProject(node, items), out
	t.flow = t.flow.withColumns(func(id int) int { return m.left[id].ID })
}
