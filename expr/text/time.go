package text

import (
	"github.com/apache/arrow-go/v18/arrow"
)

const (
	microsPerSecond = 1_000_000
	microsPerDay    = 86_400 * microsPerSecond
)

// parseTwoDigits parses the two digits at b[i:]. It returns a value above 99 if either byte is not
// a digit.
func parseTwoDigits(b []byte, i int) int {
	h, l := b[i]-'0', b[i+1]-'0'
	if h > 9 || l > 9 {
		return 1000
	}
	return int(h)*10 + int(l)
}

// ParseDate parses a valid ISO 8601 calendar date in the form YYYY-MM-DD.
func ParseDate(b []byte) (arrow.Date32, bool) {
	if len(b) != 10 || b[4] != '-' || b[7] != '-' {
		return 0, false
	}
	y1, y2, m, d := parseTwoDigits(b, 0), parseTwoDigits(b, 2), parseTwoDigits(b, 5), parseTwoDigits(b, 8)
	if y1 > 99 || y2 > 99 || m < 1 || m > 12 || d < 1 {
		return 0, false
	}
	y := y1*100 + y2
	if d > daysIn(y, m) {
		return 0, false
	}
	return arrow.Date32(daysFromCivil(y, m, d)), true
}

func daysIn(y, m int) int {
	switch m {
	case 4, 6, 9, 11:
		return 30
	case 2:
		if y%4 == 0 && (y%100 != 0 || y%400 == 0) {
			return 29
		}
		return 28
	}
	return 31
}

// daysFromCivil returns the number of days since 1970-01-01 in the proleptic Gregorian calendar.
// Internally, years start in March so that the leap day is last.
func daysFromCivil(y, m, d int) int {
	if m <= 2 {
		y--
		m += 12
	}
	era := floorDiv(y, 400)
	yearOfEra := y - era*400
	dayOfYear := (153*(m-3)+2)/5 + d - 1
	dayOfEra := yearOfEra*365 + yearOfEra/4 - yearOfEra/100 + dayOfYear
	return era*146_097 + dayOfEra - 719_468
}

// civilFromDays is the inverse of daysFromCivil.
func civilFromDays(days int) (y, m, d int) {
	days += 719_468
	era := floorDiv(days, 146_097)
	dayOfEra := days - era*146_097
	yearOfEra := (dayOfEra - dayOfEra/1460 + dayOfEra/36_524 - dayOfEra/146_096) / 365
	dayOfYear := dayOfEra - (365*yearOfEra + yearOfEra/4 - yearOfEra/100)
	month := (5*dayOfYear + 2) / 153
	d = dayOfYear - (153*month+2)/5 + 1
	y, m = yearOfEra+era*400, month+3
	if m > 12 {
		y, m = y+1, m-12
	}
	return y, m, d
}

func floorDiv[T ~int | ~int64](a, b T) T {
	q := a / b
	if a%b < 0 {
		q--
	}
	return q
}

// A WrittenTime is a parsed timestamp before conversion to UTC. Wall is the local time, and Ahead
// is the offset east of UTC in microseconds, or 0 if no offset was given.
type WrittenTime struct {
	Wall  arrow.Timestamp
	Ahead int64
	Zoned bool // the input had an offset or a zone name
}

// Moment returns the instant in UTC. A time without a zone is assumed to be UTC.
func (w WrittenTime) Moment() arrow.Timestamp { return w.Wall - arrow.Timestamp(w.Ahead) }

// ParseTimestamp parses an ISO 8601 timestamp of the form 2026-01-31T10:00[:00[.123456]] and
// returns microseconds in UTC. A space may replace the T. The time may be followed by an optional
// space and Z, ±hh, ±hhmm, ±hh:mm or an abbreviation such as CEST. The default zone is UTC. Digits
// beyond microseconds are truncated. A date without a time is rejected.
func ParseTimestamp(b []byte) (arrow.Timestamp, bool) {
	w, ok := parseWritten(b)
	return w.Moment(), ok
}

