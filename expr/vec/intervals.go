package vec

import (
	"math"

	"github.com/apache/arrow-go/v18/arrow"
)

const microsPerDay = 24 * 3600 * 1_000_000

// IntervalOf builds an interval from fractional components. Fractional months are converted to days
// at 30 days per month, and fractional days to time. A time that overflows its field is carried
// into days. ok is false if the result is out of range.
func IntervalOf(months, days, micros float64) (v arrow.MonthDayNanoInterval, ok bool) {
	months, rest := math.Modf(months)
	days, part := math.Modf(days + float64(rest*30))
	micros = math.Round(micros + float64(part*microsPerDay))
	if math.Abs(micros) >= math.MaxInt64/1000 {
		whole, rest := math.Modf(micros / microsPerDay)
		days, micros = days+whole, math.Round(rest*microsPerDay)
	}
	const most = 1 << 31
	if !(math.Abs(months) < most && math.Abs(days) < most) {
		return v, false
	}
	return arrow.MonthDayNanoInterval{Months: int32(months), Days: int32(days), Nanoseconds: int64(micros) * 1000}, true
}

// InterpolateIntervals interpolates linearly between lo and hi at the given fraction.
func InterpolateIntervals(lo, hi arrow.MonthDayNanoInterval, part float64) arrow.MonthDayNanoInterval {
	if part == 0 || lo == hi {
		return lo
	}
	mix := func(a, b int64) float64 { return float64(a) + float64((float64(b)-float64(a))*part) }
	v, ok := IntervalOf(mix(int64(lo.Months), int64(hi.Months)), mix(int64(lo.Days), int64(hi.Days)),
		mix(lo.Nanoseconds/1000, hi.Nanoseconds/1000))
	if !ok {
		return lo
	}
	return v
}
