package text

import (
	"bytes"
	"math"
	"math/bits"

	"github.com/apache/arrow-go/v18/arrow"
)

const (
	nanosPerSecond = int64(1_000_000_000)
	nanosPerHour   = 3600 * nanosPerSecond
	nanosPerDay    = 24 * nanosPerHour
)

// An intervalUnit is the length of a named unit. Months, days and nanoseconds are separate because
// months and days do not have a fixed length.
type intervalUnit struct {
	months, days int64
	nanos        int64
}

var (
	microUnit  = intervalUnit{nanos: 1000}
	milliUnit  = intervalUnit{nanos: 1_000_000}
	secondUnit = intervalUnit{nanos: nanosPerSecond}
	minuteUnit = intervalUnit{nanos: 60 * nanosPerSecond}
	hourUnit   = intervalUnit{nanos: nanosPerHour}
	dayUnit    = intervalUnit{days: 1}
	weekUnit   = intervalUnit{days: 7}
	monthUnit  = intervalUnit{months: 1}
	yearUnit   = intervalUnit{months: 12}
)

// units maps the lowercase unit names that DuckDB accepts to their lengths.
var units = map[string]intervalUnit{
	"ns": {nanos: 1}, "nanosecond": {nanos: 1}, "nanoseconds": {nanos: 1},
	"us": microUnit, "usec": microUnit, "usecs": microUnit, "microsecond": microUnit, "microseconds": microUnit,
	"ms": milliUnit, "msec": milliUnit, "msecs": milliUnit, "millisecond": milliUnit, "milliseconds": milliUnit,
	"s": secondUnit, "sec": secondUnit, "secs": secondUnit, "second": secondUnit, "seconds": secondUnit,
	"m": minuteUnit, "min": minuteUnit, "mins": minuteUnit, "minute": minuteUnit, "minutes": minuteUnit,
	"h": hourUnit, "hr": hourUnit, "hrs": hourUnit, "hour": hourUnit, "hours": hourUnit,
	"d": dayUnit, "day": dayUnit, "days": dayUnit, "dayofmonth": dayUnit,
	"w": weekUnit, "week": weekUnit, "weeks": weekUnit,
	"mon": monthUnit, "mons": monthUnit, "month": monthUnit, "months": monthUnit,
	"quarter": {months: 3}, "quarters": {months: 3},
	"y": yearUnit, "yr": yearUnit, "yrs": yearUnit, "year": yearUnit, "years": yearUnit,
	"decade": {months: 120}, "decades": {months: 120},
	"century": {months: 1200}, "centuries": {months: 1200},
	"millennium": {months: 12000}, "millennia": {months: 12000}, "millenniums": {months: 12000},
	"usecond": microUnit, "useconds": microUnit, "msecond": milliUnit, "mseconds": milliUnit,
	"weekofyear": weekUnit, "dec": {months: 120}, "decs": {months: 120}, "c": {months: 1200}, "cent": {months: 1200},
	"mil": {months: 12000}, "mils": {months: 12000},
}

// wideInterval accumulates an interval in 64-bit fields so that overflow can be detected.
type wideInterval struct{ months, days, nanos int64 }

// ParseInterval parses intervals such as '1 year 2 months 3 days 04:05:06.7', '10s', '90 minutes',
// '-1.5 hours' and '2 weeks ago'. The input is a sequence of numbers with units, in any order, and
// an optional clock time. Units may be singular, plural or abbreviated. A single number without a
// unit is in seconds.
//
// Fractional years are converted to months, fractional months to days at 30 days per month, and
// fractional days to time.
func ParseInterval(b []byte) (arrow.MonthDayNanoInterval, bool) {
	var s wideInterval
	parts := 0
	b = bytes.TrimPrefix(trimLeft(b), []byte("@")) // PostgreSQL's verbose style
	for {
		b = trimLeft(b)
		if len(b) == 0 {
			break
		}
		if equalFold(trimRight(b), "ago") && parts > 0 {
			s = wideInterval{-s.months, -s.days, -s.nanos}
			break
		}
		rest, ok := s.addPart(b, parts == 0)
		if !ok {
			return arrow.MonthDayNanoInterval{}, false
		}
		b = rest
		parts++
	}
	if parts == 0 || !fits32(s.months) || !fits32(s.days) {
		return arrow.MonthDayNanoInterval{}, false
	}
	return arrow.MonthDayNanoInterval{Months: int32(s.months), Days: int32(s.days), Nanoseconds: s.nanos}, true
}

func fits32(v int64) bool { return v == int64(int32(v)) }

func isSpace(c byte) bool { return c == ' ' || c >= '\t' && c <= '\r' }

func trimLeft(b []byte) []byte {
	for len(b) > 0 && isSpace(b[0]) {
		b = b[1:]
	}
	return b
}

func trimRight(b []byte) []byte {
	for len(b) > 0 && isSpace(b[len(b)-1]) {
		b = b[:len(b)-1]
	}
	return b
}

