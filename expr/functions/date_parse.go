package functions

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/vec"
)

// formats returns the formats to try for row i.
type formats func(i int) []string

func oneFormat(v Vector) (of formats, release func()) {
	text, one := textIn(v), make([]string, 1)
	return func(i int) []string {
		one[0] = text(i)
		return one
	}, func() {}
}

// listOfFormats reads formats from a list, skipping NULLs.
func listOfFormats(v Vector) (of formats, release func()) {
	l := NewListReader(v)
	text, null := textIn(Vector{Arr: l.Elems}), vec.ValidityOf(l.Elems)
	var some []string
	return func(i int) []string {
		some = some[:0]
		for from, to := l.At(i); from < to; from++ {
			if null.Valid(from) {
				some = append(some, text(from))
			}
		}
		return some
	}, l.Release
}

// readTimes builds the kernel for strptime and try_strptime.
func readTimes(nullIfInvalid bool, read func(Vector) (formats, func())) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		s := textIn(c.args[0])
		of, release := read(c.args[1])
		defer release()
		here := text.ZoneOf(c.zone)
		return mapRows(c, stampOut(c), func(i int) (arrow.Timestamp, error) {
			forms := of(i)
			for _, form := range forms {
				f, err := c.format(form)
				if err == nil {
					err = f.unread
				}
				if err != nil {
					return 0, err
				}
				if t, ok := parseTime(s(i), f.parts, &c.memo.zone, here); ok {
					return t, nil
				}
			}
			switch {
			case len(forms) == 0:
				return 0, errors.New("the list contains no formats")
			case nullIfInvalid:
				return 0, errNull
			}
			if whole := c.formatWithTime(s(i), forms[0], here); whole != "" {
				return 0, fmt.Errorf("'%s' includes a time of day, but the format '%s' does not: use '%s'",
					s(i), forms[0], whole)
			}
			return 0, fmt.Errorf("'%s' does not match the format '%s': use try_strptime to return NULL instead",
				s(i), strings.Join(forms, "' or '"))
		})
	}
}

// checkReading validates constant strptime formats at planning time.
func checkReading(args []Arg) (int, error) {
	consts := args[1:]
	if args[1].Elements != nil {
		consts = args[1].Elements
	}
	for _, e := range consts {
		text, ok := constantText(e)
		if !ok {
			continue
		}
		f, err := parseFormat(text)
		if err == nil {
			err = f.unread
		}
		if err != nil {
			return 1, err
		}
	}
	return 0, nil
}

// checkReadableFormat returns an error if a format specifies the day ambiguously. A month together
// with a day of the month always takes precedence. A format without them may specify the day in
// only one way.
func checkReadableFormat(parts []formatPart) error {
	has := func(specs string) bool {
		return slices.ContainsFunc(parts, func(p formatPart) bool {
			return p.spec != 0 && strings.IndexByte(specs, p.spec) >= 0
		})
	}
	if has("mdbhB") {
		return nil
	}
	if has("V") && has("Yy") && !has("G") {
		return errors.New("%V is an ISO week number and must be used with the ISO year %G, not %Y")
	}
	ways := 0
	for _, specs := range []string{"j", "U", "W", "GV"} {
		if has(specs) && (specs != "GV" || has("V") || !has("Yy")) {
			ways++
		}
	}
	if ways > 1 {
		return errors.New("the format specifies the day in more than one way: use only one of %j, %U, %W, " +
			"or %G with %V")
	}
	return nil
}

// parsedTime holds the fields that strptime has parsed.
type parsedTime struct {
	year, month, day     int
	yearDay, week        int
	weekday              int  // 0 for Sunday; -1 if not parsed
	isoYear              int  // ISO 8601 week-numbering year
	by                   byte // specifier that determines the day: 'd', 'j', 'U', 'W', 'V', 'G' or 0
	hasYear              bool
	hour, minute, second int
	micros               int64
	half                 byte  // 'a' for AM or 'p' for PM
	ahead                int64 // offset east of UTC, in microseconds
	hasZone              bool
	zone                 string // time zone name
}

// formatWithTime tries to extend a date format with a time of day so that it matches the given
// value. It returns the extended format, or "" if none matches.
func (c *kernelCall) formatWithTime(value, form string, sessionZone *text.Zone) string {
	for _, clock := range []string{" %H:%M", " %H:%M:%S", "T%H:%M:%S"} {
		f, err := c.format(form + clock)
		if err != nil || f.unread != nil {
			continue
		}
		if _, ok := parseTime(value, f.parts, &c.memo.zone, sessionZone); ok {
			return form + clock
		}
	}
	return ""
}

