package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// lambdaParameters holds the parameters of a lambda while its body is being bound.
type lambdaParameters struct {
	names []ast.Name
	elem  types.Type
	// reduces is set for list_reduce, whose parameters are the result so far, the element and the
	// index. The index does not count an initial value, which is prepended to the list.
	reduces, hasInitial bool
}

// findLambdaParameter resolves name against the parameters of the enclosing lambdas, innermost
// first. It returns nil if none matches.
func (b *exprBinder) findLambdaParameter(name string) expr.Expr {
	for depth := range b.lambdas {
		p := b.lambdas[len(b.lambdas)-1-depth]
		for _, same := range []func(a, b string) bool{func(a, b string) bool { return a == b }, strings.EqualFold} {
			at := slices.IndexFunc(p.names, func(n ast.Name) bool { return same(n.Text, name) })
			if at >= 0 && p.reduces {
				return p.reduceParameter(depth, at)
			}
			if at >= 0 {
				e := &expr.Element{Depth: depth, Place: at == 1, Name: p.names[at].Text, T: p.elem}
				if e.Place {
					e.T = types.INT
				}
				return e
			}
		}
	}
	return nil
}

// bindLambdaCall binds a call whose second argument is a lambda.
func (b *exprBinder) bindLambdaCall(c *ast.Call, l *ast.Lambda) expr.Expr {
	if len(l.Params) > 2 {
		b.a.errorf(l.Params[2], "the first parameter is the element and the second is its 1-based index",
			"a lambda must have one or two parameters")
		return nil
	}
	if len(l.Params) == 2 && strings.EqualFold(l.Params[0].Text, l.Params[1].Text) {
		b.a.errorf(l.Params[1], "rename the index parameter", "parameter name %q is used more than once",
			l.Params[1].Text)
		return nil
	}
	list := b.bind(c.Args[0])
	if list == nil {
		return nil
	}
	if list.Type().Kind == types.Json {
		list = &expr.Cast{Arg: list, T: types.ListOf(types.JSON)}
	}
	elem, err := expr.ElementType(list)
	if err != nil {
		b.a.errorf(c.Args[0], "", "%s", err)
		return nil
	}
	inner := *b
	inner.lambdas = append(slices.Clip(b.lambdas), lambdaParameters{names: l.Params, elem: elem})
	body := inner.bind(l.Body)
	if body == nil {
		return nil
	}
	names := make([]string, len(l.Params))
	for i, p := range l.Params {
		names[i] = p.Text
	}
	out, err := expr.NewLambda(c.Name.Text, list, names, body)
	if err != nil {
		b.a.errorf(l.Body, "", "%s", err)
		return nil
	}
	return out
}

// reportMisplacedLambda reports an error for a lambda where none is accepted.
func (b *exprBinder) reportMisplacedLambda(l *ast.Lambda) expr.Expr {
	b.a.errorf(l, "pass the lambda after the list: list_filter(l, x -> x > 1)",
		"a lambda is only allowed in list_transform, list_filter and list_reduce")
	return nil
}

// rejectInLambda reports an error and returns true if e is a subquery, window function or aggregate
// inside a lambda. Those are computed over rows, whereas a lambda is evaluated per element.
func (b *exprBinder) rejectInLambda(e ast.Expr) bool {
	if len(b.lambdas) == 0 {
		return false
	}
	what, hint := "", "compute it in an earlier EXTEND and use that column"
	switch e := e.(type) {
	case *ast.Exists, *ast.Subquery:
		what = "a subquery"
	case *ast.In:
		if e.Sub != nil {
			what = "IN (pipeline)"
		}
	case *ast.Call:
		name := strings.ToLower(e.Name.Text)
		switch {
		case e.Over != nil || windowFunctions[name].usage != "":
			what = "a window function"
		case expr.IsAggregate(name) && b.a.env.macros.get(name) == nil:
			what, hint = "an aggregate", "list_"+name+"(l) aggregates the elements of a list"
			if !expr.IsFunction("list_" + name) {
				hint = "list_aggregate(l, '" + name + "') aggregates the elements of a list"
			}
		}
	}
	if what != "" {
		b.a.errorf(e, hint, "%s is not allowed in a lambda", what)
	}
	return what != ""
}
