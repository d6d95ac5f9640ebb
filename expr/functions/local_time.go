package functions

import (
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// CheckZone returns an error if there is no time zone with that name.
func CheckZone(name string) error {
	_, err := findZone(name)
	return err
}

// HasTimestamps reports whether t is TIMESTAMP or contains one.
func HasTimestamps(t types.Type) bool {
	switch t.Kind {
	case types.Timestamp:
		return true
	case types.List:
		return HasTimestamps(*t.Elem)
	case types.Struct:
		for _, f := range t.Fields {
			if HasTimestamps(f.Type) {
				return true
			}
		}
	}
	return false
}

// calendarFunctions are those for which days, months or texts matter, beside the parts of a date. All others see moments as they are.
var calendarFunctions = map[string]bool{
	"date_part": true, "date_trunc": true, "date_diff": true, "date_sub": true, "date_add": true, "time_bucket": true, "age": true, "date": true, "last_day": true,
	"dayname": true, "monthname": true, "current_date": true, "make_timestamp": true, "strptime": true, "try_strptime": true, "strftime": true,
	"+": true, "-": true, "||": true, "concat": true, "concat_ws": true, "range": true, "generate_series": true,
}

// wallIn reads TIMESTAMPs as what the clocks of the session's zone show.
func wallIn(v Vector) func(i int) arrow.Timestamp {
	t := stampIn(v)
	if v.zone == "" {
		return t
	}
	z := text.ZoneOf(v.zone)
	return func(i int) arrow.Timestamp { return wallOf(z, t(i)) }
}

// wallOf is what the clocks show at t.
func wallOf(z *text.Zone, t arrow.Timestamp) arrow.Timestamp {
	if wall, ok := z.Wall(t); ok && !isInfinite(t) {
		return wall
	}
	return t
}

// truncate is date_trunc in the zone.
func truncateIn(z *text.Zone, p datePart, t arrow.Timestamp) (arrow.Timestamp, error) {
	if z.Location == time.UTC {
		return p.truncate(t)
	}
	shown := wallOf(z, t)
	start, err := p.truncate(shown)
	if err != nil {
		return 0, err
	}
	if unit := p.fixed(); unit > 0 && unit < usDay {
		return t - (shown - start), nil
	}
	return inRange(z.FirstMoment(start))
}

// add adds months and days on the calendar, so that the clock shows the same time, and then the time.
func addIn(z *text.Zone, t arrow.Timestamp, v arrow.MonthDayNanoInterval) (arrow.Timestamp, error) {
	if z.Location == time.UTC || v.Months == 0 && v.Days == 0 {
		return addInterval(t, v)
	}
	moved, err := addInterval(wallOf(z, t), arrow.MonthDayNanoInterval{Months: v.Months, Days: v.Days})
	if err == nil {
		moved, err = inRange(z.Moment(moved))
	}
	if err != nil {
		return 0, err
	}
	return addInterval(moved, arrow.MonthDayNanoInterval{Nanoseconds: v.Nanoseconds})
}

func subIn(z *text.Zone, t arrow.Timestamp, v arrow.MonthDayNanoInterval) (arrow.Timestamp, error) {
	n, err := negInterval(v)
	if err != nil {
		return 0, err
	}
	return addIn(z, t, n)
}

// inZone makes a kernel of a function that takes the zone of the call.
func inZone(kernelIn func(z *text.Zone) kernel) kernel {
	return func(c *kernelCall) (arrow.Array, error) { return kernelIn(text.ZoneOf(c.zoneOfMoments()))(c) }
}

// zoneOfMoments is the zone of the arguments that are TIMESTAMPs; a DATETIME has none.
func (c *kernelCall) zoneOfMoments() string {
	for _, a := range c.args {
		if a.zone != "" {
			return a.zone
		}
	}
	return ""
}

func truncateMoments(z *text.Zone) kernel {
	return tryBinaryKernel(textIn, stampIn, stampOut, func(name string, t arrow.Timestamp) (arrow.Timestamp, error) {
		p, err := parseUnit(name)
		if err != nil {
			return 0, err
		}
		return truncateIn(z, p, t)
	})
}

// dateDifferenceKernel makes date_diff or date_sub: days and more are those of the calendar, less is the same everywhere.
func dateDifferenceKernel(count func(p datePart, a, b arrow.Timestamp) (int64, error)) func(z *text.Zone) kernel {
	return func(z *text.Zone) kernel {
		return tryTernaryKernel(textIn, stampIn, stampIn, intOut, func(name string, a, b arrow.Timestamp) (int64, error) {
			p, err := parseUnit(name)
			if err != nil {
				return 0, err
			}
			if isInfinite(a) || isInfinite(b) {
				return 0, errNull
			}
			if unit := p.fixed(); unit == 0 || unit >= usDay {
				a, b = wallOf(z, a), wallOf(z, b)
			}
			return count(p, a, b)
		})
	}
}

// partsOf is date_part of TIMESTAMPs.
func partsOf(z *text.Zone) kernel {
	return tryBinaryKernel(textIn, stampIn, intOut, func(name string, t arrow.Timestamp) (int64, error) {
		p, err := parsePart(name)
		if err == nil && isInfinite(t) {
			return 0, errNull
		}
		switch p {
		case partEpoch:
			return p.extract(t), err
		case partTimezone:
			return z.Offset(t) / usSecond, err
		}
		return p.extract(wallOf(z, t)), err
	})
}

// bucketed makes time_bucket of a function that gives the start of a span on a wall clock. Spans of days and months are those of the calendar.
func bucketIn(z *text.Zone, w arrow.MonthDayNanoInterval, t arrow.Timestamp, start func(arrow.Timestamp) (arrow.Timestamp, error)) (arrow.Timestamp, error) {
	if z.Location == time.UTC || w.Nanoseconds != 0 {
		return start(t)
	}
	s, err := start(wallOf(z, t))
	if err != nil {
		return 0, err
	}
	return inRange(z.FirstMoment(s))
}

// toMoments makes a kernel of a conversion to TIMESTAMP from one that gives what a clock shows.
func toMoments[T any](read argumentReader[T], shown func(T) arrow.Timestamp) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		x, zone := read(c.args[0]), c.args[0].zone
		if zone == "" || c.t.Kind == types.Datetime {
			return mapRows(c, stampOut(c), func(i int) (arrow.Timestamp, error) { return shown(x(i)), nil })
		}
		z := text.ZoneOf(zone)
		return mapRows(c, stampOut(c), func(i int) (arrow.Timestamp, error) { return inRange(z.Moment(shown(x(i)))) })
	}
}

