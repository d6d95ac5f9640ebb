package functions

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/vec"
)

// reinterpretMicros converts between a TIMESTAMP and an INT count of microseconds without copying,
// because both have the same memory layout.
func reinterpretMicros(c *kernelCall) (arrow.Array, error) {
	d := c.args[0].Arr.Data()
	same := array.NewData(c.t.Arrow(), d.Len(), d.Buffers(), nil, d.NullN(), d.Offset())
	defer same.Release()
	return array.MakeFromData(same), nil
}

// datePartDescriptions describes the date part functions whose names are not self-explanatory.
var datePartDescriptions = [...]string{
	partWeek:         "ISO 8601 week number, from 1 to 53",
	partDayOfWeek:    "day of the week, from 0 (Sunday) to 6 (Saturday)",
	partISODayOfWeek: "ISO 8601 day of the week, from 1 (Monday) to 7 (Sunday)",
	partDayOfYear:    "day of the year, from 1 to 366",
	partISOYear:      "ISO 8601 week-numbering year",
	partYearWeek:     "ISO 8601 year and week number, as YYYYWW",
	partMillisecond:  "milliseconds within the minute, including whole seconds",
	partMicrosecond:  "microseconds within the minute, including whole seconds",
	partEra:          "1 for the Common Era (AD), 0 for earlier dates (BC)",
}

