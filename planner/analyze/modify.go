package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/tabledef"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// UPDATE, DELETE, MERGE and ON CONFLICT DO UPDATE share one plan. The table is joined with the
// statement's other source, and the first action that applies to a joined row computes its new
// values. The table is then rewritten without the changed rows, followed by their new versions.

// A merge is a table joined with the source of a statement that modifies it.
type merge struct {
	table  *changedTable
	rows   *boundTable
	target []scopeEntry // the table's entries in the scope of the rows, starting with its columns
	source []scopeEntry
	rowID  logical.Column // NULL for a source row without a match
	// hasSource is false for a table row without a match. It is nil if there are no such rows.
	hasSource expr.Expr

	actions   []*ast.Action
	returning []*ast.Item
	// picksOneMatch is set if one of several source rows for the same table row is used. Otherwise
	// they are an error.
	picksOneMatch bool
}

// Hidden columns of the changed rows. No identifier in a query can have these names.
const (
	rowIDColumn   = "\x00row"
	deletedColumn = "\x00deleted"
	sourceColumn  = "\x00source"
)

func (a *Analyzer) bindModify(s *ast.Modify) Statement {
	if len(s.With) > 0 {
		defer a.defineCommonTables(s.With)()
	}
	c := a.openTable(s.Table, s.Verb)
	if c == nil {
		return nil
	}
	a.recordChange(c, s.Verb)
	before, alias := len(a.diags.List), s.Table
	if s.Alias != nil {
		alias = s.Alias
	}
	m := a.newMerge(c, alias.Text)
	m.actions, m.returning, m.picksOneMatch = s.Actions, s.Returning, s.Verb != "MERGE"
	if s.From != nil {
		a.joinSource(m, s)
	}
	if s.Where != nil && s.Verb != "MERGE" {
		if cond := a.bindCondition(m.rows, s.Where, "WHERE"); cond != nil {
			m.rows.node = &logical.Filter{Input: m.rows.node, Cond: cond}
		}
	}
	if m.rows.scope.poison || len(a.diags.List) > before {
		return nil
	}
	return a.queryOf(s, a.applyActions(m))
}

func (a *Analyzer) newMerge(c *changedTable, alias string) *merge {
	rows, rowID := a.scanTable(c)
	rows = rows.setAlias(alias)
	return &merge{table: c, rows: rows, target: slices.Clone(rows.scope.entries), rowID: rowID}
}

// joinSource joins the table with the FROM or USING clause of a statement.
func (a *Analyzer) joinSource(m *merge, s *ast.Modify) {
	has := func(when string) bool {
		return slices.ContainsFunc(s.Actions, func(x *ast.Action) bool { return x.When == when })
	}
	source := *s.From
	join := &ast.Join{Span: source.Span, Kind: "CROSS", Source: &ast.Source{Span: source.Span, Sub: &source}}
	if s.Verb == "MERGE" {
		join.On, join.Kind = s.Where, map[[2]bool]string{
			{false, false}: "INNER", {true, false}: "RIGHT", {false, true}: "LEFT", {true, true}: "FULL",
		}[[2]bool{has(ast.NotMatched), has(ast.NotMatchedBySource)}]
	}
	if has(ast.NotMatchedBySource) {
		marker := &ast.Item{
			Span: source.Span, Expr: &ast.BoolLit{Span: source.Span, Value: true},
			Alias: &ast.Name{Span: source.Span, Text: sourceColumn, Quoted: true},
		}
		source.Verbs = append(slices.Clip(source.Verbs), &ast.Extend{Span: source.Span, Items: []*ast.Item{marker}})
	}
	if a.bindJoin(m.rows, join); m.rows.scope.poison {
		return
	}
	m.source = slices.Clone(m.rows.scope.entries[len(m.target):])
	if i := slices.IndexFunc(m.source, func(e scopeEntry) bool { return e.name == sourceColumn }); i >= 0 {
		m.hasSource = expr.MustCall("is_not_null", m.source[i].col.Ref())
		m.source = slices.Delete(m.source, i, i+1)
	}
}

