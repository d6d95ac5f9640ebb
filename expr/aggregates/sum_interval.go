package aggregates

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
)

// intervalSum sums the components of INTERVALs separately in 64-bit fields, because months and days
// do not have a fixed length.
type intervalSum struct{ months, days, micros, count int64 }

const microsPerDay = 24 * 3600 * 1_000_000

func (s *intervalSum) add(o intervalSum) {
	s.months, s.days, s.micros, s.count = s.months+o.months, s.days+o.days, s.micros+o.micros, s.count+o.count
	// Beyond about 73,000 years, carry the microseconds into days to avoid overflow.
	if most := int64(1) << 61; s.micros > most || s.micros < -most {
		s.days, s.micros = s.days+s.micros/microsPerDay, s.micros%microsPerDay
	}
}

// newIntervalSums returns the accumulator for sum, or for avg if the mean flag is set.
func newIntervalSums(c *Call, mem memory.Allocator, mean bool) Accumulator {
	f := &stateAccumulator[intervalSum]{mem: mem}
	f.update = func(s []intervalSum, groups []uint32, args []arrow.Array) error {
		if err := checkStates(args, arrow.INTERVAL_MONTH_DAY_NANO); err != nil {
			return err
		}
		vals, valid := vec.Values[arrow.MonthDayNanoInterval](args[0]), vec.ValidityOf(args[0])
		for i, g := range groups {
			if valid.Valid(i) {
				s[g].add(intervalSum{int64(vals[i].Months), int64(vals[i].Days), vals[i].Nanoseconds / 1000, 1})
			}
		}
		return nil
	}
	f.merge = func(s []intervalSum, groups []uint32, state []arrow.Array) error {
		if err := checkStates(state, arrow.INT64, arrow.INT64, arrow.INT64, arrow.INT64); err != nil {
			return err
		}
		months, days, micros, counts := vec.Values[int64](state[0]), vec.Values[int64](state[1]),
			vec.Values[int64](state[2]), vec.Values[int64](state[3])
		for i, g := range groups {
			s[g].add(intervalSum{months[i], days[i], micros[i], counts[i]})
		}
		return nil
	}
	f.state = func(mem memory.Allocator, s []intervalSum) ([]arrow.Array, error) {
		part := func(of func(intervalSum) int64) arrow.Array {
			return perGroup(mem, types.INT, s, func(g intervalSum) (int64, bool) { return of(g), true })
		}
		return []arrow.Array{
			part(func(g intervalSum) int64 { return g.months }), part(func(g intervalSum) int64 { return g.days }),
			part(func(g intervalSum) int64 { return g.micros }), part(func(g intervalSum) int64 { return g.count }),
		}, nil
	}
	f.result = func(mem memory.Allocator, s []intervalSum) (arrow.Array, error) {
		var over bool
		out := perGroup(mem, c.T, s, func(g intervalSum) (v arrow.MonthDayNanoInterval, ok bool) {
			if g.count == 0 {
				return v, false
			}
			n := int64(1)
			if mean {
				n = g.count
			}
			// Only the remainder of the microseconds is divided in floating point, because
			// converting a large sum to a float would lose precision.
			v, fits := vec.IntervalOf(float64(g.months)/float64(n), float64(g.days)/float64(n),
				float64(g.micros%n)/float64(n))
			if !fits {
				over = true
				return v, false
			}
			whole := g.micros / n
			// The limit is about 142 years, which is roughly half the range of the nanoseconds
			// field.
			if most := int64(1) << 52; whole > most || whole < -most {
				days := int64(v.Days) + whole/microsPerDay
				whole, v.Days = whole%microsPerDay, int32(days)
				over = over || int64(v.Days) != days
			}
			v.Nanoseconds += whole * 1000
			return v, true
		})
		if over {
			out.Release()
			return nil, errkind.OutOfRange.Errorf("%s: the result is out of range for INTERVAL", c.Fn)
		}
		return out, nil
	}
	return f
}
