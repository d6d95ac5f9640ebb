package analyze

import (
	"path"
	"strings"

	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
)

// DropTable is a bound statement that removes the files of a table or view from the store.
type DropTable struct{ Name, Path string }

// Skipped is a statement that has nothing to do, for example because of its IF [NOT] EXISTS clause.
type Skipped struct{ Notice string }

// storedTable returns the file or glob in the store that n refers to, or "" if there is none. If
// earlier statements in the script could change the result, it defers the statement. ok is false in
// that case and after an error.
func (a *Analyzer) storedTable(n *ast.Name) (file string, ok bool) {
	if len(a.written) > 0 || a.hasDropped {
		a.defers = true
		return "", false
	}
	file, found, ok := a.tableOfName(n)
	if !found || !registry.Lookup(file).Managed {
		return "", ok
	}
	return file, true
}

// bindCreateTable binds the pipeline of CREATE TABLE.
func (a *Analyzer) bindCreateTable(p *ast.Pipeline, into *ast.Into) Statement {
	if into.Table.IfNotExists {
		file, ok := a.storedTable(into.Table.Name)
		if !ok {
			return nil
		}
		if file != "" {
			return &Skipped{Notice: "table " + into.Table.Name.Text + " already exists, skipping"}
		}
	}
	if into.Table.HasConstraints {
		a.warn("warning: NOT NULL, UNIQUE and PRIMARY KEY are not enforced on table " + into.Table.Name.Text)
	}
	if file := a.existingSpelling(into.Table.Name, ".parquet"); file != a.pathText(into.Sink.Path) {
		sink, renamed := *into.Sink, *p
		sink.Path = &ast.Text{Span: sink.Span, Value: &ast.StringLit{Span: sink.Span, Value: file}}
		last := len(p.Verbs) - 1
		renamed.Verbs = append(p.Verbs[:last:last], &ast.Into{Span: into.Span, Sink: &sink})
		p = &renamed
	}
	return a.bindQueryStatement(p)
}

// bindCreateIndex checks the table and the keys of CREATE INDEX. Tools send the statement along
// with CREATE TABLE, but tables have no indexes.
func (a *Analyzer) bindCreateIndex(b *ast.CreateIndex) Statement {
	before := len(a.diags.List)
	t := a.bindNamedSource(&ast.Source{Span: b.Table.Span, Name: b.Table})
	for _, k := range b.Keys {
		a.bind(t, k.Expr, "CREATE INDEX")
	}
	if len(a.diags.List) > before {
		return nil
	}
	return &Skipped{Notice: "CREATE INDEX has no effect, because tables have no indexes"}
}

// bindCreateSchema accepts CREATE SCHEMA only for the schema that already exists.
func (a *Analyzer) bindCreateSchema(b *ast.CreateSchema) Statement {
	switch {
	case !strings.EqualFold(b.Name.Text, "public"):
		a.report(errkind.Unsupported, b.Name, "all tables are in the schema public", "cannot create schemas")
	case !b.IfNotExists:
		a.report(errkind.AlreadyExists, b.Name, "", "schema %q already exists", b.Name.Text)
	default:
		return &Skipped{Notice: "schema public already exists, skipping"}
	}
	return nil
}

// existingSpelling returns the file that CREATE should write for n. If the store already has the
// name in a different letter case, it returns the existing file. Creating a second file would
// shadow the first for some queries but not others.
func (a *Analyzer) existingSpelling(n *ast.Name, extension string) string {
	wanted := n.Text + extension
	if n.Quoted && a.hasDropped || a.written[wanted] {
		return wanted
	}
	if a.hasDropped {
		a.defers = true
		return wanted
	}
	paths, err := a.catalog.TablesOfName(a.ctx, n.Text)
	// look up the name as tableOfName does, so that queries find what CREATE wrote
	if err == nil && len(paths) == 0 && !n.Quoted {
		paths, err = a.catalog.TablesOfNameInAnyCase(a.ctx, n.Text)
	}
	if err != nil {
		a.reportFileError(n, err)
	}
	for _, p := range paths {
		if strings.HasSuffix(p, MaterializedViewExtension) {
			a.report(errkind.AlreadyExists, n, "use DROP MATERIALIZED VIEW first, or choose another name",
				"%q already exists as a materialized view", n.Text)
		}
	}
	if n.Quoted {
		return wanted
	}
	for p := range a.written {
		paths = append(paths, p)
	}
	found := wanted
	for _, p := range paths {
		if p == wanted {
			return wanted
		}
		if path.Ext(p) == extension && strings.EqualFold(p, wanted) {
			found = p
		}
	}
	return found
}

