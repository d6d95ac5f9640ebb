package functions

import (
	"errors"
	"math"
	"math/big"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
)

// TestTimesAtTheirBounds compares the addition and subtraction of extreme intervals with math/big.
// A result outside the TIMESTAMP range must be an error.
func TestTimesAtTheirBounds(t *testing.T) {
	times := []int64{math.MinInt64, math.MinInt64 + 1, -usDay, -1, 0, 1, usDay, math.MaxInt64 - 1, math.MaxInt64}
	days := []int32{
		math.MinInt32, math.MinInt32 + 1, -106_751_992, -106_751_991, -1, 0, 1, 106_751_991, 106_751_992, math.MaxInt32,
	}
	nanos := []int64{math.MinInt64, math.MinInt64 + 1, -1001, -1000, -1, 0, 1, 999, 1000, math.MaxInt64}
	thousand := big.NewInt(1000)
	for _, at := range times {
		for _, d := range days {
			for _, n := range nanos {
				v := arrow.MonthDayNanoInterval{Days: d, Nanoseconds: n}
				for _, sign := range []int64{1, -1} {
					moved := new(big.Int).Mul(big.NewInt(sign*usDay), big.NewInt(int64(d)))
					between := !moved.IsInt64() // the intermediate result after adding the days overflows
					moved.Add(moved, big.NewInt(at))
					between = between || !moved.IsInt64()
					part := new(big.Int).Mul(big.NewInt(sign), big.NewInt(n))
					want := moved.Add(moved, part.Div(part, thousand)) // rounds down
					got, err := addInterval(arrow.Timestamp(at), v)
					if sign < 0 {
						got, err = subInterval(arrow.Timestamp(at), v)
						between = between || d == math.MinInt32 || n == math.MinInt64 // the interval cannot be negated
					}
					if fits := want.IsInt64() && !between; (err == nil) != fits || fits && int64(got) != want.Int64() {
						t.Fatalf("%d and %d times %v: %d, %v; want %v", at, sign, v, got, err, want)
					}
				}
			}
		}
	}
	for _, v := range []arrow.MonthDayNanoInterval{
		{Months: math.MinInt32}, {Days: math.MinInt32}, {Nanoseconds: math.MinInt64},
	} {
		if _, err := subInterval(0, v); !errors.Is(err, errIntervalRange) {
			t.Errorf("less %v: %v", v, err)
		}
	}
	for _, months := range []int32{math.MinInt32, -4_000_000 * 12, 4_000_000 * 12, math.MaxInt32} {
		if got, err := addInterval(0, arrow.MonthDayNanoInterval{Months: months}); !errors.Is(err, errDateRange) {
			t.Errorf("%d months from 1970: %d, %v", months, got, err)
		}
	}
	for d, n := range map[int64]int64{
		math.MaxInt32: 1, math.MinInt32: -1, 0: math.MaxInt64, 1: math.MaxInt64, -1: math.MinInt64,
	} {
		if got, err := addDays(arrow.Date32(d), n); err == nil {
			t.Errorf("day %d and %d days: %d", d, n, got)
		}
	}
	if got, err := addDays(math.MinInt32, math.MaxInt32); err != nil || got != -1 {
		t.Errorf("%d, %v", got, err)
	}
}

// TestTruncateAtBounds checks that truncation is idempotent, never moves a timestamp forward, and
// fails if the result is before the earliest TIMESTAMP.
func TestTruncateAtBounds(t *testing.T) {
	const year = 366 * usDay
	for _, name := range []string{
		"millisecond", "second", "minute", "hour", "day", "week", "month", "quarter", "year", "isoyear", "decade",
		"century", "millennium",
	} {
		p, err := parseUnit(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, after := range []int64{
			0, 1, usHour, usDay, 40 * usDay, year, 12 * year, 120 * year, 1200 * year, -1 << 63, -1,
		} {
			at := arrow.Timestamp(math.MinInt64 + after)
			start, err := p.truncate(at)
			if err != nil {
				if after < 0 || after > 1000*year {
					t.Errorf("%s of %d: %v", name, at, err)
				}
				continue
			}
			if again, err := p.truncate(start); start > at || int64(at)-int64(start) > 1000*year ||
				again != start || err != nil {
				t.Errorf("%s of %d begins at %d, and that at %d: %v", name, at, start, again, err)
			}
		}
		if start, err := p.truncate(math.MinInt64); err == nil {
			t.Errorf("%s of the first moment begins at %d", name, start)
		}
	}
}
