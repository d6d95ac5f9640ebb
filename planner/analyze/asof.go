package analyze

import (
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// An asofCondition is the decomposed condition of an ASOF JOIN. It consists of the equality keys
// and one pair of values that are compared with an inequality.
type asofCondition struct {
	left, right []expr.Expr // the equality keys, followed by the value used in the inequality
	op          string      // operator comparing left with right: >=, >, <=, < or NEAREST
	residual    []expr.Expr // other conditions that read both inputs
}

// bindAsofJoin binds [LEFT] ASOF JOIN, which matches each left row with the closest right row. To
// avoid comparing every pair of rows, the plan unions both inputs, sorts them by keys and value,
// and uses a window function to find the last right row before each left row.
func (a *Analyzer) bindAsofJoin(t *boundTable, v *ast.Join) {
	right := a.bindSource(v.Source)
	t.sorted = false
	poison := func() { t.scope = &scope{poison: true} }
	if v.Kind == "RIGHT" || v.Kind == "FULL" || v.Kind == "CROSS" {
		a.errorf(v, "write ASOF JOIN or LEFT ASOF JOIN", "%s ASOF JOIN is not supported", v.Kind)
		poison()
		return
	}
	if v.On == nil && len(v.Using) == 0 {
		a.errorf(v, "write ON a.k = b.k AND a.t >= b.t", "ASOF JOIN requires ON or USING")
		poison()
		return
	}
	if t.scope.poison || right.scope.poison {
		poison()
		return
	}
	a.markCountedTables(right)
	cond := v.On
	if cond == nil {
		if cond = a.asofUsingCondition(t, right, v.Using); cond == nil {
			poison()
			return
		}
	}
	on, ok := a.parseAsofCondition(t, right, cond)
	if !ok {
		poison()
		return
	}
	if len(on.residual) > 0 || v.Kind == "SEMI" || v.Kind == "ANTI" {
		a.bindAsofByPairs(t, right, v, on)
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
	for n := m.node; len(n.Inputs()) == 1; n = n.Inputs()[0] {
		if w, ok := n.(*logical.Window); ok {
			w.Asof = true
		}
	}
	a.restoreLeftRows(t, m, match, v.Kind == "LEFT")
	if right.flow.kind != bounded {
		t.flow = streamFlow{kind: derivedRows}
	}
}

// parseAsofCondition decomposes the condition of an ASOF JOIN, which must contain exactly one
// inequality between the two inputs. It applies conditions on only the right input as filters.
func (a *Analyzer) parseAsofCondition(t, right *boundTable, e ast.Expr) (on asofCondition, ok bool) {
	both := &scope{entries: append(slices.Clone(t.scope.entries), right.scope.entries...), source: t.scope.source}
	b := &exprBinder{a: a, scope: both, where: "ON"}
	parts := conjunctsOf(e)
	flipped := map[string]string{"=": "=", ">=": "<=", ">": "<", "<=": ">=", "<": ">", "NEAREST": "NEAREST"}
	var last [2]expr.Expr
	for _, part := range parts {
		bin, is := part.(*ast.Binary)
		var x, y expr.Expr
		op := ""
		if is && flipped[bin.Op] != "" {
			if x, y, op = b.bind(bin.X), b.bind(bin.Y), bin.Op; x == nil || y == nil {
				return on, false
			}
			if readsOnly(x, right.node) && readsOnly(y, t.node) {
				x, y, op = y, x, flipped[op]
			}
		}
		if op == "" || !readsOnly(x, t.node) || !readsOnly(y, right.node) {
			if op == "NEAREST" {
				a.errorf(part, "use columns of the left table on one side and columns of the right table on the other",
					"NEAREST must compare the two tables")
				return on, false
			}
			other := b.bindCondition(part, "ON")
			if other == nil {
				return on, false
			}
			on.addOtherCondition(other, right)
			continue
		}
		common, comparable := types.ComparisonType(x.Type(), y.Type())
		if !comparable {
			a.errorf(part, "cast one side to the type of the other", "cannot compare %s with %s", x.Type(), y.Type())
			return on, false
		}
		x, y = mustCast(x, common), mustCast(y, common)
		if op == "=" {
			on.left, on.right = append(on.left, x), append(on.right, y)
			continue
		}
		if on.op != "" {
			a.errorf(part, "apply the other inequality with FILTER after the join",
				"ASOF JOIN allows only one inequality")
			return on, false
		}
		on.op, last = op, [2]expr.Expr{x, y}
	}
	if on.op == "" {
		a.errorf(e, "add AND a.t >= b.t to match the latest earlier row, or AND a.t NEAREST b.t to match the "+
			"closest row", "ASOF JOIN requires an inequality or NEAREST condition")
		return on, false
	}
	on.left, on.right = append(on.left, last[0]), append(on.right, last[1])
	return on, true
}

// conjunctsOf splits a AND b AND … into its operands.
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

// readsOnly reports whether e reads at least one column and all its columns come from n.
func readsOnly(e expr.Expr, n logical.Node) bool {
	there := map[int]bool{}
	for _, c := range n.Columns() {
		there[c.ID] = true
	}
	ids := expr.Columns(e)
	return len(ids) > 0 && !slices.ContainsFunc(ids, func(id int) bool { return !there[id] })
}

// bindWithin binds WITHIN, the maximum distance between the compared values. It returns a nil
// expression if there is no limit.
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
	a.errorf(v.Within, "WITHIN is the maximum distance: use a duration such as 5m for timestamps, "+
		"or a number for numbers", "WITHIN of type %s cannot be used with values of type %s", d.Type(), value.Type())
	return nil, false
}

// mergedTables is the union of both inputs of an ASOF JOIN. Its scope has these columns: the keys
// k0, k1, …; "at", the value used in the inequality; "side", which is 0 for right rows and 1 for
// left rows; and "other", the right row as a struct.
type mergedTables struct {
	*boundTable
	keys   int                    // number of equality keys
	left   map[int]logical.Column // left columns, keyed by their original IDs
	fields []scopeEntry           // right columns, stored as fields of the "other" struct
}

func (a *Analyzer) mergeTables(t, right *boundTable, on asofCondition) *mergedTables {
	m := &mergedTables{boundTable: &boundTable{scope: &scope{}}, keys: len(on.left) - 1, left: map[int]logical.Column{}}
	set := &logical.SetOp{Kind: logical.UnionAll, Asof: true, Cols: make([][]logical.Column, 2)}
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
	for _, e := range right.scope.entries {
		if !e.hidden || e.usingKey || isMarker(e) {
			names, values = append(names, fmt.Sprint("c", len(m.fields))), append(values, e.col.Ref())
			m.fields = append(m.fields, e)
		}
	}
	other := expr.MustBuild(expr.NewStruct(names, values))
	offer("other", expr.Null(other.Type()), other)
	for _, x := range on.right { // a NULL key or value never matches
		right.node = &logical.Filter{Input: right.node, Cond: not(expr.MustBuild(expr.NewCall("is_null", x)))}
	}
	set.Parts = []logical.Node{newProject(t.node, items[0]), newProject(right.node, items[1])}
	m.node = set
	return m
}

// matchedRightRow returns an expression for the right row that matches each left row, as a struct,
// or NULL if there is no match. It returns nil after an error.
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
		wrong = append(wrong, expr.When{
			If: expr.MustBuild(expr.NewCall("is_null", e.col.Ref())), Then: expr.Null(match.Type()),
		})
	}
	if within != nil {
		wrong = append(wrong, expr.When{
			If: expr.MustBuild(expr.NewCall(">", distance(match), within)), Then: expr.Null(match.Type()),
		})
	}
	return expr.MustBuild(expr.NewCase(wrong, match))
}

