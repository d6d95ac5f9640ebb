package text

import (
	"bytes"
	"math/bits"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
)

// A DateSpelling is a set of non-ISO 8601 date formats, each defined by the order of day, month and
// year and by the separator. In format names, b is an English month name, either in full or as
// three letters. A date in any of these formats may be followed by a time of day.
type DateSpelling uint16

// spellings holds the name of each format, indexed by its bit position in a DateSpelling.
var spellings = [...]string{
	"d/m/y", "m/d/y", "y/m/d", "d.m.y", "m.d.y", "y.m.d", "d-m-y", "m-d-y", "y-m-d", "d b y", "d-b-y",
}

// These are the bits for formats separated by '/'. The bits for '.' and '-' are shifted left by 3
// and 6.
const (
	dayFirst DateSpelling = 1 << iota
	monthFirst
	yearFirst

	named DateSpelling = 1 << 9 // the format "d b y"; the next bit is "d-b-y"
)

// AllSpellings is the set of all formats.
const AllSpellings DateSpelling = 1<<len(spellings) - 1

// IsSingle reports whether the set contains exactly one format.
func (s DateSpelling) IsSingle() bool { return bits.OnesCount16(uint16(s)) == 1 }

// String returns the name of the first format in the set, such as d/m/y, or "" if the set is empty.
func (s DateSpelling) String() string {
	if s&AllSpellings == 0 {
		return ""
	}
	return spellings[bits.TrailingZeros16(uint16(s))]
}

// Pattern is like String but returns a strptime format.
func (s DateSpelling) Pattern() string {
	name := s.String()
	if name == "" {
		return ""
	}
	letters := map[byte]string{'d': "%d", 'm': "%m", 'b': "%b", 'y': "%Y"}
	return letters[name[0]] + name[1:2] + letters[name[2]] + name[3:4] + letters[name[4]]
}

// SpellingNamed is the inverse of String.
func SpellingNamed(name string) DateSpelling {
	for i, n := range spellings {
		if n == name {
			return 1 << i
		}
	}
	return 0
}

// A spelledDate is a parsed date whose day and month may still be ambiguous.
type spelledDate struct {
	ways     DateSpelling // formats that match
	year     int
	one, two int // the day and month, in the order written
}

func (s spelledDate) date(spelling DateSpelling) arrow.Date32 {
	if spelling&(monthFirst|monthFirst<<3|monthFirst<<6|yearFirst|yearFirst<<3|yearFirst<<6) != 0 {
		return arrow.Date32(daysFromCivil(s.year, s.one, s.two))
	}
	return arrow.Date32(daysFromCivil(s.year, s.two, s.one))
}

// cutNamed parses a date with a month name, such as 31 Jan 2025, at the start of b.
func cutNamed(b []byte) (s spelledDate, rest []byte, ok bool) {
	at := bytes.IndexAny(b[:min(len(b), 3)], " -")
	if at < 1 {
		return s, nil, false
	}
	end := bytes.IndexByte(b[at+1:], b[at]) + at + 1
	if end < at+4 || len(b) < end+5 || !IsDigits(b[:at]) || !IsDigits(b[end+1:end+5]) ||
		len(b) > end+5 && b[end+5]-'0' <= 9 {
		return s, nil, false
	}
	for _, c := range b[:at] {
		s.one = s.one*10 + int(c-'0')
	}
	for _, c := range b[end+1 : end+5] {
		s.year = s.year*10 + int(c-'0')
	}
	for m := time.January; m <= time.December; m++ {
		if name := b[at+1 : end]; bytes.EqualFold(name, []byte(m.String())) ||
			bytes.EqualFold(name, []byte(m.String()[:3])) {
			s.two = int(m)
		}
	}
	if s.two == 0 || s.year == 0 || s.one < 1 || s.one > daysIn(s.year, s.two) {
		return s, nil, false
	}
	if s.ways = named; b[at] == '-' {
		s.ways <<= 1
	}
	return s, b[end+5:], true
}