func dateFunctions() []*Entry {
	parts := newEntry("date_part",
		"extracts a field, such as year, from a date, timestamp or interval; also written extract(year FROM d); "+
			"epoch and julian are returned as FLOAT", "date_part('year', DATE '2026-01-31')", "2026").
		alias("extract", "datepart").
		addFailingOverload("STRING, TIMESTAMP -> INT", withJulian(partKernel(stampIn, inZone(partsOf), epochOf))).
		setResultType(partType).setArgumentCheck(checkPart).
		addFailingOverload("STRING, INTERVAL -> INT",
			partKernel(intervalIn, tryBinaryKernel(textIn, intervalIn, intOut, intervalPart), intervalSeconds)).
		setResultType(partType).setArgumentCheck(checkIntervalPart).
		addFailingOverload("STRING, TIME -> INT",
			partKernel(timeIn, tryBinaryKernel(textIn, timeIn, intOut, timePart), timeSeconds)).
		setResultType(partType).setArgumentCheck(checkTimePart)
	trunc := newEntry("date_trunc",
		"truncates a date, timestamp or interval to a unit such as year, month, week, day or hour, in the "+
			"session's time zone or the one in the third argument",
		"date_trunc('month', DATE '2026-01-31')", "2026-01-01").alias("datetrunc").
		addFailingOverload("STRING, DATE -> DATE",
			tryBinaryKernel(textIn, dateIn, dateOut, func(name string, d arrow.Date32) (arrow.Date32, error) {
				p, err := parseUnit(name)
				if err != nil {
					return 0, err
				}
				start, err := p.truncate(dateToTimestamp(d))
				return timestampToDate(start), err
			})).setArgumentCheck(checkUnit).
		addFailingOverload("STRING, TIMESTAMP -> TIMESTAMP", inZone(truncateTimestamps)).setArgumentCheck(checkUnit).
		addFailingOverload("STRING, INTERVAL -> INTERVAL",
			tryBinaryKernel(textIn, intervalIn, intervalOut, truncateInterval)).setArgumentCheck(checkUnit).
		addFailingOverload("STRING, TIMESTAMP, STRING -> TIMESTAMP", truncateInNamedZone).setZoneArgument(2)
	out := []*Entry{
		parts, trunc,
		newEntry("date_diff", "number of unit boundaries between two timestamps; weeks are counted as periods of "+
			"seven days", "date_diff('month', DATE '2026-01-31', DATE '2026-03-01')", "2").alias("datediff").
			addFailingOverload("STRING, TIMESTAMP, TIMESTAMP -> INT",
				inZone(dateDifferenceKernel(func(p datePart, a, b arrow.Timestamp) (int64, error) {
					if _, fits := subInts(int64(b), int64(a)); p == partMicrosecond && !fits {
						return 0, errDateRange
					}
					return p.boundaries(a, b), nil
				}))).setArgumentCheck(checkUnit).
			addFailingOverload("STRING, TIME, TIME -> INT", timeDifference(false)).setArgumentCheck(checkTimePart),
		newEntry("date_sub", "number of complete units between two timestamps",
			"date_sub('month', DATE '2026-01-31', DATE '2026-03-01')", "1").alias("datesub").
			addFailingOverload("STRING, TIMESTAMP, TIMESTAMP -> INT", inZone(dateDifferenceKernel(wholeUnits))).
			setArgumentCheck(checkUnit).
			addFailingOverload("STRING, TIME, TIME -> INT", timeDifference(true)).setArgumentCheck(checkTimePart),
		newEntry("date_add", "adds an interval to a date or timestamp",
			"date_add(DATE '2026-01-31', INTERVAL '1 month')", "2026-02-28 00:00:00").
			addFailingOverload("TIMESTAMP, INTERVAL -> TIMESTAMP", inZone(addToTimestamps)),
		newEntry("make_date", "creates a date from a year, month and day, or from days since 1970-01-01",
			"make_date(2026, 1, 31)", "2026-01-31").
			addFailingOverload("INT, INT, INT -> DATE", tryTernaryKernel(intIn, intIn, intIn, dateOut, makeDate)).
			addFailingOverload("INT -> DATE",
				tryUnaryKernel(intIn, dateOut, func(days int64) (arrow.Date32, error) { return addDays(0, days) })),
		newEntry("make_timestamp", "creates a timestamp from a year, month, day, hour, minute and second, or from "+
			"microseconds since the Unix epoch", "make_timestamp(2026, 1, 31, 10, 0, 0.5)", "2026-01-31 10:00:00.5").
			addFailingOverload("INT, INT, INT, INT, INT, FLOAT -> TIMESTAMP", makeTimestamp).
			addOverload("INT -> TIMESTAMP", reinterpretMicros),
		newEntry("to_timestamp", "converts seconds since the Unix epoch (1970-01-01 UTC) to a timestamp, or parses a "+
			"string with a to_char template",
			"to_timestamp(1.5)", "1970-01-01 00:00:01.5").
			addFailingOverload("FLOAT -> TIMESTAMP", tryUnaryKernel(floatIn, stampOut, fromSeconds)).
			addFailingOverload("STRING, STRING -> TIMESTAMP", parseWithTemplate).setArgumentCheck(checkDateTemplate),
		newEntry("epoch_ms", "milliseconds since the Unix epoch; given an INT, converts milliseconds to a timestamp",
			"epoch_ms(TIMESTAMP '1970-01-01 00:00:01')", "1000").
			addOverload("TIMESTAMP -> INT",
				unaryKernel(stampIn, intOut, func(t arrow.Timestamp) int64 { return divideRounded(int64(t), 1000) })).
			addOverload("INTERVAL -> INT",
				unaryKernel(intervalIn, intOut, func(v arrow.MonthDayNanoInterval) int64 {
					return intervalMicros(v) / 1000
				})).
			addFailingOverload("INT -> TIMESTAMP", tryUnaryKernel(intIn, stampOut, fromMilliseconds)),
		newEntry("epoch_us", "microseconds since the Unix epoch",
			"epoch_us(TIMESTAMP '1970-01-01 00:00:01')", "1000000").
			addOverload("TIMESTAMP -> INT", reinterpretMicros).
			addOverload("INTERVAL -> INT", unaryKernel(intervalIn, intOut, intervalMicros)),
		newEntry("epoch", "seconds since the Unix epoch (Unix time), including the fraction",
			"epoch(TIMESTAMP '1970-01-01 00:00:01.5')", "1.5").
			addOverload("TIMESTAMP -> FLOAT", tryUnaryKernel(stampIn, floatOut, nullIfInfinite(epochOf))).
			addOverload("INTERVAL -> FLOAT", unaryKernel(intervalIn, floatOut, intervalSeconds)).
			addOverload("TIME -> FLOAT", unaryKernel(timeIn, floatOut, timeSeconds)),
		newEntry("date", "date part of a timestamp", "date(TIMESTAMP '2026-01-31 10:20:00')", "2026-01-31").
			addOverload("TIMESTAMP -> DATE", unaryKernel(wallIn, dateOut, timestampToDate)),
		newEntry("last_day", "last day of the month", "last_day(DATE '2024-02-10')", "2024-02-29").
			addOverload("TIMESTAMP -> DATE", unaryKernel(wallIn, dateOut, func(t arrow.Timestamp) arrow.Date32 {
				y, m, _ := timeOf(t).Date()
				return arrow.Date32(floorDiv(time.Date(y, m, daysIn(y, m), 0, 0, 0, 0, time.UTC).Unix(), 86400))
			})),
		newEntry("dayname", "English name of the day of the week", "dayname(DATE '2026-01-31')", "Saturday").
			addOverload("TIMESTAMP -> STRING",
				tryUnaryKernel(wallIn, textOut,
					nullIfInfinite(func(t arrow.Timestamp) string { return timeOf(t).Weekday().String() }))),
		newEntry("monthname", "English name of the month", "monthname(DATE '2026-01-31')", "January").
			addOverload("TIMESTAMP -> STRING",
				tryUnaryKernel(wallIn, textOut,
					nullIfInfinite(func(t arrow.Timestamp) string { return timeOf(t).Month().String() }))),
		newEntry("time_bucket", "rounds a timestamp down to the start of a bucket of the given width; "+
			"buckets are aligned to 2000-01-03 (2000-01-01 for months) unless the third argument specifies an offset, "+
			"an origin or a time zone", "time_bucket(INTERVAL '15 minutes', TIMESTAMP '2026-01-31 10:20:00')",
			"2026-01-31 10:15:00").
			addFailingOverload("INTERVAL, TIMESTAMP -> TIMESTAMP", inZone(func(z *text.Zone) kernel {
				return withFixedBuckets(z, tryBinaryKernel(intervalIn, stampIn, stampOut,
					func(w arrow.MonthDayNanoInterval, t arrow.Timestamp) (arrow.Timestamp, error) {
						return bucketIn(z, w, t, func(t arrow.Timestamp) (arrow.Timestamp, error) {
							return timeBucket(w, t)
						})
					}))
			})).
			addFailingOverload("INTERVAL, DATE -> DATE",
				tryBinaryKernel(intervalIn, dateIn, dateOut,
					func(w arrow.MonthDayNanoInterval, d arrow.Date32) (arrow.Date32, error) {
						t, err := timeBucket(w, dateToTimestamp(d))
						return timestampToDate(t), err
					})).
			addFailingOverload("INTERVAL, TIMESTAMP, INTERVAL -> TIMESTAMP", inZone(func(z *text.Zone) kernel {
				return tryTernaryKernel(intervalIn, stampIn, intervalIn, stampOut,
					func(w arrow.MonthDayNanoInterval, t arrow.Timestamp,
						step arrow.MonthDayNanoInterval) (arrow.Timestamp, error) {
						return bucketIn(z, w, t, func(t arrow.Timestamp) (arrow.Timestamp, error) {
							return bucketMoved(w, t, step)
						})
					})
			})).
			addFailingOverload("INTERVAL, TIMESTAMP, TIMESTAMP -> TIMESTAMP", inZone(func(z *text.Zone) kernel {
				return tryTernaryKernel(intervalIn, stampIn, stampIn, stampOut,
					func(w arrow.MonthDayNanoInterval, t, from arrow.Timestamp) (arrow.Timestamp, error) {
						return bucketIn(z, w, t, func(t arrow.Timestamp) (arrow.Timestamp, error) {
							if w.Nanoseconds == 0 {
								from = wallOf(z, from)
							}
							return bucketFrom(w, t, from)
						})
					})
			})).
			addFailingOverload("INTERVAL, TIMESTAMP, STRING -> TIMESTAMP", bucketInNamedZone).setZoneArgument(2),
		nowEntry("now", "current timestamp: the time at which the query started or, in a stream, "+
			"the time at which the current epoch started", "now() = now()", "TIMESTAMP", nowStamp).
			alias("current_timestamp", "get_current_timestamp").
			laterAlias("transaction_timestamp", "statement_timestamp"),
		nowEntry("proc_time", "processing time: in a stream, the time at which the row was read; otherwise the "+
			"same as now()", "proc_time() = now()", "TIMESTAMP", nowStamp),
		nowEntry("current_date", "current date, taken from now()", "current_date() = current_date()", "DATE", nowDate).
			alias("today"),
	}
	for _, p := range []struct {
		name  string
		alias []string
		part  datePart
		shown string
	}{
		{"year", nil, partYear, "2026"}, {"month", nil, partMonth, "1"}, {"quarter", nil, partQuarter, "1"},
		{"week", []string{"weekofyear"}, partWeek, "5"}, {"day", []string{"dayofmonth"}, partDay, "31"},
		{"dayofweek", []string{"weekday"}, partDayOfWeek, "6"}, {"isodow", nil, partISODayOfWeek, "6"},
		{"dayofyear", nil, partDayOfYear, "31"},
		{"isoyear", nil, partISOYear, "2026"}, {"yearweek", nil, partYearWeek, "202605"},
		{"hour", nil, partHour, "10"}, {"minute", nil, partMinute, "20"}, {"second", nil, partSecond, "30"},
		{"millisecond", nil, partMillisecond, "30500"}, {"microsecond", nil, partMicrosecond, "30500000"},
		{"decade", nil, partDecade, "202"}, {"century", nil, partCentury, "21"},
		{"millennium", nil, partMillennium, "3"}, {"era", nil, partEra, "1"},
	} {
		description := cmp.Or(datePartDescriptions[p.part], "extracts the "+p.name+" from a date or timestamp")
		e := newEntry(p.name, description, p.name+"(TIMESTAMP '2026-01-31 10:20:30.5')", p.shown).alias(p.alias...).
			addOverload("TIMESTAMP -> INT", tryUnaryKernel(wallIn, intOut, nullIfInfinite(p.part.extract)))
		e.UsesTimeZone = true
		if p.part.inIntervals() {
			e.addOverload("INTERVAL -> INT", unaryKernel(intervalIn, intOut, p.part.ofInterval))
		}
		if p.part.inTimes() {
			e.addOverload("TIME -> INT",
				unaryKernel(timeIn, intOut, func(us int64) int64 { return p.part.ofInterval(sinceMidnight(us)) }))
		}
		out = append(out, e)
	}
	return out
}

