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

// ListAggregateBinder builds the call of an aggregate over the elements of lists. rest are its other
// arguments, all literals; if name is empty, the first of them is the name. Package expr supplies
// it, because an aggregate's arguments are expressions.
type ListAggregateBinder func(name string, elem types.Type, rest []Arg) (types.Type, ListAggregate, error)

// ListAggregate returns the aggregate of each of n groups. groups has the group of each element.
type ListAggregate func(mem memory.Allocator, env *Env, elems arrow.Array, groups []uint32, n int) (arrow.Array, error)

// listAggregateFunctions apply an aggregate to the elements of each list.
func listAggregateFunctions(bind ListAggregateBinder) []*Entry {
	out := []*Entry{
		newEntry("list_aggregate", "an aggregate function, by its name, of the elements, with further arguments of it", "list_aggregate([1, 2, 3], 'quantile_cont', 0.5)", "2.0").alias("list_aggr", "array_aggregate", "array_aggr", "aggregate").
			addOverload("LIST<T>, STRING -> any", aggregateKernel(bind, "")).markCanFail().setResultType(aggregateType(bind, "")).
			addOverload("LIST<T>, STRING, any… -> any", aggregateKernel(bind, "")).markCanFail().setResultType(aggregateType(bind, "")),
		newEntry("list_string_agg", "the elements as text joined by the second argument or a comma, without NULLs; NULL if there is none", "list_string_agg(['a', 'b'])", "a,b").alias("array_string_agg").
			addOverload("LIST<T> -> STRING", joinElements).addOverload("LIST<T>, STRING -> STRING", joinElements),
		newEntry("array_to_string", "the elements as text joined by the second argument, without NULLs", "array_to_string([1, NULL, 2], '-')", "1-2").alias("list_to_string").
			addNullOverload("LIST<T>, STRING -> STRING", elementsToText),
		vectorEntry("list_inner_product", "the sum of the products of elements that stand at one place", "list_inner_product([1, 2], [3, 4])", "11.0", func(xy, _, _ float64, _ float64) float64 { return xy }).alias("list_dot_product", "array_inner_product", "array_dot_product"),
		vectorEntry("list_distance", "the Euclidean distance of two points", "list_distance([0, 0], [3, 4])", "5.0", func(_, _, _, dd float64) float64 { return math.Sqrt(dd) }).alias("array_distance"),
		vectorEntry("list_cosine_similarity", "the cosine of the angle between two vectors", "list_cosine_similarity([1, 0], [0, 1])", "0.0", cosine).alias("array_cosine_similarity"),
		vectorEntry("list_cosine_distance", "1 less list_cosine_similarity", "list_cosine_distance([1, 0], [0, 1])", "1.0", func(xy, xx, yy, dd float64) float64 { return 1 - cosine(xy, xx, yy, dd) }).alias("array_cosine_distance"),
	}
	for _, f := range []struct{ agg, does, example, result string }{
		{"sum", "the sum of the elements", "[1, 2, NULL]", "3"},
		{"product", "the product of the elements", "[2, 3, NULL]", "6.0"},
		{"avg", "the mean of the elements", "[1, 2, NULL]", "1.5"},
		{"min", "the least element", "[2, 1, NULL]", "1"},
		{"max", "the greatest element", "[2, 1, NULL]", "2"},
		{"count", "how many elements are not NULL", "[2, 1, NULL]", "2"},
		{"first", "the first element", "[2, 1]", "2"},
		{"last", "the last element", "[2, 1]", "1"},
		{"any_value", "the first element that is not NULL", "[NULL, 1]", "1"},
		{"bool_and", "whether all elements are true", "[true, NULL]", "true"},
		{"bool_or", "whether any element is true", "[true, false]", "true"},
		{"median", "the middle element, or the mean of the two in the middle", "[1, 2, 4]", "2.0"},
		{"mode", "the most frequent element", "[1, 2, 2]", "2"},
		{"var_samp", "the variance of the elements as a sample", "[1, 3]", "2.0"},
		{"var_pop", "the variance of the elements", "[1, 3]", "1.0"},
		{"stddev_samp", "the standard deviation of the elements as a sample", "[1, 1]", "0.0"},
		{"stddev_pop", "the standard deviation of the elements", "[1, 3]", "1.0"},
		{"approx_count_distinct", "about how many different elements there are", "[1, 2, 2]", "2"},
	} {
		out = append(out, newEntry("list_"+f.agg, f.does, "list_"+f.agg+"("+f.example+")", f.result).alias("array_"+f.agg).
			addOverload("LIST<T> -> any", aggregateKernel(bind, f.agg)).markCanFail().setResultType(aggregateType(bind, f.agg)))
	}
	return out
}

func aggregateType(bind ListAggregateBinder, name string) func(args []Arg) (types.Type, error) {
	return func(args []Arg) (types.Type, error) {
		if slices.ContainsFunc(args[1:], func(a Arg) bool { return !a.IsLiteral }) {
			return types.Type{}, errors.New("all but the list is constant")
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
		for i := 0; err != nil && i < c.n; i++ { // again, to find the row
			one, rowErr := aggregateElements(c, l, agg, i, i+1)
			if rowErr != nil {
				return nil, &RowError{Row: i, Err: rowErr}
			}
			one.Release()
		}
		return out, err
	}
}

// aggregateElements makes each of the lists from first up to last a group.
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
	if len(idx) < l.Elems.Len() { // a NULL list has elements of its own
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

// joinElements gives NULL where there is nothing to join.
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

// elementsToText takes a NULL separator for none.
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

// elementTexts appends the elements of a row that are not NULL, and reports
// whether there was one.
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

// vectorEntry is a function of the products of two vectors with each other and
// with themselves, and of the square of their distance.
func vectorEntry(name, description, example, result string, f func(xy, xx, yy, dd float64) float64) *Entry {
	return newEntry(name, description, example, result).addFailingOverload("LIST<FLOAT>, LIST<FLOAT> -> FLOAT", func(c *kernelCall) (arrow.Array, error) {
		x, y := NewListReader(c.args[0]), NewListReader(c.args[1])
		defer x.Release()
		defer y.Release()
		xs, ys := vec.Values[float64](x.Elems), vec.Values[float64](y.Elems)
		xv, yv := vec.ValidityOf(x.Elems), vec.ValidityOf(y.Elems)
		return mapRows(c, floatOut(c), func(i int) (float64, error) {
			p, pe := x.At(i)
			q, qe := y.At(i)
			if pe-p != qe-q {
				return 0, fmt.Errorf("%s takes lists of one length, not of %d and %d elements", name, pe-p, qe-q)
			}
			var xy, xx, yy, dd float64
			for ; p < pe; p, q = p+1, q+1 {
				if xv.Null(p) || yv.Null(q) {
					return 0, fmt.Errorf("%s takes no list with a NULL in it", name)
				}
				a, b := xs[p], ys[q]
				xy, xx, yy, dd = xy+float64(a*b), xx+float64(a*a), yy+float64(b*b), dd+float64((a-b)*(a-b))
			}
			return f(xy, xx, yy, dd), nil
		})
	})
}

// cosine keeps the result within the range of a cosine, in spite of rounding.
func cosine(xy, xx, yy, _ float64) float64 {
	return max(-1, min(1, xy/(math.Sqrt(xx)*math.Sqrt(yy))))
}
