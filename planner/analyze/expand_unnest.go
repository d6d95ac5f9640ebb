package analyze

import (
	"cmp"
	"math"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// unnestedItems expands an item that unnests a struct into one item per field. It also applies the
// options "recursive" and "max_depth", with which unnest descends into nested lists and structs.
func (x *expander) unnestedItems(it *ast.Item) []*ast.Item {
	c, ok := it.Expr.(*ast.Call)
	if !ok || !x.a.isBuiltinCall(c, "unnest") || len(c.Args) == 0 || hasAggregateSyntax(c) ||
		len(c.Args) > 1 && !isNamedArgument(c.Args[1]) {
		return []*ast.Item{it}
	}
	depth, value := x.unnestDepth(c.Args[1:]), c.Args[0]
	t, bound := types.NULL, (&exprBinder{a: x.a}).bindSilently(value, x.rows)
	if bound != nil {
		t = bound.Type()
	}
	if t.Kind == types.Struct && expr.Volatile(bound) { // each field would evaluate the value again
		x.errorf(value, "compute the value in a subquery", "cannot unnest a struct whose expression is volatile")
	}
	if t.Kind != types.Struct {
		if len(c.Args) == 1 {
			return []*ast.Item{it}
		}
		if t.Kind == types.Null && depth > 1 && !isConstantItem(value) {
			x.errorf(value, "compute the value in a subquery", "cannot determine the type of the value to unnest")
		}
		for depth--; depth > 0 && t.Kind == types.List && t.Elem.Kind == types.List; depth-- {
			value, t = callAt(c.Span, "flatten", value), *t.Elem
		}
		if value = callAt(c.Span, "unnest", value); t.Kind == types.List {
			t = *t.Elem
		}
	}
	return fieldItems(&ast.Item{Span: it.Span, Expr: value, Alias: quotedName(it.Span, x.a.itemName(it))}, t, depth)
}

// fieldItems replaces an item of type t with its fields, down to the given depth.
func fieldItems(it *ast.Item, t types.Type, depth int64) (out []*ast.Item) {
	if depth == 0 || t.Kind != types.Struct {
		return []*ast.Item{it}
	}
	for _, f := range t.Fields {
		field := callAt(it.Span, "struct_extract", it.Expr, &ast.StringLit{Span: it.Span, Value: f.Name})
		item := &ast.Item{Span: it.Span, Expr: field, Alias: quotedName(it.Span, f.Name)}
		out = append(out, fieldItems(item, f.Type, depth-1)...)
	}
	return out
}

// unnestDepth returns the number of levels that unnest removes, given its options.
func (x *expander) unnestDepth(options []ast.Expr) int64 {
	depth, limit := int64(1), int64(0)
	for _, e := range options {
		option, _ := e.(*ast.NamedArgument)
		switch {
		case option != nil && strings.EqualFold(option.Name.Text, "recursive"):
			if recursive, ok := option.Value.(*ast.BoolLit); !ok {
				x.errorf(option.Value, "", "recursive must be true or false")
			} else if recursive.Value {
				depth = math.MaxInt64
			}
		case option != nil && strings.EqualFold(option.Name.Text, "max_depth"):
			var ok bool
			if limit, ok = x.a.parseInteger(option.Value, "max_depth"); !ok {
				x.failed = true
			} else if limit < 1 {
				x.errorf(option.Value, "", "max_depth must be at least 1")
			}
		default:
			x.errorf(e, "the options are recursive := true and max_depth := n", "unknown option of unnest")
		}
	}
	return cmp.Or(max(limit, 0), depth)
}