// checkPart validates a constant date part name at planning time.
func checkPart(args []Arg) (int, error) {
	if name, ok := constantText(args[0]); ok {
		_, err := parsePart(name)
		return 0, err
	}
	return 0, nil
}

// parseUnit parses the name of a date part that is a unit of time.
func parseUnit(name string) (datePart, error) {
	p, err := parsePart(name)
	if err == nil && (p == partEra || p >= partTimezone) {
		err = fmt.Errorf("'%s' is not a unit of time: use a unit such as year, quarter, month, week, day, hour, "+
			"minute or second", name)
	}
	return p, err
}

// checkUnit validates a constant unit name at planning time.
func checkUnit(args []Arg) (int, error) {
	if name, ok := constantText(args[0]); ok {
		_, err := parseUnit(name)
		return 0, err
	}
	return 0, nil
}

func intervalPart(name string, v arrow.MonthDayNanoInterval) (int64, error) {
	p, err := parsePart(name)
	if err == nil && !p.inIntervals() {
		err = errIntervalPart
	}
	return p.ofInterval(v), err
}

var errIntervalPart = errors.New("this date part is not supported for INTERVAL: use a part such as year, month, day, " +
	"hour, minute, second or epoch")

// inIntervals reports whether p can be extracted from an INTERVAL.
func (p datePart) inIntervals() bool {
	switch p {
	case partWeek, partDayOfWeek, partISODayOfWeek, partDayOfYear, partISOYear, partYearWeek, partEra, partTimezone,
		partTimezoneHour, partTimezoneMinute, partJulian:
		return false
	}
	return true
}

