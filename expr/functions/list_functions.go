package functions

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/vec"
)

func listFunctions() []*Entry {
	return []*Entry{
		newEntry("list_value", "creates a list from the arguments; also written [a, b]", "list_value(1, 2)", "[1,2]").
			alias("list_pack").
			addNullOverload("T… -> LIST<T>", makeList).addOverload(" -> LIST<NULL>", emptyList),
		newEntry("list_extract", "element at a 1-based index; a negative index counts from the end; also written l[i]",
			"list_extract([4, 5, 6], -1)", "6").alias("list_element", "array_extract").
			addOverload("LIST<T>, INT -> T", listElement).shareList().addOverload("STRING, INT -> STRING",
			binaryKernel(textIn, intIn, textOut, func(s string, i int64) string { return substr(s, i, 1) })).
			addOverload("STRUCT, STRING -> any", structField).setResultType(structFieldType).
			addOverload("JSON, INT -> JSON", jsonElement).addOverload("JSON, STRING -> JSON", jsonField),
		newEntry("list_contains", "true if the list contains the value", "list_contains([1, 2], 2)", "true").
			alias("array_contains", "list_has", "array_has").
			addOverload("LIST<T>, T -> BOOL", listContains).shareList(),
		newEntry("list_position", "1-based index of the first occurrence of the value; NULL if not found",
			"list_position([7, 8], 8)", "2").alias("list_indexof", "array_position", "array_indexof").
			addNullOverload("LIST<T>, T -> INT", listPosition).shareList(),
		newEntry("list_concat", "concatenates lists, skipping NULL arguments", "list_concat([1], [2, 3])", "[1,2,3]").
			alias("list_cat", "array_concat", "array_cat").
			addNullOverload("LIST<T>… -> LIST<T>", concatLists),
		newEntry("list_append", "appends a value to the end of a list", "list_append([1, 2], 3)", "[1,2,3]").
			alias("array_append", "array_push_back").
			addNullOverload("LIST<T>, T -> LIST<T>", appendElement(0, 1)),
		newEntry("list_prepend", "prepends a value to the start of a list", "list_prepend(1, [2, 3])", "[1,2,3]").
			alias("array_prepend").
			addNullOverload("T, LIST<T> -> LIST<T>", appendElement(1, 0)),
		newEntry("array_push_front", "like list_prepend, but takes the list as the first argument",
			"array_push_front([2, 3], 1)", "[1,2,3]").
			addNullOverload("LIST<T>, T -> LIST<T>", func(c *kernelCall) (arrow.Array, error) {
				return appendElement(1, 0)(&kernelCall{
					mem: c.mem, n: c.n, args: []Vector{c.args[1], c.args[0]}, t: c.t, env: c.env, memo: c.memo,
				})
			}),
		newEntry("array_pop_back", "removes the last element of a list", "array_pop_back([1, 2, 3])", "[1,2]").
			addOverload("LIST<T> -> LIST<T>", trimListEnds(0, 1)),
		newEntry("array_pop_front", "removes the first element of a list", "array_pop_front([1, 2, 3])", "[2,3]").
			addOverload("LIST<T> -> LIST<T>", trimListEnds(1, 0)),
	}
}

func listLength(c *kernelCall) (arrow.Array, error) {
	l, mask := c.args[0].Arr.(*array.List), c.args[0].Mask()
	return mapRows(c, intOut(c), func(i int) (int64, error) {
		from, to := l.ValueOffsets(i & mask)
		return to - from, nil
	})
}

// makeList implements list_value. The list in row i contains row i of each argument.
func makeList(c *kernelCall) (arrow.Array, error) {
	parts := make([]arrow.Array, len(c.args))
	for k, a := range c.args {
		parts[k] = a.Arr
	}
	all, base, err := c.concatArrays(parts...)
	if err != nil {
		return nil, err
	}
	defer all.Release()
	return makeLists(c, all, func(m *listMaker, i int) error {
		for k, a := range c.args {
			m.add(base[k] + i&a.Mask())
		}
		return nil
	})
}

func emptyList(c *kernelCall) (arrow.Array, error) {
	return makeLists(c, array.NewNull(0), func(*listMaker, int) error { return nil })
}

func listElement(c *kernelCall) (arrow.Array, error) {
	l, at, null := c.args[0].Arr.(*array.List), intIn(c.args[1]), c.anyNull()
	idx := make([]int32, c.n)
	for i := range idx {
		idx[i] = -1
		if null != nil && null(i) {
			continue
		}
		from, to := l.ValueOffsets(c.args[0].position(i))
		switch p := at(i); {
		case p > 0 && p <= to-from:
			idx[i] = int32(from + p - 1)
		case p < 0 && p >= from-to:
			idx[i] = int32(to + p)
		}
	}
	return vec.Take(c.mem, l.ListValues(), idx)
}

// find returns a function that searches row i's list for the second argument. It returns the
// 1-based index, or 0 if the value is not found.
func (c *kernelCall) find() func(i int) int64 {
	l, x := c.args[0].Arr.(*array.List), c.args[1]
	same, mx := vec.Comparer(l.ListValues(), x.Arr), x.Mask()
	return func(i int) int64 {
		from, to := l.ValueOffsets(c.args[0].position(i))
		for k := from; k < to; k++ {
			if same(int(k), i&mx) == 0 {
				return k - from + 1
			}
		}
		return 0
	}
}

