package infer

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/rainsql/rainsql/expr/text"
)

// These placeholders represent a numeric date in a strptime format. The order of the date's fields
// is determined later, from the whole column.
const (
	longDate  = "\x00" // date with a four-digit year
	shortDate = "\x01" // date with a two-digit year
)

// maxDateForms is the maximum number of date formats in one column.
const maxDateForms = 4

// addForm records the strptime format of a non-ISO date.
func (g *ColumnGuess) addForm(form string) {
	if !slices.Contains(g.forms, form) {
		g.forms = append(g.forms[:len(g.forms):len(g.forms)], form)
	}
}

// dateFormat returns the strptime format of a date or time that is not ISO 8601.
func dateFormat(b []byte) (form string, ways text.DateSpelling, ok bool) {
	if len(b) > 40 || !hasDigit(b) {
		return "", 0, false
	}
	if ways, clock := text.DateSpellings(b); ways != 0 {
		if bytes.IndexFunc(b[:min(len(b), 4)], unicode.IsLetter) >= 0 { // the month is spelled out
			form, ok = namedMonthFormat(b)
			return form, ways, ok
		}
		at := len(b)
		if clock {
			at = bytes.IndexAny(b, " T")
		}
		form, ok = clockFormat(b[at:])
		return longDate + form, ways, ok
	}
	if form, ways, ok = numericDateFormat(b); ok {
		return form, ways, true
	}
	form, ok = namedMonthFormat(b)
	return form, text.AllSpellings, ok
}

// numericDateFormat implements dateFormat for numeric dates that have a two-digit year or a time
// with a decimal comma.
func numericDateFormat(b []byte) (string, text.DateSpelling, bool) {
	end := bytes.IndexAny(b, " T")
	if end < 0 {
		end = len(b)
	}
	date := b[:end]
	if ways, _ := text.DateSpellings(date); ways != 0 && !bytes.ContainsFunc(date, unicode.IsLetter) {
		clock, ok := clockFormat(b[end:])
		return longDate + clock, ways, ok
	}
	at := bytes.LastIndexAny(date, "/.-")
	if at < 3 || len(date) != at+3 {
		return "", 0, false
	}
	ways, _ := text.DateSpellings(slices.Concat(date[:at+1], []byte("20"), date[at+1:]))
	if first := bytes.IndexByte(date, date[at]); first == 2 && date[at] != '.' { // the year may come first
		ways |= yearFirst(date, date[at])
	}
	clock, ok := clockFormat(b[end:])
	return shortDate + clock, ways, ok && ways != 0
}

func yearFirst(date []byte, mark byte) text.DateSpelling {
	ways, _ := text.DateSpellings(append([]byte("20"), date...))
	return ways & text.SpellingNamed("y"+string(mark)+"m"+string(mark)+"d")
}

// clockFormat returns the strptime format of the time of day that follows a date.
func clockFormat(b []byte) (string, bool) {
	if len(b) == 0 {
		return "", true
	}
	form, rest, ok := cutClock(b[1:])
	return string(b[:1]) + form, ok && len(rest) == 0
}

// cutClock parses a time of day at the start of b, such as 9:05, 10:33:56,110 or 1:05 PM.
func cutClock(b []byte) (form string, rest []byte, ok bool) {
	digits := func() int {
		n := 0
		for n < len(b) && b[n]-'0' <= 9 {
			n++
		}
		b = b[n:]
		return n
	}
	colon := func() bool {
		if len(b) < 3 || b[0] != ':' || b[1]-'0' > 9 || b[2]-'0' > 9 {
			return false
		}
		b = b[1:]
		return digits() == 2
	}
	if n := digits(); n < 1 || n > 2 || !colon() {
		return "", nil, false
	}
	if form = "%H:%M"; colon() {
		if form += ":%S"; len(b) > 1 && (b[0] == '.' || b[0] == ',') && b[1]-'0' <= 9 {
			form += string(b[:1]) + "%f"
			b = b[1:]
			digits()
		}
	}
	half := bytes.TrimLeft(b, " ")
	if len(half) > 1 && half[1]|0x20 == 'm' && (half[0]|0x20 == 'a' || half[0]|0x20 == 'p') &&
		(len(half) == 2 || half[2] == ' ') {
		form = strings.Replace(form, "%H", "%I", 1) + string(b[:len(b)-len(half)]) + "%p"
		b = half[2:]
	}
	return form, b, len(b) == 0 || b[0] == ' ' || b[0] == '+' || b[0] == '-'
}