// bindUpsert binds INSERT … ON CONFLICT DO UPDATE as a MERGE on the given key.
func (a *Analyzer) bindUpsert(
	c *changedTable, alias string, rows *boundTable, key tabledef.Key, v *ast.Insert,
) *boundTable {
	m, o := a.newMerge(c, alias), v.OnConflict
	if a.joinOnKey(c, m.rows, rows, key, logical.RightJoin); m.rows.scope.poison {
		return m.rows
	}
	insert := &ast.Action{Span: o.Span, When: ast.NotMatched, Verb: "INSERT"}
	for _, e := range rows.scope.visible() {
		e.table, e.hidden = "excluded", true // an unqualified name refers to the existing row
		m.source, insert.Values = append(m.source, e), append(insert.Values, columnReference(o.Span, e))
	}
	set := o.Set
	if o.Replaces {
		for _, at := range c.given {
			set = append(set, &ast.Assign{
				Span: o.Span, Name: quotedName(o.Span, c.schema[at].Name), Expr: insert.Values[at],
			})
		}
	}
	m.actions = []*ast.Action{{Span: o.Span, When: ast.Matched, Cond: o.Where, Verb: "UPDATE", Set: set}, insert}
	m.returning = v.Returning
	return a.applyActions(m)
}

// useScopeOf makes the columns visible that an action can refer to.
func (m *merge) useScopeOf(x *ast.Action) {
	entries := slices.Concat(m.target, m.source)
	switch x.When {
	case ast.NotMatched:
		entries = m.source
	case ast.NotMatchedBySource:
		entries = m.target
	}
	m.rows.scope = &scope{entries: slices.Clone(entries)}
}

// appliesTo returns the condition under which a row is of the kind that an action is written for.
func (m *merge) appliesTo(x *ast.Action) expr.Expr {
	hasTarget := expr.MustCall("is_not_null", m.rowID.Ref())
	switch {
	case m.picksOneMatch:
		return expr.Constant(true)
	case x.When == ast.NotMatched:
		return not(hasTarget)
	case x.When == ast.NotMatchedBySource:
		return not(m.hasSource)
	case m.hasSource != nil:
		return expr.MustBuild(expr.NewLogic(false, hasTarget, m.hasSource))
	}
	return hasTarget
}

// chooseActions keeps the rows that an action changes. It returns, for each action, a condition
// that is true for that action's rows. The result is nil after an error.
func (a *Analyzer) chooseActions(m *merge) (chosen []expr.Expr) {
	var whens []expr.When
	for i, x := range m.actions {
		cond := m.appliesTo(x)
		if m.useScopeOf(x); x.Cond != nil {
			own := a.bindCondition(m.rows, x.Cond, "WHEN")
			if own == nil {
				return nil
			}
			cond = caseOf([]expr.When{{If: cond, Then: own}}, expr.Constant(false))
		}
		number := int64(i + 1)
		if x.Verb == "NOTHING" {
			number = 0
		}
		whens = append(whens, expr.When{If: cond, Then: expr.Constant(number)})
	}
	none := expr.Constant(int64(0))
	action := a.compute(m.rows, "action", caseOf(whens, none))
	m.rows.node = &logical.Filter{Input: m.rows.node, Cond: expr.MustCall(">", action.Ref(), none)}
	if m.picksOneMatch && m.source != nil {
		m.rows.node = &logical.Distinct{Input: m.rows.node, On: []logical.Column{m.rowID}, Ordered: true}
	}
	for i := range m.actions {
		chosen = append(chosen, expr.MustCall("=", action.Ref(), expr.Constant(int64(i+1))))
	}
	return chosen
}

// bindActionValues returns the values that an action assigns, by column position. An element is nil
// if the column keeps its value. ok is false after an error.
func (a *Analyzer) bindActionValues(m *merge, x *ast.Action) (values []expr.Expr, ok bool) {
	c, before := m.table, len(a.diags.List)
	written := x.Values
	var positions []int
	if x.Verb == "INSERT" && len(written) > 0 {
		positions, ok = a.insertedPositions(c, x.Columns)
	} else {
		var names []*ast.Name
		for _, set := range x.Set {
			names, written = append(names, set.Name), append(written, set.Expr)
		}
		positions, ok = a.columnPositions(c, names)
	}
	if ok && len(positions) != len(written) {
		a.errorf(x, "", "INSERT expects %d values, but there are %d", len(positions), len(written))
	}
	if len(a.diags.List) > before || !ok {
		return nil, false
	}
	m.useScopeOf(x)
	values = make([]expr.Expr, len(c.schema))
	for at, f := range c.schema {
		switch i := slices.Index(positions, at); {
		case i >= 0 && !isDefaultKeyword(written[i]):
			values[at] = a.bindAssigned(c, m.rows, f, written[i], x.Verb)
		case i >= 0 || x.Verb == "INSERT":
			values[at] = a.bindDefault(c, m.rows, f)
		default:
			continue
		}
		ok = ok && values[at] != nil
	}
	return values, ok
}