func checkIntervalPart(args []Arg) (int, error) {
	if name, ok := constantText(args[0]); ok {
		if p, err := parsePart(name); err != nil || !p.inIntervals() {
			return 0, cmp.Or(err, errIntervalPart)
		}
	}
	return 0, nil
}

// ofInterval extracts p from v. See inIntervals for the supported parts.
func (p datePart) ofInterval(v arrow.MonthDayNanoInterval) int64 {
	us := v.Nanoseconds / 1000
	months := int64(v.Months)
	switch p {
	case partMicrosecond:
		return us % usMinute
	case partMillisecond:
		return us % usMinute / 1000
	case partSecond:
		return us % usMinute / usSecond
	case partMinute:
		return us % usHour / usMinute
	case partHour:
		return us / usHour
	case partDay:
		return int64(v.Days)
	case partMonth:
		return months % 12
	case partQuarter:
		return months%12/3 + 1
	case partDecade:
		return months / 120
	case partCentury:
		return months / 1200
	case partMillennium:
		return months / 12000
	case partEpoch:
		return (months*30+int64(v.Days))*86400 + us/usSecond
	}
	return months / 12
}

// wholeUnits counts the complete units from a to b. For example, January 31 to February 1 is 0
// months.
func wholeUnits(p datePart, a, b arrow.Timestamp) (int64, error) {
	if a > b { // swapping the arguments negates the result
		n, err := wholeUnits(p, b, a)
		return -n, err
	}
	if unit := p.fixed(); unit > 0 {
		d, ok := subInts(int64(b), int64(a))
		if !ok {
			return 0, errDateRange
		}
		return d / unit, nil
	}
	if p == partWeek || p == partYearWeek {
		d, ok := subInts(int64(b), int64(a))
		if !ok {
			return 0, errDateRange
		}
		return d / (7 * usDay), nil
	}
	n := partMonth.boundaries(a, b)
	moved, err := addInterval(a, arrow.MonthDayNanoInterval{Months: int32(n)})
	if err != nil {
		return 0, err
	}
	if moved > b {
		n--
	}
	return n / max(1, p.months()), nil
}

