package analyze

import (
	"strings"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// postgresTypes maps the type names that have a different meaning in PostgreSQL to the equivalent
// rainsql types.
var postgresTypes = map[string]string{
	"INT8": "INT", "INT": "INT32", "INTEGER": "INT32", "TIMESTAMP": "DATETIME", "NUMERIC": anyNumeric,
	"DECIMAL": anyNumeric,
}

// anyNumeric is the type used for NUMERIC without a precision, which in PostgreSQL has arbitrary
// precision and scale.
const anyNumeric = "DECIMAL(38,9)"

// isAnyNumeric reports whether a cast converts a number to NUMERIC without a precision. Such a cast
// keeps the number's type.
func (a *Analyzer) isAnyNumeric(t *ast.TypeName, from types.Type) bool {
	return a.usesPostgresNames() && postgresTypes[t.Text] == anyNumeric && from.IsNumeric()
}

// postgresTypeText translates a PostgreSQL type name to a rainsql type name.
func postgresTypeText(text string) string {
	name, suffix, _ := strings.Cut(text, "[")
	if suffix != "" {
		suffix = "[" + suffix
	}
	if ours := postgresTypes[name]; ours != "" {
		return ours + suffix
	}
	return text
}

// postgresItemName returns the name that PostgreSQL uses for a select list item without an alias:
// the name of its column or function, or else of its type. It returns "" if none applies.
func postgresItemName(e ast.Expr) string {
	name, _ := postgresNameOf(e)
	return name
}

// postgresNameOf returns PostgreSQL's column name for e. The boolean result is false if the name is
// only a fallback, such as a type name. An enclosing cast overrides a fallback.
func postgresNameOf(e ast.Expr) (name string, sure bool) {
	switch e := e.(type) {
	case *ast.Ref:
		return e.Name.Text, true
	case *ast.Field:
		return e.Name.Text, true
	case *ast.Paren:
		return postgresNameOf(e.X)
	case *ast.Index:
		if r, ok := e.X.(*ast.Ref); ok && !r.Name.Quoted && strings.EqualFold(r.Name.Text, "array") {
			// This may be the array literal ARRAY[x].
			return "array", true
		}
		return postgresNameOf(e.X)
	case *ast.Call:
		return strings.ToLower(e.Name.Text), true
	case *ast.Cast:
		if name, sure = postgresNameOf(e.X); sure {
			return name, true
		}
		return postgresTypeName(e.Type.Text), false
	case *ast.TypedLit:
		return strings.ToLower(e.Type), false
	case *ast.IntervalLit:
		return "interval", false
	case *ast.BoolLit:
		return "bool", false
	case *ast.Extract:
		return "extract", true
	case *ast.AtTimeZone:
		return "timezone", true
	case *ast.ListLit:
		return "array", true
	case *ast.Exists:
		return "exists", true
	case *ast.Case:
		if name, sure = postgresNameOf(e.Else); sure {
			return name, true
		}
		return "case", false
	case *ast.Subquery:
		return postgresNameOfQuery(e)
	}
	return "", false
}

func postgresNameOfQuery(e *ast.Subquery) (name string, sure bool) {
	if e.Array {
		return "array", true
	}
	for _, v := range e.Sub.Verbs {
		var items []*ast.Item
		switch v := v.(type) {
		case *ast.Select:
			items = v.Items
		case *ast.Transform: // a SELECT without further clauses
			items = v.Items
		}
		if len(items) == 1 && items[0].Expr != nil {
			if items[0].Alias != nil {
				return items[0].Alias.Text, true
			}
			return postgresNameOf(items[0].Expr)
		}
	}
	return "", false
}

// postgresTypeName returns the name of a type as it appears in pg_type.
func postgresTypeName(text string) string {
	name, _, _ := strings.Cut(text, "(")
	name, _, isList := strings.Cut(name, "[")
	name = strings.Trim(strings.ToLower(name), `"`)
	if own := map[string]string{
		"int": "int4", "integer": "int4", "bigint": "int8", "smallint": "int2", "real": "float4", "float": "float8",
		"double": "float8", "boolean": "bool", "decimal": "numeric",
	}[name]; own != "" {
		name = own
	}
	if isList {
		return "_" + name
	}
	return name
}

// nameInTable returns the column's name as spelled in its table. An unquoted reference may use a
// different letter case.
func nameInTable(in *scope, e ast.Expr, typed string) string {
	table, column := "", ast.Name{Quoted: true}
	switch e := e.(type) {
	case *ast.Ref:
		column = e.Name
	case *ast.Field:
		if t, ok := e.X.(*ast.Ref); ok {
			table, column = t.Name.Text, e.Name
		}
	}
	if found, missing := in.lookup(table, column.Text); missing == nil && !column.Quoted {
		return found.name
	}
	return typed
}
