package xlsx

import (
	"fmt"
	"math"
	"strings"
	"time"
)

// dateKind specifies which parts of a date a style displays. The cell itself stores a number of
// days.
type dateKind uint8

const (
	noDate dateKind = iota
	dateOnly
	timeOnly
	dateAndTime
	duration // a time whose hours do not wrap at 24, such as [h]:mm
)

// builtinDates are the built-in date styles. Some of them exist only in East Asian versions of
// Excel.
var builtinDates = func() map[int]dateKind {
	kinds := map[int]dateKind{22: dateAndTime}
	for from, to := range map[int]int{14: 17, 27: 31, 36: 36, 50: 54, 57: 58} {
		for id := from; id <= to; id++ {
			kinds[id] = dateOnly
		}
	}
	for from, to := range map[int]int{18: 21, 32: 35, 45: 47, 55: 56} {
		for id := from; id <= to; id++ {
			kinds[id] = timeOnly
		}
	}
	kinds[46] = duration
	return kinds
}()

// kindOfCode classifies a number format code such as yyyy-mm-dd hh:mm or "kg" 0.00.
func kindOfCode(code string) dateKind {
	code, _, _ = strings.Cut(strings.ToLower(code), ";")
	var letters strings.Builder
	elapsed := false
	for i := 0; i < len(code); i++ {
		switch c := code[i]; c {
		case '\\', '_', '*': // the next character is literal
			i++
		case '"', '[':
			end := strings.IndexByte(code[i+1:], map[byte]byte{'"': '"', '[': ']'}[c])
			if end < 0 {
				end = len(code) - i - 1
			}
			if inner := code[i+1 : i+1+end]; c == '[' && inner != "" && strings.Trim(inner, inner[:1]) == "" &&
				strings.ContainsAny(inner, "hms") {
				elapsed = true
			}
			i += end + 1
		default:
			letters.WriteByte(c)
		}
	}
	text := strings.NewReplacer("am/pm", "h", "a/p", "h", "general", "").Replace(letters.String())
	date, clock := strings.ContainsAny(text, "yd") || strings.Contains(text, "mmm"), strings.ContainsAny(text, "hs")
	switch {
	case elapsed:
		return duration
	case date && clock:
		return dateAndTime
	case date, strings.Contains(text, "m") && !clock:
		return dateOnly
	case clock:
		return timeOnly
	}
	return noDate
}

// maxClockDays is the threshold, in days, that distinguishes the two uses of a time-only format
// such as h:mm. A cell with a smaller value is a duration. A cell with a larger value is a
// timestamp whose date is not displayed.
const maxClockDays = 366

// format converts a number of days to a date, a time or both, rounded to the given unit. The ok
// result is false if the number is out of range. Excel treats 1900 as a leap year, so January and
// February 1900 are off by one day.
func (k dateKind) format(days float64, since1904 bool, unit time.Duration) (text string, ok bool) {
	// the supported range ends at the year 10000
	first, end := time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC), 2_958_466.0
	switch {
	case since1904:
		first, end = time.Date(1904, 1, 1, 0, 0, 0, 0, time.UTC), end-1462
	case days < 60:
		first = first.AddDate(0, 0, 1)
	}
	sign := ""
	if days < 0 && k == duration {
		sign, days = "-", -days
	}
	if math.IsNaN(days) || days < 0 || days >= end {
		return "", false
	}
	whole := math.Floor(days)
	clock := time.Duration(math.Round((days-whole)*float64(24*time.Hour/unit))) * unit
	at := first.AddDate(0, 0, int(whole)).Add(clock)
	switch {
	case k == duration, k == timeOnly && days < maxClockDays:
		return fmt.Sprintf("%s%02d:%s", sign, int64(whole)*24+int64(clock/time.Hour), at.Format("04:05.999999")), true
	case k == dateOnly && clock%(24*time.Hour) == 0:
		return at.Format(time.DateOnly), true
	}
	return at.Format("2006-01-02 15:04:05.999999"), true
}
