package analyze

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// A selectedColumn is one of the columns that COLUMNS(…) selects.
type selectedColumn struct {
	name   string
	value  ast.Expr
	groups []string // the text for \0, \1, … in an alias
}

// repeatForColumns returns a copy of the item for each column that its COLUMNS(…) selects.
func (x *expander) repeatForColumns(it *ast.Item) (out []*ast.Item) {
	isColumns := func(c *ast.Call) bool { return x.a.isBuiltinCall(c, "columns") }
	if findCall(it.Expr, isColumns) == nil {
		return []*ast.Item{it}
	}
	e := ast.Rewrite(it.Expr, x.unpack)
	first := findCall(e, isColumns)
	if first == nil {
		return []*ast.Item{{Span: it.Span, Expr: e, Alias: quotedName(it.Span, x.a.itemName(it))}}
	}
	text := x.a.nodeText(first)
	if other := findCall(e, func(c *ast.Call) bool { return isColumns(c) && x.a.nodeText(c) != text }); other != nil {
		x.errorf(other, "", "all uses of COLUMNS(…) in an expression must select the same columns")
		return nil
	}
	columns := x.selectColumns(first)
	x.a.reserveRepeats(e, len(columns))
	for _, column := range columns {
		name := column.name
		if it.Alias != nil {
			name = column.substitute(it.Alias.Text)
		}
		value := ast.Rewrite(e, func(e ast.Expr) ast.Expr {
			if c, ok := e.(*ast.Call); ok && isColumns(c) {
				return column.value
			}
			return e
		})
		out = append(out, &ast.Item{Span: it.Span, Expr: value, Alias: quotedName(it.Span, name)})
	}
	return out
}

// substitute replaces \0 in an alias with the column's name, and \1 to \9 with the groups of the
// regular expression that selected the column.
func (c selectedColumn) substitute(alias string) string {
	pairs := []string{`\0`, c.name}
	for i := 1; i < min(len(c.groups), 10); i++ {
		pairs = append(pairs, `\`+strconv.Itoa(i), c.groups[i])
	}
	return cmp.Or(strings.NewReplacer(pairs...).Replace(alias), c.name)
}

// unpack replaces each *COLUMNS(…) among the arguments of a call with the selected columns. It
// modifies e.
func (x *expander) unpack(e ast.Expr) ast.Expr {
	c, ok := e.(*ast.Call)
	if !ok {
		return e
	}
	var args []ast.Expr
	for _, arg := range c.Args {
		star, ok := arg.(*ast.Unary)
		if !ok || star.Op != "*" {
			args = append(args, arg)
			continue
		}
		for _, column := range x.selectColumns(star.X.(*ast.Call)) {
			args = append(args, column.value)
		}
	}
	c.Args = args
	return c
}

// selectColumns returns the columns that COLUMNS(…) selects, in the order of the input. Its
// argument is a star, a regular expression, a list of names, or a lambda that tests a name.
func (x *expander) selectColumns(c *ast.Call) (out []selectedColumn) {
	if len(c.Args) != 1 || hasAggregateSyntax(c) {
		x.errorf(c, "write COLUMNS(*), COLUMNS('regular expression') or COLUMNS(['a', 'b'])",
			"COLUMNS takes exactly one argument")
		return nil
	}
	if star, ok := c.Args[0].(*ast.Star); ok {
		out = x.columnsOfStar(star)
	} else if match := x.nameMatcher(c.Args[0]); match != nil {
		for _, e := range x.rows.visible() {
			if groups := match(e.name); groups != nil {
				out = append(out, selectedColumn{e.name, columnReference(c.Span, e), groups})
			}
		}
	}
	if len(out) == 0 && !x.failed {
		x.errorf(c, x.rows.nearestNameHint("", ""), "%s selects no columns", x.a.nodeText(c))
	}
	return out
}

func (x *expander) columnsOfStar(star *ast.Star) (out []selectedColumn) {
	entries := x.rows.starEntries(star.Table)
	if !x.a.checkStarLists(star, x.rows, entries) {
		x.failed = true
		return nil
	}
	lists := newStarLists(star)
	for _, e := range entries {
		if lists.excludes(e) {
			continue
		}
		column := selectedColumn{name: lists.nameOf(e), value: columnReference(star.Span, e)}
		if r := lists.replacement(e); r != nil {
			column.value = r
		}
		out = append(out, column)
	}
	return out
}

// nameMatcher returns a function that tests a column's name. That function returns the groups of
// the match, or nil if the name does not match. nameMatcher returns nil after an error.
func (x *expander) nameMatcher(selector ast.Expr) func(name string) []string {
	if lambda, ok := selector.(*ast.Lambda); ok {
		names := &ast.ListLit{Span: lambda.Span}
		for _, e := range x.rows.visible() {
			names.Items = append(names.Items, &ast.StringLit{Span: lambda.Span, Value: e.name})
		}
		selector = callAt(lambda.Span, "list_filter", names, lambda)
	}
	b := &exprBinder{a: x.a, scope: &scope{}, where: "COLUMNS"}
	constant, ok := b.bindConstant(selector, "the argument of COLUMNS")
	if !ok {
		x.failed = true
		return nil
	}
	if pattern, ok := constant.Value.(string); ok {
		re, err := regexp.Compile(pattern)
		if err != nil {
			x.errorf(selector, "", "invalid regular expression: %s", err)
			return nil
		}
		return re.FindStringSubmatch
	}
	list, ok := constant.Value.([]any)
	if !ok || constant.T.Kind != types.List || constant.T.Elem.Kind != types.String {
		x.errorf(selector, "", "COLUMNS requires *, a regular expression, a list of names or a lambda")
		return nil
	}
	wanted := map[string][]string{}
	for _, value := range list {
		name, _ := value.(string)
		if wanted[foldName(name)] = []string{name}; len(x.rows.matches("", name)) == 0 {
			x.errorf(selector, x.rows.nearestNameHint("", name), "%s", x.rows.missingColumnMessage("", name))
			return nil
		}
	}
	return func(name string) []string { return wanted[foldName(name)] }
}
