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
	return a.findStored(func() (string, bool, bool) { return a.tableOfName(n) })
}

// storedInSchema is like storedTable, but searches only the given schema.
func (a *Analyzer) storedInSchema(schema string, n *ast.Name) (file string, ok bool) {
	return a.findStored(func() (string, bool, bool) { return a.tableInSchema(schema, n) })
}

func (a *Analyzer) findStored(find func() (file string, found, ok bool)) (file string, ok bool) {
	if len(a.written) > 0 || a.hasDropped || a.hasChangedTables {
		a.defers = true
		return "", false
	}
	file, found, ok := find()
	if !found || !registry.Lookup(file).Managed {
		return "", ok
	}
	return file, true
}

// bindCreateTable binds the pipeline of CREATE TABLE.
func (a *Analyzer) bindCreateTable(p *ast.Pipeline, into *ast.Into) Statement {
	s := into.Table
	schema, ok := a.schemaOfNewTable(s)
	if !ok {
		return nil
	}
	if s.IfNotExists {
		if file, ok := a.storedInSchema(schema, s.Name); !ok {
			return nil
		} else if file != "" {
			return &Skipped{Notice: "table " + s.Name.Text + " already exists, skipping"}
		}
	}
	before, mode := len(a.diags.List), "error"
	if s.Replace {
		mode = "replace"
	}
	c := &changedTable{at: s.Name.Span, name: s.Name.Text, file: a.existingSpelling(schema, s.Name, ".parquet")}
	write := &ast.Into{Span: into.Span, Sink: fileSink(into.Span, c.file, mode)}
	if s.Columns == nil {
		if strings.HasPrefix(schema, TempSchemaPrefix) { // the usual notice would name the file
			a.change = &TableChange{Verb: "CREATE", Table: c.name, Path: c.file}
		}
		query, last := *p, len(p.Verbs)-1
		query.Verbs = append(p.Verbs[:last:last], write)
		return a.bindQueryStatement(&query)
	}
	if a.defineTable(c, s); len(a.diags.List) > before {
		return nil
	}
	t := c.placeholderRows(a)
	if a.bindInto(t, write); t.target == nil {
		return nil
	}
	if t.target.Options.TableDefinition = c.def.Encode(); a.HasEarlierServers && c.def.Encode() != "" {
		t.target.Options.TableDefinition = ""
		a.warn("warning: table " + c.name +
			" has no constraints or defaults, because some servers are too old for them")
	}
	a.change = &TableChange{Verb: "CREATE", Table: c.name, Path: c.file}
	return a.queryOf(p, t)
}

// schemaOfNewTable returns the schema in which CREATE TABLE creates its table. ok is false after an
// error, or if the statement is deferred.
func (a *Analyzer) schemaOfNewTable(s *ast.CreateTable) (schema string, ok bool) {
	catalog, supported := a.catalog.(SchemaCatalog)
	inTemp := s.Name.Schema != nil && schemaText(s.Name.Schema) == "pg_temp"
	switch {
	case !s.Temporary && !inTemp:
		schema = a.schemaOf(s.Name)
		return schema, a.requireSchema(s.Name, schema)
	case s.Name.Schema != nil && !inTemp:
		a.errorf(s.Name, "remove the schema", "a temporary table cannot be created in a schema")
	case !supported:
		a.reportUnsupported(s.Name, "a temporary table")
	default:
		return catalog.TempSchema(true), a.checkNewName(s.Name)
	}
	return "", false
}

// defineTable adds the columns and constraints of CREATE TABLE to c.
func (a *Analyzer) defineTable(c *changedTable, s *ast.CreateTable) {
	ok := true
	for _, column := range s.Columns {
		ok = a.addColumn(c, column) && ok
	}
	if !ok {
		return
	}
	for _, column := range s.Columns {
		for _, k := range column.Constraints {
			a.addConstraint(c, k, column.Name)
		}
	}
	for _, k := range s.Constraints {
		a.addConstraint(c, k, nil)
	}
}

// existingSpelling returns the file that CREATE should write for n. If the store already has the
// name in a different letter case, it returns the existing file. Creating a second file would
// shadow the first for some queries but not others.
func (a *Analyzer) existingSpelling(schema string, n *ast.Name, extension string) string {
	stem := SchemaDirectory(schema) + n.Text
	wanted := stem + extension
	if n.Quoted && a.hasDropped || a.written[wanted] {
		return wanted
	}
	if a.hasDropped || a.hasChangedTables {
		a.defers = true
		return wanted
	}
	paths, err := a.catalog.TablesOfName(a.ctx, stem)
	// look up the name as tableOfName does, so that queries find what CREATE wrote
	if err == nil && len(paths) == 0 && !n.Quoted {
		paths, err = a.catalog.TablesOfNameInAnyCase(a.ctx, stem)
	}
	if err != nil {
		a.reportFileError(n, err)
	}
	for _, p := range paths {
		if IsMaterializedViewFile(p) {
			a.report(errkind.AlreadyExists, n, "use DROP MATERIALIZED VIEW first, or choose another name",
				"%q already exists as a materialized view", n.Text)
		} else if isViewFile(p) && extension == ".parquet" {
			a.warn("warning: a view is also named " + n.Text + ", so the name is ambiguous until you drop one of them")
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
	if n := len(b.Qualifiers); n > 0 {
		qualified, name := *b, *b.Name
		name.Schema, qualified.Name = b.Qualifiers[n-1], &name
		b = &qualified
	}
	isRelation := b.Object == "TABLE" || b.Object == "VIEW"
	switch {
	case len(b.Qualifiers) > 2 || !isRelation && a.schemaOf(b.Name) != PublicSchema:
		a.report(errkind.NotFound, b.Name, "", "%s %q does not exist", strings.ToLower(b.Object), qualifiedText(b.Name))
	case b.Materialized && isDrop && !b.Drain:
		return a.bindDropMaterializedView(b)
	case b.IfExists && (!isDrop || b.Object == "JOB"):
		a.reportUnsupported(b, b.Action+" "+b.Object+" IF EXISTS")
	case b.Cascade && !isRelation && b.Object != "SCHEMA":
		a.errorf(b, "remove CASCADE", "CASCADE only applies to schemas, tables and views")
	case b.Object == "JOB":
		if m := a.bindControlJob(b); m != nil {
			return m
		}
	case b.Drain:
		a.errorf(b, "remove DRAIN", "DRAIN only applies to jobs")
	case isDrop && b.Object == "SCHEMA":
		return a.bindDropSchema(b)
	case isDrop && b.Object == "VIEW" && a.schemaOf(b.Name) == PublicSchema && a.env.lets.get(b.Name.Text) != nil:
		a.env.lets = a.env.lets.without(b.Name.Text)
		return &Let{Name: b.Name.Text}
	case isDrop && isRelation:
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
	case IsMaterializedViewFile(file):
		a.errorf(n, "write DROP MATERIALIZED VIEW "+n.Text, "%q is a materialized view", n.Text)
	case b.Object == "VIEW" && !isView:
		a.reportUnknownName(n, "view")
	case !found:
		a.report(errkind.NotFound, n, "", "table %q does not exist", qualifiedText(n))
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
