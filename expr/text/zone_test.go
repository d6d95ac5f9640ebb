package text

import (
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
)

// TestMomentsOfClocks compares Moment and FirstMoment with a brute-force search over the two days
// around daylight saving transitions.
func TestMomentsOfClocks(t *testing.T) {
	const step = 15 * time.Minute
	for _, name := range []string{
		"", "UTC", "Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "Asia/Kolkata",
	} {
		loc, err := Location(name)
		if err != nil {
			t.Fatal(err)
		}
		z := ZoneOf(name)
		for _, day := range []time.Time{
			time.Date(2026, 3, 8, 0, 0, 0, 0, time.UTC), time.Date(2026, 3, 29, 0, 0, 0, 0, time.UTC),
			time.Date(2026, 4, 5, 0, 0, 0, 0, time.UTC), time.Date(2026, 10, 4, 0, 0, 0, 0, time.UTC),
			time.Date(2026, 10, 25, 0, 0, 0, 0, time.UTC), time.Date(2026, 11, 1, 0, 0, 0, 0, time.UTC),
		} {
			for wall := day; wall.Before(day.Add(4 * time.Hour)); wall = wall.Add(step) {
				var fit []time.Time
				var leap time.Time // the first instant whose local time is later than the local time being tested
				_, before := wall.Add(-24 * time.Hour).In(loc).Zone()
				for at := wall.Add(-24 * time.Hour); at.Before(wall.Add(24 * time.Hour)); at = at.Add(step) {
					_, ahead := at.In(loc).Zone()
					switch shown := at.Add(time.Duration(ahead) * time.Second); {
					case shown.Equal(wall):
						fit = append(fit, at)
					case shown.After(wall) && leap.IsZero():
						leap = at
					}
				}
				first, last := leap, wall.Add(-time.Duration(before)*time.Second)
				if len(fit) > 0 {
					first, last = fit[0], fit[len(fit)-1]
				}
				if got, ok := z.Moment(arrow.Timestamp(wall.UnixMicro())); !ok || int64(got) != last.UnixMicro() {
					t.Errorf("%s shows %s at %s, not %s", name, wall, time.UnixMicro(int64(got)).UTC(), last)
				}
				if got, ok := z.FirstMoment(arrow.Timestamp(wall.UnixMicro())); !ok || int64(got) != first.UnixMicro() {
					t.Errorf("%s shows %s first at %s, not %s", name, wall, time.UnixMicro(int64(got)).UTC(), first)
				}
			}
		}
	}
}

// TestWhatIsLost checks the detection of numbers and timestamps that would lose information when
// parsed.
func TestWhatIsLost(t *testing.T) {
	for s, want := range map[string][3]bool{ // results of IsWhole, HasNeedlessZero and FitsFloat
		"0": {true, false, true}, "-7": {true, false, true}, "+7": {false, false, true}, "007": {false, true, false},
		"-01": {false, true, false}, "+00.5": {false, true, false},
		"0.5": {false, false, true}, "-0.5": {false, false, true}, "10": {true, false, true},
		"1.50":             {false, false, true},
		"9007199254740992": {true, false, true}, "9007199254740993": {true, false, false},
		"-9007199254740993": {true, false, false}, "99999999999999999999": {true, false, false},
		"1234567890123456.5": {false, false, true},
	} {
		b := []byte(s)
		if got := [3]bool{IsWhole(b), HasNeedlessZero(b), FitsFloat(b)}; got != want {
			t.Errorf("%s: %v, not %v", s, got, want)
		}
	}
	for s, want := range map[string]bool{
		"2026-01-31T10:00:00.123456": false, "2026-01-31T10:00:00.1234560": false, "2026-01-31T10:00:00.1234567": true,
		"2026-01-31T10:00:00.123456001Z": true,
		"2026-01-31T10:00:00.123456Z":    false, "2026-01-31T10:00:00.123456+01": false,
		"2026-01-31T10:00:00 +01:00:07": false,
		"2026-01-31T10:00:00.1234567Z":  true, "2026-01-31T10:00:00,1234567": false, "2026-01-31": false, "": false,
	} {
		if got := HasNanoseconds([]byte(s)); got != want {
			t.Errorf("%s: nanoseconds %v, not %v", s, got, want)
		}
	}
}
