package window

import (
	"math"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// quantileFunctions are the aggregates that select values by rank.
var quantileFunctions = map[string]bool{"median": true, "quantile_cont": true, "quantile_disc": true}

// A rankTree finds the rows of a frame by rank. It is a Fenwick tree over a partition's rows in
// value order, and counts the rows that are in the frame.
type rankTree struct {
	rows   []int32 // rows in value order
	count  []int32 // the tree, indexed from 1
	inside int
}

func newRanking(rows []int32) *rankTree {
	return &rankTree{rows: rows, count: make([]int32, len(rows)+1)}
}

// add adds the row with the given rank to the frame, or removes it. Pass 1 to add the row, or -1 to
// remove it.
func (k *rankTree) add(rank int32, by int32) {
	k.inside += int(by)
	for i := int(rank) + 1; i < len(k.count); i += i & -i {
		k.count[i] += by
	}
}

// rowOfRank returns the row with the given 0-based rank within the frame.
func (k *rankTree) rowOfRank(before int) int32 {
	pos := 0
	for step := 1 << 30; step > 0; step >>= 1 {
		if next := pos + step; next < len(k.count) && int(k.count[next]) <= before {
			pos, before = next, before-int(k.count[next])
		}
	}
	return k.rows[pos]
}

// quantilesOfFrames computes median, quantile_cont and quantile_disc.
func (a *windowAggregate) quantilesOfFrames() (arrow.Array, error) {
	check, err := expr.NewAccumulator(a.call, a.w.env.Alloc) // rejects a fraction outside [0, 1]
	if err != nil {
		return nil, err
	}
	check.Release()
	q := 0.5
	if len(a.args) > 1 {
		q = vec.Values[float64](a.args[1])[0]
	}
	lower, upper, part := make([]int32, len(a.from)), make([]int32, len(a.from)), make([]float64, len(a.from))
	err = a.eachRankedFrame(func(frame int, k *rankTree) {
		lower[frame], upper[frame] = -1, -1
		if k.inside == 0 {
			return
		}
		if a.call.Fn == "quantile_disc" {
			lower[frame] = k.rowOfRank(max(1, int(math.Ceil(q*float64(k.inside)))) - 1)
			return
		}
		pos := float64(q * float64(k.inside-1))
		lo := int(math.Floor(pos))
		lower[frame], upper[frame], part[frame] = k.rowOfRank(lo), k.rowOfRank(min(lo+1, k.inside-1)), pos-float64(lo)
	})
	if err != nil {
		return nil, err
	}
	switch {
	case a.call.Fn == "quantile_disc":
		return vec.Take(a.w.env.Alloc, a.args[0], lower)
	case a.call.T.Kind == types.Interval:
		return interpolate(a, lower, upper, part, vec.InterpolateIntervals), nil
	case a.call.T.HasClock():
		return interpolate(a, lower, upper, part, func(lo, hi int64, part float64) int64 {
			return lo + int64(math.Round(float64(hi-lo)*part))
		}), nil
	}
	return interpolate(a, lower, upper, part, func(lo, hi, part float64) float64 {
		switch {
		case part == 0 || lo == hi:
			return lo
		case math.IsInf(lo, 0) || math.IsInf(hi, 0):
			return float64(lo*(1-part)) + float64(hi*part) // avoid computing hi-lo, which could be NaN
		}
		return lo + float64((hi-lo)*part)
	}), nil
}

// interpolate computes, for each frame, a value between the values of two rows.
func interpolate[T vec.FixedWidth](
	a *windowAggregate, lower, upper []int32, part []float64, mix func(lo, hi T, part float64) T,
) arrow.Array {
	values := vec.Values[T](a.args[0])
	b := vec.NewFixedBuilder[T](a.w.env.Alloc, a.call.T.Arrow(), len(lower))
	var none T
	for i := range b.Values {
		if lower[i] < 0 {
			b.Values[i] = none
			b.Set(i)
			continue
		}
		b.Values[i] = mix(values[lower[i]], values[upper[i]], part[i])
	}
	return b.Finish()
}

// eachRankedFrame calls f with the rows of each frame.
func (a *windowAggregate) eachRankedFrame(f func(frame int, k *rankTree)) error {
	compare, null := vec.Comparer(a.args[0], a.args[0]), vec.ValidityOf(a.args[0])
	rank := make([]int32, a.n) // rank of each row within its partition; -1 if NULL or excluded
	var k *rankTree
	from, to := int32(0), int32(0)
	for i := range a.from {
		if i == 0 || a.inPart[i] != a.inPart[i-1] {
			if err := a.checkStopped(0); err != nil {
				return err
			}
			var rows []int32
			first, end := a.parts[a.inPart[i]], a.parts[a.inPart[i]+1]
			for at := first; at < end; at++ {
				if rank[at] = -1; a.isIncluded(int(at)) && null.Valid(int(at)) {
					rows = append(rows, at)
				}
			}
			slices.SortStableFunc(rows, func(x, y int32) int { return compare(int(x), int(y)) })
			for r, at := range rows {
				rank[at] = int32(r)
			}
			k, from, to = newRanking(rows), first, first
		}
		for ; to < a.to[i]; to++ {
			if rank[to] >= 0 {
				k.add(rank[to], 1)
			}
		}
		for ; from < a.from[i]; from++ {
			if from < to && rank[from] >= 0 {
				k.add(rank[from], -1)
			}
		}
		to = max(to, from)
		f(i, k)
	}
	return nil
}
