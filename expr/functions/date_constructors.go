package functions

import (
	"errors"
	"fmt"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/vec"
)

// dateConstructors returns more functions that create timestamps and intervals.
func dateConstructors() []*Entry {
	clock := newEntry("clock_timestamp", "current time, which advances while the query runs",
		"clock_timestamp() > TIMESTAMP '2026-01-01'", "true").
		addOverload(" -> TIMESTAMP", func(c *kernelCall) (arrow.Array, error) {
			return vec.FromLiteral(c.mem, arrow.Timestamp(time.Now().UnixMicro()), c.t, c.n)
		})
	clock.Volatile = true
	return []*Entry{
		clock,
		newEntry("make_timestamptz", "like make_timestamp, with an optional time zone as the last argument",
			"make_timestamptz(2026, 7, 1, 14, 0, 0, 'Europe/Berlin')", "2026-07-01 12:00:00").
			addFailingOverload("INT, INT, INT, INT, INT, FLOAT -> TIMESTAMP", makeTimestamp).
			addFailingOverload("INT, INT, INT, INT, INT, FLOAT, STRING -> TIMESTAMP", makeTimestamp).
			setZoneArgument(6).addOverload("INT -> TIMESTAMP", reinterpretMicros),
		newEntry("make_timestamp_ms", "converts milliseconds since the Unix epoch to a timestamp",
			"make_timestamp_ms(1500)", "1970-01-01 00:00:01.5").
			addFailingOverload("INT -> TIMESTAMP", tryUnaryKernel(intIn, stampOut, fromMilliseconds)),
		newEntry("make_interval", "creates an interval from years, months, weeks, days, hours, minutes and seconds; "+
			"omitted arguments are 0", "make_interval(1, 2, 0, 3)", "1 year 2 months 3 days").
			addFailingOverload("INT… -> INTERVAL", intervalOfFields).
			addFailingOverload("INT, INT, INT, INT, INT, INT, FLOAT -> INTERVAL", intervalOfFields).
			addFailingOverload(" -> INTERVAL", intervalOfFields),
		newEntry("date_bin", "date_bin(width, t, origin) rounds t down to a multiple of the width after the origin",
			"date_bin(INTERVAL '15 minutes', TIMESTAMP '2026-01-31 10:20:00', TIMESTAMP '2000-01-01')",
			"2026-01-31 10:15:00").
			addFailingOverload("INTERVAL, TIMESTAMP, TIMESTAMP -> TIMESTAMP",
				tryTernaryKernel(intervalIn, stampIn, stampIn, stampOut, dateBin)),
	}
}

func fromMilliseconds(ms int64) (arrow.Timestamp, error) {
	us, ok := mulInts(ms, 1000)
	return inRange(arrow.Timestamp(us), ok)
}

func dateBin(w arrow.MonthDayNanoInterval, t, origin arrow.Timestamp) (arrow.Timestamp, error) {
	if w.Months != 0 {
		return 0, errors.New("the width of date_bin cannot contain months or years: use time_bucket")
	}
	return bucketFrom(w, t, origin)
}

func intervalOfFields(c *kernelCall) (arrow.Array, error) {
	units := [...]arrow.MonthDayNanoInterval{
		{Months: 12}, {Months: 1}, {Days: 7}, {Days: 1},
		sinceMidnight(usHour), sinceMidnight(usMinute), sinceMidnight(usSecond),
	}
	if len(c.args) > len(units) {
		return nil, fmt.Errorf("make_interval takes at most %d arguments", len(units))
	}
	fields := make([]func(i int) (arrow.MonthDayNanoInterval, error), len(c.args))
	for k, a := range c.args {
		if a.Arr.DataType().ID() == arrow.FLOAT64 {
			x := floatIn(a)
			fields[k] = func(i int) (arrow.MonthDayNanoInterval, error) { return scaleInterval(units[k], x(i)) }
		} else {
			n := intIn(a)
			fields[k] = func(i int) (arrow.MonthDayNanoInterval, error) { return mulInterval(units[k], n(i)) }
		}
	}
	return mapRows(c, intervalOut(c), func(i int) (sum arrow.MonthDayNanoInterval, _ error) {
		for _, field := range fields {
			v, err := field(i)
			if err == nil {
				sum, err = sumIntervals(sum, v)
			}
			if err != nil {
				return sum, err
			}
		}
		return sum, nil
	})
}