// bindAssigned binds the new value of a column. The result is nil after an error.
func (a *Analyzer) bindAssigned(c *changedTable, t *boundTable, f types.Field, e ast.Expr, where string) expr.Expr {
	a.Typed.ask(ast.Unparen(e), f.Type)
	x := a.bind(t, e, where)
	if x == nil {
		return nil
	}
	return a.assignedValue(c, f, x, e)
}

// computeChanges returns the changed rows, in which the table's columns have their new values. It
// also returns the columns that some action assigns. The relation is nil after an error.
func (a *Analyzer) computeChanges(m *merge) (changes *boundTable, assigned []string) {
	chosen := a.chooseActions(m)
	if chosen == nil {
		return nil, nil
	}
	whens := make([][]expr.When, len(m.table.schema))
	var deletes []expr.When
	for i, x := range m.actions {
		values, ok := a.bindActionValues(m, x)
		if !ok {
			return nil, nil
		}
		for at, value := range values {
			if value != nil {
				whens[at] = append(whens[at], expr.When{If: chosen[i], Then: value})
			}
		}
		if x.Verb == "DELETE" {
			deletes = append(deletes, expr.When{If: chosen[i], Then: expr.Constant(true)})
		}
	}
	out := &scope{}
	var items []logical.Item
	add := func(e scopeEntry, x expr.Expr) {
		computed, item, _ := a.columnFor(e.name, x)
		e.col = computed.col
		out.entries, items = append(out.entries, e), append(items, item)
	}
	for at, e := range m.target[:len(whens)] {
		if add(e, caseOf(whens[at], e.col.Ref())); whens[at] != nil {
			assigned = append(assigned, e.name)
		}
	}
	add(scopeEntry{name: rowIDColumn, hidden: true}, m.rowID.Ref())
	add(scopeEntry{name: deletedColumn, hidden: true}, caseOf(deletes, expr.Constant(false)))
	for _, e := range m.source {
		add(e, e.col.Ref())
	}
	return &boundTable{node: newProject(m.rows.node, items), scope: out}, assigned
}

// applyActions returns the relation that rewrites the table, as described for writeAndReturn.
func (a *Analyzer) applyActions(m *merge) *boundTable {
	c := m.table
	computed, assigned := a.computeChanges(m)
	if computed == nil {
		return unknownTable()
	}
	changes := a.share("the changed rows", computed)
	added := func() *boundTable {
		t := changes()
		t.node = &logical.Filter{Input: t.node, Cond: not(t.scope.hiddenColumn(deletedColumn).Ref())}
		t.scope = &scope{entries: t.scope.entries[:len(c.schema)]}
		return t
	}
	kept := func() *boundTable {
		t, rowID := a.scanTable(c)
		changed := changes()
		t.node = &logical.Join{Kind: logical.AntiJoin, Left: t.node, Right: changed.node, Keys: []logical.JoinKey{
			{Left: rowID.Ref(), Right: changed.scope.hiddenColumn(rowIDColumn).Ref()},
		}}
		return t
	}
	keys := slices.DeleteFunc(slices.Clone(c.def.Keys), func(k tabledef.Key) bool {
		return !slices.ContainsFunc(k.Columns, func(name string) bool { return slices.Contains(assigned, name) })
	})
	rows := kept()
	if a.change.Verb == "TRUNCATE" {
		rows = c.placeholderRows(a)
	} else if assigned != nil {
		a.appendRows(c, rows, a.checkedRows(c, added, kept, keys))
	}
	if !m.picksOneMatch {
		changed, verb := changes(), strings.Replace(a.change.Verb, "INSERT", "ON CONFLICT DO UPDATE", 1)
		a.appendCheck(c, rows,
			a.rejectDuplicates(changed.node, []logical.Column{changed.scope.hiddenColumn(rowIDColumn)},
				errkind.TooManyRows,
				verb+" cannot change a row of table "+c.name+" twice; remove the duplicates from the source"))
	}
	return a.writeAndReturn(c, rows, a.tableTarget(c, rows, false), changes(), m.returning)
}