// parseTime parses s using a format. A time without an offset or zone is interpreted in the
// session's time zone.
func parseTime(s string, parts []formatPart, zone *cachedZone, sessionZone *text.Zone) (arrow.Timestamp, bool) {
	c := parsedTime{year: 1900, month: 1, day: 1, week: 1, weekday: -1, isoYear: 1900}
	s = strings.TrimSpace(s)
	for _, p := range parts {
		var ok bool
		if p.spec == 0 {
			s, ok = skipText(s, p.text)
		} else {
			s, ok = c.read(s, p.spec)
		}
		if !ok {
			return 0, false
		}
	}
	if strings.TrimSpace(s) != "" {
		return 0, false
	}
	t, ok := c.timestamp()
	if ok && c.zone == "" && !c.hasZone {
		return sessionZone.Moment(t)
	}
	if !ok || c.zone == "" {
		return t, ok
	}
	utc, err := zone.utc(c.zone, t)
	if c.hasZone {
		utc = t
	}
	return utc, err == nil
}

// skipText removes a literal prefix from s. Whitespace in the prefix matches one or more whitespace
// characters in s.
func skipText(s, text string) (string, bool) {
	for text != "" {
		if bare := trimLeadingSpace(text); len(bare) < len(text) {
			rest := trimLeadingSpace(s)
			if len(rest) == len(s) {
				return s, false
			}
			s, text = rest, bare
			continue
		}
		if s == "" || s[0] != text[0] {
			return s, false
		}
		s, text = s[1:], text[1:]
	}
	return s, true
}

func trimLeadingSpace(s string) string { return strings.TrimLeft(s, " \t\n\v\f\r") }

func digits(s string, maxDigits int) (v, n int) {
	for n < len(s) && n < maxDigits && s[n] >= '0' && s[n] <= '9' {
		v = v*10 + int(s[n]-'0')
		n++
	}
	return v, n
}

func (c *parsedTime) read(s string, spec byte) (string, bool) {
	put := func(to *int, maxDigits, lo, hi int) (string, bool) {
		v, n := digits(s, maxDigits)
		*to = v
		return s[n:], n > 0 && v >= lo && v <= hi
	}
	switch spec {
	case 'm', 'd', 'b', 'h', 'B':
		c.by = 'd'
	case 'j', 'U', 'W', 'V':
		if c.by != 'd' {
			c.by = spec
		}
	case 'G':
		if c.by == 0 {
			c.by = 'G'
		}
	}
	switch spec {
	case 'Y':
		c.hasYear = true
		return put(&c.year, 4, 0, 9999)
	case 'y':
		c.hasYear = true
		rest, ok := put(&c.year, 2, 0, 99)
		if c.year += 1900; c.year < 1969 { // POSIX rule for two-digit years
			c.year += 100
		}
		return rest, ok
	case 'm':
		return put(&c.month, 2, 1, 12)
	case 'd':
		return put(&c.day, 2, 1, 31)
	case 'j':
		return put(&c.yearDay, 3, 1, 366)
	case 'U', 'W':
		return put(&c.week, 2, 0, 53)
	case 'V':
		return put(&c.week, 2, 1, 53)
	case 'G':
		return put(&c.isoYear, 4, 0, 9999)
	case 'w':
		return put(&c.weekday, 1, 0, 6)
	case 'u':
		rest, ok := put(&c.weekday, 1, 1, 7)
		c.weekday %= 7
		return rest, ok
	case 'H':
		return put(&c.hour, 2, 0, 23)
	case 'I':
		return put(&c.hour, 2, 1, 12)
	case 'M':
		return put(&c.minute, 2, 0, 59)
	case 'S':
		return put(&c.second, 2, 0, 60) // a leap second (60) rolls over to the next minute
	case 'g':
		return c.readFraction(s, 3)
	case 'f':
		return c.readFraction(s, 6)
	case 'n':
		return c.readFraction(s, 9)
	case 'p':
		if len(s) < 2 || (s[1]|32) != 'm' || (s[0]|32) != 'a' && (s[0]|32) != 'p' {
			return s, false
		}
		c.half = s[0] | 32
		return s[2:], true
	case 'a', 'A':
		_, rest, ok := parseMonthOrDayName(s, spec == 'A', 7, func(i int) string { return time.Weekday(i).String() })
		return rest, ok
	case 'b', 'h', 'B':
		m, rest, ok := parseMonthOrDayName(s, spec == 'B', 12, func(i int) string { return time.Month(i + 1).String() })
		c.month = m + 1
		return rest, ok
	case 'z':
		return c.readOffset(s)
	case 'Z':
		return c.readZone(s)
	}
	return s, false
}

