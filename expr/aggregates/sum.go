package aggregates

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
)

// sumStates returns the state types of a sum. An exact sum is a 128-bit DECIMAL with the scale of
// the input, and a FLOAT sum is a value and a compensation term. In both cases NULL means that
// there were no values. An INTERVAL sum has its three components and a count.
func sumStates(c *Call) []types.Type {
	switch t := c.Args[0]; t.Kind {
	case types.Float64:
		return []types.Type{types.FLOAT, types.FLOAT}
	case types.Interval:
		return []types.Type{types.INT, types.INT, types.INT, types.INT}
	default:
		return []types.Type{types.DecimalOf(types.MaxPrecision, t.Scale)}
	}
}

func newSum(c *Call, mem memory.Allocator) (Accumulator, error) {
	switch c.Args[0].Kind {
	case types.Float64:
		return newFloatSums(mem, false, func(s *floatSums) arrow.Array {
			return eachGroup(mem, c.T, s.groups, func(g int) (float64, bool) { return s.sums.V[g].value(), s.has(g) })
		}), nil
	case types.Interval:
		return newIntervalSums(c, mem, false), nil
	case types.Decimal:
		return newExactSums(c, mem, false, func(s *exactSums) (arrow.Array, error) {
			if !s.isDecimal() {
				return nil,
					errkind.OutOfRange.Errorf("sum: the result is out of range for %s: cast the values to FLOAT", c.T)
			}
			return s.decimals(c.T), nil
		}), nil
	}
	return newExactSums(c, mem, false, func(s *exactSums) (arrow.Array, error) {
		for g, high := range s.high.V {
			if high != 0 {
				return nil, errkind.OutOfRange.Errorf("sum: %s is out of range for INT (64 bits): "+
					"cast the values to DECIMAL or FLOAT", s.num(g).BigInt())
			}
		}
		b := vec.NewUnclearedBuilder[int64](mem, c.T.Arrow(), s.groups)
		copy(b.Values, s.low.V)
		s.markEmptyGroups(&b.Nulls)
		return b.Finish(), nil
	}), nil
}

func newAvg(c *Call, mem memory.Allocator) (Accumulator, error) {
	if c.Args[0].Kind == types.Interval {
		return newIntervalSums(c, mem, true), nil
	}
	if c.Args[0].Kind == types.Float64 {
		return newFloatSums(mem, true, func(s *floatSums) arrow.Array {
			return eachGroup(mem, c.T, s.groups, func(g int) (float64, bool) {
				return s.sums.V[g].value() / float64(s.counts.V[g]), s.has(g)
			})
		}), nil
	}
	scale := c.Args[0].Scale
	return newExactSums(c, mem, true, func(s *exactSums) (arrow.Array, error) {
		if s.over {
			return nil, errSum
		}
		return eachGroup(mem, c.T, s.groups, func(g int) (float64, bool) {
			if !s.has(g) {
				return 0, false
			}
			return vec.DecimalQuotient(s.num(g), scale, decimal128.FromI64(s.counts.V[g]), 0), true
		}), nil
	}), nil
}
