package functions

import (
	"fmt"
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/types"
)

// A datePart is a date or time field, such as year or minute.
type datePart uint8

const (
	partMicrosecond datePart = iota
	partMillisecond
	partSecond
	partMinute
	partHour
	partDay
	partWeek
	partMonth
	partQuarter
	partYear
	partDecade
	partCentury
	partMillennium
	partDayOfWeek
	partISODayOfWeek
	partDayOfYear
	partISOYear
	partYearWeek
	partEra
	partEpoch
	partTimezone
	partTimezoneHour
	partTimezoneMinute
	partJulian
)

var datePartNames = map[string]datePart{
	"microsecond": partMicrosecond, "us": partMicrosecond, "usec": partMicrosecond,
	"millisecond": partMillisecond, "ms": partMillisecond, "msec": partMillisecond,
	"second": partSecond, "s": partSecond, "sec": partSecond,
	"minute": partMinute, "m": partMinute, "min": partMinute,
	"hour": partHour, "h": partHour, "hr": partHour,
	"day": partDay, "d": partDay, "dayofmonth": partDay,
	"week": partWeek, "w": partWeek, "weekofyear": partWeek,
	"month": partMonth, "mon": partMonth, "quarter": partQuarter,
	"year": partYear, "y": partYear, "yr": partYear,
	"decade": partDecade, "century": partCentury, "millennium": partMillennium,
	"dow": partDayOfWeek, "dayofweek": partDayOfWeek, "weekday": partDayOfWeek, "isodow": partISODayOfWeek,
	"doy": partDayOfYear, "dayofyear": partDayOfYear, "isoyear": partISOYear, "yearweek": partYearWeek,
	"era": partEra, "epoch": partEpoch, "timezone": partTimezone,
	"timezone_hour": partTimezoneHour, "timezone_minute": partTimezoneMinute, "julian": partJulian,
}

// months returns the length of the unit in months, or 0 if it is not a multiple of a month.
func (p datePart) months() int64 {
	switch p {
	case partMonth:
		return 1
	case partQuarter:
		return 3
	case partYear, partISOYear:
		return 12
	case partDecade:
		return 120
	case partCentury:
		return 1200
	case partMillennium:
		return 12000
	}
	return 0
}

// IsDatePart reports whether name is a date part, such as month.
func IsDatePart(name string) bool {
	_, err := parsePart(name)
	return err == nil
}

// parsePart parses the singular or plural name of a date part, ignoring case.
func parsePart(name string) (datePart, error) {
	name = strings.ToLower(name)
	if p, ok := datePartNames[name]; ok {
		return p, nil
	}
	if p, ok := datePartNames[strings.TrimSuffix(name, "s")]; ok && len(name) > 3 {
		return p, nil
	}
	switch name {
	case "centuries":
		return partCentury, nil
	case "millennia":
		return partMillennium, nil
	}
	return 0, fmt.Errorf("unknown date part '%s': use a part such as year, quarter, month, week, day, hour, "+
		"minute or second", name)
}

// julianEpoch is the Julian day number of 1970-01-01. As in PostgreSQL, days start at midnight.
const julianEpoch = 2_440_588

// withJulian adds the fractional Julian day to the date_part kernel for timestamps.
func withJulian(others kernel) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		if c.t.Kind != types.Float64 || c.n == 0 || !strings.EqualFold(textIn(c.args[0])(0), "julian") {
			return others(c)
		}
		t := wallIn(c.args[1])
		day := nullIfInfinite(func(t arrow.Timestamp) float64 { return float64(t)/usDay + julianEpoch })
		return mapRows(c, floatOut(c), func(i int) (float64, error) { return day(t(i)) })
	}
}

// extract returns field p of t.
func (p datePart) extract(t arrow.Timestamp) int64 {
	us := int64(t)
	inDay := us - floorDiv(us, usDay)*usDay
	switch p {
	case partMicrosecond:
		return inDay % usMinute
	case partMillisecond:
		return inDay % usMinute / 1000
	case partSecond:
		return inDay % usMinute / usSecond
	case partMinute:
		return inDay % usHour / usMinute
	case partHour:
		return inDay / usHour
	case partEpoch:
		return floorDiv(us, usSecond)
	case partTimezone, partTimezoneHour, partTimezoneMinute:
		return 0
	case partJulian:
		return floorDiv(us, usDay) + julianEpoch
	}
	return p.ofDay(timeOf(t))
}

