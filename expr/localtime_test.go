package expr

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/types"
)

// TestInZone compares date functions in a session time zone with package time, mostly near daylight
// saving transitions. Such days last 23 to 25 hours, and Samoa skipped a whole day in 2011.
func TestInZone(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	names := []string{
		"Europe/Berlin", "America/New_York", "America/Havana", "America/Sao_Paulo", "Australia/Lord_Howe",
		"Pacific/Apia", "Asia/Kolkata", "Asia/Beirut", "Africa/Casablanca",
	}
	eval := func(src string, at time.Time, zone string) string {
		e := InZone(parse(t, src, types.Field{Name: "t", Type: types.TIMESTAMP}), zone)
		e = Rewrite(e, func(e Expr) Expr {
			if _, ok := e.(*Column); ok {
				return &Literal{Value: arrow.Timestamp(at.UnixMicro()), T: types.TIMESTAMP}
			}
			return e
		})
		got, err := show(t, checked(t), e, Input{Rows: 1}, nil)
		if err != nil {
			t.Fatalf("%s at %s in %s: %v", src, at, zone, err)
		}
		return got[0]
	}
	moment := func(at time.Time) string { return at.UTC().Format("2006-01-02 15:04:05") }
	for range 600 {
		zone := names[r.IntN(len(names))]
		loc, err := time.LoadLocation(zone)
		if err != nil {
			t.Fatal(err)
		}
		at := time.Date(1990+r.IntN(47), time.Month(1+r.IntN(12)), 1+r.IntN(28), r.IntN(24), r.IntN(60),
			r.IntN(60), 0, loc)
		if _, end := at.ZoneBounds(); !end.IsZero() && r.IntN(4) > 0 {
			at = end.Add(time.Duration(r.IntN(72*3600)-36*3600) * time.Second).In(loc)
		}
		first := at.Truncate(time.Minute)
		for first.Add(-time.Minute).Day() == at.Day() {
			first = first.Add(-time.Minute)
		}
		for src, want := range map[string]string{
			"epoch(date_trunc('day', t))::INT": fmt.Sprint(first.Unix()),
			"date(t)":                          at.Format("2006-01-02"),
			"hour(t)":                          fmt.Sprint(at.Hour()),
			"dayofyear(t)":                     fmt.Sprint(at.YearDay()),
			"strftime(t, '%Y-%m-%d %H:%M:%S')": at.Format("2006-01-02 15:04:05"),
			"t::STRING":                        at.Format("2006-01-02 15:04:05"),
			"timezone('UTC', t)":               moment(at),
		} {
			if got := eval(src, at, zone); got != want {
				t.Errorf("%s at %s in %s: %s, not %s", src, at, zone, got, want)
			}
		}
		next := time.Date(at.Year(), at.Month(), at.Day()+1, at.Hour(), at.Minute(), at.Second(), 0, loc)
		// package time resolves skipped local times differently
		if next.Hour() == at.Hour() && next.Minute() == at.Minute() {
			if got := eval("strftime(t + INTERVAL '1 day', '%Y-%m-%d %H:%M:%S')",
				at, zone); got != next.Format("2006-01-02 15:04:05") {
				t.Errorf("a day after %s in %s: %s, not %s", at, zone, got, next)
			}
		}
	}
}

// TestCalendarAcrossChangeOfClocks checks that months and days follow the calendar while hours
// measure elapsed time. Daylight saving time starts in Berlin on March 29, 2026.
func TestCalendarAcrossChangeOfClocks(t *testing.T) {
	for src, want := range map[string]string{
		"hour(TIMESTAMP '2026-03-01 12:00:00' + INTERVAL '1 month')":                         "12",
		"hour(TIMESTAMP '2026-03-28 12:00:00' + INTERVAL '24 hours')":                        "13",
		"date_sub('day', TIMESTAMP '2026-03-28 12:00:00', TIMESTAMP '2026-03-29 12:00:00')":  "1",
		"date_sub('hour', TIMESTAMP '2026-03-28 12:00:00', TIMESTAMP '2026-03-29 12:00:00')": "23",
		"date_diff('day', TIMESTAMP '2026-03-29 23:30:00', TIMESTAMP '2026-03-30 00:30:00')": "1",
		"(DATE '2026-03-29'::DATETIME)::STRING":                                              "2026-03-29 00:00:00",
	} {
		if got, err := show(t, checked(t), InZone(parse(t, src), "Europe/Berlin"), Input{Rows: 1}, nil); err != nil ||
			got[0] != want {
			t.Errorf("%s: %v, %v, want %s", src, got, err, want)
		}
	}
}
