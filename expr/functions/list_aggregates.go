package functions

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// A ListAggregateBinder resolves an aggregate call over list elements. The "rest" slice holds the
// remaining arguments, which are all literals. If the name is empty, rest[0] is the aggregate's
// name. Package expr provides the implementation, because an aggregate's arguments are expressions.
type ListAggregateBinder func(name string, elem types.Type, rest []Arg) (types.Type, ListAggregate, error)

// A ListAggregate computes an aggregate for each of n groups. groups[i] is the group of element i.
type ListAggregate func(mem memory.Allocator, env *Env, elems arrow.Array, groups []uint32, n int) (arrow.Array, error)

// listAggregateFunctions returns the functions that aggregate the elements of each list.
func listAggregateFunctions(bind ListAggregateBinder) []*Entry {
	out := []*Entry{
		newEntry("list_aggregate",
			"applies the named aggregate function to the elements of a list; any further arguments are passed to "+
				"the aggregate", "list_aggregate([1, 2, 3], 'quantile_cont', 0.5)", "2.0").alias("list_aggr",
			"array_aggregate", "array_aggr", "aggregate").
			addOverload("LIST<T>, STRING -> any", aggregateKernel(bind, "")).markCanFail().
			setResultType(aggregateType(bind, "")).
			addOverload("LIST<T>, STRING, any… -> any", aggregateKernel(bind, "")).markCanFail().
			setResultType(aggregateType(bind, "")),
		newEntry("list_string_agg",
			"joins the non-NULL elements into a string with a separator (a comma by default); "+
				"NULL if there are no such elements", "list_string_agg(['a', 'b'])", "a,b").alias("array_string_agg").
			addOverload("LIST<T> -> STRING", joinElements).addOverload("LIST<T>, STRING -> STRING", joinElements),
		newEntry("array_to_string", "joins the non-NULL elements into a string with a separator",
			"array_to_string([1, NULL, 2], '-')", "1-2").alias("list_to_string").
			addNullOverload("LIST<T>, STRING -> STRING", elementsToText),
		vectorEntry("list_inner_product", "inner product (dot product) of two vectors",
			"list_inner_product([1, 2], [3, 4])", "11.0", func(xy, _, _ float64, _ float64) float64 { return xy }).
			alias("list_dot_product", "array_inner_product", "array_dot_product"),
		vectorEntry("list_distance", "Euclidean distance between two vectors", "list_distance([0, 0], [3, 4])", "5.0",
			func(_, _, _, dd float64) float64 { return math.Sqrt(dd) }).alias("array_distance"),
		vectorEntry("list_cosine_similarity", "cosine similarity of two vectors",
			"list_cosine_similarity([1, 0], [0, 1])", "0.0", cosine).alias("array_cosine_similarity"),
		vectorEntry("list_cosine_distance", "cosine distance between two vectors: 1 minus the cosine similarity",
			"list_cosine_distance([1, 0], [0, 1])", "1.0", func(xy, xx, yy, dd float64) float64 {
				return 1 - cosine(xy, xx, yy, dd)
			}).alias("array_cosine_distance"),
	}
	for _, f := range []struct{ agg, does, example, result string }{
		{"sum", "sum of the elements", "[1, 2, NULL]", "3"},
		{"product", "product of the elements", "[2, 3, NULL]", "6.0"},
		{"avg", "average (arithmetic mean) of the elements", "[1, 2, NULL]", "1.5"},
		{"min", "minimum element", "[2, 1, NULL]", "1"},
		{"max", "maximum element", "[2, 1, NULL]", "2"},
		{"count", "number of non-NULL elements", "[2, 1, NULL]", "2"},
		{"first", "first element", "[2, 1]", "2"},
		{"last", "last element", "[2, 1]", "1"},
		{"any_value", "first non-NULL element", "[NULL, 1]", "1"},
		{"bool_and", "true if all elements are true", "[true, NULL]", "true"},
		{"bool_or", "true if any element is true", "[true, false]", "true"},
		{"median", "median of the elements", "[1, 2, 4]", "2.0"},
		{"mode", "most frequent element", "[1, 2, 2]", "2"},
		{"var_samp", "sample variance of the elements", "[1, 3]", "2.0"},
		{"var_pop", "population variance of the elements", "[1, 3]", "1.0"},
		{"stddev_samp", "sample standard deviation of the elements", "[1, 1]", "0.0"},
		{"stddev_pop", "population standard deviation of the elements", "[1, 3]", "1.0"},
		{"approx_count_distinct", "approximate number of distinct elements", "[1, 2, 2]", "2"},
	} {
		out = append(out,
			newEntry("list_"+f.agg, f.does, "list_"+f.agg+"("+f.example+")", f.result).alias("array_"+f.agg).
				addOverload("LIST<T> -> any", aggregateKernel(bind, f.agg)).markCanFail().
				setResultType(aggregateType(bind, f.agg)))
	}
	return out
}

