package analyze

import (
	"regexp"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// typedGroup matches a named capture group with a type, which is an RQL extension to regular
// expressions.
var typedGroup = regexp.MustCompile(`\(\?P?<(\w+):([^>]*)>`)

// namedGroup matches a named capture group with or without a type.
var namedGroup = regexp.MustCompile(`\(\?P?<(\w+)[:>]`)

// wrapped is a regular expression that matches a line break followed by indentation. A terminal or
// editor may have inserted these into a pattern that the user copied.
var wrapped = regexp.MustCompile(`[ \t]*\r?\n[ \t]+`)

// isTextLine reports whether x is a column read from a file in text format. Its values never
// contain a newline, so a newline in the pattern must be accidental.
func isTextLine(n logical.Node, x expr.Expr) (is bool) {
	col, ok := x.(*expr.Column)
	if !ok {
		return false
	}
	logical.Walk(n, func(n logical.Node) {
		if s, ok := n.(*logical.Scan); ok && strings.HasPrefix(s.Options.Format, "text") {
			is = is || slices.ContainsFunc(s.Out, func(c logical.ScanColumn) bool { return c.ID == col.ID })
		}
	})
	return is
}

// bindParse binds PARSE e WITH 're', which adds a column for each named group.
func (a *Analyzer) bindParse(t *boundTable, v *ast.Parse) {
	before := len(a.diags.List)
	text := a.bind(t, v.Expr, "PARSE")
	pattern, ok := a.constantText(v.Pattern.Value)
	if text == nil || !ok {
		t.scope.poison = true // the new columns are unknown, so accept any name
		return
	}
	want := map[string]types.Type{}
	for _, g := range typedGroup.FindAllStringSubmatch(pattern, -1) {
		if want[g[1]], ok = a.bindType(&ast.TypeName{Span: v.Pattern.Span, Text: strings.ToUpper(g[2])}); !ok {
			t.scope.poison = true
			return
		}
	}
	pattern = typedGroup.ReplaceAllString(pattern, "(?P<$1>")
	if isTextLine(t.node, text) {
		pattern = wrapped.ReplaceAllString(pattern, " ")
	}
	groups, err := expr.NewCall("regexp_groups", text, expr.Constant(pattern))
	if err != nil {
		(&exprBinder{a: a, scope: t.scope}).reportCallError(v.Expr, []ast.Expr{v.Expr, v.Pattern.Value}, err)
	}
	if len(a.diags.List) > before {
		t.scope.poison = true
		return
	}
	found := a.newColumn("groups", groups.Type())
	t.node = extendNode(t.node, []logical.Item{{Column: found, Expr: groups}})
	var items []logical.Item
	for _, f := range groups.Type().Fields {
		x := expr.MustBuild(expr.NewCall("struct_extract", found.Ref(), expr.Constant(f.Name)))
		if to, typed := want[f.Name]; typed && !to.IsPlainString() {
			// an empty match is NULL, like an empty field in a file
			x = expr.MustBuild(expr.NewCall("nullif", x, expr.Constant("")))
			cast, err := expr.NewCast(x, to, false)
			if err != nil {
				a.errorf(v.Pattern, "", "group %q: %s", f.Name, err)
				t.scope.poison = true
				return
			}
			x = cast
		}
		e, item, _ := a.columnFor(f.Name, x)
		items, t.scope.entries = append(items, item), append(t.scope.entries, e)
	}
	t.node = extendNode(t.node, items)
}