// bindControl binds DROP, PAUSE and RESUME.
func (a *Analyzer) bindControl(b *ast.Control) Statement {
	isDrop := b.Action == "DROP"
	switch n := len(b.Qualifiers); {
	case n > 2 || n > 0 && !strings.EqualFold(b.Qualifiers[n-1].Text, "public"):
		a.report(errkind.NotFound, b.Qualifiers[n-1], "all tables are in the schema public",
			"schema %q does not exist", b.Qualifiers[n-1].Text)
	case b.Materialized && isDrop && !b.Drain:
		return a.bindDropMaterializedView(b)
	case b.IfExists && (!isDrop || b.Object == "JOB"):
		a.reportUnsupported(b, b.Action+" "+b.Object+" IF EXISTS")
	case b.Cascade && b.Object != "TABLE" && b.Object != "VIEW":
		a.errorf(b, "remove CASCADE", "CASCADE only applies to tables and views")
	case b.Object == "JOB":
		if m := a.bindControlJob(b); m != nil {
			return m
		}
	case b.Drain:
		a.errorf(b, "remove DRAIN", "DRAIN only applies to jobs")
	case isDrop && b.Object == "VIEW" && a.env.lets.get(b.Name.Text) != nil:
		a.env.lets = a.env.lets.without(b.Name.Text)
		return &Let{Name: b.Name.Text}
	case isDrop && (b.Object == "TABLE" || b.Object == "VIEW"):
		m := a.bindDropStored(b)
		a.hasDropped = true
		return m
	case isDrop && b.Object == "FUNCTION":
		if b.IfExists && a.env.macros.get(strings.ToLower(b.Name.Text)) == nil {
			return skippedDrop(b)
		}
		return a.bindDropFunction(b.Name)
	default:
		a.reportUnsupported(b, b.Action+" "+b.Object)
	}
	return nil
}

func skippedDrop(b *ast.Control) Statement {
	return &Skipped{Notice: strings.ToLower(b.Object) + " " + b.Name.Text + " does not exist, skipping"}
}

// bindDropStored binds DROP TABLE, or DROP VIEW for a view in the store.
func (a *Analyzer) bindDropStored(b *ast.Control) Statement {
	n := b.Name
	if b.IfExists {
		if file, ok := a.storedTable(n); !ok {
			return nil
		} else if file == "" {
			return skippedDrop(b)
		}
	}
	file, found, ok := a.tableOfName(n)
	switch isView := strings.HasSuffix(file, ViewEnding); {
	case !ok:
	case strings.HasSuffix(file, MaterializedViewExtension):
		a.errorf(n, "write DROP MATERIALIZED VIEW "+n.Text, "%q is a materialized view", n.Text)
	case b.Object == "VIEW" && !isView:
		a.reportUnknownName(n, "view")
	case !found:
		a.report(errkind.NotFound, n, "", "table %q does not exist", n.Text)
	case b.Object == "TABLE" && isView:
		a.errorf(n, "write DROP VIEW "+n.Text, "%q is a view", n.Text)
	case b.Object == "TABLE" && !registry.Lookup(file).Managed:
		a.errorf(n, "delete the file with your operating system's tools",
			"DROP TABLE only removes tables in the store, but %q refers to %s", n.Text, file)
	default:
		if b.Cascade {
			a.warn("CASCADE has no effect: views that read " + n.Text + " are not dropped")
		}
		return &DropTable{Name: n.Text, Path: file}
	}
	return nil
}