func aggregateType(bind ListAggregateBinder, name string) func(args []Arg) (types.Type, error) {
	return func(args []Arg) (types.Type, error) {
		if slices.ContainsFunc(args[1:], func(a Arg) bool { return !a.IsLiteral }) {
			return types.Type{}, errors.New("all arguments after the list must be constants")
		}
		t, _, err := bind(name, *args[0].T.Elem, args[1:])
		return t, err
	}
}

func aggregateKernel(bind ListAggregateBinder, name string) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		column, err := c.fullColumn(c.args[0])
		if err != nil {
			return nil, err
		}
		defer column.Release()
		l := NewListReader(Vector{Arr: column})
		defer l.Release()
		elem, err := types.FromArrow(l.Elems.DataType())
		if err != nil {
			return nil, err
		}
		rest := make([]Arg, len(c.args)-1)
		for i, a := range c.args[1:] {
			t, err := types.FromArrow(a.Arr.DataType())
			if err != nil {
				return nil, err
			}
			rest[i] = Arg{T: t, IsLiteral: true, Value: vec.ValueAt(a.Arr, 0)}
		}
		_, agg, err := bind(name, elem, rest)
		if err != nil {
			return nil, err
		}
		out, err := aggregateElements(c, l, agg, 0, c.n)
		for i := 0; err != nil && i < c.n; i++ { // retry row by row to find the row that failed
			one, rowErr := aggregateElements(c, l, agg, i, i+1)
			if rowErr != nil {
				return nil, &RowError{Row: i, Err: rowErr}
			}
			one.Release()
		}
		return out, err
	}
}

// aggregateElements aggregates the lists in rows [first, last), treating each list as a group.
func aggregateElements(c *kernelCall, l *ListReader, agg ListAggregate, first, last int) (arrow.Array, error) {
	size := 0
	for i := first; i < last; i++ {
		from, to := l.At(i)
		size += to - from
	}
	if err := c.requestMemory(8 * size); err != nil {
		return nil, err
	}
	groups, idx := make([]uint32, 0, size), make([]int32, 0, size)
	for i := first; i < last; i++ {
		for k, to := l.At(i); k < to; k++ {
			groups, idx = append(groups, uint32(i-first)), append(idx, int32(k))
		}
	}
	elems := l.Elems
	if len(idx) < l.Elems.Len() { // Elems includes elements of NULL lists or of other rows
		part, err := vec.Take(c.mem, l.Elems, idx)
		if err != nil {
			return nil, err
		}
		defer part.Release()
		elems = part
	}
	out, err := agg(c.mem, c.env, elems, groups, last-first)
	if err != nil || l.valid.None() {
		return out, err
	}
	defer out.Release()
	rows := vec.RowIndexes(last - first)
	for i := range rows {
		if l.IsNull(first + i) {
			rows[i] = -1
		}
	}
	return vec.Take(c.mem, out, rows)
}

