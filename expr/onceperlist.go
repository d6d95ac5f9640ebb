package expr

import (
	"slices"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// oncePerList is a part of a lambda's body that is the same for all elements of a list, as list_sum(l) is in list_transform(l, x -> x / list_sum(l)).
// For each element by itself, the list would be copied as often as it has elements.
type oncePerList struct{ node }

// isEqualForList reports whether a call within the body of a lambda reads a LIST from outside of it, and nothing that differs between its elements.
func isEqualForList(e Expr) bool {
	switch e.(type) {
	case *Call, *Lambda:
		return isListFromOutside(e)
	}
	return false
}

// isListFromOutside reports whether e, in the body of a lambda, reads a LIST that is the same for all elements, and nothing that differs between them.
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

// readsOwnElement reports whether e reads the element, or its place, of the lambda next around it, depth lambdas being a part of e.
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

// evalOncePerList computes one value for the elements of each list, which share it.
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

// areOfOneList reports whether two rows of a lambda's body differ in the lambda's own element alone.
func (f *frame) areOfOneList(i, j int) bool {
	for _, e := range f.elements[:len(f.elements)-1] {
		if e.at == nil || e.at[i] != e.at[j] {
			return false
		}
	}
	return f.row(i) == f.row(j)
}
