package logline

import (
	"bytes"
	"time"
)

// searchedBytes is the length of the line prefix that is searched for a timestamp.
const searchedBytes = 256

// A timestamp is a parsed time and its byte range in a line, including the zone.
type timestamp struct {
	at       time.Time
	from, to int
}

// Time returns the timestamp of a line. For JSON, this is the value of a time key. Otherwise it is
// the first text that looks like a timestamp. Times without a zone are in the local zone. The
// reference argument is the approximate time at which the line was written. It supplies a missing
// year or date.
func Time(line []byte, reference time.Time) (time.Time, bool) {
	if end := bytes.IndexByte(line, '\n'); end >= 0 {
		line = line[:end]
	}
	if len(line) > 0 && line[0] == '{' {
		if t, ok := timeOfObject(line, reference); ok {
			return t, true
		}
	}
	s, ok := findStamp(line, reference)
	return s.at, ok
}

// timeOfObject returns the value of the top-level time key of a JSON line.
func timeOfObject(line []byte, reference time.Time) (time.Time, bool) {
	depth := 0
	for i := 0; i < len(line); i++ {
		switch line[i] {
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		case '"':
			end := quotedLength(line[i:])
			if end < 0 {
				return time.Time{}, false
			}
			key := line[i+1 : i+end-1]
			i += end - 1
			if depth != 1 || !isTimeKey(key) {
				continue
			}
			rest := bytes.TrimLeft(line[i+1:], " ")
			if len(rest) == 0 || rest[0] != ':' {
				continue
			}
			rest = bytes.TrimLeft(rest[1:], ` "`)
			// This also matches MongoDB's {"$date":"2026-…"} format.
			if s, ok := findStamp(rest[:min(len(rest), 64)], reference); ok {
				return s.at, true
			}
		}
	}
	return time.Time{}, false
}

// isTimeKey reports whether key is a common name for the timestamp field.
func isTimeKey(key []byte) bool {
	const longest = len("__realtime_timestamp")
	if len(key) == 0 || len(key) > longest {
		return false
	}
	var lower [longest]byte
	for i, c := range key {
		if c >= 'A' && c <= 'Z' {
			c |= 0x20
		}
		lower[i] = c
	}
	return keyKinds[string(lower[:len(key)])] == timeKey
}

// findStamp returns the first timestamp in line. A value whose key is not a time key, as in
// since=2026-01-31T10:00:00Z, is used only if the line has no other timestamp.
func findStamp(line []byte, reference time.Time) (timestamp, bool) {
	line = line[:min(len(line), searchedBytes)]
	var other timestamp
	for i := 0; i < len(line); i++ {
		c := line[i]
		if !isDigit(c) && (c < 'A' || c > 'S') || i > 0 && isDigit(line[i-1]) { // month names start with A through S
			continue
		}
		at, size := parseTimestamp(line, i, reference)
		if size == 0 {
			continue
		}
		s := timestamp{at, i, i + size}
		if i == 0 || line[i-1] != '=' && (line[i-1] != '"' || i < 2 || line[i-2] != '=') ||
			isTimeKey(keyBefore(line[:i])) {
			return s, true
		}
		if other.to == 0 {
			other = s
		}
		i = s.to - 1
	}
	return other, other.to > 0
}

