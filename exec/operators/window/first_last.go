package window

import (
	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/vec"
)

// pickingFunctions are the aggregates that pick a single row and return the value of their first
// argument in that row.
var pickingFunctions = map[string]bool{
	"first": true, "last": true, "any_value": true, "min": true, "max": true, "arg_min": true, "arg_max": true,
}

// pickedValues picks one row from each frame and returns its value.
func (a *windowAggregate) pickedValues() (arrow.Array, error) {
	idx := make([]int32, len(a.from))
	var err error
	switch a.call.Fn {
	case "first":
		a.findNearest(idx, func(at int) bool { return a.isIncluded(at) }, false)
	case "last":
		a.findNearest(idx, func(at int) bool { return a.isIncluded(at) }, true)
	case "any_value":
		null := vec.ValidityOf(a.args[0])
		a.findNearest(idx, func(at int) bool { return a.isIncluded(at) && null.Valid(at) }, false)
	default:
		err = a.findExtremes(idx)
	}
	if err != nil {
		return nil, err
	}
	if a.segments > 1 {
		idx = pickAmongSegments(idx, a.call.Fn == "last")
	}
	return vec.Take(a.w.env.Alloc, a.args[0], idx)
}

// findNearest finds the first or last row of each frame for which the "wanted" predicate returns
// true.
func (a *windowAggregate) findNearest(idx []int32, wanted func(at int) bool, last bool) {
	near := make([]int32, a.n) // for each row, the nearest wanted row in the search direction
	none := int32(a.n)
	if last {
		none = -1
	}
	have := none
	for i := range a.n {
		at := i
		if !last {
			at = a.n - 1 - i
		}
		if wanted(at) {
			have = int32(at)
		}
		near[at] = have
	}
	for i := range idx {
		idx[i] = -1
		switch {
		case a.from[i] == a.to[i]:
		case last:
			if found := near[a.to[i]-1]; found >= a.from[i] {
				idx[i] = found
			}
		default:
			if found := near[a.from[i]]; found < a.to[i] {
				idx[i] = found
			}
		}
	}
}

// findExtremes finds the row with the minimum or maximum key in each frame. Ties go to the first
// row. Frames never move backward, so it keeps a monotonic queue of the rows that can still become
// the extreme.
func (a *windowAggregate) findExtremes(idx []int32) error {
	key := a.args[0]
	if len(a.args) > 1 {
		key = a.args[1]
	}
	sign := 1
	if a.call.Fn == "min" || a.call.Fn == "arg_min" {
		sign = -1
	}
	compare := vec.Comparer(key, key)
	nullKey, nullValue := vec.ValidityOf(key), vec.ValidityOf(a.args[0])
	var queue []int32
	head, next := 0, int32(0)
	for i := range idx {
		if err := a.checkStopped(i); err != nil {
			return err
		}
		for ; next < a.to[i]; next++ {
			at := int(next)
			if !a.isIncluded(at) || nullKey.Null(at) || nullValue.Null(at) {
				continue
			}
			for len(queue) > head && compare(at, int(queue[len(queue)-1]))*sign > 0 {
				queue = queue[:len(queue)-1]
			}
			queue = append(queue, next)
		}
		for head < len(queue) && queue[head] < a.from[i] {
			head++
		}
		idx[i] = -1
		if head < len(queue) && queue[head] < a.to[i] {
			idx[i] = queue[head]
		}
	}
	return nil
}
