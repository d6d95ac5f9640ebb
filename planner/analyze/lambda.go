package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// lambdaParameters are those of a lambda whose body is bound.
type lambdaParameters struct {
	names []ast.Name
	elem  types.Type
}

// findLambdaParameter returns what a name means as a parameter of the lambdas around, the innermost first; nil: it is none.
func (b *exprBinder) findLambdaParameter(name string) expr.Expr {
	for depth := range b.lambdas {
		p := b.lambdas[len(b.lambdas)-1-depth]
		for _, same := range []func(a, b string) bool{func(a, b string) bool { return a == b }, strings.EqualFold} {
			at := slices.IndexFunc(p.names, func(n ast.Name) bool { return same(n.Text, name) })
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

// bindLambdaCall binds the call of a function whose second argument is a lambda.
func (b *exprBinder) bindLambdaCall(c *ast.Call, l *ast.Lambda) expr.Expr {
	if len(l.Params) > 2 {
		b.a.errorf(l.Params[2], "the first is the element, the second its place in the list, from 1", "a lambda has one parameter or two")
		return nil
	}
	if len(l.Params) == 2 && strings.EqualFold(l.Params[0].Text, l.Params[1].Text) {
		b.a.errorf(l.Params[1], "give the place of the element another name", "two parameters are called %q", l.Params[1].Text)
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
	inner.lambdas = append(slices.Clip(b.lambdas), lambdaParameters{l.Params, elem})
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

// reportMisplacedLambda reports a lambda that no function takes.
func (b *exprBinder) reportMisplacedLambda(l *ast.Lambda) expr.Expr {
	b.a.errorf(l, "they take it behind the list: list_filter(l, x -> x > 1)", "a lambda stands only in list_transform and list_filter")
	return nil
}

// refuseInLambda refuses what is computed over rows in the body of a lambda, which is computed for elements.
func (b *exprBinder) refuseInLambda(e ast.Expr) bool {
	if len(b.lambdas) == 0 {
		return false
	}
	what, hint := "", "compute it with EXTEND before, and use its column"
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
			what, hint = "an aggregate", "list_"+name+"(l) is that of the elements of a list"
			if !expr.IsFunction("list_" + name) {
				hint = "list_aggregate(l, '" + name + "') is that of the elements of a list"
			}
		}
	}
	if what != "" {
		b.a.errorf(e, hint, "%s cannot stand in a lambda", what)
	}
	return what != ""
}
