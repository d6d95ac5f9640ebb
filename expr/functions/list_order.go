package functions

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// listOrderFunctions returns the functions that select and reorder list elements.
func listOrderFunctions() []*Entry {
	slice3 := func(s string, from, to int64) string {
		n := countRunes(s)
		from, to = sliceBounds(from, to, n, 1)
		if from > to {
			return ""
		}
		return substr(s, from, to-from+1)
	}
	sorted := func(name, description, example, result string, reverse bool) *Entry {
		return newEntry(name, description, example, result).
			addOverload("LIST<T> -> LIST<T>", sortLists(reverse, -1, -1, false))
	}
	return []*Entry{
		newEntry("list_slice",
			"slice of a list or string between two inclusive 1-based indexes; negative indexes count from the end; "+
				"lists also accept a step", "list_slice([1, 2, 3, 4], 2, -1)", "[2,3,4]").alias("array_slice").
			addOverload("LIST<T>, INT, INT -> LIST<T>", sliceLists).
			addFailingOverload("LIST<T>, INT, INT, INT -> LIST<T>", sliceLists).
			addOverload("STRING, INT, INT -> STRING", ternaryKernel(textIn, intIn, intIn, textOut, slice3)),
		sorted("list_sort", "sorts a list in ascending order with NULLs last; pass 'desc' and 'nulls first' to "+
			"change the order", "list_sort([3, 1, 2], 'desc')", "[3,2,1]", false).alias("array_sort").
			addFailingOverload("LIST<T>, STRING -> LIST<T>", sortLists(false, 1, -1, false)).
			setArgumentCheck(checkOrder).
			addFailingOverload("LIST<T>, STRING, STRING -> LIST<T>", sortLists(false, 1, 2, false)).
			setArgumentCheck(checkOrder),
		sorted("list_reverse_sort", "sorts a list in descending order with NULLs last", "list_reverse_sort([1, 3, 2])",
			"[3,2,1]", true).alias("array_reverse_sort").
			addFailingOverload("LIST<T>, STRING -> LIST<T>", sortLists(true, -1, 1, false)).
			setArgumentCheck(checkOrder),
		newEntry("list_grade_up", "1-based indexes that would sort the list (argsort); takes the same options "+
			"as list_sort", "list_grade_up([30, 10, 20])", "[2,3,1]").alias("array_grade_up", "grade_up").
			addOverload("LIST<T> -> LIST<INT>", sortLists(false, -1, -1, true)).
			addFailingOverload("LIST<T>, STRING -> LIST<INT>", sortLists(false, 1, -1, true)).
			setArgumentCheck(checkOrder).
			addFailingOverload("LIST<T>, STRING, STRING -> LIST<INT>", sortLists(false, 1, 2, true)).
			setArgumentCheck(checkOrder),
		newEntry("list_reverse", "reverses a list", "list_reverse([1, 2, 3])", "[3,2,1]").alias("array_reverse").
			addOverload("LIST<T> -> LIST<T>", reverseLists),
		newEntry("list_resize", "resizes a list to the given length by truncating it or padding it with the third "+
			"argument (NULL by default)", "list_resize([1, 2], 3, 0)", "[1,2,0]").alias("array_resize").
			addNullOverload("LIST<T>, INT -> LIST<T>", resizeLists).markCanFail().
			addNullOverload("LIST<T>, INT, T -> LIST<T>", resizeLists).markCanFail(),
		newEntry("list_select", "selects elements by the 1-based indexes in the second list; an index that is out of "+
			"range selects NULL", "list_select([7, 8, 9], [3, 1])", "[9,7]").alias("array_select").
			addFailingOverload("LIST<T>, LIST<INT> -> LIST<T>", selectElements),
		newEntry("list_where", "keeps the elements whose corresponding value in the second list (the mask) is true",
			"list_where([7, 8, 9], [true, false, true])", "[7,9]").alias("array_where").
			addFailingOverload("LIST<T>, LIST<BOOL> -> LIST<T>", whereElements),
		newEntry("flatten", "flattens a list of lists by one level", "flatten([[1, 2], [3]])", "[1,2,3]").
			addOverload("LIST<T> -> T", flattenLists).setResultType(flatType),
	}
}

// markCanFail records that the most recently added overload can fail.
func (e *Entry) markCanFail() *Entry {
	e.Overloads[len(e.Overloads)-1].CanFail, e.CanFail = true, true
	return e
}

// sliceBounds converts slice bounds, which may be negative, to 1-based indexes clamped to a list of
// length n.
func sliceBounds(from, to, n, step int64) (int64, int64) {
	if from < 0 {
		from = max(n+from, -1) + 1
	}
	if to < 0 {
		to = max(n+to, -1) + 1
	}
	if step < 0 {
		return min(from, n), max(to, 1)
	}
	return max(from, 1), min(to, n)
}