func parseWritten(b []byte) (w WrittenTime, ok bool) {
	if len(b) < 16 || b[10] != 'T' && b[10] != ' ' && b[10] != 't' {
		return w, false
	}
	date, ok := ParseDate(b[:10])
	if !ok {
		return w, false
	}
	us, n, ok := parseClock(b[11:])
	if !ok {
		return w, false
	}
	zone := b[11+n:]
	w.Wall, w.Zoned = arrow.Timestamp(int64(date)*microsPerDay+us), len(zone) > 0
	w.Ahead, ok = parseZone(zone)
	return w, ok
}

// HasNanoseconds reports whether a timestamp has nonzero digits beyond microseconds, which parsing
// would truncate.
func HasNanoseconds(b []byte) bool {
	const micros = len("2026-01-31T10:00:00.123456")
	if len(b) <= micros || b[19] != '.' {
		return false
	}
	for _, c := range b[micros:] {
		if c-'0' > 9 {
			return false
		}
		if c != '0' {
			return true
		}
	}
	return false
}

// parseClock parses hh:mm[:ss[.fraction]] at the start of b. It returns the time in microseconds
// and the number of bytes consumed. It rejects 24:00:00, and treats a leap second (60) as the first
// second of the next minute.
func parseClock(b []byte) (us int64, n int, ok bool) {
	if len(b) < 5 || b[2] != ':' {
		return 0, 0, false
	}
	h, m, s := parseTwoDigits(b, 0), parseTwoDigits(b, 3), 0
	n = 5
	if len(b) >= 8 && b[5] == ':' {
		s = parseTwoDigits(b, 6)
		n = 8
		if len(b) > 9 && b[8] == '.' && b[9]-'0' <= 9 {
			n = 9
			scale := int64(100_000)
			for n < len(b) && b[n]-'0' <= 9 {
				us += int64(b[n]-'0') * scale
				scale /= 10
				n++
			}
		}
	}
	if h > 23 || m > 59 || s > 60 {
		return 0, 0, false
	}
	return us + int64(h*3600+m*60+s)*microsPerSecond, n, true
}

// parseZone parses the zone suffix of a timestamp and returns its offset in microseconds.
func parseZone(b []byte) (int64, bool) {
	if len(b) == 0 {
		return 0, true
	}
	if b[0] == ' ' { // databases often write a space before the zone
		b = b[1:]
	}
	if len(b) == 1 && b[0] == 'Z' {
		return 0, true
	}
	if len(b) < 3 || b[0] != '+' && b[0] != '-' {
		return ZoneAbbreviation(string(b))
	}
	sign := int64(1)
	if b[0] == '-' {
		sign = -1
	}
	h, m := 0, 0
	switch {
	case len(b) == 3:
		h = parseTwoDigits(b, 1)
	case len(b) == 5:
		h, m = parseTwoDigits(b, 1), parseTwoDigits(b, 3)
	case len(b) == 6 && b[3] == ':':
		h, m = parseTwoDigits(b, 1), parseTwoDigits(b, 4)
	default:
		return 0, false
	}
	if h > 23 || m > 59 {
		return 0, false
	}
	return sign * int64(h*3600+m*60) * microsPerSecond, true
}

// ParseWritten accepts the same input as ParseTimestamp, as well as the extended dates of
// ParseLongDate. A date without a time means midnight.
func ParseWritten(b []byte) (WrittenTime, bool) {
	if d, ok := ParseDate(b); ok {
		return WrittenTime{Wall: arrow.Timestamp(int64(d) * microsPerDay)}, true
	}
	if w, ok := parseWritten(b); ok {
		return w, true
	}
	return parseLongTimestamp(b)
}

// ParseTimestampOrDate is like ParseWritten but returns microseconds in UTC.
func ParseTimestampOrDate(b []byte) (arrow.Timestamp, bool) {
	w, ok := ParseWritten(b)
	return w.Moment(), ok
}

// ParseDatetime is like ParseWritten but returns the local time as written, ignoring any offset.
func ParseDatetime(b []byte) (arrow.Timestamp, bool) {
	w, ok := ParseWritten(b)
	return w.Wall, ok
}

