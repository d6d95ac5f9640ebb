package analyze

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
)

// The tables of the public schema are in the root of the file store. Each other schema is a
// directory, such as sales.schema/. A session's temporary tables are in a schema of their own.
const (
	PublicSchema     = "public"
	TempSchemaPrefix = "pg_temp_"
	schemaExtension  = ".schema/"
)

// SchemaDirectory returns the prefix of the files in a schema.
func SchemaDirectory(schema string) string {
	if schema == PublicSchema {
		return ""
	}
	return schema + schemaExtension
}

// SplitSchema returns the schema that contains a file, and the file's path within that schema.
func SplitSchema(file string) (schema, rest string) {
	if schema, rest, ok := strings.Cut(file, schemaExtension); ok && !strings.Contains(schema, "/") {
		return schema, rest
	}
	return PublicSchema, file
}

// A SchemaCatalog is a Catalog that supports schemas and temporary tables.
type SchemaCatalog interface {
	// HasSchema reports whether a schema other than the public one exists.
	HasSchema(ctx context.Context, name string) (bool, error)
	// TempSchema returns the schema of the session's temporary tables. If the session has none, the
	// result is "" unless create is set.
	TempSchema(create bool) string
}

// CreateSchema is a bound CREATE SCHEMA statement.
type CreateSchema struct{ Name string }

// DropSchema is a bound DROP SCHEMA statement.
type DropSchema struct {
	Name    string
	Cascade bool
}

// schemaText returns the name of a schema. As in PostgreSQL, an unquoted name is in lowercase.
func schemaText(n *ast.Name) string {
	if n.Quoted {
		return n.Text
	}
	return strings.ToLower(n.Text)
}

// schemaOf returns the schema that a table name specifies.
func (a *Analyzer) schemaOf(n *ast.Name) string {
	if n.Schema == nil || strings.EqualFold(n.Schema.Text, PublicSchema) {
		return PublicSchema
	}
	switch schema, temp := schemaText(n.Schema), a.visibleTempSchema(); {
	case schema == "pg_temp" && temp != "":
		return temp
	case strings.HasPrefix(schema, TempSchemaPrefix) && schema != temp:
		return "pg_temp" // no such directory exists, so the tables of other sessions are not found
	default:
		return schema
	}
}

// visibleTempSchema returns the schema of the temporary tables, or "". Views and jobs cannot use
// temporary tables, because they outlive the session.
func (a *Analyzer) visibleTempSchema() string {
	if catalog, ok := a.catalog.(SchemaCatalog); ok && a.viewDepth == 0 && !a.definesJob {
		return catalog.TempSchema(false)
	}
	return ""
}

// lookUpSchema reports whether a schema exists. ok is false after an error, or if the statement is
// deferred.
func (a *Analyzer) lookUpSchema(at ast.Node, schema string) (exists, ok bool) {
	catalog, supported := a.catalog.(SchemaCatalog)
	switch {
	case schema == PublicSchema:
		return true, true
	case !supported:
		return false, true
	case a.hasChangedTables:
		a.defers = true
		return false, false
	}
	exists, err := catalog.HasSchema(a.ctx, schema)
	if err != nil {
		a.reportFileError(at, err)
	}
	return exists, err == nil
}

// requireSchema reports an error and returns false unless a schema exists.
func (a *Analyzer) requireSchema(at ast.Node, schema string) bool {
	exists, ok := a.lookUpSchema(at, schema)
	if ok && !exists {
		a.report(errkind.NotFound, at, "create it with CREATE SCHEMA", "schema %q does not exist", schema)
	}
	return exists
}

func isSystemSchema(name string) bool {
	return slices.Contains([]string{"pg_catalog", "information_schema", "system"}, strings.ToLower(name))
}

func (a *Analyzer) bindCreateSchema(b *ast.CreateSchema) Statement {
	name := schemaText(b.Name)
	exists, ok := a.lookUpSchema(b.Name, name)
	switch {
	case !ok:
	case exists && b.IfNotExists:
		return &Skipped{Notice: "schema " + name + " already exists, skipping"}
	case exists || strings.EqualFold(name, PublicSchema):
		a.report(errkind.AlreadyExists, b.Name, "", "schema %q already exists", name)
	case isSystemSchema(name) || strings.HasPrefix(name, "pg_"):
		a.errorf(b.Name, "choose another name", "the schema name %q is reserved", name)
	case a.checkNewName(b.Name):
		return &CreateSchema{Name: name}
	}
	return nil
}

// checkNewName reports an error and returns false if a name cannot be used in a file name.
func (a *Analyzer) checkNewName(n *ast.Name) bool {
	isValid := n.Text != "" && !strings.ContainsAny(n.Text, `*?[]{}\/.`)
	if !isValid {
		a.errorf(n, `a name cannot contain any of * ? [ ] { } \ / or a dot`, "invalid name %q", n.Text)
	}
	return isValid
}

func (a *Analyzer) bindDropSchema(b *ast.Control) Statement {
	name := schemaText(b.Name)
	if name == PublicSchema || isSystemSchema(name) {
		a.errorf(b.Name, "", "cannot drop the schema %s", name)
		return nil
	}
	if exists, ok := a.lookUpSchema(b.Name, name); ok && !exists && b.IfExists {
		return skippedDrop(b)
	}
	if !a.requireSchema(b.Name, name) {
		return nil
	}
	return &DropSchema{Name: name, Cascade: b.Cascade}
}

// isSchema reports whether e can be the schema in schema.table.column, with or without a database.
func (b *exprBinder) isSchema(e ast.Expr) bool {
	var schema *ast.Name
	if qualified, ok := e.(*ast.Field); ok {
		e, schema = qualified.X, &qualified.Name
	}
	first, ok := e.(*ast.Ref)
	if !ok || !b.isSchemaName(first.Name.Text) {
		return false
	}
	name := schemaText(cmp.Or(schema, &first.Name))
	if catalogSchemas[name] || name == "pg_temp" {
		return true
	}
	exists, known := b.a.lookUpSchema(e, name)
	return exists || !known
}

// isSchemaName reports whether the first part of a.b.c can be a schema, because it is not the name
// of anything else.
func (b *exprBinder) isSchemaName(name string) bool {
	return !b.hasTable(name) && (catalogSchemas[strings.ToLower(name)] ||
		!b.scope.hasColumn(name) && !b.a.hasOuterColumn("", name) && b.findLambdaParameter(name) == nil)
}
