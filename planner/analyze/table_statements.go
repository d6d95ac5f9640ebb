package analyze

import (
	"path"
	"strings"

	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
)

// DropTable removes the files of a table from the store.
type DropTable struct{ Name, Path string }

// Skipped is a statement that has nothing to do because of its IF [NOT] EXISTS.
type Skipped struct{ Notice string }

// storedTable returns the file or glob in the store that a name means, or "". If earlier statements of
// the script can change the answer, the statement is deferred. ok is false then, and after an error.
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
	if file := a.existingSpelling(into.Table.Name, ".parquet"); file != a.pathText(into.Sink.Path) {
		sink, renamed := *into.Sink, *p
		sink.Path = &ast.Text{Span: sink.Span, Value: &ast.StringLit{Span: sink.Span, Value: file}}
		last := len(p.Verbs) - 1
		renamed.Verbs = append(p.Verbs[:last:last], &ast.Into{Span: into.Span, Sink: &sink})
		p = &renamed
	}
	return a.bindQueryStatement(p)
}

// existingSpelling returns the file that CREATE writes for a name. If the store has the name in another
// case, that file is meant: a second one would hide the first from some queries only.
func (a *Analyzer) existingSpelling(n *ast.Name, extension string) string {
	wanted := n.Text + extension
	if n.Quoted || a.written[wanted] {
		return wanted
	}
	if a.hasDropped {
		a.defers = true
		return wanted
	}
	paths, err := a.catalog.TablesOfName(a.ctx, n.Text)
	if err == nil && len(paths) == 0 { // as in tableOfName, so that a query finds what CREATE has written
		paths, err = a.catalog.TablesOfNameInAnyCase(a.ctx, n.Text)
	}
	if err != nil {
		a.reportFileError(n, err)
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
	switch {
	case b.IfExists && (!isDrop || b.Object == "JOB"):
		a.reportUnsupported(b, b.Action+" "+b.Object+" IF EXISTS")
	case b.Cascade && b.Object != "TABLE" && b.Object != "VIEW":
		a.errorf(b, "leave it out", "CASCADE is for tables and views")
	case b.Object == "JOB":
		if m := a.bindControlJob(b); m != nil {
			return m
		}
	case b.Drain:
		a.errorf(b, "leave it out", "DRAIN is for jobs")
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

// bindDropStored binds DROP TABLE, and DROP VIEW of a view in the store.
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
	case b.Object == "VIEW" && !isView:
		a.reportUnknownName(n, "view")
	case !found:
		a.report(errkind.NotFound, n, "", "no table %q", n.Text)
	case b.Object == "TABLE" && isView:
		a.errorf(n, "write DROP VIEW "+n.Text, "%q is a view", n.Text)
	case b.Object == "TABLE" && !registry.Lookup(file).Managed:
		a.errorf(n, "remove the file with the means of your system", "DROP TABLE is for tables of the store, and %q is %s", n.Text, file)
	default:
		if b.Cascade {
			a.warn("CASCADE has no effect: views that read " + n.Text + " are not dropped")
		}
		return &DropTable{Name: n.Text, Path: file}
	}
	return nil
}