// addPart parses a number with a unit, or a clock time, at the start of b. The unit is optional if
// the number is the entire input.
func (s *wideInterval) addPart(b []byte, first bool) (rest []byte, ok bool) {
	neg := false
	if b[0] == '-' || b[0] == '+' {
		neg = b[0] == '-'
		b = b[1:]
	}
	i := 0
	for i < len(b) && b[i]-'0' <= 9 {
		i++
	}
	if i == 0 && (i == len(b) || b[i] != '.') {
		return nil, false
	}
	if i < len(b) && b[i] == ':' {
		return s.addClock(b, i, neg)
	}
	whole := int64(0)
	if i > 0 {
		if whole, ok = ParseInt(b[:i]); !ok {
			return nil, false
		}
	}
	frac, scale := int64(0), int64(1)
	if i < len(b) && b[i] == '.' {
		point := i
		for i++; i < len(b) && b[i]-'0' <= 9; i++ {
			if scale < nanosPerSecond {
				frac, scale = frac*10+int64(b[i]-'0'), scale*10
			}
		}
		if i == 1 && point == 0 {
			return nil, false
		}
	}
	b = trimLeft(b[i:])
	var word [16]byte
	n := 0
	for n < len(b) && n < len(word) && (b[n]|0x20) >= 'a' && (b[n]|0x20) <= 'z' {
		word[n] = b[n] | 0x20
		n++
	}
	u, ok := units[string(word[:n])]
	switch {
	case first && len(b) == 0:
		u = secondUnit
	case !ok:
		return nil, false
	}
	if neg {
		whole, frac = -whole, -frac
	}
	return b[n:], s.add(u, whole, frac, scale)
}

// add adds (whole + frac/scale) times the unit u.
func (s *wideInterval) add(u intervalUnit, whole, frac, scale int64) bool {
	ok := addMul(&s.months, whole, u.months) && addMul(&s.days, whole, u.days) && addMul(&s.nanos, whole, u.nanos)
	if !ok || frac == 0 {
		return ok
	}
	months := u.months * frac // in units of 1/scale; at most 12000 * 1e9
	s.months += months / scale
	days := u.days*frac + months%scale*30
	s.days += days / scale
	nanos := u.nanos/scale*frac + u.nanos%scale*frac/scale
	// The remainder is less than scale, which is at most 1e9. Multiplying in two steps avoids
	// overflow.
	rest := days % scale
	nanos += nanosPerDay/scale*rest + nanosPerDay%scale*rest/scale
	return addMul(&s.nanos, nanos, 1)
}

// addMul adds a*b to *sum. It reports false on overflow.
func addMul(sum *int64, a, b int64) bool {
	hi, lo := bits.Mul64(magnitude(a), magnitude(b))
	if hi != 0 || lo > math.MaxInt64 {
		return false
	}
	p := int64(lo)
	if (a < 0) != (b < 0) {
		p = -p
	}
	t := *sum + p
	if (t > *sum) != (p > 0) && p != 0 {
		return false
	}
	*sum = t
	return true
}

func magnitude(v int64) uint64 {
	if v < 0 {
		return -uint64(v)
	}
	return uint64(v)
}

// addClock parses h:m[:s[.fraction]], where the hours may have any number of digits.
func (s *wideInterval) addClock(b []byte, colon int, neg bool) (rest []byte, ok bool) {
	h, ok := ParseInt(b[:colon])
	m, digits, _ := cutDigits(b[colon+1:], 2)
	if !ok || digits == 0 {
		return nil, false
	}
	i, sec, frac := colon+1+digits, 0, int64(0)
	if i < len(b) && b[i] == ':' {
		if sec, digits, _ = cutDigits(b[i+1:], 2); digits == 0 {
			return nil, false
		}
		i += 1 + digits
		if i < len(b) && b[i] == '.' {
			unit := nanosPerSecond / 10
			for i++; i < len(b) && b[i]-'0' <= 9; i++ {
				frac += int64(b[i]-'0') * unit
				unit /= 10
			}
		}
	}
	if m > 59 || sec > 59 || i < len(b) && !isSpace(b[i]) {
		return nil, false
	}
	part := int64(m*60+sec)*nanosPerSecond + frac
	if neg {
		h, part = -h, -part
	}
	return b[i:], addMul(&s.nanos, h, nanosPerHour) && addMul(&s.nanos, part, 1)
}

// AppendInterval formats v as in 1 year 2 months 3 days 04:05:06.7, omitting components that are
// zero. A zero interval is 00:00:00.
func AppendInterval(dst []byte, v arrow.MonthDayNanoInterval) []byte {
	start := len(dst)
	part := func(n int32, name string) {
		if n == 0 {
			return
		}
		if len(dst) > start {
			dst = append(dst, ' ')
		}
		dst = append(append(AppendInt(dst, int64(n)), ' '), name...)
		if n != 1 && n != -1 {
			dst = append(dst, 's')
		}
	}
	part(v.Months/12, "year")
	part(v.Months%12, "month")
	part(v.Days, "day")
	if v.Nanoseconds == 0 && len(dst) > start {
		return dst
	}
	if len(dst) > start {
		dst = append(dst, ' ')
	}
	ns := v.Nanoseconds
	if ns < 0 {
		dst = append(dst, '-')
		if ns == math.MinInt64 { // MinInt64 cannot be negated, so accept an error of 1 ns in 292 years
			ns++
		}
		ns = -ns
	}
	return appendClock(dst, ns)
}
