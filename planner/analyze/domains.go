package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// comparisonNames lists the functions that compare their arguments, or the elements of their
// arguments, with each other.
var comparisonNames = []string{
	"=", "==", "<>", "!=", "<", "<=", ">", ">=", "between", "in", "is_distinct", "is_not_distinct", "nullif",
	"least", "greatest", "list_contains", "list_has", "array_contains", "array_has", "list_position",
	"array_position", "list_has_any", "list_has_all",
}

// compareInDomain converts the string constants that are compared with a TIME or UUID to that type,
// so that '9:00' equals 09:00:00. A constant that is not a valid value, such as a prefix, is
// compared as a string, because earlier releases read such columns as strings.
func compareInDomain(fn string, args []expr.Expr) {
	for _, x := range args {
		t := x.Type()
		if t.Kind == types.List {
			t = *t.Elem
		}
		if t.Domain != types.NoDomain && slices.Contains(comparisonNames, strings.ToLower(fn)) {
			for i := range args {
				args[i] = inDomain(args[i], t)
			}
			return
		}
	}
}

// inDomain converts a string constant, or those in a list, to the canonical text of type t.
func inDomain(x expr.Expr, t types.Type) expr.Expr {
	canonical := func(v any) any {
		if written, isString := v.(string); isString {
			if out, ok := text.AppendCanonical(nil, t.Domain, []byte(written)); ok {
				return string(out)
			}
		}
		return v
	}
	switch x := x.(type) {
	case *expr.Literal:
		if list, ok := x.Value.([]any); ok && x.T.Kind == types.List && x.T.Elem.IsPlainString() {
			values := make([]any, len(list))
			for i, v := range list {
				values[i] = canonical(v)
			}
			return &expr.Literal{Value: values, T: x.T}
		}
		if x.T.IsPlainString() {
			return &expr.Literal{Value: canonical(x.Value), T: x.T}
		}
	case *expr.Call:
		if x.Fn == "list_value" && x.T.Elem.IsPlainString() {
			list := *x
			list.Args = make([]expr.Expr, len(x.Args))
			for i, element := range x.Args {
				list.Args[i] = inDomain(element, t)
			}
			return &list
		}
	}
	return x
}

// listInDomain is like inDomain for a list that is not bound yet.
func listInDomain(list *ast.ListLit, t types.Type) *ast.ListLit {
	items := slices.Clone(list.Items)
	for i, item := range items {
		if s, ok := item.(*ast.StringLit); ok {
			canonical, _ := constantString(inDomain(expr.Constant(s.Value), t))
			items[i] = &ast.StringLit{Span: s.Span, Value: canonical}
		}
	}
	return &ast.ListLit{Span: list.Span, Items: items}
}
