package aggregates

import (
	"fmt"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/vec"
)

// topEntries returns the aggregates that list the n smallest or largest values.
func topEntries() []*Function {
	values := func(name, which, result string, sign int) *Function {
		f := agg(name+"_n", "list of the n "+which+" values; also written "+name+"(x, n)", name+"_n(x, 2)", result,
			"T, INT -> LIST<T>")
		f.Free, f.collect = true, collectTop(0, sign)
		return f
	}
	arguments := func(name, which, result string, sign int) *Function {
		return agg(name+"_n", "list of the first argument in the n rows where the second is "+which+"; also written "+
			name+"(x, y, n)", name+"_n(x, -x, 2)", result, "T, any, INT -> LIST<T>").
			withCollectedRows(collectTop(1, sign))
	}
	return []*Function{
		values("min", "smallest", "[1,2]", -1), values("max", "largest", "[3,2]", 1),
		arguments("arg_min", "smallest", "[3,2]", -1), arguments("arg_max", "largest", "[1,2]", 1),
	}
}

// collectTop lists the first argument of the rows with the largest (sign 1) or smallest (sign -1)
// values in the given column. The last argument is the number of rows. Among equal values, the
// earliest rows are chosen, and the latest of those is listed first, as in DuckDB.
func collectTop(key, sign int) func(*Call) (resultFunc, error) {
	return func(call *Call) (resultFunc, error) {
		return func(c *groupedRows) (arrow.Array, error) {
			limit := c.cols[len(call.Args)-1]
			limits, hasLimit := vec.Values[int64](limit), vec.ValidityOf(limit)
			compare := vec.Comparer(c.cols[key], c.cols[key])
			better := func(a, b int32) int { return sign * compare(int(b), int(a)) }
			hasValue, hasKey := vec.ValidityOf(c.cols[0]), vec.ValidityOf(c.cols[key])
			nulls := vec.NewNulls(c.mem, c.groups())
			defer nulls.Release()
			var chosen []int32
			bounds := make([]int32, 1, c.groups()+1)
			for g := range c.groups() {
				rows := slices.DeleteFunc(c.rows(g), func(r int32) bool {
					return hasValue.Null(int(r)) || hasKey.Null(int(r))
				})
				if len(rows) == 0 {
					nulls.Set(g)
				} else {
					n := limits[rows[0]]
					differs := func(r int32) bool { return hasLimit.Null(int(r)) || limits[r] != n }
					if n < 1 || slices.ContainsFunc(rows, differs) {
						return nil, fmt.Errorf("%s: n must be a positive constant", call.Fn)
					}
					slices.SortStableFunc(rows, better)
					rows = rows[:min(n, int64(len(rows)))]
					slices.Reverse(rows)
					slices.SortStableFunc(rows, better)
				}
				chosen = append(chosen, rows...)
				bounds = append(bounds, int32(len(chosen)))
			}
			values, err := vec.Take(c.mem, c.cols[0], chosen)
			if err != nil {
				return nil, err
			}
			defer values.Release()
			return vec.NewList(c.mem, values, bounds, &nulls), nil
		}, nil
	}
}
