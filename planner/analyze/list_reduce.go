package analyze

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// reduceLambda returns the lambda of a call of list_reduce, or nil for any other call.
func reduceLambda(name string, args []ast.Expr) *ast.Lambda {
	if name != "list_reduce" && name != "array_reduce" && name != "reduce" || len(args) < 2 || len(args) > 3 {
		return nil
	}
	l, _ := args[1].(*ast.Lambda)
	return l
}

// maxRebindingDepth limits the nesting of lambdas whose body is bound twice, because the total work
// doubles with each level.
const maxRebindingDepth = 4

// bindReduce binds list_reduce(list, lambda [, initial]).
func (b *exprBinder) bindReduce(c *ast.Call, l *ast.Lambda) expr.Expr {
	if len(l.Params) < 2 || len(l.Params) > 3 {
		b.a.errorf(l, "", "the lambda of list_reduce must have two or three parameters: the result so far, the "+
			"element and its index")
		return nil
	}
	list := b.bind(c.Args[0])
	if list == nil {
		return nil
	}
	if _, err := expr.ElementType(list); err != nil {
		b.a.errorf(c.Args[0], "", "%s", err)
		return nil
	}
	if len(c.Args) == 3 {
		initial := b.bind(c.Args[2])
		if initial == nil {
			return nil
		}
		b.a.reserveCopies(list, 1)
		longer := b.newCall(c, nil, "list_prepend", initial, list)
		if longer == nil {
			return nil
		}
		list = expr.MustBuild(expr.NewCase([]expr.When{{If: expr.MustCall("is_not_null", list), Then: longer}}, nil))
	}
	elem, _ := expr.ElementType(list)
	bindBody := func() expr.Expr {
		inner := *b
		inner.lambdas = append(slices.Clip(b.lambdas),
			lambdaParameters{names: l.Params, elem: elem, reduces: true, hasInitial: len(c.Args) == 3})
		return inner.bind(l.Body)
	}
	body := bindBody()
	if body == nil {
		return nil
	}
	// The result so far has the type of the elements, which must be wide enough for the body.
	wider, ok := types.CommonType(elem, body.Type())
	if ok && !wider.Equal(elem) && len(b.lambdas) < maxRebindingDepth {
		if elem = wider; elem.Kind == types.Decimal {
			elem = types.DecimalOf(types.MaxPrecision, elem.Scale)
		}
		if list, body = mustCast(list, types.ListOf(elem)), bindBody(); body == nil {
			return nil
		}
	}
	out, err := expr.NewLambda("list_reduce", list, []string{"step", "index"}, body)
	if err != nil {
		b.a.errorf(l.Body, "", "%s", err)
		return nil
	}
	return out
}

// reduceParameter returns the parameter at the given position of a list_reduce lambda.
func (p lambdaParameters) reduceParameter(depth, at int) expr.Expr {
	if at < 2 {
		step := &expr.Element{Depth: depth, Name: "step", T: expr.ReduceParameter(p.elem)}
		return expr.MustCall("struct_extract", step, expr.Constant(step.T.Fields[at].Name))
	}
	index := &expr.Element{Depth: depth, Place: true, Name: "index", T: types.INT}
	if p.hasInitial {
		return expr.MustCall("-", index, expr.Constant(1))
	}
	return index
}