func listContains(c *kernelCall) (arrow.Array, error) {
	find := c.find()
	return mapRows(c, boolOut(c), func(i int) (bool, error) { return find(i) > 0, nil })
}

// listPosition implements list_position, which can also search for NULL.
func listPosition(c *kernelCall) (arrow.Array, error) {
	find, valid := c.find(), vec.ValidityOf(c.args[0].Arr)
	out := intOut(c)
	for i := range c.n {
		if valid.Valid(c.args[0].position(i)) {
			if at := find(i); at > 0 {
				out.put(i, at)
				continue
			}
		}
		out.null(i)
	}
	return out.finish(), nil
}

// concatLists concatenates the lists in each row, skipping NULL lists.
func concatLists(c *kernelCall) (arrow.Array, error) { return joinArgs(c, false) }

// joinLists implements || for lists. The result is NULL if either operand is NULL.
func joinLists(c *kernelCall) (arrow.Array, error) { return joinArgs(c, true) }

func joinArgs(c *kernelCall, strict bool) (arrow.Array, error) {
	lists, parts := make([]*ListReader, len(c.args)), make([]arrow.Array, len(c.args))
	for k, a := range c.args {
		lists[k] = NewListReader(a)
		defer lists[k].Release()
		parts[k] = lists[k].Elems
	}
	all, base, err := c.concatArrays(parts...)
	if err != nil {
		return nil, err
	}
	defer all.Release()
	return makeLists(c, all, func(m *listMaker, i int) error {
		for k, l := range lists {
			if strict && l.IsNull(i) {
				return errNull
			}
			from, to := l.At(i)
			m.addAll(from, to, base[k])
		}
		return nil
	})
}

// appendElement builds the kernel for list_append or list_prepend. The list and value parameters
// are the indexes of those arguments in the call. The result has the list and the value in the same
// order as the arguments. A NULL list is treated as empty.
func appendElement(list, value int) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		l, x := NewListReader(c.args[list]), c.args[value]
		defer l.Release()
		all, base, err := c.concatArrays(l.Elems, x.Arr)
		if err != nil {
			return nil, err
		}
		defer all.Release()
		return makeLists(c, all, func(m *listMaker, i int) error {
			from, to := l.At(i)
			if list > value {
				m.add(base[1] + i&x.Mask())
			}
			m.addAll(from, to, 0)
			if list < value {
				m.add(base[1] + i&x.Mask())
			}
			return nil
		})
	}
}

func trimListEnds(dropFirst, dropLast int) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		l := NewListReader(c.args[0])
		defer l.Release()
		return makeLists(c, l.Elems, func(m *listMaker, i int) error {
			if l.IsNull(i) {
				return errNull
			}
			from, to := l.At(i)
			m.addAll(from+dropFirst, to-dropLast, 0)
			return nil
		})
	}
}

// lambdaFunctions returns the functions that take a lambda. They are built by expr.NewLambda and
// have no kernels.
func lambdaFunctions() []*Entry {
	list := []*Entry{
		newEntry("list_transform", "applies a lambda to each element (map); write x -> …, or (x, "+
			"i) -> … to include the 1-based index", "list_transform([1, 2], x -> x * 10)", "[10,20]").
			alias("array_transform", "list_apply", "array_apply", "apply"),
		newEntry("list_filter", "keeps the elements for which a lambda returns true; write x -> …, or (x, "+
			"i) -> … to include the 1-based index", "list_filter([1, 5, 7], x -> x > 4)", "[5,7]").
			alias("array_filter"),
		newEntry("list_reduce", "combines the elements from left to right (fold); write (result, x) -> …, or "+
			"(result, x, i) -> … to include the index; starts with the optional third argument; NULL for an empty list",
			"list_reduce([1, 2, 3], (a, x) -> a + x)", "6").alias("array_reduce", "reduce").setReplaceable(),
	}
	list[0].Signatures = []string{"LIST<T>, lambda -> LIST"}
	list[1].Signatures = []string{"LIST<T>, lambda -> LIST<T>"}
	list[2].Signatures = []string{"LIST<T>, lambda -> T", "LIST<T>, lambda, T -> T"}
	for _, e := range list {
		e.TakesLambda = true
	}
	return list
}

func repeatList(c *kernelCall) (arrow.Array, error) {
	l, times := NewListReader(c.args[0]), intIn(c.args[1])
	defer l.Release()
	null := c.anyNull()
	return makeLists(c, l.Elems, func(m *listMaker, i int) error {
		if null != nil && null(i) {
			return errNull
		}
		from, to := l.At(i)
		if from == to || times(i) <= 0 {
			return nil
		}
		n := int64(to-from) * min(times(i), maxElements+1)
		if err := checkLength(n); err != nil {
			return err
		}
		var err error
		if m.idx, err = growSlice(c, m.idx, int(n)); err != nil {
			return err
		}
		for range times(i) {
			m.addAll(from, to, 0)
		}
		return nil
	})
}
