package functions

import (
	"fmt"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
)

// timeOfDayFunctions returns the functions that create a TIME.
func timeOfDayFunctions() []*Entry {
	return []*Entry{
		newEntry("make_time", "creates a time of day from an hour, minute and second", "make_time(10, 5, 0.5)",
			"10:05:00.5").
			addFailingOverload("INT, INT, FLOAT -> TIME", tryTernaryKernel(intIn, intIn, floatIn, timeOut, makeTime)),
	}
}

func makeTime(h, m int64, s float64) (int64, error) {
	us := h*usHour + m*usMinute + int64(math.Round(s*usSecond))
	if h < 0 || h > 24 || m < 0 || m > 59 || !(s >= 0 && s <= 60) || us > usDay {
		return 0, fmt.Errorf("invalid time: hour %d, minute %d, second %v", h, m, s)
	}
	return us, nil
}

// inDay returns the microseconds since the last midnight.
func inDay(us int64) int64 { return us - floorDiv(us, usDay)*usDay }

// addToTime wraps around at midnight, so the months and days of v have no effect.
func addToTime(us int64, v arrow.MonthDayNanoInterval) int64 { return inDay(us + v.Nanoseconds/1000) }

func subtractFromTime(us int64, v arrow.MonthDayNanoInterval) int64 {
	return inDay(us - v.Nanoseconds/1000)
}

func subtractTimes(a, b int64) arrow.MonthDayNanoInterval { return sinceMidnight(a - b) }

func sinceMidnight(us int64) arrow.MonthDayNanoInterval {
	return arrow.MonthDayNanoInterval{Nanoseconds: us * 1000}
}

func dateAtTime(d arrow.Date32, us int64) (arrow.Timestamp, error) {
	at, ok := addDaysTo(us, int64(d))
	return inRange(arrow.Timestamp(at), ok)
}

// inTimes reports whether p can be extracted from a TIME.
func (p datePart) inTimes() bool { return p <= partHour || p == partEpoch }

// parseTimePart parses the name of a part of a TIME.
func parseTimePart(name string) (datePart, error) {
	p, err := parsePart(name)
	if err == nil && !p.inTimes() {
		err = fmt.Errorf("a TIME has no part '%s': use hour, minute, second, millisecond, microsecond or epoch", name)
	}
	return p, err
}

func timePart(name string, us int64) (int64, error) {
	p, err := parseTimePart(name)
	return p.ofInterval(sinceMidnight(us)), err
}

func timeSeconds(us int64) float64 { return float64(us) / usSecond }

// timeDifference builds the kernel of date_diff for two TIMEs, or of date_sub if whole is set.
func timeDifference(whole bool) kernel {
	return tryTernaryKernel(textIn, timeIn, timeIn, intOut, func(name string, a, b int64) (int64, error) {
		p, err := parseTimePart(name)
		switch {
		case err != nil:
			return 0, err
		case whole:
			return (b - a) / p.fixed(), nil
		}
		return b/p.fixed() - a/p.fixed(), nil
	})
}

func checkTimePart(args []Arg) (int, error) {
	if name, ok := constantText(args[0]); ok {
		_, err := parseTimePart(name)
		return 0, err
	}
	return 0, nil
}
