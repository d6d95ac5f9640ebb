package functions

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
)

// datePatterns lists the patterns of date templates, including the modifiers.
var datePatterns = []string{
	"A.D.", "A.M.", "AD", "AM", "B.C.", "BC", "CC", "DAY", "DDD", "DD", "DY", "D", "FF1", "FF2", "FF3", "FF4", "FF5",
	"FF6", "FM", "FX", "HH24", "HH12", "HH", "IDDD", "ID", "IW", "IYYY", "IYY", "IY", "I", "J", "MI", "MM", "MONTH",
	"MON", "MS", "OF", "P.M.", "PM", "Q", "RM", "SSSSS", "SSSS", "SS", "TH", "TM", "TZH", "TZM", "TZ", "US", "WW", "W",
	"Y,YYY", "YYYY", "YYY", "YY", "Y",
}

func isNamePattern(p string) bool { return p == "MONTH" || p == "MON" || p == "DAY" || p == "DY" }

// A dateTemplatePart is a part of a date template with its modifiers.
type dateTemplatePart struct {
	templatePart
	bare    bool         // FM or TM: no padding
	ordinal templatePart // TH or th, if it follows
}

func parseDateTemplate(template string) (parts []dateTemplatePart, _ error) {
	bare := false
	for _, p := range splitTemplate(template, datePatterns) {
		switch p.pattern {
		case "FM", "TM":
			bare = true
		case "FX":
		case "TH":
			if len(parts) > 0 {
				parts[len(parts)-1].ordinal = p
			}
		default:
			parts, bare = append(parts, dateTemplatePart{templatePart: p, bare: bare}), false
		}
	}
	return parts, nil
}

// dateFields holds a value for a date template.
type dateFields struct {
	year, month, day int
	clock            int64     // microseconds; in an interval, they may be negative or exceed a day
	at               time.Time // valid unless isInterval is set
	isInterval       bool
}

func timestampFields(v Vector) func(i int) dateFields {
	t, zone := stampIn(v), text.ZoneOf(v.zone).Location
	if v.Arr.DataType().(*arrow.TimestampType).TimeZone == "" {
		zone = noZone
	}
	return func(i int) dateFields {
		at := time.UnixMicro(int64(t(i))).In(zone)
		_, ahead := at.Zone()
		y, m, d := at.Date()
		return dateFields{year: y, month: int(m), day: d, clock: inDay(int64(t(i)) + int64(ahead)*usSecond), at: at}
	}
}

func intervalFields(v Vector) func(i int) dateFields {
	x := intervalIn(v)
	return func(i int) dateFields {
		months := int(x(i).Months)
		return dateFields{
			year: months / 12, month: months % 12, day: int(x(i).Days), clock: x(i).Nanoseconds / 1000,
			isInterval: true,
		}
	}
}

func timeFields(v Vector) func(i int) dateFields {
	x := timeIn(v)
	return func(i int) dateFields { return dateFields{clock: x(i), isInterval: true} }
}

func formatWithTemplate(read argumentReader[dateFields]) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		values, templates := read(c.args[0]), templateReader(c, parseDateTemplate)
		var buf []byte
		return mapRows(c, bytesOut(c), func(i int) ([]byte, error) {
			parts, err := templates(i)
			if err != nil {
				return nil, err
			}
			f := values(i)
			buf = buf[:0]
			for _, p := range parts {
				if buf, err = f.append(buf, p); err != nil {
					return nil, err
				}
			}
			return buf, nil
		})
	}
}

func (f dateFields) append(dst []byte, p dateTemplatePart) ([]byte, error) {
	if p.pattern == "" {
		return append(dst, p.written...), nil
	}
	n, width, ok := f.clockNumber(p.pattern)
	if !ok && !f.isInterval {
		n, width, ok = f.calendarNumber(p.pattern)
	}
	if !ok {
		word, ok := f.word(p)
		if !ok {
			return nil, fmt.Errorf("the pattern %s cannot be applied to an INTERVAL or TIME", p.written)
		}
		return append(dst, word...), nil
	}
	if n < 0 {
		dst, n = append(dst, '-'), -n
	}
	if isFraction := p.pattern == "MS" || p.pattern == "US" || p.pattern[0] == 'F'; p.bare && !isFraction {
		width = 0
	}
	digits := strconv.Itoa(n)
	for range width - len(digits) {
		dst = append(dst, '0')
	}
	if dst = append(dst, digits...); p.ordinal.pattern != "" {
		dst = append(dst, p.ordinal.inCaseOf(ordinalSuffix(digits))...)
	}
	return dst, nil
}