// leastEpoch and mostEpoch are the limits, in microseconds, for numbers interpreted as Unix times.
// The range runs from September 2001, when Unix time in seconds reached ten digits, to 2100.
const (
	leastEpoch = 1_000_000_000 * microsPerSecond
	mostEpoch  = 4_102_444_800 * microsPerSecond
)

// ParseTimestampOrEpoch is like ParseTimestampOrDate but also accepts an integer Unix time in
// seconds (10 digits), milliseconds (13), microseconds (16) or nanoseconds (19). It rejects
// integers of other lengths, which may be dates such as 20260131100000.
func ParseTimestampOrEpoch(b []byte) (arrow.Timestamp, bool) {
	if t, ok := ParseTimestampOrDate(b); ok {
		return t, true
	}
	n, ok := ParseInt(b)
	switch len(b) {
	case 10:
		n *= 1e6
	case 13:
		n *= 1e3
	case 16:
	case 19:
		n /= 1e3
	default:
		return 0, false
	}
	return arrow.Timestamp(n), ok && n >= leastEpoch && n < mostEpoch
}

func appendTwo(dst []byte, n int) []byte {
	return append(dst, byte('0'+n/10%10), byte('0'+n%10))
}

// AppendDate formats d as in 2026-01-31. As in DuckDB, dates before year 1 end in " (BC)".
// ParseLongDate is its inverse.
func AppendDate(dst []byte, d arrow.Date32) []byte { return appendDay(dst, int(d)) }

func appendDay(dst []byte, days int) []byte {
	y, m, d := civilFromDays(days)
	bc := y <= 0
	if bc {
		y = 1 - y
	}
	if y >= 10_000 {
		dst = AppendInt(dst, int64(y))
	} else {
		dst = appendTwo(appendTwo(dst, y/100), y%100)
	}
	dst = appendTwo(append(dst, '-'), m)
	dst = appendTwo(append(dst, '-'), d)
	if bc {
		dst = append(dst, " (BC)"...)
	}
	return dst
}

// AppendTimestamp formats t as in 2026-01-31T10:00:00Z, with as many fractional digits as needed.
// This is the format used in files. ParseTimestampOrDate is its inverse.
func AppendTimestamp(dst []byte, t arrow.Timestamp) []byte {
	return append(appendDateAndTime(dst, int64(t), 'T'), 'Z')
}

// AppendDatetime formats a local time as in 2026-01-31T10:00:00. This is the format used in files.
func AppendDatetime(dst []byte, t arrow.Timestamp) []byte {
	return appendDateAndTime(dst, int64(t), 'T')
}

// AppendTimestampSpace formats t as in 2026-01-31 10:00:00, with as many fractional digits as
// needed. This is the format used by a cast to STRING.
func AppendTimestampSpace(dst []byte, t arrow.Timestamp) []byte {
	return appendDateAndTime(dst, int64(t), ' ')
}

func appendDateAndTime(dst []byte, t int64, sep byte) []byte {
	days := floorDiv(t, int64(microsPerDay))
	us := t - days*microsPerDay
	return appendClock(append(appendDay(dst, int(days)), sep), us*1000)
}

// appendClock formats ns nanoseconds as hh:mm:ss and a fraction without trailing zeros. The hours
// may exceed 23 in an interval.
func appendClock(dst []byte, ns int64) []byte {
	s := ns / 1_000_000_000
	if h := s / 3600; h > 99 {
		dst = AppendInt(dst, h)
	} else {
		dst = appendTwo(dst, int(h))
	}
	dst = appendTwo(append(dst, ':'), int(s/60%60))
	dst = appendTwo(append(dst, ':'), int(s%60))
	frac := ns % 1_000_000_000
	if frac == 0 {
		return dst
	}
	dst = append(dst, '.')
	for scale := int64(100_000_000); frac > 0; scale /= 10 {
		dst = append(dst, byte('0'+frac/scale))
		frac %= scale
	}
	return dst
}
