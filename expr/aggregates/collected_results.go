package aggregates

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/vec"
)

// collectList builds a list of each group's values, including NULLs. The result for an empty group
// is NULL.
func collectList(*Call) (resultFunc, error) {
	return func(c *groupedRows) (arrow.Array, error) {
		vals, err := vec.Take(c.mem, c.cols[0], c.order)
		if err != nil {
			return nil, err
		}
		defer vals.Release()
		nulls := vec.NewNulls(c.mem, c.groups())
		for g := range c.groups() {
			if len(c.rows(g)) == 0 {
				nulls.Set(g)
			}
		}
		return vec.NewList(c.mem, vals, c.bounds, &nulls), nil
	}, nil
}

// collectText concatenates each group's strings. The separator from a row is placed before that
// row's string.
func collectText(agg *Call) (resultFunc, error) {
	return func(c *groupedRows) (arrow.Array, error) {
		texts, comma := vec.Strings(c.cols[0]), []byte(",")
		between := func(int32) []byte { return comma }
		if len(agg.Args) > 1 {
			r := vec.Strings(c.cols[1])
			between = func(i int32) []byte { return r.At(int(i)) }
		}
		each := func(g int, f func(part []byte)) (some bool) {
			for _, i := range c.rows(g) {
				if texts.Null(int(i)) {
					continue
				}
				if some {
					f(between(i))
				}
				some = true
				f(texts.At(int(i)))
			}
			return some
		}
		b := vec.NewViewBuilder(c.mem, agg.T.Arrow(), c.groups())
		for g := range c.groups() {
			n := 0
			if !each(g, func(part []byte) { n += len(part) }) {
				b.AppendNull()
				continue
			}
			if err := vec.RequestText(c.mem, n); err != nil {
				b.Release()
				return nil, err
			}
			b.AppendWith(n, func(dst []byte) {
				each(g, func(part []byte) { dst = dst[copy(dst, part):] })
			})
		}
		return b.Finish(), nil
	}, nil
}

// collectPick returns, for each group, the value of the row selected by the pick callback. The
// result is NULL if the callback returns -1.
func collectPick(pick func(c *groupedRows, rows []int32) int32) func(*Call) (resultFunc, error) {
	return func(*Call) (resultFunc, error) {
		return func(c *groupedRows) (arrow.Array, error) {
			idx := make([]int32, c.groups())
			for g := range idx {
				if idx[g] = -1; len(c.rows(g)) > 0 {
					idx[g] = pick(c, c.rows(g))
				}
			}
			return vec.Take(c.mem, c.cols[0], idx)
		}, nil
	}
}

func pickFirst(_ *groupedRows, rows []int32) int32 { return rows[0] }
func pickLast(_ *groupedRows, rows []int32) int32  { return rows[len(rows)-1] }

func pickFirstValue(c *groupedRows, rows []int32) int32 {
	valid := vec.ValidityOf(c.cols[0])
	for _, r := range rows {
		if valid.Valid(int(r)) {
			return r
		}
	}
	return -1
}

// values returns the non-NULL rows, sorted by value.
func (c *groupedRows) values(rows []int32, compare func(i, j int) int, valid vec.Validity) []int32 {
	rows = slices.DeleteFunc(rows, func(r int32) bool { return valid.Null(int(r)) })
	slices.SortStableFunc(rows, func(a, b int32) int { return compare(int(a), int(b)) })
	return rows
}

// pickMode picks the most frequent value. Ties go to the value that appears first.
func pickMode(c *groupedRows, rows []int32) int32 {
	compare, valid := vec.Comparer(c.cols[0], c.cols[0]), vec.ValidityOf(c.cols[0])
	var positions []int // indexes into the rows slice
	for i, row := range rows {
		if valid.Valid(int(row)) {
			positions = append(positions, i)
		}
	}
	byValue := func(a, b int) int { return compare(int(rows[a]), int(rows[b])) }
	slices.SortStableFunc(positions, byValue)
	best, most := -1, 0
	for len(positions) > 0 {
		first, n := positions[0], 1
		for n < len(positions) && byValue(first, positions[n]) == 0 {
			n++
		}
		if n > most || n == most && first < best {
			best, most = first, n
		}
		positions = positions[n:]
	}
	if best < 0 {
		return -1
	}
	return rows[best]
}

// pickArg picks the first row with the largest (sign 1) or smallest (sign -1) second argument.
func pickArg(sign int) func(c *groupedRows, rows []int32) int32 {
	return func(c *groupedRows, rows []int32) int32 {
		compare, value, key := vec.Comparer(c.cols[1], c.cols[1]), vec.ValidityOf(c.cols[0]), vec.ValidityOf(c.cols[1])
		best := int32(-1)
		for _, row := range rows {
			if value.Valid(int(row)) && key.Valid(int(row)) && (best < 0 || sign*compare(int(row), int(best)) > 0) {
				best = row
			}
		}
		return best
	}
}
