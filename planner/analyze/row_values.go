package analyze

import (
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// A row value such as (1, 'a') is a struct whose fields have no names. The type system has no such
// struct, so the fields are named (1), (2) and so on, and the binder turns the value into a JSON
// array when it is returned or converted to JSON. In the PostgreSQL dialect, a row value is an
// ordinary struct with the fields f1, f2 and so on.

func rowFieldName(i int) string { return "(" + strconv.Itoa(i+1) + ")" }

func isRowType(t types.Type) bool {
	return t.Kind == types.Struct && len(t.Fields) > 0 && t.Fields[0].Name == "(1)"
}

func containsRowType(t types.Type) bool {
	return isRowType(t) || t.Elem != nil && containsRowType(*t.Elem) ||
		slices.ContainsFunc(t.Fields, func(f types.Field) bool { return containsRowType(f.Type) })
}

// rowItems returns the elements of (a, b) or row(a, b), or nil if e is neither.
func (a *Analyzer) rowItems(e ast.Expr) []ast.Expr {
	switch e := e.(type) {
	case *ast.Row:
		return e.Items
	case *ast.Call:
		if a.isBuiltinCall(e, "row") && e.Schema == nil && !hasAggregateSyntax(e) {
			return e.Args
		}
	}
	return nil
}

// bindRowValue binds the elements of a row constructor as a single value.
func (b *exprBinder) bindRowValue(at ast.Span, items []ast.Expr) expr.Expr {
	row := &ast.StructLit{Span: at}
	for _, item := range items {
		if star, ok := item.(*ast.Star); ok && b.scope.hasTable(star.Table.Text) {
			row.Values = append(row.Values, wholeRow(at, b.scope.starEntries(star.Table)).Values...)
		} else {
			row.Values = append(row.Values, item)
		}
	}
	for i := range row.Values {
		name := rowFieldName(i)
		if b.a.env.dialect == postgresDialect {
			name = "f" + strconv.Itoa(i+1)
		}
		row.Names = append(row.Names, *quotedName(at, name))
	}
	return b.bindStruct(row)
}

func fieldsOf(x expr.Expr) []expr.Expr {
	fields := make([]expr.Expr, len(x.Type().Fields))
	for i, f := range x.Type().Fields {
		fields[i] = expr.MustCall("struct_extract", x, expr.Constant(f.Name))
	}
	return fields
}

// unlessNull returns the given value, or NULL if x is NULL.
func unlessNull(x, value expr.Expr) expr.Expr {
	if call, ok := x.(*expr.Call); ok && call.Fn == "struct_pack" {
		return value
	}
	return expr.MustBuild(expr.NewCase([]expr.When{{If: not(expr.MustCall("is_null", x)), Then: value}}, nil))
}

// evaluatedOnce returns use(x). Unless x is a column or a lambda parameter, it is passed to the
// result as a lambda parameter, so that a result with many uses of x evaluates it only once.
func (a *Analyzer) evaluatedOnce(x expr.Expr, use func(expr.Expr) expr.Expr) expr.Expr {
	switch x.(type) {
	case *expr.Column, *expr.Element:
		return use(x)
	}
	return expr.MustCall("list_extract", a.transformList(expr.MustCall("list_value", x), use), expr.Constant(int64(1)))
}

// transformList returns list_transform(list, x -> body(x)). The body must not refer to the
// parameters of enclosing lambdas.
func (a *Analyzer) transformList(list expr.Expr, body func(x expr.Expr) expr.Expr) expr.Expr {
	x := &expr.Element{Name: "element " + strconv.Itoa(a.newID()), T: *list.Type().Elem}
	return expr.MustBuild(expr.NewLambda("list_transform", list, []string{x.Name}, body(x)))
}

// withRowsAsJSON converts each row value within x to a JSON array.
func (a *Analyzer) withRowsAsJSON(x expr.Expr) expr.Expr {
	t := x.Type()
	if !containsRowType(t) {
		return x
	}
	if t.Kind == types.List {
		return a.transformList(x, a.withRowsAsJSON)
	}
	return a.evaluatedOnce(x, func(x expr.Expr) expr.Expr {
		names, fields := make([]string, len(t.Fields)), fieldsOf(x)
		for i := range fields {
			names[i], fields[i] = t.Fields[i].Name, a.withRowsAsJSON(fields[i])
		}
		if !isRowType(t) {
			return unlessNull(x, expr.MustBuild(expr.NewStruct(names, fields)))
		}
		_, fields = adaptToJSONText("json_array", fields)
		return unlessNull(x, expr.MustCall("parse_json", expr.MustCall("json_array", fields...)))
	})
}

// returnRowsAsJSON converts the row values in the output columns of t to JSON arrays.
func (a *Analyzer) returnRowsAsJSON(t *boundTable) {
	var items []logical.Item
	for i, e := range t.scope.entries {
		if e.hidden || e.poison || !containsRowType(e.col.Type) {
			continue
		}
		if items == nil {
			t.scope = t.scope.clone()
		}
		_, item, _ := a.columnFor(e.name, a.withRowsAsJSON(e.col.Ref()))
		t.scope.entries[i].col, items = item.Column, append(items, item)
	}
	t.node = extendNode(t.node, items)
}

// rowText returns a row value as a string such as (1, a).
func (a *Analyzer) rowText(x expr.Expr) expr.Expr {
	return a.evaluatedOnce(x, func(x expr.Expr) expr.Expr {
		parts := []expr.Expr{expr.Constant("(")}
		for _, field := range fieldsOf(x) {
			if isRowType(field.Type()) {
				field = a.rowText(field)
			}
			text := expr.MustCall("coalesce", mustCast(a.withRowsAsJSON(field), types.STRING), expr.Constant("NULL"))
			parts = append(parts, text, expr.Constant(", "))
		}
		parts[len(parts)-1] = expr.Constant(")")
		return unlessNull(x, expr.MustCall("concat", parts...))
	})
}

// beforeCast prepares the row values within x for a cast to the given type.
func (a *Analyzer) beforeCast(x expr.Expr, to types.Type) expr.Expr {
	switch {
	case to.Kind == types.String && isRowType(x.Type()):
		return a.rowText(x)
	case to.Kind == types.String, to.Kind == types.Json:
		return a.withRowsAsJSON(x)
	}
	return x
}

// adaptToRowValues rewrites a call that has row values among its arguments. A subscript selects a
// field, a JSON function receives arrays, and a row next to a struct takes that struct's field
// names.
func (a *Analyzer) adaptToRowValues(fn string, args []expr.Expr) (string, []expr.Expr) {
	if !slices.ContainsFunc(args, func(x expr.Expr) bool { return containsRowType(x.Type()) }) {
		return fn, args
	}
	args = slices.Clone(args)
	switch name := strings.ToLower(fn); {
	case slices.Contains(jsonIndexers, name) && len(args) == 2 && isRowType(args[0].Type()):
		if index, ok := args[1].(*expr.Literal); ok {
			if n, ok := index.Value.(int64); ok {
				return "struct_extract", []expr.Expr{args[0], expr.Constant(rowFieldName(int(n) - 1))}
			}
		}
	case slices.Contains(jsonEmbedders, name):
		for i, x := range args {
			args[i] = a.withRowsAsJSON(x)
		}
	case name == "list_value", name == "coalesce", name == "is_distinct", negatedComparison[name] != "":
		a.nameRowFields(args)
	}
	return fn, args
}

// nameRowFields gives each row value in args the field names of the first struct in args.
func (a *Analyzer) nameRowFields(args []expr.Expr) {
	at := slices.IndexFunc(args, func(x expr.Expr) bool {
		return x.Type().Kind == types.Struct && !isRowType(x.Type())
	})
	if at < 0 {
		return
	}
	named := args[at].Type().Fields
	for i, x := range args {
		if fields := slices.Clone(x.Type().Fields); isRowType(x.Type()) && len(fields) == len(named) {
			for k := range fields {
				fields[k].Name = named[k].Name
			}
			args[i] = mustCast(x, types.StructOf(fields...))
		}
	}
}