// namedMonthFormat implements dateFormat for dates with an English month name, and for other dates
// that start with the year.
func namedMonthFormat(b []byte) (string, bool) {
	var form strings.Builder
	var clock bool
	var year, month, day int // 0 until the field is seen
	for len(b) > 0 {
		if f, rest, ok := cutClock(b); ok && !clock {
			form.WriteString(f)
			b, clock = rest, true
			continue
		}
		n := 1
		switch c := b[0]; {
		case c-'0' <= 9:
			for n < len(b) && b[n]-'0' <= 9 {
				n++
			}
			number, err := strconv.Atoi(string(b[:n]))
			switch {
			case err != nil || number == 0:
				return "", false
			case n == 4 && year == 0:
				form.WriteString("%Y")
				year = number
			case n > 2:
				return "", false
			case year > 0 && month == 0: // the month follows the year
				form.WriteString("%m")
				month = number
			case day == 0:
				form.WriteString("%d")
				day = number
			case n == 2 && year == 0 && month > 0:
				form.WriteString("%y")
				year = 2000 + number
			default:
				return "", false
			}
		case c|0x20 >= 'a' && c|0x20 <= 'z':
			for n < len(b) && b[n]|0x20 >= 'a' && b[n]|0x20 <= 'z' {
				n++
			}
			directive, named := nameDirective(b[:n])
			switch {
			case n == 1 && c == 'T' && day > 0:
				form.WriteByte(c)
			case directive == "" || named > 0 && month > 0:
				return "", false
			default:
				form.WriteString(directive)
				month = max(month, named)
			}
		case clock && year > 0 && (c == '+' || c == '-') && len(bytes.Trim(b, "+-0123456789:")) == 0:
			form.WriteString("%z")
			n = len(b)
		case bytes.IndexByte([]byte(" ,./-"), c) >= 0:
			form.WriteByte(c)
		default:
			return "", false
		}
		b = b[n:]
	}
	if year == 0 && month == 0 && day == 0 {
		return form.String(), clock
	}
	date := time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
	return form.String(), year > 0 && month > 0 && day > 0 && date.Day() == day && date.Month() == time.Month(month)
}

// nameDirective returns the strptime directive for an English month or weekday name. For a month,
// it also returns the month's number.
func nameDirective(name []byte) (directive string, month int) {
	for m := time.January; m <= time.December; m++ {
		switch full := m.String(); {
		case strings.EqualFold(string(name), full[:3]): // "May" matches both forms
			return "%b", int(m)
		case strings.EqualFold(string(name), full):
			return "%B", int(m)
		}
	}
	for d := time.Sunday; d <= time.Saturday; d++ {
		switch full := d.String(); {
		case strings.EqualFold(string(name), full[:3]):
			return "%a", 0
		case strings.EqualFold(string(name), full):
			return "%A", 0
		}
	}
	return "", 0
}

// languages lists the prefixes of the month names in languages other than English. Within a
// language, the prefixes have the same length.
var languages = [...]string{
	"jan feb mär apr mai jun jul aug sep okt nov dez",            // German
	"ene feb mar abr may jun jul ago sep oct nov dic",            // Spanish
	"gen feb mar apr mag giu lug ago set ott nov dic",            // Italian
	"jan fev mar abr mai jun jul ago set out nov dez",            // Portuguese
	"janv févr mars avri mai juin juil août sept octo nove déce", // French
	"jan feb maa apr mei jun jul aug sep okt nov dec",            // Dutch
}

// monthLanguages returns a bit mask of the languages in which the text b is a valid date such as 3.
// März 2026.
func monthLanguages(b []byte) (fit uint8) {
	words := strings.FieldsFunc(string(b), func(r rune) bool { return r == ' ' || r == '.' || r == '-' })
	if len(words) > 2 && words[1] == "de" {
		words = slices.DeleteFunc(words, func(w string) bool { return w == "de" })
	}
	if len(words) != 3 || len(words[0]) > 2 || !text.IsDigits([]byte(words[0])) || len(words[2]) != 4 ||
		!text.IsDigits([]byte(words[2])) {
		return 0
	}
	for i, names := range languages {
		if monthNamed(names, words[1]) {
			fit |= 1 << i
		}
	}
	return fit
}

func monthNamed(names, word string) bool {
	if strings.ContainsFunc(word, func(r rune) bool { return !unicode.IsLetter(r) }) {
		return false
	}
	return slices.Contains(strings.Fields(names), monthPrefix(names, strings.ToLower(word)))
}

// monthPrefix truncates a word to the length of the month name prefixes in the given list.
func monthPrefix(names, word string) string {
	long := len([]rune(strings.Fields(names)[0]))
	r := []rune(word)
	return string(r[:min(len(r), long)])
}