func makeDate(y, m, d int64) (arrow.Date32, error) {
	if y < -5_000_000 || y > 5_000_000 || m < 1 || m > 12 || d < 1 || d > int64(daysIn(int(y), time.Month(m))) {
		return 0, fmt.Errorf("invalid date: year %d, month %d, day %d", y, m, d)
	}
	return arrow.Date32(floorDiv(time.Date(int(y), time.Month(m), int(d), 0, 0, 0, 0, time.UTC).Unix(), 86400)), nil
}

func makeTimestamp(c *kernelCall) (arrow.Array, error) {
	var x [5]func(int) int64
	for k := range x {
		x[k] = intIn(c.args[k])
	}
	sec := floatIn(c.args[5])
	z, zones := text.ZoneOf(c.zone), c.optionalText(6)
	return mapRows(c, stampOut(c), func(i int) (arrow.Timestamp, error) {
		if len(c.args) > 6 {
			if err := c.memo.zone.load(zones(i)); err != nil {
				return 0, err
			}
			z = &c.memo.zone.Zone
		}
		d, err := makeDate(x[0](i), x[1](i), x[2](i))
		if err != nil {
			return 0, err
		}
		h, m, s := x[3](i), x[4](i), sec(i)
		if h < 0 || h > 23 || m < 0 || m > 59 || !(s >= 0 && s < 60) {
			return 0, fmt.Errorf("invalid time: hour %d, minute %d, second %v", h, m, s)
		}
		return inRange(z.Moment(dateToTimestamp(d) + arrow.Timestamp(h*usHour+m*usMinute) +
			arrow.Timestamp(math.Round(s*usSecond))))
	})
}

