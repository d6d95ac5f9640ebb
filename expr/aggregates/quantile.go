package aggregates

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

// quantiles implements quantile_cont and median. T is float64 for FLOAT, and int64 for TIMESTAMP
// and DATETIME.
type quantiles[T int64 | float64] struct {
	*valueCollector
	part float64 // quantile fraction, from 0 to 1
	mix  func(lo, hi T, part float64) T
}

func newQuantiles(c *Call, mem memory.Allocator) (Accumulator, error) {
	part, err := quantileOf(c, 0)
	if err != nil {
		return nil, err
	}
	all := newValueCollector(c, mem, nil)
	switch c.T.Kind {
	case types.Timestamp, types.Datetime:
		return &quantiles[int64]{all, part, interpolateInts}, nil
	case types.Interval:
		return &intervalQuantiles{all, part}, nil
	}
	return &quantiles[float64]{all, part, interpolateFloats}, nil
}

func interpolateInts(lo, hi int64, part float64) int64 {
	return lo + int64(math.Round(float64(hi-lo)*part))
}

func interpolateFloats(lo, hi, part float64) float64 {
	if part == 0 || lo == hi {
		return lo
	}
	if math.IsInf(lo, 0) || math.IsInf(hi, 0) {
		return float64(lo*(1-part)) + float64(hi*part) // avoid hi-lo, because subtracting infinities yields NaN
	}
	return lo + float64((hi-lo)*part)
}

// Result implements Accumulator.
func (q *quantiles[T]) Result() (arrow.Array, error) {
	if len(q.times) > 0 {
		return mixedOfCounts(q.valueCollector, q.part, q.mix)
	}
	ends := make([]int32, q.n+1) // next write position for each group
	for _, g := range q.of.V {
		ends[g+1]++
	}
	for g := range q.n {
		ends[g+1] += ends[g]
	}
	ends = ends[:q.n]
	from := slices.Clone(ends)
	var all vec.ZeroedSlice[T]
	defer all.Release(q.mem)
	all.Resize(q.mem, len(q.of.V))
	of := q.of.V
	for _, chunk := range q.chunks {
		vals, valid := vec.Values[T](chunk[0]), vec.ValidityOf(chunk[0])
		none := valid.None()
		for i, v := range vals {
			if none || valid.Valid(i) {
				g := of[i]
				all.V[ends[g]] = v
				ends[g]++
			}
		}
		of = of[len(vals):]
	}
	return eachGroup(q.mem, q.call.T, q.n, func(g int) (T, bool) { return q.quantile(all.V[from[g]:ends[g]]) }), nil
}

// intervalQuantiles implements quantile_cont and median for INTERVALs, which are ordered by
// duration.
type intervalQuantiles struct {
	*valueCollector
	part float64
}

// Result implements Accumulator.
func (q *intervalQuantiles) Result() (arrow.Array, error) {
	return mixedOfCounts(q.valueCollector, q.part, vec.InterpolateIntervals)
}

// mixedOfCounts computes an interpolated quantile from rows that may each represent several
// occurrences of a value.
func mixedOfCounts[T vec.FixedWidth](
	q *valueCollector, part float64, mix func(lo, hi T, part float64) T,
) (arrow.Array, error) {
	all, err := q.gather(false)
	if err != nil {
		return nil, err
	}
	defer all.release()
	compare, valid, vals := vec.Comparer(all.cols[0], all.cols[0]), vec.ValidityOf(all.cols[0]),
		vec.Values[T](all.cols[0])
	return eachGroup(q.mem, q.call.T, q.n, func(g int) (v T, ok bool) {
		values := q.runs(all, all.rows(g), compare, valid)
		if len(values) == 0 {
			return v, false
		}
		at := float64(part * float64(count(values)-1))
		lo := math.Floor(at)
		low, next := valuesOfRank(values, int64(lo))
		return mix(vals[low.row], vals[next.row], at-lo), true
	}), nil
}

// quantile computes the result for one group and reorders vals in the process. ok is false if vals
// is empty.
func (q *quantiles[T]) quantile(vals []T) (v T, ok bool) {
	if len(vals) == 0 {
		return 0, false
	}
	at := float64(q.part * float64(len(vals)-1))
	lo := int(math.Floor(at))
	low, next := selectNthAndNext(vals, lo)
	return q.mix(low, next, at-float64(lo)), true
}

// selectNthAndNext returns the k-th smallest value and its successor. The largest value is its own
// successor. NaN is greater than all numbers.
func selectNthAndNext[T int64 | float64](vals []T, k int) (v, next T) {
	numbers := 0
	for i, x := range vals {
		if x == x {
			vals[i], vals[numbers] = vals[numbers], x
			numbers++
		}
	}
	if k >= numbers {
		return vals[k], vals[k]
	}
	v = selectNth(vals[:numbers], k)
	switch {
	case k+1 < numbers:
		next = slices.Min(vals[k+1 : numbers])
	case k+1 < len(vals):
		next = vals[k+1]
	default:
		next = v
	}
	return v, next
}

// newRankedValues returns the accumulator for quantile_disc. As in DuckDB, a negative fraction
// counts from the largest value.
func newRankedValues(c *Call, mem memory.Allocator) (Accumulator, error) {
	part, err := quantileOf(c, -1)
	if err != nil {
		return nil, err
	}
	return newValueCollector(c, mem, func(values []valueRun) valueRun {
		n := count(values)
		rank := max(1, int64(math.Ceil(math.Abs(part)*float64(n)))) - 1
		if part < 0 {
			rank = n - 1 - rank
		}
		v, _ := valuesOfRank(values, rank)
		return v
	}), nil
}

// quantileOf returns the fraction argument of a quantile, which must be a constant between the
// given minimum and 1.
func quantileOf(c *Call, least float64) (float64, error) {
	if len(c.Args) < 2 {
		return 0.5, nil // the median
	}
	if c.Second == nil {
		return 0, errors.New("the quantile fraction must be a constant from 0 to 1")
	}
	q, ok := (*c.Second).(float64)
	if !ok || !(q >= least && q <= 1) {
		return 0, fmt.Errorf("the quantile fraction must be from 0 to 1, not %v", *c.Second)
	}
	return q, nil
}
