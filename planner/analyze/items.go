package analyze

import (
	"cmp"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/format"
	"github.com/rainsql/rainsql/planner/logical"
)

// bindItems binds a select list, expanding stars. It returns the new scope entries and the
// projection items that compute them.
func (a *Analyzer) bindItems(
	t *boundTable, list []*ast.Item, where string,
) (entries []scopeEntry, items []logical.Item) {
	for _, it := range list {
		if it.Star != nil {
			es, is := a.bindStar(t, it.Star)
			entries, items = append(entries, es...), append(items, is...)
			continue
		}
		e, item, ok := a.bindItem(t, it, where)
		entries = append(entries, e)
		if ok {
			items = append(items, item)
		}
	}
	return entries, items
}

func (a *Analyzer) bindItem(t *boundTable, it *ast.Item, where string) (scopeEntry, logical.Item, bool) {
	name := a.itemName(it)
	x := a.bind(t, it.Expr, where)
	if x == nil {
		return scopeEntry{name: name, poison: true}, logical.Item{}, false
	}
	if a.usesPostgresNames() && it.Alias == nil {
		name = nameInTable(t.scope, it.Expr, name)
	}
	return a.columnFor(name, x)
}

// columnFor returns the output column for x. A plain reference to an input column keeps that
// column's ID. Any other expression, including a reference to an outer column, gets a new column.
func (a *Analyzer) columnFor(name string, x expr.Expr) (scopeEntry, logical.Item, bool) {
	if c, ok := x.(*expr.Column); ok && !a.isOuterColumn(c.ID) {
		col := logical.Column{ID: c.ID, Name: name, Type: c.T}
		return scopeEntry{name: name, col: col}, logical.Item{Column: col, Expr: x}, true
	}
	col := a.newColumn(name, x.Type())
	return scopeEntry{name: name, col: col}, logical.Item{Column: col, Expr: x}, true
}

// itemName returns the column name of an item: its alias, the last part of a qualified name, or
// else the text of the expression.
func (a *Analyzer) itemName(it *ast.Item) string {
	switch {
	case it.Alias == nil:
	case a.usesPostgresNames() && !it.Alias.Quoted:
		return strings.ToLower(it.Alias.Text)
	default:
		return it.Alias.Text
	}
	switch e := it.Expr.(type) {
	case *ast.Ref:
		return e.Name.Text
	case *ast.Field:
		return e.Name.Text
	}
	if a.usesPostgresNames() {
		return cmp.Or(postgresItemName(it.Expr), "?column?")
	}
	return a.nodeText(ast.Rewrite(it.Expr, withStableName))
}

// withStableName rewrites the expressions whose syntax trees have changed since release 993fb5a, so
// that the column names derived from them stay the same.
func withStableName(e ast.Expr) ast.Expr {
	switch e := e.(type) {
	case *ast.Binary:
		word, negated := strings.CutPrefix(e.Op, "NOT ")
		if e.Escape == nil || !strings.HasSuffix(word, "LIKE") {
			break
		}
		call := &ast.Call{Name: ast.Name{Text: strings.ToLower(word)}, Args: []ast.Expr{e.X, e.Y, e.Escape}}
		if negated {
			return &ast.Unary{Op: "NOT", X: call}
		}
		return call
	case *ast.Call:
		if strings.EqualFold(e.Name.Text, "mode") && len(e.Args) == 1 && len(e.OrderBy) == 1 &&
			e.OrderBy[0].Dir != "DESC" && format.Expr(e.OrderBy[0].Expr) == format.Expr(e.Args[0]) {
			e.OrderBy = nil
		}
	}
	return e
}

// fieldsAsScope returns a scope that presents the fields of a struct column as the columns of a
// table. It also returns the expression for each field. It returns nil if there is no such struct
// column.
func (a *Analyzer) fieldsAsScope(in *scope, name string) (*scope, map[int]expr.Expr) {
	e, err := in.lookup("", name)
	if err != nil || e.poison || e.col.Type.Kind != types.Struct {
		return nil, nil
	}
	out, made := &scope{}, map[int]expr.Expr{}
	for _, f := range e.col.Type.Fields {
		x, err := expr.NewCall("struct_extract", e.col.Ref(), expr.Constant(f.Name))
		if err != nil {
			return nil, nil
		}
		col := a.newColumn(f.Name, x.Type())
		made[col.ID] = x
		out.entries = append(out.entries, scopeEntry{table: name, name: f.Name, col: col})
	}
	return out, made
}

