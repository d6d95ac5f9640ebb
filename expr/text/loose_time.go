package text

import (
	"bytes"
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
)

// Casts and literals accept more formats than the readers of files do. A format is accepted only if
// the order of its day, month and year is unambiguous.

// ParseLooseTimestamp is like ParseWritten but also accepts:
//   - surrounding whitespace, and the word epoch
//   - dates such as 2026/1/31, 2026 01 31, 20260131, 31 Jan 2026 and January 31, 2026
//   - one-digit hours, minutes and seconds, and AM or PM
//   - offsets with seconds, zone abbreviations in any letter case, and IANA names
func ParseLooseTimestamp(b []byte) (WrittenTime, bool) {
	if w, ok := ParseWritten(b); ok {
		return w, true
	}
	if b = trimRight(trimLeft(b)); equalFold(b, "epoch") {
		return WrittenTime{Zoned: true}, true
	}
	days, rest, ok := cutLooseDate(b)
	if !ok {
		return WrittenTime{}, false
	}
	us := int64(0)
	if len(rest) > 0 {
		if rest[0]|0x20 != 't' && !isSpace(rest[0]) {
			return WrittenTime{}, false
		}
		if us, rest, ok = cutLooseClock(trimLeft(rest[1:])); !ok {
			return WrittenTime{}, false
		}
	}
	if !addMul(&us, int64(days), microsPerDay) {
		return WrittenTime{}, false
	}
	w, ok := parseLooseZone(WrittenTime{Wall: arrow.Timestamp(us)}, rest)
	return w, ok && (w.Moment() < w.Wall) == (w.Ahead > 0)
}

// ParseLooseDay is like ParseDay but accepts the formats of ParseLooseTimestamp.
func ParseLooseDay(b []byte) (arrow.Date32, bool) {
	if d, ok := ParseDay(b); ok {
		return d, true
	}
	if _, ok := ParseLooseTimestamp(b); !ok {
		return 0, false
	}
	days, _, _ := cutLooseDate(trimLeft(b)) // 0 for the word epoch
	return arrow.Date32(days), true
}

// ParseLooseDatetime is like ParseDatetime but accepts the formats of ParseLooseTimestamp.
func ParseLooseDatetime(b []byte) (arrow.Timestamp, bool) {
	w, ok := ParseLooseTimestamp(b)
	return w.Wall, ok
}

// cutDigits parses up to the given number of digits at the start of b.
func cutDigits(b []byte, most int) (v, digits int, rest []byte) {
	for digits < min(most, len(b)) && b[digits]-'0' <= 9 {
		v, digits = v*10+int(b[digits]-'0'), digits+1
	}
	return v, digits, b[digits:]
}

// A dateField is a number, or a month name, which has no digits.
type dateField struct{ value, digits int }

func cutDateField(b []byte) (f dateField, rest []byte, ok bool) {
	if f.value, f.digits, rest = cutDigits(b, 8); f.digits > 0 {
		return f, rest, true
	}
	n := 0
	for n < len(b) && b[n]|0x20-'a' < 26 {
		n++
	}
	for m := time.January; m <= time.December && n >= 3; m++ {
		if name := m.String(); (n == 3 || n == len(name)) && bytes.EqualFold(b[:n], []byte(name[:n])) {
			return dateField{value: int(m)}, b[n:], true
		}
	}
	return f, nil, false
}