// joinElements implements list_string_agg, which returns NULL if there are no non-NULL elements.
func joinElements(c *kernelCall) (arrow.Array, error) {
	l, between := NewListReader(c.args[0]), func(int) string { return "," }
	defer l.Release()
	if len(c.args) > 1 {
		between = textIn(c.args[1])
	}
	read := c.elementTexts(l)
	var buf []byte
	return mapRows(c, bytesOut(c), func(i int) (_ []byte, err error) {
		var some bool
		if buf, some, err = read(buf[:0], i, between(i)); err == nil && !some {
			err = errNull
		}
		return buf, err
	})
}

// elementsToText implements array_to_string, which treats a NULL separator as empty.
func elementsToText(c *kernelCall) (arrow.Array, error) {
	l, sep := NewListReader(c.args[0]), textIn(c.args[1])
	defer l.Release()
	sepValid, mask, read := vec.ValidityOf(c.args[1].Arr), c.args[1].Mask(), c.elementTexts(l)
	var buf []byte
	return mapRowsExceptNull(c, l.IsNull, bytesOut(c), func(i int) (_ []byte, err error) {
		between := ""
		if sepValid.Valid(i & mask) {
			between = sep(i)
		}
		buf, _, err = read(buf[:0], i, between)
		return buf, err
	})
}

// elementTexts returns a function that appends the non-NULL elements of row i as strings and
// reports whether there were any.
func (c *kernelCall) elementTexts(l *ListReader) func(dst []byte, i int, between string) ([]byte, bool, error) {
	valid := vec.ValidityOf(l.Elems)
	if valid.None() && l.Elems.Len() == 0 || l.Elems.DataType().ID() == arrow.NULL {
		return func(dst []byte, _ int, _ string) ([]byte, bool, error) { return dst, false, nil }
	}
	texts := c.textOf(Vector{Arr: l.Elems})
	return func(dst []byte, i int, between string) (_ []byte, some bool, err error) {
		for k, to := l.At(i); k < to; k++ {
			if valid.Null(k) {
				continue
			}
			if some {
				if dst, err = appendWithMemory(c, dst, between); err != nil {
					return dst, some, err
				}
			}
			some = true
			if dst, err = texts(dst, k); err != nil {
				return dst, some, err
			}
		}
		return dst, some, nil
	}
}

// vectorEntry defines a function of two vectors x and y. f receives the dot products x·y, x·x and
// y·y, and the squared distance.
func vectorEntry(name, description, example, result string, f func(xy, xx, yy, dd float64) float64) *Entry {
	return newEntry(name, description, example, result).addFailingOverload("LIST<FLOAT>, LIST<FLOAT> -> FLOAT",
		func(c *kernelCall) (arrow.Array, error) {
			x, y := NewListReader(c.args[0]), NewListReader(c.args[1])
			defer x.Release()
			defer y.Release()
			xs, ys := vec.Values[float64](x.Elems), vec.Values[float64](y.Elems)
			xv, yv := vec.ValidityOf(x.Elems), vec.ValidityOf(y.Elems)
			return mapRows(c, floatOut(c), func(i int) (float64, error) {
				p, pe := x.At(i)
				q, qe := y.At(i)
				if pe-p != qe-q {
					return 0, fmt.Errorf("%s requires lists of the same length, not %d and %d", name, pe-p, qe-q)
				}
				var xy, xx, yy, dd float64
				for ; p < pe; p, q = p+1, q+1 {
					if xv.Null(p) || yv.Null(q) {
						return 0, fmt.Errorf("%s does not accept lists that contain NULL", name)
					}
					a, b := xs[p], ys[q]
					xy, xx, yy, dd = xy+float64(a*b), xx+float64(a*a), yy+float64(b*b), dd+float64((a-b)*(a-b))
				}
				return f(xy, xx, yy, dd), nil
			})
		})
}

// cosine returns the cosine similarity, clamped to [-1, 1] to correct for rounding.
func cosine(xy, xx, yy, _ float64) float64 {
	return max(-1, min(1, xy/(math.Sqrt(xx)*math.Sqrt(yy))))
}
