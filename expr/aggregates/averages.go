package aggregates

import (
	"math/big"

	"github.com/rainsql/rainsql/expr/types"
)

// averageEntries returns the variants of count, sum and avg.
func averageEntries() []*Function {
	floatAverageStates := func(c *Call) []types.Type { return append(sumStates(c), types.INT) }
	return []*Function{
		agg("count_star", "number of rows; the same as count(*)", "count_star()", "3", " -> INT").
			withGroupState(stateOf(types.INT), newCount),
		agg("fsum", "sum of the values as FLOAT, with compensated (Kahan) summation", "fsum(x)", "6.0",
			"FLOAT -> FLOAT").withAliases("kahan_sum", "sumkahan").withGroupState(sumStates, newSum),
		agg("favg", "average of the values as FLOAT, with compensated (Kahan) summation", "favg(x)", "2.0",
			"FLOAT -> FLOAT").withGroupState(floatAverageStates, newAvg),
		numericAggregate[float64]{
			numbers: 3, merge: addNumbers[float64],
			ofRow: func(x, weight float64) numericState[float64] {
				return numericState[float64]{1, x * weight, weight}
			},
			result: func(s numericState[float64]) (float64, bool) { return s[1] / s[2], true },
		}.configure(agg("weighted_avg", "average of the first argument, weighted by the second",
			"weighted_avg(x, x - 1)", "2.6666666666666665", "FLOAT, FLOAT -> FLOAT").withAliases("wavg"), types.FLOAT),
		numericAggregate[int64]{
			numbers: 3, merge: addNumbers[int64], result: averageOfParts,
			ofRow: func(t, _ int64) numericState[int64] {
				return numericState[int64]{1, t >> lowBits, t & (1<<lowBits - 1)}
			},
		}.configure(agg("avg_timestamp", "average of timestamps; also written avg(t)",
			"avg_timestamp(DATE '2026-01-01' + x)", "2026-01-03 00:00:00", "TIMESTAMP -> TIMESTAMP"), types.INT),
	}
}

// lowBits is where timestamps are split into two parts that are summed separately. Neither sum
// overflows for 2^36 timestamps within a thousand years of 1970.
const lowBits = 27

func averageOfParts(s numericState[int64]) (int64, bool) {
	sum := new(big.Int).Lsh(big.NewInt(s[1]), lowBits)
	sum.Add(sum, big.NewInt(s[2]+s[0]/2))
	return sum.Div(sum, big.NewInt(s[0])).Int64(), true
}
