package analyze

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// regexpMatchRows returns an expression for the rows of PostgreSQL's regexp_matches(s, 'pattern',
// 'g'). Each row lists the groups of one match, or the whole match if there are no groups. In the
// native dialect, a call without the g flag refers to DuckDB's function of the same name, which
// returns a BOOL. In that case regexpMatchRows returns nil.
func regexpMatchRows(at ast.Span, args []ast.Expr, d dialect) ast.Expr {
	if len(args) == 2 {
		args = append(args[:2:2], &ast.StringLit{Span: at})
	}
	if len(args) != 3 {
		return nil
	}
	pattern, isConstant := args[1].(*ast.StringLit)
	flags, hasFlags := args[2].(*ast.StringLit)
	if !isConstant || !hasFlags || d == nativeDialect && !strings.Contains(flags.Value, "g") {
		return nil
	}
	text := pattern.Value
	if others := strings.NewReplacer("g", "", "c", "", "n", "m").Replace(flags.Value); others != "" {
		text = "(?" + others + ")" + text
	}
	re, err := regexp.Compile(text)
	if err != nil {
		return nil // the error is reported when the call is bound as a scalar function
	}
	call := func(name string, args ...ast.Expr) ast.Expr {
		return &ast.Call{Span: at, Name: ast.Name{Span: at, Text: name}, Args: args, Brackets: at}
	}
	match := ast.Name{Span: at, Text: "match"}
	var groups, fields []ast.Expr
	for i := min(1, re.NumSubexp()); i <= re.NumSubexp(); i++ {
		group := &ast.NumberLit{Span: at, Text: strconv.Itoa(i)}
		groups = append(groups,
			call("regexp_extract_all", args[0], &ast.StringLit{Span: pattern.Span, Value: text}, group))
		field := ast.Name{Span: at, Text: "list_" + strconv.Itoa(len(groups))}
		fields = append(fields, &ast.Field{Span: at, X: &ast.Ref{Span: at, Name: match}, Name: field})
	}
	row := &ast.Lambda{Span: at, Params: []ast.Name{match}, Body: &ast.ListLit{Span: at, Items: fields}}
	rows := call("list_transform", call("list_zip", groups...), row)
	if one := (&ast.NumberLit{Span: at, Text: "1"}); !strings.Contains(flags.Value, "g") {
		return call("list_slice", rows, one, one)
	}
	return rows
}

// postgresArray is the value of types.Type.Catalog that marks a list of strings whose text form is
// {a,b}.
const postgresArray = "text[]"

func asPostgresArray(list expr.Expr) expr.Expr {
	t := list.Type()
	t.Catalog = postgresArray
	return inCatalogType(list, t)
}

// postgresArrayText returns a list of strings in PostgreSQL's output syntax for arrays.
func postgresArrayText(list expr.Expr) expr.Expr {
	text := func(s string) expr.Expr { return expr.Constant(s) }
	concat := func(a, b, c expr.Expr) expr.Expr { return expr.MustCall("||", expr.MustCall("||", a, b), c) }
	x := &expr.Element{Name: "x", T: types.STRING}
	escaped := expr.MustCall("regexp_replace", x, text(`(["\\])`), text(`\\\1`), text("g"))
	element := expr.MustBuild(expr.NewCase([]expr.When{
		{If: expr.MustCall("is_null", x), Then: text("NULL")},
		{If: expr.MustCall("regexp_matches", x, text(`(?i)^(null)?$|[\s{},"\\]`)),
			Then: concat(text(`"`), escaped, text(`"`))},
	}, x))
	elements := expr.MustBuild(expr.NewLambda("list_transform", list, []string{"x"}, element))
	return concat(text("{"), expr.MustCall("array_to_string", elements, text(",")), text("}"))
}