func (a *Analyzer) bindStar(t *boundTable, st *ast.Star) (entries []scopeEntry, items []logical.Item) {
	s, made := t.scope, map[int]expr.Expr(nil)
	if st.Table != nil && !s.hasTable(st.Table.Text) {
		if s, made = a.fieldsAsScope(t.scope, st.Table.Text); s == nil {
			e, missing := t.scope.lookup("", st.Table.Text)
			switch {
			case missing == nil && e.poison:
				t.scope.poison = true // the struct's fields are unknown, so accept any name
				return nil, nil
			case missing == nil:
				a.errorf(st.Table, "", "cannot expand %q with *: type %s has no fields", st.Table.Text, e.col.Type)
				return nil, nil
			}
			a.report(errkind.NotFound, st.Table, t.scope.nearestNameHint("", st.Table.Text),
				"table or STRUCT column %q does not exist", st.Table.Text)
			return nil, nil
		}
	}
	lists, columns := newStarLists(st), s.starEntries(st.Table)
	for _, e := range columns {
		if lists.excludes(e) {
			continue
		}
		name := lists.nameOf(e)
		if r := lists.replacement(e); r != nil && !e.poison {
			ne, item, ok := a.bindItem(t, &ast.Item{Expr: r, Alias: &ast.Name{Text: name}}, "REPLACE")
			entries = append(entries, ne)
			if ok {
				items = append(items, item)
			}
			continue
		}
		entries = append(entries, scopeEntry{name: name, col: e.col, poison: e.poison})
		if !e.poison {
			x := made[e.col.ID]
			if x == nil {
				x = e.col.Ref()
			}
			items = append(items, logical.Item{Column: e.col, Expr: x})
		}
	}
	if !s.poison {
		a.checkStarLists(st, s, columns)
	}
	return entries, items
}

func hasStar(items []*ast.Item) bool {
	for _, it := range items {
		if it.Star != nil {
			return true
		}
	}
	return false
}

// newProject returns a Project of items with duplicate columns removed.
func newProject(in logical.Node, items []logical.Item) logical.Node {
	seen := make(map[int]bool, len(items))
	out := slices.Grow([]logical.Item(nil), len(items))
	for _, it := range items {
		if !seen[it.ID] {
			seen[it.ID] = true
			out = append(out, it)
		}
	}
	return &logical.Project{Input: in, Items: out}
}

// extendNode returns a node that outputs all columns of its input, followed by the given items.
func extendNode(in logical.Node, more []logical.Item) logical.Node {
	if !slices.ContainsFunc(more, func(m logical.Item) bool { return !m.IsPassThrough() }) {
		return in
	}
	cols := in.Columns()
	items := make([]logical.Item, len(cols), len(cols)+len(more))
	for i, c := range cols {
		items[i] = logical.Item{Column: c, Expr: c.Ref()}
	}
	return newProject(in, append(items, more...))
}

// findColumnPosition returns the index of the scope entry that a DROP or RENAME refers to.
func (a *Analyzer) findColumnPosition(s *scope, c *ast.Column) (int, bool) {
	if c.Table == nil {
		return a.findNamePosition(s, c.Name, "")
	}
	e, hint, err := s.find(c.Table.Text, c.Name.Text)
	if err != nil {
		if a.assumeColumn(s, c.Table.Text, c.Name.Text) {
			return 0, false
		}
		a.errorf(c, hint, "%s", err)
		return 0, false
	}
	i := slices.IndexFunc(s.entries, func(have scopeEntry) bool {
		return have.name == e.name && have.table == e.table && !have.hidden
	})
	if i < 0 && !s.poison { // the name is a key merged by USING, or a pseudo-column
		name := c.Table.Text + "." + c.Name.Text
		a.errorf(c, "EXTEND "+name+" AS … adds it as a regular column", "%q is not one of the output columns", name)
	}
	return i, i >= 0
}

// findNamePosition returns the index of the scope entry that an unqualified name refers to.
func (a *Analyzer) findNamePosition(s *scope, n *ast.Name, hint string) (int, bool) {
	e, near, err := s.find("", n.Text)
	if err != nil {
		if a.assumeColumn(s, "", n.Text) {
			return 0, false
		}
		if hint != "" && !s.hasCorrection("", n.Text) {
			near = hint
		}
		a.errorf(n, near, "%s", err)
		return 0, false
	}
	for i, have := range s.entries {
		if have.name == e.name && have.table == e.table && !have.hidden {
			return i, true
		}
	}
	if !s.poison {
		a.errorf(n, "EXTEND "+n.Text+" AS … adds it as a regular column", "%q is a pseudo-column", n.Text)
	}
	return 0, false
}

// bindKeyColumns binds expressions that a plan node needs as columns. It adds a projection for any
// that are not plain columns.
func (a *Analyzer) bindKeyColumns(t *boundTable, list []ast.Expr, where string) []logical.Column {
	var cols []logical.Column
	var items []logical.Item
	for _, e := range list {
		if _, isPosition := e.(*ast.NumberLit); isPosition {
			if entry, found, _ := a.findOrdered(e, &scope{entries: t.scope.visible()}); found && !entry.poison {
				cols = append(cols, entry.col)
			}
			continue
		}
		x := a.bind(t, e, where)
		if x == nil {
			continue
		}
		_, item, _ := a.columnFor(a.nodeText(e), x)
		items = append(items, item)
		cols = append(cols, item.Column)
	}
	t.node = extendNode(t.node, items)
	return cols
}

func distinctColumns(cols []logical.Column) []logical.Column {
	seen := map[int]bool{}
	var out []logical.Column
	for _, c := range cols {
		if !seen[c.ID] {
			seen[c.ID] = true
			out = append(out, c)
		}
	}
	return out
}