// cutSpelled parses a date at the start of b.
func cutSpelled(b []byte) (s spelledDate, rest []byte, ok bool) {
	if len(b) > 3 && (b[2]|0x20 >= 'a' && b[2]|0x20 <= 'z' || b[3]|0x20 >= 'a' && b[3]|0x20 <= 'z') {
		return cutNamed(b)
	}
	var n, long [3]int
	var sep byte
	for i := range n {
		for len(b) > 0 && b[0]-'0' <= 9 && long[i] < 4 {
			n[i] = n[i]*10 + int(b[0]-'0')
			long[i]++
			b = b[1:]
		}
		switch {
		case long[i] == 0, i == 2:
		case len(b) == 0, i == 1 && b[0] != sep:
			return s, nil, false
		default:
			sep, b = b[0], b[1:]
		}
	}
	var shift int
	switch sep {
	case '/':
	case '.':
		shift = 3
	case '-':
		shift = 6
	default:
		return s, nil, false
	}
	short := func(i int) bool { return long[i] == 1 || long[i] == 2 }
	valid := func(y, m, d int) bool { return y > 0 && m >= 1 && m <= 12 && d >= 1 && d <= daysIn(y, m) }
	switch {
	case long[0] == 4 && short(1) && short(2):
		s = spelledDate{year: n[0], one: n[1], two: n[2]}
		if valid(n[0], n[1], n[2]) {
			s.ways = yearFirst
		}
	case short(0) && short(1) && long[2] == 4:
		s = spelledDate{year: n[2], one: n[0], two: n[1]}
		if valid(n[2], n[1], n[0]) {
			s.ways |= dayFirst
		}
		if valid(n[2], n[0], n[1]) {
			s.ways |= monthFirst
		}
	}
	s.ways <<= shift
	return s, b, s.ways != 0
}

// spelledClock parses the time of day after a date: h:mm[:ss[.fraction]], optionally followed by AM
// or PM.
func spelledClock(b []byte) (us int64, ok bool) {
	if len(b) < 5 || b[0] != ' ' && b[0] != 'T' {
		return 0, false
	}
	b = b[1:]
	half := byte(0) // 'a' for AM, 'p' for PM, or 0 for 24-hour time
	if n := len(b); n > 2 && b[n-1]|0x20 == 'm' && (b[n-2]|0x20 == 'a' || b[n-2]|0x20 == 'p') {
		half = b[n-2] | 0x20
		b = trimRight(b[:n-2])
	}
	if len(b) > 1 && b[1] == ':' {
		var long [40]byte
		long[0] = '0'
		b = long[:1+copy(long[1:], b)]
	}
	us, n, ok := parseClock(b)
	if !ok || n != len(b) {
		return 0, false
	}
	if half != 0 {
		const hour = 3600 * microsPerSecond
		if us < hour || us >= 13*hour {
			return 0, false
		}
		us %= 12 * hour
		if half == 'p' {
			us += 12 * hour
		}
	}
	return us, true
}

// DateSpellings returns the formats in which b is a valid date, and reports whether the date is
// followed by a time of day.
func DateSpellings(b []byte) (ways DateSpelling, clock bool) {
	s, rest, ok := cutSpelled(b)
	if !ok {
		return 0, false
	}
	if len(rest) == 0 {
		return s.ways, false
	}
	if _, ok := spelledClock(rest); !ok {
		return 0, false
	}
	return s.ways, true
}

// ParseSpelledDate parses a date in the given format.
func ParseSpelledDate(b []byte, spelling DateSpelling) (arrow.Date32, bool) {
	s, rest, ok := cutSpelled(b)
	if !ok || len(rest) > 0 || s.ways&spelling == 0 {
		return 0, false
	}
	return s.date(spelling), true
}

// ParseSpelledTimestamp parses a date in the given format with an optional time of day, and
// interprets it as UTC.
func ParseSpelledTimestamp(b []byte, spelling DateSpelling) (arrow.Timestamp, bool) {
	s, rest, ok := cutSpelled(b)
	if !ok || s.ways&spelling == 0 {
		return 0, false
	}
	us := int64(0)
	if len(rest) > 0 {
		if us, ok = spelledClock(rest); !ok {
			return 0, false
		}
	}
	return arrow.Timestamp(int64(s.date(spelling))*microsPerDay + us), true
}