// readFraction parses fractional seconds, truncating them to microseconds.
func (c *parsedTime) readFraction(s string, maxDigits int) (string, bool) {
	v, n := digits(s, maxDigits)
	for i := n; i < 9; i++ {
		v *= 10
	}
	c.micros = int64(v / 1000)
	return s[n:], n > 0
}

// parseMonthOrDayName parses one of n names, either in full or as a three-letter abbreviation.
func parseMonthOrDayName(s string, full bool, n int, of func(int) string) (int, string, bool) {
	for i := range n {
		want := of(i)
		if !full {
			want = want[:3]
		}
		if len(s) >= len(want) && strings.EqualFold(s[:len(want)], want) {
			return i, s[len(want):], true
		}
	}
	return 0, s, false
}

func (c *parsedTime) readOffset(s string) (string, bool) {
	c.hasZone = true
	if s != "" && (s[0] == 'Z' || s[0] == 'z') {
		c.ahead = 0
		return s[1:], true
	}
	if s == "" || s[0] != '+' && s[0] != '-' {
		return s, false
	}
	sign := int64(1)
	if s[0] == '-' {
		sign = -1
	}
	h, n := digits(s[1:], 2)
	s = s[1+n:]
	s = strings.TrimPrefix(s, ":")
	m, k := digits(s, 2)
	c.ahead = sign * (int64(h)*usHour + int64(m)*usMinute)
	return s[k:], n == 2 && (k == 0 || k == 2) && h < 24 && m < 60
}

// readZone parses a time zone name or abbreviation.
func (c *parsedTime) readZone(s string) (string, bool) {
	s = trimLeadingSpace(s)
	n := strings.IndexFunc(s, func(r rune) bool {
		return (r|32 < 'a' || r|32 > 'z') && (r < '0' || r > '9') && !strings.ContainsRune("_/+-", r)
	})
	if n < 0 {
		n = len(s)
	}
	c.zone = s[:n]
	if ahead, ok := text.ZoneAbbreviation(c.zone); ok {
		if !c.hasZone {
			c.ahead = ahead
		}
		c.hasZone, c.zone = true, ""
	}
	return s[n:], n > 0
}

func (c *parsedTime) timestamp() (arrow.Timestamp, bool) {
	if c.half != 0 {
		if c.hour > 12 {
			return 0, false
		}
		c.hour %= 12
		if c.half == 'p' {
			c.hour += 12
		}
	}
	if c.by == 0 || c.by == 'd' || c.by == 'G' && c.hasYear {
		if c.day > daysIn(c.year, time.Month(c.month)) {
			return 0, false
		}
	} else if !c.toDay() {
		return 0, false
	}
	t := time.Date(c.year, time.Month(c.month), c.day, c.hour, c.minute, c.second, 0, time.UTC)
	return arrow.Timestamp(t.UnixMicro() + c.micros - c.ahead), true
}

// toDay computes the year, month and day from a day of the year or a week number.
func (c *parsedTime) toDay() bool {
	day := func(y, d int) time.Time { return time.Date(y, 1, d, 0, 0, 0, 0, time.UTC) }
	var d time.Time
	switch c.by {
	case 'j':
		if d = day(c.year, c.yearDay); d.Year() != c.year {
			return false
		}
	case 'U', 'W': // week 1 starts on the year's first Sunday (%U) or Monday (%W)
		first := time.Weekday(0)
		if c.by == 'W' {
			first = 1
		}
		start := int(first-day(c.year, 1).Weekday()+7) % 7
		d = day(c.year, 1+start+(c.week-1)*7+c.after(int(first)))
	default: // ISO 8601 week 1 contains January 4
		monday := 4 - int(day(c.isoYear, 4).Weekday()+6)%7
		d = day(c.isoYear, monday+(c.week-1)*7+c.after(1))
	}
	y, m, n := d.Date()
	c.year, c.month, c.day = y, int(m), n
	return true
}

// after returns the number of days from the start of the week to the parsed weekday.
func (c *parsedTime) after(first int) int {
	if c.weekday < 0 {
		return 0
	}
	return (c.weekday - first + 7) % 7
}
