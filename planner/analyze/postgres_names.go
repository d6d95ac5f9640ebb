package analyze

import (
	"strings"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// postgresTypes are the names of types that mean another type in PostgreSQL.
var postgresTypes = map[string]string{"INT8": "INT", "INT": "INT32", "INTEGER": "INT32", "TIMESTAMP": "DATETIME", "NUMERIC": anyNumeric, "DECIMAL": anyNumeric}

// anyNumeric stands for NUMERIC without digits, which has those of its values in PostgreSQL.
const anyNumeric = "DECIMAL(38,9)"

// isAnyNumeric reports a cast to NUMERIC without digits of a value that is a number already, and keeps its own.
func (a *Analyzer) isAnyNumeric(t *ast.TypeName, from types.Type) bool {
	return a.Postgres && postgresTypes[t.Text] == anyNumeric && from.IsNumeric()
}

// postgresTypeText returns the name that we have for a type of PostgreSQL.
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

// postgresItemName is the name that PostgreSQL gives to an item of SELECT without one: of its column or function, else of its type. "" where it has none.
func postgresItemName(e ast.Expr) string {
	name, _ := postgresNameOf(e)
	return name
}

// postgresNameOf returns the name of an expression. sure is false for the name of a type, which a cast around the expression replaces by its own.
func postgresNameOf(e ast.Expr) (name string, sure bool) {
	switch e := e.(type) {
	case *ast.Ref:
		return e.Name.Text, true
	case *ast.Field:
		return e.Name.Text, true
	case *ast.Paren:
		return postgresNameOf(e.X)
	case *ast.Index:
		if r, ok := e.X.(*ast.Ref); ok && !r.Name.Quoted && strings.EqualFold(r.Name.Text, "array") { // ARRAY[x]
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

// postgresTypeName is the name of a type in pg_type.
func postgresTypeName(text string) string {
	name, _, _ := strings.Cut(text, "(")
	name, _, isList := strings.Cut(name, "[")
	name = strings.Trim(strings.ToLower(name), `"`)
	if own := map[string]string{"int": "int4", "integer": "int4", "bigint": "int8", "smallint": "int2", "real": "float4", "float": "float8", "double": "float8", "boolean": "bool", "decimal": "numeric"}[name]; own != "" {
		name = own
	}
	if isList {
		return "_" + name
	}
	return name
}

// nameInTable returns the name of a column as its table has it: without quotes, a client may have typed it in another case.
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
