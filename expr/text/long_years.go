package text

import (
	"bytes"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
)

// ParseLongDate is like ParseDate but also accepts dates outside the years 1 to 9999 as AppendDate
// formats them, such as 12345-06-07 and 0044-03-15 (BC). The latter may also be written in ISO 8601
// form as -0043-03-15.
//
// Use ParseLongDate for columns of a known type. Type inference uses ParseDate, so that 12345-06-07
// is not inferred to be a date.
func ParseLongDate(b []byte) (arrow.Date32, bool) {
	if d, ok := ParseDate(b); ok {
		return d, true
	}
	d, n, ok := parseLongDate(b)
	return d, ok && n == len(b)
}

// ParseDay is like ParseLongDate but also accepts a timestamp. It returns the date as written and
// ignores any UTC offset.
func ParseDay(b []byte) (arrow.Date32, bool) {
	if d, ok := ParseLongDate(b); ok {
		return d, true
	}
	if _, ok := ParseTimestampOrDate(b); !ok {
		return 0, false
	}
	d, _, ok := parseLongDate(b)
	return d, ok
}

// parseLongDate parses a date at the start of b and returns it along with its length.
func parseLongDate(b []byte) (d arrow.Date32, n int, ok bool) {
	neg := len(b) > 0 && b[0] == '-'
	if neg {
		n = 1
	}
	y, digits := 0, 0
	for n < len(b) && b[n]-'0' <= 9 && digits < 8 {
		y = y*10 + int(b[n]-'0')
		n++
		digits++
	}
	if digits < 4 || digits > 7 || len(b) < n+6 || b[n] != '-' || b[n+3] != '-' {
		return 0, 0, false
	}
	m, day := parseTwoDigits(b, n+1), parseTwoDigits(b, n+4)
	n += 6
	switch bc := bytes.HasPrefix(b[n:], []byte(" (BC)")); {
	case bc && (neg || y == 0):
		return 0, 0, false
	case bc:
		y, n = 1-y, n+len(" (BC)")
	case neg:
		y = -y
	}
	if m < 1 || m > 12 || day < 1 || day > daysIn(y, m) {
		return 0, 0, false
	}
	days := daysFromCivil(y, m, day)
	return arrow.Date32(days), n, days >= math.MinInt32 && days <= math.MaxInt32
}

// parseLongTimestamp parses a date as parseLongDate does, followed by an optional time of day that
// defaults to midnight.
func parseLongTimestamp(b []byte) (w WrittenTime, ok bool) {
	date, n, ok := parseLongDate(b)
	if !ok {
		return w, false
	}
	us := int64(0)
	if n < len(b) {
		if b[n] != 'T' && b[n] != ' ' && b[n] != 't' {
			return w, false
		}
		clock, k, ok := parseClock(b[n+1:])
		if !ok {
			return w, false
		}
		zone := b[n+1+k:]
		if w.Ahead, ok = parseZone(zone); !ok {
			return w, false
		}
		us, w.Zoned = clock, len(zone) > 0
	}
	days := int64(date)
	if days < 0 { // count back from the next day so that the earliest timestamp does not overflow
		days, us = days+1, us-microsPerDay
	}
	ok = addMul(&us, days, microsPerDay)
	w.Wall = arrow.Timestamp(us)
	return w, ok && (w.Moment() < w.Wall) == (w.Ahead > 0) // check that applying the offset did not overflow
}
