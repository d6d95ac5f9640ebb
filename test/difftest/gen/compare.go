package gen

import (
	"slices"

	"github.com/rainsql/rainsql/test/difftest/val"
)

// CompareBags compares two sets of rows, ignoring order, and returns the first pair that differs.
func (s Shape) CompareBags(a, b [][]any) (x, y []any) {
	if len(a) > 1 {
		a, b = slices.Clone(a), slices.Clone(b)
		// Sort by the inexact columns last, because their final digits may differ.
		var order []int
		for _, inexact := range []bool{false, true} {
			for j, c := range s.Cols {
				if c.Inexact == inexact {
					order = append(order, j)
				}
			}
		}
		by := func(r, other []any) int {
			for _, j := range order {
				if c := val.Order(r[j], other[j]); c != 0 {
					return c
				}
			}
			return 0
		}
		slices.SortFunc(a, by)
		slices.SortFunc(b, by)
	}
	for i := range a {
		if !s.EqualRows(a[i], b[i]) {
			if k := slices.IndexFunc(b[i:min(len(b), i+50)], func(r []any) bool {
				return s.EqualRows(a[i], r)
			}); k > 0 && s.Cols != nil {
				b[i], b[i+k] = b[i+k], b[i]
				continue
			}
			return a[i], b[i]
		}
	}
	return nil, nil
}

// EqualRows reports whether two rows are equal, within the tolerance of their columns.
func (s Shape) EqualRows(a, b []any) bool {
	for j, c := range s.Cols {
		if !val.Equal(a[j], b[j], c.Inexact, c.Loose) {
			return false
		}
	}
	return true
}

// RankedRQL returns the main pipeline with an additional last column, which is equal for rows that
// may appear in either order. It returns "" unless the pipeline ends with a SORT.
func (q *Query) RankedRQL() string {
	steps := q.Main.Steps
	if len(steps) == 0 {
		return ""
	}
	last, ok := steps[len(steps)-1].(*Sort)
	if !ok {
		return ""
	}
	sc := &scope{shape: q.Main.Shapes()[len(steps)-1]}
	return q.Main.rql(nil, "\n") + "\nEXTEND rank() OVER (ORDER BY " + sc.rqlKeys(last.Keys) + ") AS _rank"
}
