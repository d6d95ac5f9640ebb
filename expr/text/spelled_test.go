package text

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

// TestSpelledDates compares the matching formats and parsed dates with package time. The inputs
// cover every field order, month names and near misses.
func TestSpelledDates(t *testing.T) {
	layouts := map[DateSpelling][]string{}
	for _, name := range spellings {
		layout := strings.NewReplacer("d", "2", "m", "1", "y", "2006", "b", "Jan").Replace(name)
		layouts[SpellingNamed(name)] = []string{layout, strings.Replace(layout, "Jan", "January", 1)}
	}
	rnd := rand.New(rand.NewPCG(1, 2))
	pick := func(list ...string) string { return list[rnd.IntN(len(list))] }
	read := 0
	for range 20_000 {
		number := func() string {
			return pick("0", "1", "02", "2", "12", "13", "28", "29", "30", "31", "32", "1900", "2000", "2023", "2024",
				"0000", "Feb", "february", "APR", "dec", "Mai", "")
		}
		sep := pick("/", ".", "-", " ", ",")
		s := number() + sep + number() + pick(sep, sep, sep, sep, "/", "") + number() +
			pick("", "", "", "", "", "0", "x", "/")
		var want DateSpelling
		for way, list := range layouts {
			for _, layout := range list {
				at, err := time.Parse(layout, s)
				if err != nil || at.Year() == 0 {
					continue
				}
				want |= way
				read++
				if got, ok := ParseSpelledDate([]byte(s), way); !ok || int64(got) != at.Unix()/86400 {
					t.Fatalf("%q as %s: %d, %v, not %s", s, way, got, ok, at)
				}
				if got, ok := ParseSpelledTimestamp([]byte(s+" 10:00"), way); !ok ||
					int64(got) != (at.Unix()+36000)*1e6 {
					t.Fatalf("%q 10:00 as %s: %d, %v, not %s", s, way, got, ok, at)
				}
			}
		}
		for way := range layouts {
			if _, ok := ParseSpelledDate([]byte(s), way); ok != (want&way != 0) {
				t.Fatalf("%q as %s: %v", s, way, ok)
			}
			if _, ok := ParseSpelledTimestamp([]byte(s+" 10:00"), way); ok != (want&way != 0) {
				t.Fatalf("%q 10:00 as %s: %v", s, way, ok)
			}
		}
		if got, clock := DateSpellings([]byte(s)); got != want || clock {
			t.Fatalf("%q: %b, not %b, clock %v", s, got, want, clock)
		}
	}
	if read < 300 {
		t.Errorf("only %d dates", read)
	}
}

func TestSpelledClocks(t *testing.T) {
	for clock, want := range map[string]string{
		" 9:05": "9h5m", "T09:05": "9h5m", " 23:59:59.999999": "23h59m59.999999s", " 12:30 AM": "30m",
		" 12:30 PM": "12h30m", " 1:05:09pm": "13h5m9s", " 11:59 am": "11h59m", " 1:00 AM": "1h0m",
		" 12:59 PM": "12h59m",
		" 0:30 AM":  "", " 1:05 ax": "", " 1:05 pp": "", " 13:00 PM": "", " 9:5": "", " 9:05x": "", " 9:05 XM": "",
		" 9:05 M": "", " 25:00": "", " 9:60": "", "x9:05": "", " :05": "", " 9.05": "", " PM": "",
	} {
		got, ok := ParseSpelledTimestamp([]byte("1/2/1970"+clock), SpellingNamed("m/d/y"))
		if s := fmt.Sprint(strings.TrimSuffix((time.Duration(got)*time.Microsecond - 24*time.Hour).String(),
			"0s")); ok != (want != "") || ok && s != want {
			t.Errorf("%q: %s, %v, not %q", clock, s, ok, want)
		}
		if ways, timed := DateSpellings([]byte("1/2/1970" + clock)); timed != ok || (ways != 0) != ok {
			t.Errorf("%q: %b, %v", clock, ways, timed)
		}
	}
}

// TestNamesOfSpellings checks that a set is named after its first format, and checks the
// corresponding strptime format.
func TestNamesOfSpellings(t *testing.T) {
	for name, pattern := range map[string]string{
		"d/m/y": "%d/%m/%Y", "m/d/y": "%m/%d/%Y", "y/m/d": "%Y/%m/%d", "d.m.y": "%d.%m.%Y", "y-m-d": "%Y-%m-%d",
		"d b y": "%d %b %Y", "d-b-y": "%d-%b-%Y",
	} {
		way := SpellingNamed(name)
		if way.String() != name || way.Pattern() != pattern || !way.IsSingle() || (way|1<<15).String() != name {
			t.Errorf("%s: %s, %s, single %v", name, way, way.Pattern(), way.IsSingle())
		}
	}
	if none := SpellingNamed("d/y/m"); none != 0 || none.String() != "" || none.Pattern() != "" || none.IsSingle() {
		t.Errorf("none: %s, %s, single %v", none, none.Pattern(), none.IsSingle())
	}
	if both := SpellingNamed("m/d/y") | SpellingNamed("d.m.y"); both.String() != "m/d/y" || both.IsSingle() {
		t.Errorf("two: %s, single %v", both, both.IsSingle())
	}
}

// TestNearlyDates checks that malformed dates, such as those with too many or too few digits, are
// rejected.
func TestNearlyDates(t *testing.T) {
	for _, s := range []string{
		"2025/0001/01", "2025/01/0001", "01/0002/2025", "0001/02/2025", "01/02/20255", "01/02/202", ": Jan 2025",
		"1 Jan 202", "1 Jan ", "1 Jan 20255", "1 Jan 202x", "1 Ja 2025", "1 Jan-2025", "1-Jan 2025", " Jan 2025",
		"0 Jan 2025", "30 Feb 2025", "1 Jan 0000",
	} {
		if ways, clock := DateSpellings([]byte(s)[:len(s):len(s)]); ways != 0 || clock {
			t.Errorf("%q: %s", s, ways)
		}
	}
}
