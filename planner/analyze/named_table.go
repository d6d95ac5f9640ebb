package analyze

import (
	"errors"
	"io/fs"
	"path"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// tableOfName resolves a table name to a file or directory. ok is false after an error.
func (a *Analyzer) tableOfName(n *ast.Name) (file string, found, ok bool) {
	for p := range a.written {
		if registry.Lookup(p).Managed && strings.EqualFold(strings.TrimSuffix(p, path.Ext(p)), n.Text) {
			return p, true, true
		}
	}
	paths, err := a.catalog.TablesOfName(a.ctx, n.Text)
	if err == nil && len(paths) == 0 && !n.Quoted {
		paths, err = a.catalog.TablesOfNameInAnyCase(a.ctx, n.Text)
	}
	switch {
	case err != nil:
		a.reportFileError(n, err)
		return "", false, false
	case len(paths) == 0:
		return "", false, true
	case len(paths) > 1:
		a.errorf(n, "write the full file name in single quotes",
			"table name %q is ambiguous: it matches both '%s' and '%s'", n.Text, paths[0], paths[1])
		a.markNeedsQuotes()
		return "", false, false
	}
	return paths[0], true, true
}

// bindInsert binds INSERT, which appends the rows of t to a table. Columns are matched by position
// with the INSERT column list, or with the table's columns if there is no list, and are cast to the
// table's types.
func (a *Analyzer) bindInsert(t *boundTable, v *ast.Insert) {
	file := ""
	if v.Path != nil {
		p, ok := a.bindPath(v.Path)
		if !ok {
			return
		}
		file = p
	} else {
		p, found, ok := a.tableOfName(v.Table)
		switch {
		case !ok:
			return
		case !found:
			a.report(errkind.NotFound, v.Table, "CREATE TABLE "+v.Table.Text+" AS SELECT … creates it",
				"table %q does not exist", v.Table.Text)
			return
		}
		file = p
	}
	if strings.HasSuffix(file, ViewEnding) || strings.HasSuffix(file, MaterializedViewExtension) {
		a.errorf(v, "insert into one of its underlying tables", "cannot insert into a view")
		return
	}
	if a.isWritten(file) {
		a.defers = true
		return
	}
	if connect.HasPattern(file) {
		dir, _, _ := strings.Cut(file, "/*")
		a.errorf(v, "end the query with INTO '"+dir+"/NAME"+path.Ext(file)+"'",
			"cannot insert into a table that is a directory of files")
		return
	}
	there, err := a.catalog.Table(a.ctx, file, connect.Options{})
	isNew := errors.Is(err, fs.ErrNotExist)
	switch {
	case err != nil && !isNew && !errors.Is(err, connect.ErrEmpty):
		a.reportFileError(v, err)
		return
	case err == nil && !t.scope.poison && !a.fitTable(t, v, there):
		return
	}
	if isNew {
		a.warnIfHidingLocalFile(file, connect.Options{})
	}
	text := func(s string) *ast.StringLit { return &ast.StringLit{Span: v.Span, Value: s} }
	how := "append"
	// Rewrite the file, putting its existing rows before the new ones.
	if format := formatOf(file); matchesColumnsByName(format) && format != "jsonl" {
		how = "replace"
		if !isNew {
			rows := *t
			*t = *a.bindFiles(&ast.Source{Span: v.Span}, v, file, connect.Options{})
			a.newSetOp(t, &rows, logical.UnionAll, "INSERT", v)
		}
	}
	mode := &ast.Option{Span: v.Span, Name: &ast.Name{Span: v.Span, Text: "mode"}, Value: text(how)}
	a.bindInto(t, &ast.Into{
		Span: v.Span, Sink: &ast.Sink{
			Span: v.Span, Path: &ast.Text{Span: v.Span, Value: text(file)},
			Options: &ast.Options{Span: v.Span, List: []*ast.Option{mode}},
		},
	})
	if t.target != nil {
		t.target.KeepsRows = true
	}
}

// formatOf returns the format indicated by a file's name, without any compression suffix.
func formatOf(file string) string {
	format, _ := formats.DetectByName(file)
	format, _, _ = strings.Cut(format, ".")
	return format
}

// fitTable projects the rows of t to the columns and types of the target table. Columns that the
// INSERT does not list are NULL.
func (a *Analyzer) fitTable(t *boundTable, v *ast.Insert, there *Table) bool {
	given := t.scope.visible()
	wanted := len(there.Schema)
	if len(v.Columns) > 0 {
		wanted = len(v.Columns)
	}
	if len(given) != wanted {
		a.errorf(v, "", "INSERT expects %d columns, but the query returns %d", wanted, len(given))
		return false
	}
	source := map[string]scopeEntry{}
	for i, e := range given {
		name := ""
		if len(v.Columns) == 0 {
			name = there.Schema[i].Name
		} else {
			name = v.Columns[i].Text
		}
		source[strings.ToLower(name)] = e
		if at, ok, _ := there.Schema.Index(name); ok {
			a.Typed.askInserted(i, there.Schema[at].Type)
		}
	}
	out := &scope{}
	var items []logical.Item
	for _, f := range there.Schema {
		var x expr.Expr = expr.Null(f.Type)
		if e, ok := source[strings.ToLower(f.Name)]; ok {
			delete(source, strings.ToLower(f.Name))
			cast, err := expr.NewAssignment(e.col.Ref(), f.Type)
			if err != nil {
				a.errorf(v, "", "column %q: %s", f.Name, err)
				return false
			}
			if x = cast; e.col.Type.Equal(f.Type) {
				x = e.col.Ref()
			}
		}
		e, item, _ := a.columnFor(f.Name, x)
		items, out.entries = append(items, item), append(out.entries, e)
	}
	for _, n := range v.Columns {
		if _, unknown := source[strings.ToLower(n.Text)]; unknown {
			a.report(errkind.UndefinedColumn, n, "", "column %q does not exist in the target table", n.Text)
			return false
		}
	}
	t.node, t.scope = newProject(t.node, items), out
	return true
}
