package functions

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// parseReadableTemplate is like parseDateTemplate but rejects the patterns that cannot be parsed.
func parseReadableTemplate(template string) ([]dateTemplatePart, error) {
	parts, err := parseDateTemplate(template)
	for _, p := range parts {
		if slices.Contains([]string{"TZ", "OF", "CC", "Y,YYY"}, p.pattern) {
			return nil, fmt.Errorf("the pattern %s is only supported in to_char", p.written)
		}
	}
	return parts, err
}

func checkDateTemplate(args []Arg) (int, error) {
	if template, ok := constantText(args[1]); ok && len(template) <= maxCheckedTemplate {
		_, err := parseReadableTemplate(template)
		return 1, err
	}
	return 0, nil
}

// parseWithTemplate is the kernel of to_date and to_timestamp.
func parseWithTemplate(c *kernelCall) (arrow.Array, error) {
	texts, templates, zone := textIn(c.args[0]), templateReader(c, parseReadableTemplate), text.ZoneOf(c.zone)
	fields := scannedFields{}
	scan := func(i int) (day arrow.Date32, clock int64, err error) {
		parts, err := templates(i)
		if err != nil {
			return 0, 0, err
		}
		clear(fields)
		if err = fields.scan(texts(i), parts); err == nil {
			if day, err = fields.date(); err == nil {
				clock, err = fields.clock()
			}
		}
		if err != nil {
			err = fmt.Errorf("'%.60s' does not match the template '%.60s': %w", texts(i), textIn(c.args[1])(i), err)
		}
		return day, clock, err
	}
	if c.t.Kind == types.Date {
		return mapRows(c, dateOut(c), func(i int) (arrow.Date32, error) {
			day, _, err := scan(i)
			return day, err
		})
	}
	return mapRows(c, stampOut(c), func(i int) (arrow.Timestamp, error) {
		day, clock, err := scan(i)
		if err != nil {
			return 0, err
		}
		if hours, zoned := fields["TZH"]; zoned {
			return dateAtTime(day, clock-cmp.Or(fields["sign"], 1)*(hours*usHour+fields["TZM"]*usMinute))
		}
		wall, err := dateAtTime(day, clock)
		if err != nil {
			return 0, err
		}
		return inRange(zone.Moment(wall))
	})
}

// scannedFields holds the values read from a string, by the main pattern of each field.
type scannedFields map[string]int64

func isAlphanumeric(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }

// scan follows PostgreSQL: whitespace is skipped, any separator matches any other, and the string
// may end before the template or continue after it.
func (f scannedFields) scan(s string, parts []dateTemplatePart) (err error) {
	for i, p := range parts {
		if p.pattern == "" {
			s = skipLiteral(s, p.templatePart, i+1 < len(parts) && parts[i+1].pattern == "TZH")
			continue
		}
		if s = strings.TrimLeftFunc(s, unicode.IsSpace); s == "" {
			break
		}
		if words := templateWords(p.pattern); words != nil {
			s, err = f.scanWord(s, p, words)
		} else {
			adjoins := i+1 < len(parts) && parts[i+1].pattern != "" && templateWords(parts[i+1].pattern) == nil
			s, err = f.scanNumber(s, p, adjoins && !p.bare && p.ordinal.pattern == "")
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// skipLiteral skips the input that corresponds to literal text in the template.
func skipLiteral(s string, p templatePart, beforeOffset bool) string {
	if r, _ := utf8.DecodeRuneInString(p.written); p.quoted || isAlphanumeric(r) {
		return s[byteOfCharacter(s, countRunes(p.written)):]
	}
	s = strings.TrimLeftFunc(s, unicode.IsSpace)
	if r, size := utf8.DecodeRuneInString(s); !isAlphanumeric(r) && !(beforeOffset && r == '-') {
		return s[size:]
	}
	return s
}

// templateWords returns the words that a pattern matches, or nil for a numeric pattern.
func templateWords(pattern string) (words []string) {
	switch pattern {
	case "AM", "PM":
		return []string{"AM", "PM"}
	case "A.M.", "P.M.":
		return []string{"A.M.", "P.M."}
	case "AD", "BC":
		return []string{"AD", "BC"}
	case "A.D.", "B.C.":
		return []string{"A.D.", "B.C."}
	case "MONTH", "MON", "RM":
		for m := time.January; m <= time.December; m++ {
			words = append(words, m.String())
		}
	case "DAY", "DY":
		for d := time.Sunday; d <= time.Saturday; d++ {
			words = append(words, d.String())
		}
	}
	for i, w := range words {
		switch pattern {
		case "MON", "DY":
			words[i] = w[:3]
		case "RM":
			words[i] = romanNumeral(i + 1)
		}
	}
	return words
}

func (f scannedFields) scanWord(s string, p dateTemplatePart, words []string) (rest string, err error) {
	found := -1
	for i, w := range words {
		if len(s) >= len(w) && strings.EqualFold(s[:len(w)], w) && (found < 0 || len(w) > len(words[found])) {
			found = i
		}
	}
	switch {
	case found < 0:
		return "", fmt.Errorf("expected %s at '%.20s'", p.written, s)
	case len(words) == 12:
		f["MM"] = int64(found) + 1
	case len(words) == 2 && strings.Contains(p.pattern, "M"):
		f["PM"] = int64(found)
	case len(words) == 2:
		f["BC"] = int64(found)
	}
	return s[len(words[found]):], nil
}

// patternWidths holds the widths of the numeric patterns that differ from the length of their name.
var patternWidths = map[string]int{
	"HH24": 2, "HH12": 2, "MS": 3, "US": 6, "IDDD": 3, "ID": 1, "J": 7, "SSSS": 5, "TZH": 2, "TZM": 2,
	"FF1": 1, "FF2": 2, "FF4": 4, "FF5": 5, "FF6": 6,
}

// scanNumber reads all available digits, unless another number directly follows in the template.
func (f scannedFields) scanNumber(s string, p dateTemplatePart, fixedWidth bool) (rest string, err error) {
	if p.pattern == "TZH" && (s[0] == '+' || s[0] == '-') {
		f["sign"], s = int64(signOf(s[0] == '+', true)), s[1:]
	}
	digits := len(s) - len(strings.TrimLeft(s, "0123456789"))
	if fixedWidth {
		digits = min(digits, cmp.Or(patternWidths[p.pattern], len(p.pattern)))
	}
	n, err := strconv.ParseInt(s[:digits], 10, 32)
	if err != nil {
		return "", fmt.Errorf("expected %s at '%.20s'", p.written, s)
	}
	switch field := p.pattern; field {
	case "MS", "US", "FF1", "FF2", "FF3", "FF4", "FF5", "FF6":
		f["US"] += int64(math.Round(float64(n) * math.Pow10(6-digits)))
	case "YYYY", "IYYY":
		f["YYYY"] = n
	case "YYY", "YY", "Y", "IYY", "IY", "I":
		f["YYYY"] = nearestYear(n, digits)
	case "HH12":
		f["HH"] = n
	case "SSSSS":
		f["SSSS"] = n
	default:
		f[field] = n
	}
	if rest = s[digits:]; p.ordinal.pattern != "" {
		rest = rest[byteOfCharacter(rest, 2):]
	}
	return rest, nil
}

// nearestYear completes a year of fewer than four digits to the one that is nearest to 2020.
func nearestYear(n int64, digits int) int64 {
	switch {
	case digits >= 4:
		return n
	case n < 70, n >= 100 && n < 520:
		return n + 2000
	case n < 100:
		return n + 1900
	}
	return n + 1000
}

func (f scannedFields) date() (arrow.Date32, error) {
	year := f["YYYY"]
	if f["BC"] == 1 && year > 0 {
		year = 1 - year
	}
	if day, ok := f["J"]; ok {
		return addDays(0, day-julianEpoch)
	}
	// after returns the day at a 1-based position, counted from the given day.
	after := func(start arrow.Date32, position, last int64) (arrow.Date32, error) {
		if position < 1 || position > last {
			return 0, errors.New("the day or week is out of range")
		}
		return addDays(start, position-1)
	}
	newYear, err := makeDate(year, 1, 1)
	if err != nil {
		return 0, err
	}
	isoStart := newYear + 4 - arrow.Date32(partISODayOfWeek.ofDay(dayTime(newYear+3))) // the week of January 4
	const weeks = 53 * 7
	switch {
	case f["IW"] > 0:
		return after(isoStart, (f["IW"]-1)*7+cmp.Or(f["ID"], 1), weeks)
	case f["IDDD"] > 0:
		return after(isoStart, f["IDDD"], weeks)
	case f["DDD"] > 0 && f["MM"] == 0:
		return after(newYear, f["DDD"], 337+int64(daysIn(int(year), time.February)))
	case f["WW"] > 0 && f["MM"] == 0:
		return after(newYear, (f["WW"]-1)*7+1, weeks)
	}
	return makeDate(year, cmp.Or(f["MM"], 1), cmp.Or(f["DD"], max(f["W"]-1, 0)*7+1))
}

func (f scannedFields) clock() (int64, error) {
	hour, twelveHours := f["HH"]
	_, hasHalf := f["PM"]
	if !twelveHours {
		hour, twelveHours = f["HH24"], hasHalf
	}
	if twelveHours {
		if hour < 1 || hour > 12 {
			return 0, fmt.Errorf("hour %d is invalid for the 12-hour clock: use HH24", hour)
		}
		hour = hour%12 + 12*f["PM"]
	}
	if hour > 23 || f["MI"] > 59 || f["SS"] > 59 || f["SSSS"] >= 86400 || f["TZH"] > 15 || f["TZM"] > 59 {
		return 0, errors.New("the time is out of range")
	}
	return cmp.Or(f["SSSS"], hour*3600+f["MI"]*60+f["SS"])*usSecond + f["US"], nil
}
