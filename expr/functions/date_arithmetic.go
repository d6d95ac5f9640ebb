package functions

import (
	"math"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/internal/errkind"
)

const (
	usSecond = 1_000_000
	usMinute = 60 * usSecond
	usHour   = 60 * usMinute
	usDay    = 24 * usHour
)

// timeOf converts t to a time.Time in UTC.
func timeOf(t arrow.Timestamp) time.Time { return time.UnixMicro(int64(t)).UTC() }

// dayTime returns midnight UTC on day d.
func dayTime(d arrow.Date32) time.Time { return time.Unix(int64(d)*86400, 0).UTC() }

// dateToTimestamp returns midnight on day d. Dates outside the TIMESTAMP range of about ±290,000
// years are clamped to that range.
func dateToTimestamp(d arrow.Date32) arrow.Timestamp {
	const most = math.MaxInt64 / usDay
	if d == math.MaxInt32 || d == -math.MaxInt32 {
		return arrow.Timestamp(int64(d/math.MaxInt32) * math.MaxInt64)
	}
	return arrow.Timestamp(max(-most, min(most, int64(d))) * usDay)
}

// timestampToDate returns the day that contains t.
func timestampToDate(t arrow.Timestamp) arrow.Date32 {
	if isInfinite(t) {
		return arrow.Date32(t / math.MaxInt64 * math.MaxInt32)
	}
	return arrow.Date32(floorDiv(int64(t), usDay))
}

// isInfinite reports whether t is one of the sentinel values that DuckDB writes to files to
// represent infinity and -infinity. The minimum and maximum DATE values have the same meaning.
func isInfinite(t arrow.Timestamp) bool { return t == math.MaxInt64 || t == -math.MaxInt64 }

// nullIfInfinite wraps f so that it returns NULL for an infinite timestamp.
func nullIfInfinite[R any](f func(arrow.Timestamp) R) func(arrow.Timestamp) (R, error) {
	return func(t arrow.Timestamp) (none R, err error) {
		if isInfinite(t) {
			return none, errNull
		}
		return f(t), nil
	}
}

func floorDiv(a, b int64) int64 {
	q := a / b
	if a%b != 0 && (a < 0) != (b < 0) {
		q--
	}
	return q
}

// divideRounded divides, rounding half away from zero.
func divideRounded(a, b int64) int64 {
	q, r := a/b, a%b
	switch {
	case 2*r >= b:
		q++
	case 2*r <= -b:
		q--
	}
	return q
}

// intervalMicros returns the length of v in microseconds, assuming 30-day months. The result
// saturates at the limits of int64.
func intervalMicros(v arrow.MonthDayNanoInterval) int64 {
	days := int64(v.Months)*30 + int64(v.Days)
	us, ok := mulInts(days, usDay)
	if ok {
		us, ok = addInts(us, v.Nanoseconds/1000)
	}
	switch {
	case ok:
		return us
	case days < 0:
		return math.MinInt64
	}
	return math.MaxInt64
}

func addDays(d arrow.Date32, n int64) (arrow.Date32, error) {
	sum, ok := addInts(int64(d), n)
	if !ok || int64(int32(sum)) != sum {
		return 0, errDateRange
	}
	return arrow.Date32(sum), nil
}

// addInterval adds the months of v first, clamping to the end of the month, then the days, and then
// the time.
func addInterval(t arrow.Timestamp, v arrow.MonthDayNanoInterval) (arrow.Timestamp, error) {
	us := int64(t)
	if v.Months != 0 {
		day := timestampToDate(t)
		moved, ok := addMonths(day, int64(v.Months))
		if !ok {
			return 0, errDateRange
		}
		if us, ok = addDaysTo(us, int64(moved)-int64(day)); !ok {
			return 0, errDateRange
		}
	}
	us, ok := addDaysTo(us, int64(v.Days))
	if ok {
		us, ok = addInts(us, floorDiv(v.Nanoseconds, 1000))
	}
	if !ok {
		return 0, errDateRange
	}
	return arrow.Timestamp(us), nil
}

// addDaysTo adds days to a timestamp in microseconds. ok is false on overflow.
func addDaysTo(us, days int64) (moved int64, ok bool) {
	part, ok := mulInts(days, usDay)
	if !ok {
		return 0, false
	}
	return addInts(us, part)
}

// addMonths adds months to a date, clamping the day to the end of a shorter month.
func addMonths(d arrow.Date32, months int64) (arrow.Date32, bool) {
	y, m, day := dayTime(d).Date()
	total := int64(y)*12 + int64(m) - 1 + months
	y, m = int(floorDiv(total, 12)), time.Month(total-floorDiv(total, 12)*12+1)
	if y < -5_000_000 || y > 5_000_000 {
		return 0, false
	}
	day = min(day, daysIn(y, m))
	return arrow.Date32(floorDiv(time.Date(y, m, day, 0, 0, 0, 0, time.UTC).Unix(), 86400)), true
}

func daysIn(y int, m time.Month) int { return time.Date(y, m+1, 0, 0, 0, 0, 0, time.UTC).Day() }

func subInterval(t arrow.Timestamp, v arrow.MonthDayNanoInterval) (arrow.Timestamp, error) {
	n, err := negInterval(v)
	if err != nil {
		return 0, err
	}
	return addInterval(t, n)
}

var errIntervalRange = errkind.OutOfRange.New("the result is out of range for INTERVAL")

func negInterval(v arrow.MonthDayNanoInterval) (arrow.MonthDayNanoInterval, error) {
	if v.Months == math.MinInt32 || v.Days == math.MinInt32 || v.Nanoseconds == math.MinInt64 {
		return v, errIntervalRange
	}
	return arrow.MonthDayNanoInterval{Months: -v.Months, Days: -v.Days, Nanoseconds: -v.Nanoseconds}, nil
}

func makeInterval(months, days, nanos int64, ok bool) (arrow.MonthDayNanoInterval, error) {
	if !ok || int64(int32(months)) != months || int64(int32(days)) != days {
		return arrow.MonthDayNanoInterval{}, errIntervalRange
	}
	return arrow.MonthDayNanoInterval{Months: int32(months), Days: int32(days), Nanoseconds: nanos}, nil
}

func sumIntervals(a, b arrow.MonthDayNanoInterval) (arrow.MonthDayNanoInterval, error) {
	nanos, ok := addInts(a.Nanoseconds, b.Nanoseconds)
	return makeInterval(int64(a.Months)+int64(b.Months), int64(a.Days)+int64(b.Days), nanos, ok)
}

func diffIntervals(a, b arrow.MonthDayNanoInterval) (arrow.MonthDayNanoInterval, error) {
	nanos, ok := subInts(a.Nanoseconds, b.Nanoseconds)
	return makeInterval(int64(a.Months)-int64(b.Months), int64(a.Days)-int64(b.Days), nanos, ok)
}

func mulInterval(v arrow.MonthDayNanoInterval, n int64) (arrow.MonthDayNanoInterval, error) {
	months, ok1 := mulInts(int64(v.Months), n)
	days, ok2 := mulInts(int64(v.Days), n)
	nanos, ok3 := mulInts(v.Nanoseconds, n)
	return makeInterval(months, days, nanos, ok1 && ok2 && ok3)
}

// intervalBetween returns a - b as whole days plus the remaining time, as DuckDB does.
func intervalBetween(a, b arrow.Timestamp) (arrow.MonthDayNanoInterval, error) {
	us, ok := subInts(int64(a), int64(b))
	return makeInterval(0, us/usDay, us%usDay*1000, ok)
}