// lastDigits returns the value and width of a year pattern such as YY. Four letters select all
// digits.
func lastDigits(year int, pattern string) (n, width int, ok bool) {
	if len(pattern) < 4 {
		year %= int(math.Pow10(len(pattern)))
	}
	return year, len(pattern), true
}

// yearOfEra converts an astronomical year, in which 0 is 1 BC.
func yearOfEra(year int) int { return max(year, 1-year) }

// clockNumber returns the value and width of a numeric pattern that also applies to intervals.
func (f dateFields) clockNumber(pattern string) (n, width int, ok bool) {
	seconds, fraction := int(f.clock/usSecond), int(f.clock%usSecond)
	switch pattern {
	case "HH24":
		return seconds / 3600, 2, true
	case "HH", "HH12":
		return cmp.Or(seconds/3600%12, 12), 2, true
	case "MI":
		return seconds / 60 % 60, 2, true
	case "SS":
		return seconds % 60, 2, true
	case "SSSS", "SSSSS":
		return seconds, 0, true
	case "MS":
		return fraction / 1000, 3, true
	case "US":
		return fraction, 6, true
	case "FF1", "FF2", "FF3", "FF4", "FF5", "FF6":
		width = int(pattern[2] - '0')
		return fraction / int(math.Pow10(6-width)), width, true
	case "DD":
		return f.day, 2, true
	case "MM":
		return f.month, 2, true
	case "YYYY", "YYY", "YY", "Y":
		if f.isInterval {
			return lastDigits(f.year, pattern)
		}
		return lastDigits(yearOfEra(f.year), pattern)
	}
	return 0, 0, false
}

// calendarNumber returns the value and width of a numeric pattern that requires a date.
func (f dateFields) calendarNumber(pattern string) (n, width int, ok bool) {
	isoYear, isoWeek := f.at.ISOWeek()
	isoDay := int(partISODayOfWeek.ofDay(f.at))
	_, ahead := f.at.Zone()
	switch pattern {
	case "DDD":
		return f.at.YearDay(), 3, true
	case "IDDD":
		return (isoWeek-1)*7 + isoDay, 3, true
	case "D":
		return int(f.at.Weekday()) + 1, 1, true
	case "ID":
		return isoDay, 1, true
	case "W":
		return (f.day-1)/7 + 1, 1, true
	case "WW":
		return (f.at.YearDay()-1)/7 + 1, 2, true
	case "IW":
		return isoWeek, 2, true
	case "Q":
		return (f.month + 2) / 3, 1, true
	case "CC":
		return int(sinceOne(f.year, 100)), 2, true
	case "J":
		return int(floorDiv(f.at.Unix()+int64(ahead), 86400)) + julianEpoch, 0, true
	case "IYYY", "IYY", "IY", "I":
		return lastDigits(yearOfEra(isoYear), pattern)
	case "TZM":
		return max(ahead, -ahead) / 60 % 60, 2, true
	}
	return 0, 0, false
}

// word returns the text of a pattern that is not a plain number.
func (f dateFields) word(p dateTemplatePart) (s string, ok bool) {
	either := func(first bool, a, b string) string {
		if !first {
			a = b
		}
		if strings.Contains(p.pattern, ".") {
			a = a[:1] + "." + a[1:] + "."
		}
		return p.inCaseOf(a)
	}
	padded := func(name string, width int) string {
		if p.bare {
			width = 0
		}
		return fmt.Sprintf("%-*s", width, p.inCaseOf(name))
	}
	const longestName = len("September")
	switch p.pattern {
	case "AM", "PM", "A.M.", "P.M.":
		return either(f.clock%usDay < 12*usHour, "AM", "PM"), true
	case "AD", "BC", "A.D.", "B.C.":
		s = either(f.year > 0, "AD", "BC")
	case "MONTH":
		s = padded(f.at.Month().String(), longestName)
	case "MON":
		s = p.inCaseOf(f.at.Month().String()[:3])
	case "DAY":
		s = padded(f.at.Weekday().String(), longestName)
	case "DY":
		s = p.inCaseOf(f.at.Weekday().String()[:3])
	case "RM":
		s = padded(romanNumeral(int(f.at.Month())), len("VIII"))
	case "Y,YYY":
		s = fmt.Sprintf("%d,%03d", yearOfEra(f.year)/1000, yearOfEra(f.year)%1000)
	case "TZ":
		name, _ := f.at.Zone()
		s = p.inCaseOf(name)
	case "TZH":
		s = f.at.Format("-07")
	case "OF":
		s = string(appendOffset(nil, f.at))
	}
	return s, !f.isInterval
}
