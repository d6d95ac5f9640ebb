package text

import (
	"encoding/json"
	"math/big"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

var (
	dateForm     = regexp.MustCompile(`^(\d{4})-(\d\d)-(\d\d)$`)
	longDateForm = regexp.MustCompile(`^(-?)(\d{4,7})-(\d\d)-(\d\d)( \(BC\))?$`)
	timeForm     = regexp.MustCompile(`^(\d{4}-\d\d-\d\d)[Tt ](\d\d):(\d\d)(?::(\d\d)(?:\.(\d+))?)?(?: ?Z| ?([+-])(\d\d)(?::?(\d\d))?)?$`)
	zoneName     = regexp.MustCompile(`\d ?[A-Za-z]+$`)
)

// daysOf returns the number of days from 1970-01-01 to a date, using package time. ok is false if
// the date is invalid.
func daysOf(year, month, day string, sign int) (days int64, ok bool) {
	y, _ := strconv.Atoi(year)
	m, _ := strconv.Atoi(month)
	d, _ := strconv.Atoi(day)
	at := time.Date(sign*y, time.Month(m), d, 0, 0, 0, 0, time.UTC)
	days = at.Unix() / 86400
	return days, at.Day() == d && int(at.Month()) == m && days == int64(int32(days))
}

func referenceDate(s string) (int64, bool) {
	m := dateForm.FindStringSubmatch(s)
	if m == nil {
		return 0, false
	}
	return daysOf(m[1], m[2], m[3], 1)
}

func referenceLongDate(s string) (int64, bool) {
	m := longDateForm.FindStringSubmatch(s)
	if m == nil {
		return 0, false
	}
	year, _ := strconv.Atoi(m[2])
	sign := 1
	switch {
	case m[5] != "" && (m[1] != "" || year == 0):
		return 0, false
	case m[5] != "":
		return daysOf(strconv.Itoa(year-1), m[3], m[4], -1)
	case m[1] != "":
		sign = -1
	}
	return daysOf(m[2], m[3], m[4], sign)
}

// referenceTime is a reference implementation of ParseTimestamp.
func referenceTime(s string) (int64, bool) {
	m := timeForm.FindStringSubmatch(s)
	if m == nil {
		return 0, false
	}
	days, ok := referenceDate(m[1])
	number := func(i int) int64 {
		n, _ := strconv.ParseInt("0"+m[i], 10, 64)
		return n
	}
	if !ok || number(2) > 23 || number(3) > 59 || number(4) > 60 || number(7) > 23 || number(8) > 59 {
		return 0, false
	}
	micros, _ := strconv.ParseInt((m[5] + "000000")[:6], 10, 64)
	ahead := number(7)*3600 + number(8)*60
	if m[6] == "-" {
		ahead = -ahead
	}
	return (days*86400+number(2)*3600+number(3)*60+number(4)-ahead)*1_000_000 + micros, true
}

// TestOneWrongByte replaces, deletes and inserts one byte at each position of valid inputs, and
// compares the parsers with references based on packages time and regexp.
func TestOneWrongByte(t *testing.T) {
	kinds := []struct {
		values    []string
		parse     func([]byte) (int64, bool)
		reference func(string) (int64, bool)
	}{
		{[]string{"2026-01-31", "2000-02-29", "1900-02-28", "0000-12-01", "9999-11-30"}, func(b []byte) (int64, bool) {
			d, ok := ParseDate(b)
			return int64(d), ok
		}, referenceDate},
		{[]string{"2024-02-29", "12026-06-30", "-0044-03-15", "0044-03-15 (BC)", "0001-01-01 (BC)", "1234567-10-31"},
			func(b []byte) (int64, bool) { d, ok := ParseLongDate(b); return int64(d), ok }, referenceLongDate},
		{
			[]string{
				"2026-01-31 10:20", "1969-12-31T23:59:59.123456789", "2026-01-31 23:59:60Z",
				"2026-01-31t00:00:00 +05:30", "2026-01-31 10:00:00.5-0930", "2026-06-15T19:09:09-23",
				"2026-01-31 10:20 Z",
			},
			func(b []byte) (int64, bool) { us, ok := ParseTimestamp(b); return int64(us), ok }, referenceTime,
		},
		{[]string{
			"0", "-7", "+12", "9223372036854775807", "-9223372036854775808", "999999999999999999",
			"0000000000000000000012",
		}, ParseInt, func(s string) (int64, bool) {
			n, err := strconv.ParseInt(s, 10, 64)
			return n, err == nil
		}},
	}
	for _, k := range kinds {
		check := func(s string) {
			if zoneName.MatchString(s) && !strings.HasSuffix(s, "Z") {
				return // the input might end in a zone abbreviation
			}
			got, ok := k.parse([]byte(s))
			if want, fits := k.reference(s); ok != fits || ok && got != want {
				t.Errorf("%q: %d, %v; want %d, %v", s, got, ok, want, fits)
			}
		}
		for _, v := range k.values {
			if _, ok := k.reference(v); !ok {
				t.Errorf("%q is no value", v)
			}
			check(v)
			for i := range v {
				check(v[:i])
				check(v[:i] + v[i+1:])
				for c := range byte(128) {
					check(v[:i] + string(c) + v[i+1:])
					check(v[:i] + string(c) + v[i:])
				}
			}
			for c := range byte(128) {
				check(v + string(c))
			}
		}
	}
}

// TestIntervalUnits compares the parsing of all interval units with math/big, including values that
// overflow.
func TestIntervalUnits(t *testing.T) {
	second := int64(1_000_000_000)
	units := []struct {
		names               string
		months, days, nanos int64
	}{
		{"ns nanosecond nanoseconds", 0, 0, 1}, {"us usec usecs microsecond microseconds", 0, 0, 1000},
		{"ms msec msecs millisecond milliseconds", 0, 0, 1_000_000},
		{"s sec secs second seconds", 0, 0, second}, {"m min mins minute minutes", 0, 0, 60 * second},
		{"h hr hrs hour hours", 0, 0, 3600 * second},
		{"d day days", 0, 1, 0}, {"w week weeks", 0, 7, 0}, {"mon mons month months", 1, 0, 0},
		{"quarter quarters", 3, 0, 0}, {"y yr yrs year years", 12, 0, 0},
		{"decade decades", 120, 0, 0}, {"century centuries", 1200, 0, 0}, {"millennium millennia", 12000, 0, 0},
	}
	r := rand.New(rand.NewPCG(5, 6))
	numbers := []int64{
		0, 1, 2, 59, 178_956_970, 178_956_971, 2_147_483_647, 2_147_483_648, 9_223_372_036, 9_223_372_037,
		9_223_372_036_854_775_807,
	}
	held := 0
	for range 20_000 {
		var sum [3]big.Int
		// The "between" flag records an intermediate overflow, which the parser must also reject.
		text, between := "", false
		for range 1 + r.IntN(3) {
			u := units[r.IntN(len(units))]
			names := strings.Fields(u.names)
			name, n := names[r.IntN(len(names))], numbers[r.IntN(len(numbers))]
			if r.IntN(3) > 0 {
				n = int64(r.IntN(100))
			}
			if r.IntN(3) == 0 {
				n, name = -n, strings.ToUpper(name)
			}
			text += strconv.FormatInt(n, 10) + " "[:r.IntN(2)] + name + " "
			for i, v := range []int64{u.months, u.days, u.nanos} {
				part := new(big.Int).Mul(big.NewInt(n), big.NewInt(v))
				between = between || part.BitLen() > 63
				between = sum[i].Add(&sum[i], part).BitLen() > 63 || between
			}
		}
		if r.IntN(4) == 0 {
			text += "ago"
			for i := range sum {
				sum[i].Neg(&sum[i])
			}
		}
		fits := sum[2].IsInt64()
		for _, n := range sum[:2] {
			fits = fits && n.IsInt64() && n.Int64() == int64(int32(n.Int64()))
		}
		got, ok := ParseInterval([]byte(text))
		if !fits && !ok || between {
			continue
		}
		if !ok || !fits || int64(got.Months) != sum[0].Int64() || int64(got.Days) != sum[1].Int64() ||
			got.Nanoseconds != sum[2].Int64() {
			t.Fatalf("%q: %v, %v; want %v, %v", text, got, ok, sum, fits)
		}
		held++
	}
	if held < 5000 {
		t.Errorf("only %d fit", held)
	}
}

// TestEscapesOfJSON compares unescaping with encoding/json for sequences of escapes and of text
// that resembles part of an escape.
func TestEscapesOfJSON(t *testing.T) {
	pieces := []string{
		`\ud83d`, `\ude00`, `\uD83D`, `\uDE00`, `\u00e9`, `\u0041`, `\n`, `\b`, `\t`, `\r`, `\f`, `\\`, `\"`, `\/`,
		"de00", "dc00", "u", "\\\\ude00", "é", "😀", "a", "0",
	}
	for _, a := range pieces {
		for _, b := range pieces {
			for _, c := range pieces {
				s := a + b + c
				var want string
				if err := json.Unmarshal([]byte(`"`+s+`"`), &want); err != nil {
					t.Fatalf("%s: %v", s, err)
				}
				if got := string(AppendUnescapedJSON(nil, []byte(s))); got != want {
					t.Errorf("%s: %q, want %q", s, got, want)
				}
			}
		}
	}
}

// TestWordsInAnyCase substitutes every ASCII character at each position of keywords such as "inf"
// and "true". Only the original letter, in uppercase or lowercase, may be accepted.
func TestWordsInAnyCase(t *testing.T) {
	isFloat := func(b []byte) bool { _, ok := ParseFloat(b); return ok }
	isBool := func(b []byte) bool { _, ok := ParseBoolLoose(b); return ok }
	for word, parse := range map[string]func([]byte) bool{
		"inf": isFloat, "infinity": isFloat, "nan": isFloat, "true": isBool, "false": isBool,
		"yes": isBool, "no": isBool,
	} {
		for i := range word {
			for c := range byte(128) {
				b := []byte(word)
				b[i] = c
				if got := parse(b); got != strings.EqualFold(string(b), word) {
					t.Errorf("%q: %v", b, got)
				}
			}
		}
	}
}