func sliceLists(c *kernelCall) (arrow.Array, error) {
	l, from, to := NewListReader(c.args[0]), intIn(c.args[1]), intIn(c.args[2])
	defer l.Release()
	step := func(int) int64 { return 1 }
	if len(c.args) > 3 {
		step = intIn(c.args[3])
	}
	null := c.anyNull()
	return makeLists(c, l.Elems, func(m *listMaker, i int) error {
		if null != nil && null(i) {
			return errNull
		}
		first, last := l.At(i)
		by := step(i)
		a, b := sliceBounds(from(i), to(i), int64(last-first), by)
		switch {
		case by == 0:
			return errors.New("the slice step cannot be 0: use a positive step to go forward or a negative step " +
				"to go backward")
		case by > 0:
			for ; a <= b; a += by {
				m.add(first + int(a) - 1)
				if a > b-by { // avoid an integer overflow
					break
				}
			}
		default:
			for ; a >= b; a += by {
				m.add(first + int(a) - 1)
				if by < b-a {
					break
				}
			}
		}
		return nil
	})
}

// orderOf parses a sort direction, 'asc' or 'desc'.
func orderOf(s string) (desc bool, err error) {
	switch strings.ToLower(strings.TrimSpace(s)) {
	case "asc", "ascending":
		return false, nil
	case "desc", "descending":
		return true, nil
	}
	return false, fmt.Errorf("invalid sort order '%s': use 'asc' or 'desc'", s)
}

func nullsOrder(s string) (first bool, err error) {
	switch strings.ToLower(strings.Join(strings.Fields(s), " ")) {
	case "nulls first":
		return true, nil
	case "nulls last":
		return false, nil
	}
	return false, fmt.Errorf("invalid NULL order '%s': use 'nulls first' or 'nulls last'", s)
}

// checkOrder validates constant sort options at planning time.
func checkOrder(args []Arg) (int, error) {
	for i, a := range args[1:] {
		s, ok := constantText(a)
		if !ok {
			continue
		}
		_, err := orderOf(s)
		if _, nulls := nullsOrder(s); i == 1 || err != nil && nulls == nil {
			err = nulls
		}
		if err != nil {
			return i + 1, err
		}
	}
	return 0, nil
}

// sortLists builds a kernel that sorts each list. If positionsOnly is set, the kernel returns the
// sorted indexes instead of the elements. The order and nulls parameters are the indexes of the
// corresponding arguments, or -1 if absent.
func sortLists(desc bool, order, nulls int, positionsOnly bool) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		l := NewListReader(c.args[0])
		defer l.Release()
		var cmps [4]func(i, j int) int
		for k := range cmps {
			o := []vec.SortOrder{{Desc: k&1 != 0, NullsFirst: k&2 != 0}}
			cmps[k] = vec.NewComparator([]arrow.Array{l.Elems}, []arrow.Array{l.Elems}, o)
		}
		say := func(at int) func(int) string {
			if at < 0 {
				return nil
			}
			return textIn(c.args[at])
		}
		orders, places, null := say(order), say(nulls), c.anyNull()
		all := l.Elems
		if positionsOnly {
			var err error
			if all, err = positionsFrom1(c, l); err != nil {
				return nil, err
			}
			defer all.Release()
		}
		return makeLists(c, all, func(m *listMaker, i int) error {
			if null != nil && null(i) {
				return errNull
			}
			k := 0
			if desc {
				k = 1
			}
			if orders != nil {
				down, err := orderOf(orders(i))
				if err != nil {
					return err
				}
				if down {
					k = 1
				}
			}
			if places != nil {
				first, err := nullsOrder(places(i))
				if err != nil {
					return err
				}
				if first {
					k |= 2
				}
			}
			from, to := l.At(i)
			m.addAll(from, to, 0)
			steps, over := 0, false
			slices.SortStableFunc(m.row(), func(a, b int32) int {
				if steps++; steps%quickSteps == 0 {
					over = over || c.env.IsStopped()
				}
				if over { // treating all elements as equal ends the sort quickly
					return 0
				}
				return cmps[k](int(a), int(b))
			})
			if over {
				return ErrStopped
			}
			return nil
		})
	}
}

// quickSteps is the number of sort comparisons between cancellation checks.
const quickSteps = 1 << 16

// positionsFrom1 returns the 1-based index of each element within its list.
func positionsFrom1(c *kernelCall, l *ListReader) (arrow.Array, error) {
	if err := c.requestMemory(8 * l.Elems.Len()); err != nil {
		return nil, err
	}
	b := vec.NewFixedBuilder[int64](c.mem, arrow.PrimitiveTypes.Int64, l.Elems.Len())
	clear(b.Values)
	for i := range l.list.Len() {
		from, to := l.list.ValueOffsets(i)
		for k := from; k < to; k++ {
			b.Values[k-l.base] = k - from + 1
		}
	}
	return b.Finish(), nil
}

