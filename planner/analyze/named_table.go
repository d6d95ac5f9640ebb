package analyze

import (
	"path"
	"strings"

	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
)

// tableOfName resolves a table name to a file or directory. A temporary table hides a table of the
// same name in the public schema. ok is false after an error, or if the statement is deferred.
func (a *Analyzer) tableOfName(n *ast.Name) (file string, found, ok bool) {
	if a.hasChangedTables {
		a.defers = true
		return "", false, false
	}
	if temp := a.visibleTempSchema(); n.Schema == nil && temp != "" {
		if file, found, ok = a.tableInSchema(temp, n); found || !ok {
			return file, found, ok
		}
	}
	return a.tableInSchema(a.schemaOf(n), n)
}

// tableInSchema is like tableOfName, but searches only the given schema.
func (a *Analyzer) tableInSchema(schema string, n *ast.Name) (file string, found, ok bool) {
	stem := SchemaDirectory(schema) + n.Text
	for p := range a.written {
		if registry.Lookup(p).Managed && strings.EqualFold(strings.TrimSuffix(p, path.Ext(p)), stem) {
			return p, true, true
		}
	}
	paths, err := a.catalog.TablesOfName(a.ctx, stem)
	if err == nil && len(paths) == 0 && !n.Quoted {
		paths, err = a.catalog.TablesOfNameInAnyCase(a.ctx, stem)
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

// existingTable is like tableOfName, but reports an error if the table does not exist.
func (a *Analyzer) existingTable(n *ast.Name) (file string, ok bool) {
	file, found, ok := a.tableOfName(n)
	if ok && !found {
		a.report(errkind.NotFound, n, "", "table %q does not exist", qualifiedText(n))
	}
	return file, found
}

// qualifiedText returns a table name with its schema, for messages.
func qualifiedText(n *ast.Name) string {
	if n.Schema == nil {
		return n.Text
	}
	return n.Schema.Text + "." + n.Text
}

// sourceTableName returns the name of the table that a source refers to.
func sourceTableName(s *ast.Source) *ast.Name {
	if s.Schema == nil {
		return s.Name
	}
	name := *s.Name
	name.Text, name.Schema = name.Text[len(s.Schema.Text)+1:], s.Schema
	return &name
}

// formatOf returns the format indicated by a file's name, without any compression suffix.
func formatOf(file string) string {
	format, _ := formats.DetectByName(file)
	format, _, _ = strings.Cut(format, ".")
	return format
}

// isViewFile reports whether a file is a view or any kind of materialized view.
func isViewFile(file string) bool {
	return strings.HasSuffix(file, ViewEnding) || IsMaterializedViewFile(file)
}

// IsMaterializedViewFile reports whether a file is a materialized view of either kind.
func IsMaterializedViewFile(file string) bool {
	return strings.HasSuffix(file, MaterializedViewExtension) || strings.HasSuffix(file, SnapshotViewExtension)
}
