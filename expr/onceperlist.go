package expr

import (
	"slices"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// oncePerList wraps a subexpression of a lambda body that is the same for all elements of a list,
// such as list_sum(l) in list_transform(l, x -> x / list_sum(l)). Evaluating it per element would
// copy the list once for every element.
type oncePerList struct{ node }

// isEqualForList reports whether e is a call in a lambda body that should be evaluated once per
// list. See isListFromOutside.
func isEqualForList(e Expr) bool {
	switch e.(type) {
	case *Call, *Lambda:
		return isListFromOutside(e)
	}
	return false
}

// isListFromOutside reports whether e, which is part of a lambda body, reads a LIST from outside
// the lambda and does not depend on the current element.
func isListFromOutside(e Expr) bool {
	return readsListFromOutside(e) && !readsOwnElement(e, 0) && !Volatile(e)
}

func readsListFromOutside(e Expr) bool {
	switch e.(type) {
	case *Column, *Element:
		return e.Type().Kind == types.List
	}
	return slices.ContainsFunc(children(e), readsListFromOutside)
}

// readsOwnElement reports whether e reads a parameter of its innermost enclosing lambda. The depth
// argument is the number of lambdas entered during the recursion.
func readsOwnElement(e Expr, depth int) bool {
	switch e := e.(type) {
	case *Element:
		return e.Depth == depth
	case *Lambda:
		return readsOwnElement(e.List, depth) || readsOwnElement(e.Body, depth+1)
	}
	return slices.ContainsFunc(children(e), func(c Expr) bool { return readsOwnElement(c, depth) })
}

func (o oncePerList) eval(f *frame) (vector, error) {
	v, err := evalOncePerList(o.node, f)
	if err != nil || v.Rows == nil {
		return v, err
	}
	defer v.Release()
	a, err := vec.Take(f.ev.mem, v.Arr, v.Rows)
	return vector{Arr: a}, err
}

// evalOncePerList evaluates n once per list and shares the result among the list's elements.
func evalOncePerList(n node, f *frame) (vector, error) {
	first, list := make([]int32, 0, f.n), make([]int32, f.n)
	for i := range f.n {
		if i == 0 || !f.areOfOneList(i-1, i) {
			first = append(first, int32(i))
		}
		list[i] = int32(len(first)) - 1
	}
	if len(first) == f.n {
		return n.eval(f)
	}
	once := f.sub(first)
	defer once.release()
	v, err := n.eval(once)
	if err == nil && !v.IsConstant {
		v.Rows = list
	}
	return v, err
}

// areOfOneList reports whether rows i and j of a lambda body are elements of the same list.
func (f *frame) areOfOneList(i, j int) bool {
	for _, e := range f.elements[:len(f.elements)-1] {
		if e.at == nil || e.at[i] != e.at[j] {
			return false
		}
	}
	return f.row(i) == f.row(j)
}
