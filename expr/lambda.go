package expr

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/types"
)

// Lambda computes Body for each element of the LIST that List is. The values are the elements of the result of
// list_transform, and tell which elements stay in that of list_filter.
type Lambda struct {
	Fn         string // list_transform or list_filter
	List, Body Expr
	Names      []string // of the element, and of its place if Body may read that: for messages and EXPLAIN only
	T          types.Type
}

// Element is the element that the body of a Lambda is computed for, or its place in the list, from 1. Depth counts the
// lambdas that lie between: 0 is the innermost one around it. So equal lambdas are equal trees.
type Element struct {
	Depth int
	Place bool
	Name  string // for messages and EXPLAIN only
	T     types.Type
}

// Type returns the type of the list.
func (e *Lambda) Type() types.Type { return e.T }

// Type returns the type of the list's elements, or INT.
func (e *Element) Type() types.Type { return e.T }

func (*Lambda) node()  {}
func (*Element) node() {}

// TakesLambda reports whether a function of this name has a lambda as its second argument.
func TakesLambda(name string) bool {
	e, ok := lambdaFunction(name)
	return ok && e.TakesLambda
}

// lambdaFunction is lookup that also knows list_filter as filter, which the lists of functions leave to the verb.
func lambdaFunction(name string) (*functions.Entry, bool) {
	if strings.EqualFold(name, "filter") {
		name = "list_filter"
	}
	return lookup(name)
}

// ElementType returns the type of the elements that a lambda over list gets.
func ElementType(list Expr) (types.Type, error) {
	switch t := list.Type(); t.Kind {
	case types.List:
		return *t.Elem, nil
	case types.Null:
		return types.NULL, nil
	default:
		return t, fmt.Errorf("a lambda goes over the elements of a LIST, and this is %s", t)
	}
}

// NewLambda builds the call of a function for which TakesLambda is true. names are those of the lambda's parameters, one or
// two: the element, and its place.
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
	if f.Name == "list_filter" {
		l.T = types.ListOf(elem)
		if l.Body, err = coerceToBool(body, "the lambda of "+f.Name); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// readsElement reports that e reads an element of a lambda around it, depth lambdas being a part of e.
func readsElement(e Expr, depth int) bool {
	switch e := e.(type) {
	case *Element:
		return e.Depth >= depth
	case *Lambda:
		return readsElement(e.List, depth) || readsElement(e.Body, depth+1)
	}
	return slices.ContainsFunc(children(e), func(c Expr) bool { return readsElement(c, depth) })
}

// Substitute puts expressions in the place of columns, by their IDs. Those may read the elements of lambdas around e, which
// lie further out where e has a lambda of its own around the column.
func Substitute(e Expr, replacements map[int]Expr) Expr { return substitute(e, replacements, 0) }

func substitute(e Expr, replacements map[int]Expr, depth int) Expr {
	return rewriteWithDepth(e, depth, func(x Expr, depth int) Expr {
		if c, ok := x.(*Column); ok && replacements[c.ID] != nil {
			return shiftLambdaDepth(replacements[c.ID], depth)
		}
		return x
	})
}

// shiftLambdaDepth is e as it reads behind so many lambdas more.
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

// rewriteWithDepth is Rewrite for a function that wants to know how many lambdas lie around a node.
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

// lambda writes f(list, x -> body).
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
