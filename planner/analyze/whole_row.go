package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// wholeRow returns a struct literal with a field for each of the given columns.
func wholeRow(at ast.Span, columns []scopeEntry) *ast.StructLit {
	row := &ast.StructLit{Span: at}
	for _, e := range columns {
		row.Names, row.Values = append(row.Names, *quotedName(at, e.name)), append(row.Values, columnReference(at, e))
	}
	return row
}

// wholeRowOf returns the struct that a table name refers to when it is used as a value. It returns
// nil if the current query and the enclosing queries have no such table.
func (b *exprBinder) wholeRowOf(table ast.Name) *ast.StructLit {
	scopes := []*scope{b.scope}
	for _, f := range slices.Backward(b.a.outer) {
		scopes = append(scopes, f.scope)
	}
	for _, s := range scopes {
		if s.names != nil && s.names.groups != nil { // every column must be a grouping key
			s = s.names.groups.input
		}
		if columns := s.starEntries(&table); len(columns) > 0 {
			return wholeRow(table.Span, columns)
		}
	}
	return nil
}

// bindStarValue binds t.* as a function argument.
func (b *exprBinder) bindStarValue(e *ast.Star) expr.Expr {
	if e.Table == nil || len(e.Except)+len(e.Qualified)+len(e.Replace)+len(e.Rename) > 0 {
		b.a.errorf(e, "write COLUMNS(…) to repeat an expression for each column", "* is not allowed here")
		return nil
	}
	if row := b.wholeRowOf(*e.Table); row != nil {
		return b.bindStruct(row)
	}
	if !b.scope.poison {
		b.a.report(errkind.NotFound, e.Table, b.tableHint(e.Table.Text), "table %q does not exist", e.Table.Text)
	}
	return nil
}

// count(t.*) counts the rows to which an outer join did not add NULLs in place of t. A row of t can
// itself consist of NULLs, so t gets a marker column before the join: a hidden constant.

func markerName(table string) string { return "(row of " + foldName(table) + ")" }

func isMarker(e scopeEntry) bool { return e.hidden && strings.HasPrefix(e.name, "(row of ") }

// countedTable returns t if c is count(t.*), and nil otherwise.
func countedTable(c *ast.Call) *ast.Name {
	if len(c.Args) == 1 && strings.EqualFold(c.Name.Text, "count") {
		if star, ok := c.Args[0].(*ast.Star); ok {
			return star.Table
		}
	}
	return nil
}

// noteCountedTables records the tables that p counts with count(t.*), until the returned function
// is called.
func (a *Analyzer) noteCountedTables(p *ast.Pipeline) (restore func()) {
	before := len(a.countedTables)
	for _, v := range p.Verbs {
		for _, e := range expressionsOf(v) {
			findCall(e, func(c *ast.Call) bool {
				if table := countedTable(c); table != nil {
					a.countedTables = append(a.countedTables, table.Text)
				}
				return false
			})
		}
	}
	return func() { a.countedTables = a.countedTables[:before] }
}

// markCountedTables adds a marker for each counted table in t, an input of an outer join.
func (a *Analyzer) markCountedTables(t *boundTable) {
	for _, table := range a.countedTables {
		name := markerName(table)
		if t.scope.poison || !t.scope.hasTable(table) || len(t.scope.matches(table, name)) > 0 {
			continue
		}
		e, item, _ := a.columnFor(name, expr.Constant(true))
		e.table, e.hidden = table, true
		t.node, t.scope = extendNode(t.node, []logical.Item{item}), t.scope.clone()
		t.scope.entries = append(t.scope.entries, e)
	}
}

// rewriteCountOfTable rewrites count(t.*) to skip the rows in which t's marker is NULL. It returns
// other calls unchanged.
func (b *exprBinder) rewriteCountOfTable(c *ast.Call) *ast.Call {
	table := countedTable(c)
	if table == nil || !b.scope.hasTable(table.Text) {
		return c
	}
	out := *c
	if !c.Distinct {
		out.Star, out.Args = true, nil
	}
	if markers := b.scope.matches(table.Text, markerName(table.Text)); len(markers) > 0 {
		out.Filter = conjunction(columnReference(c.Span, markers[0]), c.Filter)
	}
	return &out
}
