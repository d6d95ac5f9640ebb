package expr

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/types"
)

// A Lambda evaluates Body for each element of List. For list_transform, the results are the
// elements of the new list. For list_filter, they determine which elements are kept. For
// list_reduce, see ReduceParameter.
type Lambda struct {
	Fn         string // list_transform, list_filter or list_reduce
	List, Body Expr
	Names      []string // element name and optional index name; for messages and EXPLAIN only
	T          types.Type
}

// An Element refers to a parameter of an enclosing Lambda: the current list element, or its 1-based
// index if Place is set. Depth identifies the lambda, with 0 for the innermost. Because references
// do not depend on names, equivalent lambdas have equal trees.
type Element struct {
	Depth int
	Place bool
	Name  string // for messages and EXPLAIN only
	T     types.Type
}

// Type returns the type of the result.
func (e *Lambda) Type() types.Type { return e.T }

// Type returns the element type, or INT for an index.
func (e *Element) Type() types.Type { return e.T }

func (*Lambda) node()  {}
func (*Element) node() {}

// TakesLambda reports whether the named function takes a lambda as its second argument.
func TakesLambda(name string) bool {
	e, ok := lambdaFunction(name)
	return ok && e.TakesLambda
}

// lambdaFunction is like lookup but also accepts "filter" as an alias of list_filter. The function
// table omits that alias because FILTER is a verb.
func lambdaFunction(name string) (*functions.Entry, bool) {
	if strings.EqualFold(name, "filter") {
		name = "list_filter"
	}
	return lookup(name)
}

// ElementType returns the type of the element parameter of a lambda over the given list.
func ElementType(list Expr) (types.Type, error) {
	switch t := list.Type(); t.Kind {
	case types.List:
		return *t.Elem, nil
	case types.Null:
		return types.NULL, nil
	default:
		return t, fmt.Errorf("a lambda can only be applied to a LIST, not %s", t)
	}
}

// NewLambda builds a call to a function for which TakesLambda is true. The names slice holds the
// lambda's parameter names: the element and, optionally, its index.
func NewLambda(fn string, list Expr, names []string, body Expr) (Expr, error) {
	f, _ := lambdaFunction(fn)
	elem, err := ElementType(list)
	if err != nil {
		return nil, err
	}
	if list.Type().Kind == types.Null {
		if list, err = coerce(list, types.ListOf(types.NULL)); err != nil {
			return nil, err
		}
	}
	l := &Lambda{Fn: f.Name, List: list, Body: body, Names: names, T: types.ListOf(body.Type())}
	if f.Name == "list_reduce" {
		l.T = elem
		if l.Body, err = NewCast(body, elem, false); err != nil {
			return nil, fmt.Errorf("the lambda of list_reduce returns %s for elements of type %s: cast its result "+
				"to the type of the elements", body.Type(), elem)
		}
	}
	if f.Name == "list_filter" {
		l.T = types.ListOf(elem)
		if l.Body, err = coerceToBool(body, "the lambda of "+f.Name); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// readsElement reports whether e reads a parameter of an enclosing lambda. The depth argument is
// the number of innermost lambdas to ignore.
func readsElement(e Expr, depth int) bool {
	switch e := e.(type) {
	case *Element:
		return e.Depth >= depth
	case *Lambda:
		return readsElement(e.List, depth) || readsElement(e.Body, depth+1)
	}
	return slices.ContainsFunc(children(e), func(c Expr) bool { return readsElement(c, depth) })
}

// Substitute replaces columns in e, identified by ID, with the given expressions. A replacement may
// refer to parameters of lambdas that enclose e. The depth of such a reference is adjusted when the
// column appears inside a lambda within e.
func Substitute(e Expr, replacements map[int]Expr) Expr { return substitute(e, replacements, 0) }

func substitute(e Expr, replacements map[int]Expr, depth int) Expr {
	return rewriteWithDepth(e, depth, func(x Expr, depth int) Expr {
		if c, ok := x.(*Column); ok && replacements[c.ID] != nil {
			return shiftLambdaDepth(replacements[c.ID], depth)
		}
		return x
	})
}

// shiftLambdaDepth adjusts the lambda parameter references in e so that e can be nested inside the
// given number of additional lambdas.
func shiftLambdaDepth(e Expr, levels int) Expr {
	if levels == 0 {
		return e
	}
	return rewriteWithDepth(e, 0, func(x Expr, depth int) Expr {
		if p, ok := x.(*Element); ok && p.Depth >= depth {
			moved := *p
			moved.Depth += levels
			return &moved
		}
		return x
	})
}

// rewriteWithDepth is like Rewrite but also passes f the number of lambdas that enclose each node.
func rewriteWithDepth(e Expr, depth int, f func(e Expr, depth int) Expr) Expr {
	old := children(e)
	args, changed := make([]Expr, len(old)), false
	for i, c := range old {
		inner := depth
		if _, ok := e.(*Lambda); ok && i == 1 {
			inner++
		}
		args[i] = rewriteWithDepth(c, inner, f)
		changed = changed || args[i] != c
	}
	if changed {
		e = withChildren(e, args)
	}
	return f(e, depth)
}

// lambda prints a lambda call in the form f(list, x -> body).
func (p *printer) lambda(e *Lambda) {
	p.write(e.Fn + "(")
	p.expr(e.List, 0)
	names := make([]string, len(e.Names))
	for i, n := range e.Names {
		names[i] = quote(n)
	}
	head := strings.Join(names, ", ")
	if len(names) > 1 {
		head = "(" + head + ")"
	}
	p.write(", " + head + " -> ")
	p.expr(e.Body, 0)
	p.write(")")
}