// nearestRightRow returns an expression for the closest right row at or before each row. If the
// "next" flag is set, it looks at or after the row instead. If the "strictly" flag is set, rows
// with an equal value are excluded.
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
		Frame: &ast.Frame{
			Unit: "ROWS", Start: &ast.Bound{Kind: "UNBOUNDED PRECEDING"}, End: &ast.Bound{Kind: "CURRENT ROW"},
		},
	}
	for i := range m.keys {
		over.Partition = append(over.Partition, ref(fmt.Sprint("k", i)))
	}
	there := &ast.Is{X: ref("other"), What: "NULL", Not: true}
	return a.bind(m.boundTable, &ast.Call{
		Name: ast.Name{Text: "last"}, Args: []ast.Expr{ref("other")}, Filter: there, Over: over,
	}, "ASOF JOIN")
}

// restoreLeftRows sets t to the left rows of m, extended with the columns of the matching right
// row. Unmatched rows are kept only if the "all" flag is set.
func (a *Analyzer) restoreLeftRows(t *boundTable, m *mergedTables, match expr.Expr, all bool) {
	found := a.newColumn("match", match.Type())
	node := extendNode(m.node, []logical.Item{{Column: found, Expr: match}})
	side, _ := m.scope.lookup("", "side")
	node = &logical.Filter{
		Input: node, Cond: expr.MustBuild(expr.NewCall("=", side.col.Ref(), expr.Constant(int64(1)))),
	}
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
		_, item, _ := a.columnFor(e.name,
			expr.MustBuild(expr.NewCall("struct_extract", found.Ref(), expr.Constant(fmt.Sprint("c", i)))))
		e.col = item.Column
		items, out.entries = append(items, item), append(out.entries, e)
	}
	t.node, t.scope = newProject(node, items), out
	t.flow = t.flow.withColumns(func(id int) int { return m.left[id].ID })
}
