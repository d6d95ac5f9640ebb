package functions

import (
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// CheckZone returns an error if the named time zone does not exist.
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

// calendarFunctions lists the functions that depend on the time zone because they use the calendar
// or convert timestamps to or from strings. Date part extractors such as year are not listed.
var calendarFunctions = map[string]bool{
	"date_part": true, "date_trunc": true, "date_diff": true, "date_sub": true, "date_add": true, "time_bucket": true,
	"age": true, "date": true, "last_day": true,
	"dayname": true, "monthname": true, "current_date": true, "make_timestamp": true, "strptime": true,
	"try_strptime": true, "strftime": true, "to_char": true, "make_timestamptz": true, "printf": true, "format": true,
	"+": true, "-": true, "||": true, "concat": true, "concat_ws": true, "range": true, "generate_series": true,
}

// wallIn reads TIMESTAMPs as local times in the session's time zone.
func wallIn(v Vector) func(i int) arrow.Timestamp {
	t := stampIn(v)
	if v.zone == "" {
		return t
	}
	z := text.ZoneOf(v.zone)
	return func(i int) arrow.Timestamp { return wallOf(z, t(i)) }
}

// wallOf returns the local time in zone z at instant t.
func wallOf(z *text.Zone, t arrow.Timestamp) arrow.Timestamp {
	if wall, ok := z.Wall(t); ok && !isInfinite(t) {
		return wall
	}
	return t
}

// truncateIn implements date_trunc in zone z.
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

// addIn adds v to t in zone z. Months and days are added first and preserve the local time of day.
// The time component is then added as elapsed time.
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

// inZone builds a kernel that depends on the time zone of the call.
func inZone(kernelIn func(z *text.Zone) kernel) kernel {
	return func(c *kernelCall) (arrow.Array, error) { return kernelIn(text.ZoneOf(c.zoneOfTimestamps()))(c) }
}

// zoneOfTimestamps returns the time zone of the TIMESTAMP arguments. DATETIME arguments have no
// zone.
func (c *kernelCall) zoneOfTimestamps() string {
	for _, a := range c.args {
		if a.zone != "" {
			return a.zone
		}
	}
	return ""
}

func truncateTimestamps(z *text.Zone) kernel {
	return tryBinaryKernel(textIn, stampIn, stampOut, func(name string, t arrow.Timestamp) (arrow.Timestamp, error) {
		p, err := parseUnit(name)
		if err != nil {
			return 0, err
		}
		return truncateIn(z, p, t)
	})
}

// dateDifferenceKernel builds the kernel for date_diff or date_sub. Days and larger units use the
// local calendar. Smaller units do not depend on the time zone.
func dateDifferenceKernel(count func(p datePart, a, b arrow.Timestamp) (int64, error)) func(z *text.Zone) kernel {
	return func(z *text.Zone) kernel {
		return tryTernaryKernel(textIn, stampIn, stampIn, intOut,
			func(name string, a, b arrow.Timestamp) (int64, error) {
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

// partsOf builds the date_part kernel for TIMESTAMPs.
func partsOf(z *text.Zone) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		names, times := textIn(c.args[0]), stampIn(c.args[1])
		if out := partsOfUTC(c, z); out != nil {
			return out, nil
		}
		name := ""
		p, err := parsePart(name)
		return mapRows(c, intOut(c), func(i int) (int64, error) {
			if next := names(i); next != name { // the name is usually a constant
				name = next
				p, err = parsePart(name)
			}
			switch t := times(i); {
			case err != nil:
				return 0, err
			case isInfinite(t):
				return 0, errNull
			case p == partEpoch:
				return p.extract(t), nil
			case p == partTimezone:
				return z.Offset(t) / usSecond, nil
			case p == partTimezoneHour:
				return z.Offset(t) / usHour, nil
			case p == partTimezoneMinute:
				return z.Offset(t) % usHour / usMinute, nil
			default:
				return p.extract(wallOf(z, t)), nil
			}
		})
	}
}

// partsOfUTC is the fast path of partsOf for a constant part of finite timestamps in UTC. It
// returns nil in any other case.
func partsOfUTC(c *kernelCall, z *text.Zone) arrow.Array {
	times := fixed[arrow.Timestamp](c.args[1])
	if z.Location != time.UTC || !c.args[0].IsConstant || times.mask == 0 || !times.None() {
		return nil
	}
	p, err := parsePart(textIn(c.args[0])(0))
	if err != nil {
		return nil
	}
	b := vec.NewUnclearedBuilder[int64](c.mem, c.t.Arrow(), c.n)
	defer b.Release()
	for i, t := range times.v {
		switch {
		case i > 0 && t == times.v[i-1]:
			b.Values[i] = b.Values[i-1]
		case isInfinite(t):
			return nil
		default:
			b.Values[i] = p.extract(t)
		}
	}
	return b.Finish()
}

// bucketIn implements time_bucket in zone z. The "start" callback returns the start of the bucket
// for a given time. Buckets of whole days or months follow the local calendar.
func bucketIn(
	z *text.Zone, w arrow.MonthDayNanoInterval, t arrow.Timestamp, start func(arrow.Timestamp) (arrow.Timestamp, error),
) (arrow.Timestamp, error) {
	if z.Location == time.UTC || w.Nanoseconds != 0 {
		return start(t)
	}
	s, err := start(wallOf(z, t))
	if err != nil {
		return 0, err
	}
	return inRange(z.FirstMoment(s))
}

// toTimestamps builds a kernel that casts to TIMESTAMP or DATETIME. The "shown" callback converts
// each value to a local time.
func toTimestamps[T any](read argumentReader[T], shown func(T) arrow.Timestamp) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		x, zone := read(c.args[0]), c.args[0].zone
		if zone == "" || c.t.Kind == types.Datetime {
			return mapRows(c, stampOut(c), func(i int) (arrow.Timestamp, error) { return shown(x(i)), nil })
		}
		z := text.ZoneOf(zone)
		return mapRows(c, stampOut(c), func(i int) (arrow.Timestamp, error) { return inRange(z.Moment(shown(x(i)))) })
	}
}

// parseTimestamps builds the kernel that casts STRING to TIMESTAMP. A string without a zone is
// interpreted as local time.
func parseTimestamps(to types.Type, try bool) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		zone := c.args[0].zone
		if zone == "" {
			return parsingKernel(to, stampOut, try, func(b []byte) (arrow.Timestamp, bool) {
				w, ok := text.ParseLooseTimestamp(b)
				return w.Moment(), ok
			})(c)
		}
		z := text.ZoneOf(zone)
		return parsingKernel(to, stampOut, try, func(b []byte) (arrow.Timestamp, bool) {
			w, ok := text.ParseLooseTimestamp(b)
			if !ok || w.Zoned {
				return w.Moment(), ok
			}
			return z.Moment(w.Wall)
		})(c)
	}
}

// convertDatetime casts between DATETIME and TIMESTAMP. In UTC the two have the same
// representation.
func convertDatetime(c *kernelCall) (arrow.Array, error) {
	if c.args[0].zone == "" {
		return reinterpretMicros(c)
	}
	if c.t.Kind == types.Datetime {
		return unaryKernel(wallIn, stampOut, func(t arrow.Timestamp) arrow.Timestamp { return t })(c)
	}
	return toTimestamps(stampIn, func(t arrow.Timestamp) arrow.Timestamp { return t })(c)
}

func addToTimestamps(z *text.Zone) kernel {
	return tryBinaryKernel(stampIn, intervalIn, stampOut, intervalAdder(z))
}

func intervalAdder(z *text.Zone) func(arrow.Timestamp, arrow.MonthDayNanoInterval) (arrow.Timestamp, error) {
	return func(t arrow.Timestamp, v arrow.MonthDayNanoInterval) (arrow.Timestamp, error) { return addIn(z, t, v) }
}