// keyBefore returns the key name at the end of the given text. The text must end in key= or key=".
func keyBefore(text []byte) []byte {
	text = bytes.TrimSuffix(bytes.TrimSuffix(text, []byte{'"'}), []byte{'='})
	return text[bytes.LastIndexAny(text, " \t,;{")+1:]
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

// parseTimestamp parses a timestamp at offset i of line. The returned size is 0 if there is none.
func parseTimestamp(line []byte, i int, reference time.Time) (t time.Time, size int) {
	text := line[i:]
	if !isDigit(text[0]) {
		if month := monthOf(text); month > 0 && len(text) >= len("Jan 2 15:04") {
			return namedMonth(text, month, reference)
		}
		return t, 0
	}
	digits := 1
	for digits < len(text) && isDigit(text[digits]) {
		digits++
	}
	first := i == 0 || i == 1 && (line[0] == '[' || line[0] == '(' || line[0] == '<')
	switch {
	case digits == 4 && i > 0 && isKlogLevel(line[i-1]) && (i == 1 || line[i-2] == ' ') && len(text) > 5 &&
		text[4] == ' ':
		// klog writes timestamps such as E1222 01:02:03.123456.
		return timeOnDay(day{month: parseNumber(text[:2]), day: parseNumber(text[2:4])}, text, 4, reference)
	case digits == 4 && len(text) > 11 && text[7] == text[4] && (text[4] == '-' || text[4] == '/' || text[4] == '.'):
		return timeOnDay(day{
			parseNumber(text[:4]), parseNumber(text[5:7]), parseNumber(text[8:10]),
		}, text, 10, reference)
	case digits == 8 && len(text) > 9:
		return timeOnDay(day{parseNumber(text[:4]), parseNumber(text[4:6]), parseNumber(text[6:8])}, text, 8, reference)
	case digits == 6 && (first || i > 2 && line[0] == '[' && line[2] == ' ') && len(text) > 6 && text[6] == ' ':
		// MySQL 5 writes timestamps such as "261222 1:02:03", and Tornado writes "[E 261222
		// 01:02:03".
		return timeOnDay(day{
			2000 + parseNumber(text[:2]), parseNumber(text[2:4]), parseNumber(text[4:6]),
		}, text, 6, reference)
	case digits <= 2 && len(text) > digits+4 && (i == 0 || bytes.IndexByte([]byte("-/.:"), line[i-1]) < 0):
		return shortDate(text, digits, first, reference)
	case digits == 10 || digits == 13 || digits == 16 || digits == 19:
		if first || bytes.HasSuffix(line[:i], []byte("audit(")) || isTimeKey(keyBefore(line[:i])) {
			return sinceEpoch(text, digits)
		}
	}
	return t, 0
}

func isKlogLevel(c byte) bool { return c == 'I' || c == 'W' || c == 'E' || c == 'F' }

// sinceEpoch parses a Unix time in seconds (with an optional fraction), milliseconds, microseconds
// or nanoseconds.
func sinceEpoch(text []byte, digits int) (t time.Time, size int) {
	n := int64(0)
	for _, c := range text[:digits] {
		n = 10*n + int64(c-'0')
	}
	size = digits
	switch digits {
	case 10:
		nanos, more := parseFraction(text[digits:])
		t, size = time.Unix(n, nanos), size+more
	case 13:
		t = time.UnixMilli(n)
	case 16:
		t = time.UnixMicro(n)
	default:
		t = time.Unix(0, n)
	}
	if t.Year() <= 2000 || t.Year() >= 2100 {
		return t, 0
	}
	return t, size
}

// A day is a date in which missing parts are 0.
type day struct{ year, month, day int }

// timeOnDay parses the time of day at the given offset, which follows the date d. The returned size
// is measured from the start of text.
func timeOnDay(d day, text []byte, at int, reference time.Time) (t time.Time, size int) {
	if at >= len(text) || text[at] != ' ' && text[at] != 'T' && text[at] != 't' && text[at] != ':' && text[at] != '_' &&
		text[at] != '|' && text[at] != ',' && text[at] != '-' {
		return t, 0
	}
	before := text[at]
	for at++; at < len(text) && text[at] == ' '; at++ {
	}
	c, ok := parseClock(text[at:], before == 'T')
	if !ok || !d.valid(reference) {
		return t, 0
	}
	at += c.size
	loc, more := parseZone(text[at:])
	at += more
	// The year may follow the time, as in Dec 22 01:02:03 2026.
	if d.year == 0 && d.month > 0 && len(text) >= at+5 && text[at] == ' ' &&
		(len(text) == at+5 || !isLetterOrDigit(text[at+5])) {
		if year := parseNumber(text[at+1 : at+5]); year > 1970 && year < 2100 {
			d.year, at = year, at+5
		}
	}
	return d.time(c, loc, reference), at
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// valid reports whether d is a valid date.
func (d day) valid(reference time.Time) bool {
	year := d.year
	if year == 0 {
		year = 2000 // a leap year, so that February 29 is valid
	}
	if d.month == 0 && d.day == 0 {
		return !reference.IsZero()
	}
	return year > 0 && d.month >= 1 && d.month <= 12 && d.day >= 1 &&
		(d.day <= 28 || time.Date(year, time.Month(d.month), d.day, 0, 0, 0, 0, time.UTC).Day() == d.day)
}

// halfYear is the maximum distance between a timestamp without a year and the reference time.
const halfYear = 183 * 24 * time.Hour

// time combines d with a time of day. If the year is missing, it picks the year nearest to the
// reference time. If the whole date is missing, it picks the latest time that is at most an hour
// after the reference time.
func (d day) time(c clock, loc *time.Location, reference time.Time) time.Time {
	on := func(year, month, day int) time.Time {
		return time.Date(year, time.Month(month), day, c.hour, c.minute, c.second, c.nanos, loc)
	}
	switch {
	case d.year > 0:
		return on(d.year, d.month, d.day)
	case d.month > 0:
		t := on(reference.Year(), d.month, d.day)
		if t.Sub(reference) > halfYear {
			return on(reference.Year()-1, d.month, d.day)
		} else if reference.Sub(t) > halfYear {
			return on(reference.Year()+1, d.month, d.day)
		}
		return t
	}
	year, month, today := reference.In(loc).Date()
	t := on(year, int(month), today+1)
	for t.Sub(reference) > time.Hour {
		today--
		t = on(year, int(month), today+1)
	}
	return t
}

// monthOf parses an abbreviated English month name at the start of text and returns the month's
// number, or 0.
func monthOf(text []byte) int {
	if len(text) < 4 {
		return 0
	}
	switch string(text[:3]) {
	case "Jan":
		return 1
	case "Feb":
		return 2
	case "Mar":
		return 3
	case "Apr":
		return 4
	case "May":
		return 5
	case "Jun":
		return 6
	case "Jul":
		return 7
	case "Aug":
		return 8
	case "Sep":
		return 9
	case "Oct":
		return 10
	case "Nov":
		return 11
	case "Dec":
		return 12
	}
	return 0
}

// namedMonth parses a timestamp such as Dec 22 01:02:03. A year may follow the day or the time, as
// in Dec 22, 2026 1:02:03 AM.
func namedMonth(text []byte, month int, reference time.Time) (t time.Time, size int) {
	at := 3
	for at < len(text) && text[at] == ' ' {
		at++
	}
	d := day{month: month}
	digits := 0
	for ; digits < 2 && at < len(text) && isDigit(text[at]); digits++ {
		d.day = 10*d.day + int(text[at]-'0')
		at++
	}
	if digits == 0 || at == 3 {
		return t, 0
	}
	after := bytes.TrimLeft(text[at:], ", ")
	if len(after) > 5 && parseNumber(after[:4]) > 1970 && (after[4] == ' ' || after[4] == ',') {
		d.year = parseNumber(after[:4])
		at = len(text) - len(after) + 4
	}
	return timeOnDay(d, text, at, reference)
}

// shortDate parses timestamps that start with one or two digits: 31/Jan/2026:10:00:00, 31-Jan-2026
// 10:00:00, 31 Jan 10:00:00, 31.01.2026 10:00:00 and 01-31 10:00:00. At the start of a line it also
// accepts 10:00:00.
func shortDate(text []byte, digits int, first bool, reference time.Time) (t time.Time, size int) {
	one, sep, rest := parseNumber(text[:digits]), text[digits], text[digits+1:]
	if sep == ':' {
		if !first || digits < 2 || len(text) < 8 || text[5] != ':' {
			return t, 0
		}
		c, ok := parseClock(text, false)
		if !ok || reference.IsZero() {
			return t, 0
		}
		loc, more := parseZone(text[c.size:])
		return day{}.time(c, loc, reference), c.size + more
	}
	if sep != '/' && sep != '-' && sep != '.' && sep != ' ' {
		return t, 0
	}
	if month := monthOf(rest); month > 0 {
		d, at := day{month: month, day: one}, digits+4
		if len(text) > at+5 && text[at] == sep && parseNumber(text[at+1:at+5]) > 0 {
			d.year, at = parseNumber(text[at+1:at+5]), at+5
		}
		return timeOnDay(d, text, at, reference)
	}
	if sep == ' ' || len(rest) < 3 || !isDigit(rest[0]) || !isDigit(rest[1]) {
		return t, 0
	}
	two := parseNumber(rest[:2])
	if rest[2] != sep { // the date has no year
		if sep != '-' || digits != 2 {
			return t, 0
		}
		return timeOnDay(day{month: one, day: two}, text, 5, reference)
	}
	if len(rest) < 8 || parseNumber(rest[3:7]) < 1970 {
		return t, 0
	}
	d := day{parseNumber(rest[3:7]), two, one}
	if sep != '.' && (two > 12 || one <= 12 && isNearer(day{d.year, one, two}, d, reference)) {
		d.month, d.day = one, two
	}
	return timeOnDay(d, text, digits+8, reference)
}

// isNearer reports whether a is closer to reference than b is.
func isNearer(a, b day, reference time.Time) bool {
	return reference.Sub(a.time(clock{}, time.UTC, reference)).
		Abs() < reference.Sub(b.time(clock{}, time.UTC, reference)).Abs()
}

// parseNumber parses decimal digits. It returns -1 if text contains anything else.
func parseNumber(text []byte) int {
	n := 0
	for _, c := range text {
		if !isDigit(c) {
			return -1
		}
		n = 10*n + int(c-'0')
	}
	return n
}

// A clock is a parsed time of day.
type clock struct {
	hour, minute, second, nanos int
	size                        int // length of the parsed text
}

// parseClock parses a time such as 10:00:00, 10:00:00.123, 1:02:03 PM or 10:00 at the start of
// text. If the "short" flag is set, it also accepts the compact form 100000.
func parseClock(text []byte, short bool) (c clock, ok bool) {
	digits := 0
	for digits < len(text) && digits < 7 && isDigit(text[digits]) {
		digits++
	}
	switch {
	case digits == 6 && short: // the compact format, as in 20261222T010203Z
		c.hour, c.minute, c.second, c.size = parseNumber(text[:2]), parseNumber(text[2:4]), parseNumber(text[4:6]), 6
	case (digits == 1 || digits == 2) && len(text) >= digits+3 && text[digits] == ':':
		c.hour, c.minute, c.size = parseNumber(text[:digits]), parseNumber(text[digits+1:digits+3]), digits+3
		if len(text) >= c.size+3 && text[c.size] == ':' {
			c.second = parseNumber(text[c.size+1 : c.size+3])
			c.size += 3
		}
	default:
		return c, false
	}
	nanos, more := parseFraction(text[c.size:])
	c.nanos, c.size = int(nanos), c.size+more
	rest := text[c.size:]
	// Java writes a narrow no-break space before AM or PM
	trimmed := bytes.TrimPrefix(bytes.TrimPrefix(rest, []byte{' '}), []byte("\u202f"))
	if c.hour <= 12 && len(trimmed) >= 2 && trimmed[1] == 'M' && (trimmed[0] == 'A' || trimmed[0] == 'P') &&
		(len(trimmed) == 2 || !isLetterOrDigit(trimmed[2])) {
		c.size += len(rest) - len(trimmed) + 2
		c.hour %= 12
		if trimmed[0] == 'P' {
			c.hour += 12
		}
	}
	return c, c.hour >= 0 && c.hour < 24 && c.minute >= 0 && c.minute < 60 && c.second >= 0 && c.second <= 60
}

// parseFraction parses optional fractional seconds.
func parseFraction(text []byte) (nanos int64, size int) {
	if len(text) < 2 || text[0] != '.' && text[0] != ',' || !isDigit(text[1]) {
		return 0, 0
	}
	scale := int64(time.Second)
	for size = 1; size < len(text) && isDigit(text[size]); size++ {
		scale /= 10
		nanos += int64(text[size]-'0') * scale
	}
	return nanos, size
}

// ParseUserTime parses a time entered by a user. It accepts a time of day such as 14:30, a date
// such as 2026-12-22, and any timestamp that Time recognizes, such as 2026-12-22 14:30. A time of
// day alone means its most recent occurrence. A time may include a zone.
func ParseUserTime(text string, now time.Time) (time.Time, bool) {
	b := []byte(text)
	if len(b) == 0 {
		return time.Time{}, false
	}
	if c, ok := parseClock(b, false); ok {
		loc, more := parseZone(b[c.size:])
		t := day{}.time(c, loc, now)
		if t.After(now) {
			t = t.AddDate(0, 0, -1)
		}
		return t, c.size+more == len(b)
	}
	if t, size := parseTimestamp(b, 0, now); size > 0 {
		return t, size == len(b)
	}
	t, err := time.ParseInLocation(time.DateOnly, text, time.Local)
	return t, err == nil
}