func reverseLists(c *kernelCall) (arrow.Array, error) {
	l := NewListReader(c.args[0])
	defer l.Release()
	return makeLists(c, l.Elems, func(m *listMaker, i int) error {
		if l.IsNull(i) {
			return errNull
		}
		from, to := l.At(i)
		m.addAll(from, to, 0)
		slices.Reverse(m.row())
		return nil
	})
}

func resizeLists(c *kernelCall) (arrow.Array, error) {
	l, size := NewListReader(c.args[0]), fixed[int64](c.args[1])
	defer l.Release()
	parts := []arrow.Array{l.Elems}
	if len(c.args) > 2 {
		parts = append(parts, c.args[2].Arr)
	}
	all, base, err := c.concatArrays(parts...)
	if err != nil {
		return nil, err
	}
	defer all.Release()
	return makeLists(c, all, func(m *listMaker, i int) error {
		if l.IsNull(i) {
			return errNull
		}
		if size.Null(i & size.mask) {
			return nil
		}
		n := size.at(i)
		if n < 0 {
			return fmt.Errorf("a list cannot have a negative length (%d)", n)
		}
		if err := checkLength(n); err != nil {
			return err
		}
		var err error
		if m.idx, err = growSlice(c, m.idx, int(n)); err != nil {
			return err
		}
		from, to := l.At(i)
		m.addAll(from, min(to, from+int(n)), 0)
		fill := -1
		if len(c.args) > 2 {
			fill = base[1] + i&c.args[2].Mask()
		}
		for range int(n) - (to - from) {
			m.add(fill)
		}
		return nil
	})
}

var errNullElement = errors.New("the list in the second argument cannot contain NULL")

func selectElements(c *kernelCall) (arrow.Array, error) {
	l, at := NewListReader(c.args[0]), NewListReader(c.args[1])
	defer l.Release()
	defer at.Release()
	null, places, valid := c.anyNull(), vec.Values[int64](at.Elems), vec.ValidityOf(at.Elems)
	return makeLists(c, l.Elems, func(m *listMaker, i int) error {
		if null != nil && null(i) {
			return errNull
		}
		from, to := l.At(i)
		first, last := at.At(i)
		for k := first; k < last; k++ {
			if valid.Null(k) {
				return errNullElement
			}
			// As in DuckDB, a negative index does not count from the end here.
			if p := places[k]; p >= 1 && p <= int64(to-from) {
				m.add(from + int(p) - 1)
			} else {
				m.add(-1)
			}
		}
		return nil
	})
}

func whereElements(c *kernelCall) (arrow.Array, error) {
	l, mask := NewListReader(c.args[0]), NewListReader(c.args[1])
	defer l.Release()
	defer mask.Release()
	null, bits, valid := c.anyNull(), vec.BoolsOf(mask.Elems), vec.ValidityOf(mask.Elems)
	return makeLists(c, l.Elems, func(m *listMaker, i int) error {
		if null != nil && null(i) {
			return errNull
		}
		from, to := l.At(i)
		first, last := mask.At(i)
		for k := first; k < last; k++ {
			switch {
			case valid.Null(k):
				return errNullElement
			case !bits.At(k):
			case from+k-first < to:
				m.add(from + k - first)
			default:
				m.add(-1)
			}
		}
		return nil
	})
}

// flatType returns the result type of flatten, which is the type of the inner lists.
func flatType(args []Arg) (types.Type, error) {
	t := *args[0].T.Elem
	if t.Kind == types.Null {
		return types.ListOf(types.NULL), nil
	}
	if t.Kind != types.List {
		return t, fmt.Errorf("flatten takes a list of lists, not %s", args[0].T)
	}
	return t, nil
}

// flattenLists implements flatten. It skips inner lists that are NULL.
func flattenLists(c *kernelCall) (arrow.Array, error) {
	outer := NewListReader(c.args[0])
	defer outer.Release()
	inner, ok := outer.Elems.(*array.List)
	if !ok { // the elements are all NULL
		none := array.NewNull(0)
		return makeLists(c, none, func(_ *listMaker, i int) error {
			if outer.IsNull(i) {
				return errNull
			}
			return nil
		})
	}
	l := NewListReader(Vector{Arr: inner})
	defer l.Release()
	return makeLists(c, l.Elems, func(m *listMaker, i int) error {
		if outer.IsNull(i) {
			return errNull
		}
		first, last := outer.At(i)
		for k := first; k < last; k++ {
			from, to := l.At(k)
			m.addAll(from, to, 0)
		}
		return nil
	})
}