// parseMoments is the conversion of text to TIMESTAMP; text without a zone is what the clocks show.
func parseMoments(to types.Type, try bool) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		zone := c.args[0].zone
		if zone == "" {
			return parsingKernel(to, stampOut, try, text.ParseTimestampOrDate)(c)
		}
		z := text.ZoneOf(zone)
		return parsingKernel(to, stampOut, try, func(b []byte) (arrow.Timestamp, bool) {
			w, ok := text.ParseWritten(b)
			if !ok || w.Zoned {
				return w.Moment(), ok
			}
			return z.Moment(w.Wall)
		})(c)
	}
}

// convertDatetime makes TIMESTAMPs of DATETIMEs and the reverse. Without a zone both lie in memory alike.
func convertDatetime(c *kernelCall) (arrow.Array, error) {
	if c.args[0].zone == "" {
		return reinterpretMicros(c)
	}
	if c.t.Kind == types.Datetime {
		return unaryKernel(wallIn, stampOut, func(t arrow.Timestamp) arrow.Timestamp { return t })(c)
	}
	return toMoments(stampIn, func(t arrow.Timestamp) arrow.Timestamp { return t })(c)
}

func addToMoments(z *text.Zone) kernel {
	return tryBinaryKernel(stampIn, intervalIn, stampOut, intervalAdder(z))
}

func intervalAdder(z *text.Zone) func(arrow.Timestamp, arrow.MonthDayNanoInterval) (arrow.Timestamp, error) {
	return func(t arrow.Timestamp, v arrow.MonthDayNanoInterval) (arrow.Timestamp, error) { return addIn(z, t, v) }
}