// cutLooseDate parses a date at the start of b and returns the days since 1970.
func cutLooseDate(b []byte) (days int, rest []byte, ok bool) {
	rest, negative := bytes.CutPrefix(b, []byte("-"))
	var f [3]dateField
	var separators [2]byte
	for i := range f {
		if f[i], rest, ok = cutDateField(rest); !ok {
			return 0, nil, false
		}
		if v := f[0].value; f[0].digits == 8 && !negative {
			f = [3]dateField{{v / 10000, 4}, {v / 100 % 100, 2}, {v % 100, 2}}
			break
		}
		if i < 2 {
			if len(rest) == 0 || strings.IndexByte("-/., ", rest[0]) < 0 {
				return 0, nil, false
			}
			separators[i], rest = rest[0], trimLeft(rest[1:])
		}
	}
	y, m, d := f[0], f[1], f[2]
	switch {
	case f[0].digits == 0:
		y, m, d = f[2], f[0], f[1]
	case f[1].digits == 0 && f[0].digits <= 2:
		y, d = f[2], f[0]
	case separators[0] != separators[1] || separators[0] == ',':
		return 0, nil, false
	}
	if negative {
		y.value = -y.value
	}
	if y.digits < 4 || y.digits > 6 || negative && f[0].digits < 4 || m.digits > 2 || d.digits < 1 || d.digits > 2 ||
		m.value < 1 || m.value > 12 || d.value < 1 || d.value > daysIn(y.value, m.value) {
		return 0, nil, false
	}
	return daysFromCivil(y.value, m.value, d.value), rest, true
}

// cutSexagesimal parses h[:m[:s]] with one or two digits per field, and returns the seconds and the
// number of fields, which is 0 if b is invalid.
func cutSexagesimal(b []byte) (seconds int64, fields int, rest []byte) {
	for unit := int64(3600); ; unit /= 60 {
		v, digits, after := cutDigits(b, 2)
		if digits == 0 || v > 59 {
			return 0, 0, nil
		}
		seconds, fields = seconds+int64(v)*unit, fields+1
		if unit == 1 || len(after) == 0 || after[0] != ':' {
			return seconds, fields, after
		}
		b = after[1:]
	}
}

// cutLooseClock parses h:m[:s[.fraction]] [AM|PM] at the start of b.
func cutLooseClock(b []byte) (us int64, rest []byte, ok bool) {
	seconds, fields, rest := cutSexagesimal(b)
	us = seconds * microsPerSecond
	if fields == 3 && len(rest) > 1 && rest[0] == '.' && rest[1]-'0' <= 9 {
		rest = rest[1:]
		for scale := int64(100_000); len(rest) > 0 && rest[0]-'0' <= 9; scale /= 10 {
			us, rest = us+int64(rest[0]-'0')*scale, rest[1:]
		}
	}
	const hour = 3600 * microsPerSecond
	if w := trimLeft(rest); len(w) >= 2 && (len(w) == 2 || isSpace(w[2])) {
		if afternoon := equalFold(w[:2], "pm"); afternoon || equalFold(w[:2], "am") {
			ok = fields >= 2 && us < 13*hour
			if us %= 12 * hour; afternoon {
				us += 12 * hour
			}
			return us, w[2:], ok
		}
	}
	return us, rest, fields >= 2 && us <= microsPerDay
}

// parseOffset parses ±h[:m[:s]] or ±hhmm and returns microseconds east of UTC.
func parseOffset(b []byte) (ahead int64, ok bool) {
	if len(b) < 2 || b[0] != '+' && b[0] != '-' {
		return 0, false
	}
	if ahead, ok := parseZone(b); ok {
		return ahead, true
	}
	seconds, fields, rest := cutSexagesimal(b[1:])
	if ahead = seconds * microsPerSecond; b[0] == '-' {
		ahead = -ahead
	}
	return ahead, fields > 0 && len(rest) == 0 && seconds < 24*3600
}

// parseLooseZone adds the time zone in b, which may be empty, to the local time w.
func parseLooseZone(w WrittenTime, b []byte) (_ WrittenTime, ok bool) {
	const longestName = 40
	if b = trimLeft(b); len(b) == 0 || len(b) > longestName {
		return w, len(b) == 0
	}
	w.Zoned = true
	if w.Ahead, ok = parseOffset(b); ok {
		return w, true
	}
	if w.Ahead, ok = ZoneAbbreviation(strings.ToUpper(string(b))); ok || bytes.IndexByte(b, '/') < 1 {
		return w, ok
	}
	loc, err := Location(string(b))
	if err != nil {
		return w, false
	}
	at, ok := (&Zone{Location: loc}).Moment(w.Wall)
	w.Ahead = int64(w.Wall - at)
	return w, ok
}
