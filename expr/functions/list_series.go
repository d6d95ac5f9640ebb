package functions

import (
	"errors"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/vec"
)

// seriesFunctions returns the functions that generate lists of integers and timestamps.
func seriesFunctions() []*Entry {
	series := func(name, description, example, result string, last bool) *Entry {
		return newEntry(name, description, example, result).
			addFailingOverload("INT -> LIST<INT>", intSeries(last)).addFailingOverload("INT, INT -> LIST<INT>",
			intSeries(last)).addFailingOverload("INT, INT, INT -> LIST<INT>", intSeries(last)).
			addFailingOverload("TIMESTAMP, TIMESTAMP, INTERVAL -> LIST<TIMESTAMP>", stampSeries(last))
	}
	return []*Entry{
		series("range", "list of integers or timestamps from start (default 0) up to but not including stop, "+
			"in increments of step (default 1); the arguments are (stop), (start, stop) or (start, stop, step)",
			"range(2, 5)", "[2,3,4]", false),
		series("generate_series", "like range, but includes the stop value", "generate_series(2, 5)",
			"[2,3,4,5]", true),
	}
}

// intSeries builds the integer kernel for the SQL function range, or for generate_series if the
// "last" flag is set.
func intSeries(last bool) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		from, to, step := func(int) int64 { return 0 }, intIn(c.args[0]), func(int) int64 { return 1 }
		if len(c.args) > 1 {
			from, to = intIn(c.args[0]), intIn(c.args[1])
		}
		if len(c.args) > 2 {
			step = intIn(c.args[2])
		}
		var values []int64
		return seriesLists(c, &values, func(i int) error {
			a, b, by := from(i), to(i), step(i)
			n, err := seriesLength(a, b, by, last)
			if err != nil {
				return err
			}
			if values, err = growSlice(c, values, int(n)); err != nil {
				return err
			}
			for k := range n {
				values = append(values, a+k*by)
			}
			return nil
		})
	}
}

// seriesLength returns the number of values in the series from a to b with the given step.
func seriesLength(a, b, by int64, last bool) (int64, error) {
	if by == 0 || by > 0 && a > b || by < 0 && a < b || a == b && !last {
		return 0, nil
	}
	span, step := uint64(b)-uint64(a), uint64(by)
	if by < 0 {
		span, step = -span, -step
	}
	if !last {
		span--
	}
	if span/step >= maxElements {
		return 0, checkLength(maxElements + 1)
	}
	return int64(span/step) + 1, nil
}

// stampSeries builds the timestamp kernel for the SQL functions range and generate_series. As in
// DuckDB, each value is computed from the previous one, so a monthly series that starts on January
// 31 stays on the 28th from February onward.
func stampSeries(last bool) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		from, to, step := stampIn(c.args[0]), stampIn(c.args[1]), intervalIn(c.args[2])
		z := text.ZoneOf(c.zoneOfTimestamps())
		var values []int64
		return seriesLists(c, &values, func(i int) error {
			t, end, by := from(i), to(i), step(i)
			up := by.Months >= 0 && by.Days >= 0 && by.Nanoseconds >= 0
			down := by.Months <= 0 && by.Days <= 0 && by.Nanoseconds <= 0
			switch {
			case up && down:
				return nil
			case !up && !down:
				return errors.New("the step of a series cannot mix positive and negative interval components")
			}
			ok := true
			for n := int64(0); ok && (up && t <= end || down && t >= end); n++ {
				if t == end && !last {
					break
				}
				if err := checkLength(n + 1); err != nil {
					return err
				}
				if n%elementsPerRequest == 0 {
					if c.env.IsStopped() {
						return ErrStopped
					}
					var err error
					if values, err = growSlice(c, values, elementsPerRequest); err != nil {
						return err
					}
				}
				values = append(values, int64(t))
				t, ok = nextInSeries(z, t, by)
			}
			return nil
		})
	}
}

// nextInSeries adds step to t. It reports false on overflow or if step is less than a microsecond.
func nextInSeries(z *text.Zone, t arrow.Timestamp, step arrow.MonthDayNanoInterval) (arrow.Timestamp, bool) {
	next, err := addIn(z, t, step)
	return next, err == nil && next != t
}

// seriesLists builds a list column from the values that f appends for each row.
func seriesLists(c *kernelCall, values *[]int64, f func(i int) error) (arrow.Array, error) {
	nulls, offs, null := vec.NewNulls(c.mem, c.n), make([]int32, 1, c.n+1), c.anyNull()
	defer nulls.Release()
	for i := range c.n {
		if c.env.IsStopped() {
			return nil, ErrStopped
		}
		if null != nil && null(i) {
			nulls.Set(i)
		} else if err := f(i); err != nil {
			return nil, &RowError{Row: i, Err: err}
		}
		if len(*values) > MaxBatchElements {
			return nil, &RowError{
				Row: i,
				Err: errors.New("the lists in these rows have too many elements in total: " +
					"use shorter lists or read fewer rows"),
			}
		}
		offs = append(offs, int32(len(*values)))
	}
	if err := c.requestMemory(8 * len(*values)); err != nil {
		return nil, err
	}
	b := vec.NewFixedBuilder[int64](c.mem, c.t.Elem.Arrow(), len(*values))
	copy(b.Values, *values)
	elems := b.Finish()
	defer elems.Release()
	return vec.NewList(c.mem, elems, offs, &nulls), nil
}
