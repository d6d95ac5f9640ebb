package analyze

import (
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// withoutOnly resolves the ambiguity in FROM ONLY t. If a table is named "only", the words are that
// table and its alias.
func (a *Analyzer) withoutOnly(s *ast.Source) *ast.Source {
	if s == nil || s.Only == nil || s.Alias != nil || s.Name == nil || s.Schema != nil {
		return s
	}
	if a.env.lets.get(s.Only.Text) == nil {
		if paths, _ := a.catalog.TablesOfNameInAnyCase(a.ctx, s.Only.Text); len(paths) == 0 {
			return s
		}
	}
	return &ast.Source{Span: s.Span, Name: s.Only, Alias: s.Name}
}

// bindUnnestOfLists binds unnest(a, b, …) in FROM, which has a column for each list. Shorter lists
// are padded with NULL.
func (a *Analyzer) bindUnnestOfLists(s *ast.Source, lists []ast.Expr) *boundTable {
	t := &boundTable{node: &logical.Values{Rows: 1}, scope: &scope{source: "unnest"}}
	a.bindUnnest(t, &ast.Unnest{
		Span: s.Span, Expr: callAt(s.Call.Span, "list_zip", lists...), Alias: s.Name, Ordinality: s.Ordinality,
	})
	if t.scope.entries[0].poison {
		return unknownTable()
	}
	var entries []scopeEntry
	var items []logical.Item
	for _, field := range fieldsOf(t.scope.entries[0].col.Ref()) {
		e, item, _ := a.columnFor("unnest", field)
		entries, items = append(entries, e), append(items, item)
	}
	t.node, t.scope.entries = extendNode(t.node, items), append(entries, t.scope.entries[1:]...)
	return t
}
