package vec

import (
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/types"
)

// TestWithZone checks that TIMESTAMPs get the time zone at any depth and that other columns are
// unchanged.
func TestWithZone(t *testing.T) {
	mem := checked(t)
	for text, want := range map[string]string{
		"TIMESTAMP": "timestamp[us, tz=Europe/Rome]", "DATETIME": "", "DATE": "", "INT": "", "LIST<INT>": "",
		"STRUCT<a INT>": "", "LIST<DATETIME>": "",
		"LIST<TIMESTAMP>":                        "list<item: timestamp[us, tz=Europe/Rome], nullable>",
		"STRUCT<a INT, b TIMESTAMP, c DATETIME>": "struct<a: int64 nullable, b: timestamp[us, tz=Europe/Rome] nullable, c: timestamp[us] nullable>",
	} {
		typ, err := types.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		a, err := FromLiteral(mem, nil, typ, 3)
		if err != nil {
			t.Fatal(err)
		}
		got := WithZone(a, typ, "Europe/Rome")
		if want == "" {
			if got != a {
				t.Errorf("%s is made anew, as %s", text, got.DataType())
			}
		} else if got.DataType().String() != want || got.Len() != 3 || got.NullN() != 3 {
			t.Errorf("%s: %s, %d NULLs, not %s", text, got.DataType(), got.NullN(), want)
		}
		again := WithZone(got, typ, "Europe/Rome")
		if again != got {
			t.Errorf("%s is made anew with the zone that it has", text)
		}
		ReleaseAll([]arrow.Array{a, got, again})
	}
	plain, err := FromLiteral(mem, nil, types.TIMESTAMP, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Release()
	none := WithZone(plain, types.DATETIME, "Europe/Rome")
	defer none.Release()
	if got := none.DataType().String(); got != "timestamp[us]" {
		t.Errorf("what a clock shows is %s", got)
	}
}

// TestPartsOfIntervals checks that fractions carry from months to days and from days to time, and
// that interpolation handles each component separately.
func TestPartsOfIntervals(t *testing.T) {
	const hour = 3600 * 1_000_000
	for _, tt := range []struct {
		months, days, micros float64
		want                 arrow.MonthDayNanoInterval
		ok                   bool
	}{
		{1.5, 2.25, 3 * hour, arrow.MonthDayNanoInterval{Months: 1, Days: 17, Nanoseconds: 9 * hour * 1000}, true},
		{-0.5, 0, -hour, arrow.MonthDayNanoInterval{Days: -15, Nanoseconds: -hour * 1000}, true},
		{0, 0, 1e6 * 24 * hour, arrow.MonthDayNanoInterval{Days: 1_000_000}, true},
		{1 << 31, 0, 0, arrow.MonthDayNanoInterval{}, false}, {0, 1 << 31, 0, arrow.MonthDayNanoInterval{}, false},
		{0, -1 << 31, 0, arrow.MonthDayNanoInterval{}, false},
		{1<<31 - 1, 1<<31 - 1, 0, arrow.MonthDayNanoInterval{Months: 1<<31 - 1, Days: 1<<31 - 1}, true},
	} {
		if got, ok := IntervalOf(tt.months, tt.days, tt.micros); got != tt.want || ok != tt.ok {
			t.Errorf("%v months, %v days, %v: %+v, %v", tt.months, tt.days, tt.micros, got, ok)
		}
	}
	lo, hi := arrow.MonthDayNanoInterval{
		Months: 2, Days: 10, Nanoseconds: 1000,
	}, arrow.MonthDayNanoInterval{Months: 4, Days: 20, Nanoseconds: 9000}
	for part, want := range map[float64]arrow.MonthDayNanoInterval{
		0: lo, 0.5: {Months: 3, Days: 15, Nanoseconds: 5000}, 1: hi,
	} {
		if got := InterpolateIntervals(lo, hi, part); got != want {
			t.Errorf("%v on the way: %+v", part, got)
		}
	}
}
