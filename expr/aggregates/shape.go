package aggregates

import (
	"math"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// shapeEntries returns the aggregates that describe the shape of a distribution.
func shapeEntries() []*Function {
	entry := func(name, description, result string, of func(s numericState[float64]) (float64, bool)) *Function {
		return numericAggregate[float64]{
			numbers: 5, merge: mergeCentralMoments, result: of,
			ofRow: func(x, _ float64) numericState[float64] { return numericState[float64]{1, x} },
		}.configure(agg(name, description, name+"(x)", result, "FLOAT -> FLOAT"), types.FLOAT)
	}
	return []*Function{
		entry("skewness", "sample skewness; NULL for fewer than three values", "0.0", skewness),
		entry("kurtosis", "sample excess kurtosis; NULL for fewer than four values", "NULL", kurtosis),
		entry("kurtosis_pop", "population excess kurtosis", "-1.5", populationKurtosis),
		agg("mad", "median absolute deviation from the median", "mad(x)", "1.0", "FLOAT -> FLOAT").
			withUnorderedValues(func(c *Call, mem memory.Allocator) (Accumulator, error) {
				return medianDeviations{newValueCollector(c, mem, nil)}, nil
			}),
	}
}

// mergeCentralMoments merges states that hold the count, the mean, and the sums of the second to
// fourth powers of the deviations. It uses Pébay's formulas.
func mergeCentralMoments(s *numericState[float64], o numericState[float64]) {
	a, b := s[0], o[0]
	n := a + b
	d := (o[1] - s[1]) / n
	*s = numericState[float64]{
		n,
		s[1] + b*d,
		s[2] + o[2] + d*d*n*a*b,
		s[3] + o[3] + d*d*d*n*a*b*(a-b) + 3*d*(a*o[2]-b*s[2]),
		s[4] + o[4] + d*d*d*d*n*a*b*(a*a-a*b+b*b) + 6*d*d*(a*a*o[2]+b*b*s[2]) + 4*d*(a*o[3]-b*s[3]),
	}
}

func skewness(s numericState[float64]) (float64, bool) {
	n := s[0]
	return n * math.Sqrt(n-1) / (n - 2) * s[3] / math.Pow(s[2], 1.5), n > 2
}

func populationKurtosis(s numericState[float64]) (float64, bool) {
	return s[0]*s[4]/(s[2]*s[2]) - 3, s[2] != 0
}

func kurtosis(s numericState[float64]) (float64, bool) {
	n := s[0]
	excess, ok := populationKurtosis(s)
	return (n - 1) / ((n - 2) * (n - 3)) * ((n+1)*excess + 6), ok && n > 3
}

// medianDeviations implements mad.
type medianDeviations struct{ *valueCollector }

// Result implements Accumulator.
func (m medianDeviations) Result() (arrow.Array, error) {
	all, err := m.gather(false)
	if err != nil {
		return nil, err
	}
	defer all.release()
	column := all.cols[0]
	compare, valid, values := vec.Comparer(column, column), vec.ValidityOf(column), vec.Values[float64](column)
	return eachGroup(m.mem, m.call.T, m.n, func(g int) (float64, bool) {
		runs := m.runs(all, all.rows(g), compare, valid)
		if len(runs) == 0 {
			return 0, false
		}
		middle := medianOf(runs, func(r valueRun) float64 { return values[r.row] })
		deviation := func(r valueRun) float64 { return math.Abs(values[r.row] - middle) }
		slices.SortFunc(runs, func(a, b valueRun) int { return vec.CompareFloats(deviation(a), deviation(b)) })
		return medianOf(runs, deviation), true
	}), nil
}

// medianOf returns the median of runs that are sorted by the given value.
func medianOf(runs []valueRun, value func(valueRun) float64) float64 {
	last := count(runs) - 1
	low, next := valuesOfRank(runs, last/2)
	return interpolateFloats(value(low), value(next), float64(last%2)/2)
}