func (p datePart) ofDay(d time.Time) int64 {
	y, m, day := d.Date()
	switch p {
	case partDay:
		return int64(day)
	case partWeek:
		_, w := d.ISOWeek()
		return int64(w)
	case partMonth:
		return int64(m)
	case partQuarter:
		return int64(m+2) / 3
	case partDecade:
		return int64(y / 10)
	case partCentury:
		return sinceOne(y, 100)
	case partMillennium:
		return sinceOne(y, 1000)
	case partDayOfWeek:
		return int64(d.Weekday())
	case partISODayOfWeek:
		return int64(d.Weekday()+6)%7 + 1
	case partDayOfYear:
		return int64(d.YearDay())
	case partISOYear:
		iy, _ := d.ISOWeek()
		return int64(iy)
	case partYearWeek:
		iy, w := d.ISOWeek()
		if iy <= 0 {
			return int64(iy)*100 - int64(w)
		}
		return int64(iy)*100 + int64(w)
	case partEra:
		if y > 0 {
			return 1
		}
		return 0
	}
	return int64(y)
}

// sinceOne returns the number of the n-year period that contains year y. Period 1 starts with year
// 1.
func sinceOne(y, n int) int64 {
	if y > 0 {
		return int64((y-1)/n + 1)
	}
	return -int64(-y/n + 1)
}

// truncate rounds t down to the unit p. It fails if the result is before the earliest TIMESTAMP.
func (p datePart) truncate(t arrow.Timestamp) (arrow.Timestamp, error) {
	if unit := p.fixed(); unit > 0 {
		us, ok := mulInts(floorDiv(int64(t), unit), unit)
		return inRange(arrow.Timestamp(us), ok)
	}
	return midnight(p.firstDay(timeOf(t)))
}

// midnight returns the timestamp for the start of the given day.
func midnight(day time.Time) (arrow.Timestamp, error) {
	us, ok := addDaysTo(0, floorDiv(day.Unix(), 86400))
	return inRange(arrow.Timestamp(us), ok)
}

func (p datePart) firstDay(d time.Time) time.Time {
	y, m, day := d.Date()
	switch p {
	case partWeek, partYearWeek:
		return time.Date(y, m, day-int(d.Weekday()+6)%7, 0, 0, 0, 0, time.UTC)
	case partMonth:
		return time.Date(y, m, 1, 0, 0, 0, 0, time.UTC)
	case partQuarter:
		return time.Date(y, (m-1)/3*3+1, 1, 0, 0, 0, 0, time.UTC)
	case partDecade:
		y = int(floorDiv(int64(y), 10)) * 10
	case partCentury:
		y = int(floorDiv(int64(y), 100)) * 100
	case partMillennium:
		y = int(floorDiv(int64(y), 1000)) * 1000
	case partISOYear:
		iy, _ := d.ISOWeek()
		jan4 := time.Date(iy, 1, 4, 0, 0, 0, 0, time.UTC)
		return jan4.AddDate(0, 0, -int(jan4.Weekday()+6)%7)
	}
	return time.Date(y, 1, 1, 0, 0, 0, 0, time.UTC)
}

// boundaries counts the unit boundaries in the range (a, b]. As in DuckDB, weeks are counted as
// periods of seven days instead.
func (p datePart) boundaries(a, b arrow.Timestamp) int64 {
	if unit := p.fixed(); unit > 0 {
		return floorDiv(int64(b), unit) - floorDiv(int64(a), unit)
	}
	x, y := timeOf(a), timeOf(b)
	months := int64(y.Year()*12+int(y.Month())) - int64(x.Year()*12+int(x.Month()))
	years := int64(y.Year() - x.Year())
	switch p {
	case partMonth:
		return months
	case partQuarter:
		return int64(y.Year()*4+int(y.Month()-1)/3) - int64(x.Year()*4+int(x.Month()-1)/3)
	case partWeek, partYearWeek:
		return partDay.boundaries(a, b) / 7
	case partDecade:
		return floorDiv(int64(y.Year()), 10) - floorDiv(int64(x.Year()), 10)
	case partCentury:
		return floorDiv(int64(y.Year()), 100) - floorDiv(int64(x.Year()), 100)
	case partMillennium:
		return floorDiv(int64(y.Year()), 1000) - floorDiv(int64(x.Year()), 1000)
	case partISOYear:
		return partISOYear.extract(b) - partISOYear.extract(a)
	}
	return years
}

// fixed returns the length of the unit in microseconds, or 0 if its length varies.
func (p datePart) fixed() int64 {
	switch p {
	case partMicrosecond:
		return 1
	case partMillisecond:
		return 1000
	case partSecond, partEpoch:
		return usSecond
	case partMinute:
		return usMinute
	case partHour:
		return usHour
	case partDay, partDayOfWeek, partISODayOfWeek, partDayOfYear:
		return usDay
	}
	return 0
}

// bucket returns the start of the bucket that contains t. Buckets have the given width and are
// aligned to the given origin.
func bucket(width, t, origin int64) (int64, bool) {
	d, ok := subInts(t, origin)
	if !ok {
		return 0, false
	}
	return addInts(origin, floorDiv(d, width)*width)
}