func fromSeconds(s float64) (arrow.Timestamp, error) {
	us := math.Round(s * usSecond)
	if !(us > -1<<63 && us < 1<<63) {
		return 0, errDateRange
	}
	return arrow.Timestamp(us), nil
}

// The default origins of time_bucket are 2000-01-03 and 2000-01-01.
const firstMonday, newYear = 10959 * usDay, 10957 * usDay

func timeBucket(w arrow.MonthDayNanoInterval, t arrow.Timestamp) (arrow.Timestamp, error) {
	if w.Months != 0 {
		return bucketFrom(w, t, newYear)
	}
	return bucketFrom(w, t, firstMonday)
}

// bucketMoved is like timeBucket but shifts all bucket boundaries by the given step.
func bucketMoved(
	w arrow.MonthDayNanoInterval, t arrow.Timestamp, step arrow.MonthDayNanoInterval,
) (arrow.Timestamp, error) {
	back, err := subInterval(t, step)
	if err != nil {
		return 0, err
	}
	start, err := timeBucket(w, back)
	if err != nil {
		return 0, err
	}
	return addInterval(start, step)
}

// bucketFrom is like timeBucket but aligns the buckets to the given origin, or to the start of the
// origin's month if the width is in months.
func bucketFrom(w arrow.MonthDayNanoInterval, t, origin arrow.Timestamp) (arrow.Timestamp, error) {
	if w.Months != 0 {
		if w.Days != 0 || w.Nanoseconds != 0 || w.Months < 0 {
			return 0, fmt.Errorf("the bucket width must be positive and cannot mix months with days or smaller units")
		}
		month := func(t arrow.Timestamp) int64 {
			y, m, _ := timeOf(t).Date()
			return int64(y)*12 + int64(m) - 1
		}
		first := month(origin)
		start := first + floorDiv(month(t)-first, int64(w.Months))*int64(w.Months)
		day := time.Date(int(floorDiv(start, 12)), time.Month(start-floorDiv(start, 12)*12+1), 1, 0, 0, 0, 0, time.UTC)
		return midnight(day)
	}
	days, ok := mulInts(int64(w.Days), usDay)
	width, fits := addInts(days, w.Nanoseconds/1000)
	if !ok || !fits || width <= 0 {
		return 0, fmt.Errorf("the bucket width must be positive")
	}
	us, ok := bucket(width, int64(t), int64(origin))
	if !ok {
		return 0, errDateRange
	}
	return arrow.Timestamp(us), nil
}

func nowEntry(name, description, example, t string, run kernel) *Entry {
	e := newEntry(name, description, example, "true").addOverload(" -> "+t, run)
	e.Stable = true
	return e
}

func nowStamp(c *kernelCall) (arrow.Array, error) {
	b := vec.NewFixedBuilder[int64](c.mem, c.t.Arrow(), c.n)
	for i := range b.Values {
		b.Values[i] = c.env.Now.UnixMicro()
	}
	return b.Finish(), nil
}

func nowDate(c *kernelCall) (arrow.Array, error) {
	today := timestampToDate(wallOf(text.ZoneOf(c.zone), arrow.Timestamp(c.env.Now.UnixMicro())))
	b := vec.NewFixedBuilder[arrow.Date32](c.mem, c.t.Arrow(), c.n)
	for i := range b.Values {
		b.Values[i] = today
	}
	return b.Finish(), nil
}
