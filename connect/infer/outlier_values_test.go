package infer

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestException(t *testing.T) {
	for values, want := range map[string]string{
		"1,2,3,n/a":                              "n/a INT",
		"n/a,1,2.5,n/a,3":                        "n/a FLOAT",
		"-,n/a,1,2,3,4,5":                        "- INT",
		"NA,NA,NA,NA,1,2,3":                      "NA INT",
		"2026-01-01,2026-01-02,2026-01-03,Total": "Total DATE",
		"Ann,Bob,Cid,Dan,1,2,3":                  "",
		"1,2,3":                                  "",
		"1,2,3,017":                              "", // 017 is a code, not a placeholder
		"1,2,3,−4":                               "", // −4 is a number, which would be lost if it became NULL
		"1,2,3, ":                                "",
		"1,2,n/a":                                "", // too few values
		"31.12.2025,30.12.2025,29.12.2025,Total": "Total DATE",
		"2026-01-01,2026-01-02,2026-01-03,0000-00-00": "0000-00-00 DATE",
	} {
		var g ColumnGuess
		for v := range strings.SplitSeq(values, ",") {
			g.Add([]byte(v))
		}
		got := ""
		if value, typ, _, ok := g.Exception(); ok {
			got = value + " " + typ.String()
		}
		if got != want {
			t.Errorf("%s: %q, not %q", values, got, want)
		}
	}
}

// TestNamedMonths checks that a date with a month name is unambiguous, regardless of the day of the
// month.
func TestNamedMonths(t *testing.T) {
	for values, want := range map[string]string{
		"31 Jan 2025,1 february 2025": "DATE",
		"31 Dec 2025,1 december 2025": "DATE",
		"01-JAN-2025,02-Jan-2025":     "DATE",
		"1 Jan 2025 10:00":            "TIMESTAMP",
		"1 Jan 2025,02-Jan-2025":      "STRING",
		"30 Feb 2025":                 "STRING",
		"1 Jan 20255":                 "STRING",
		"1 Ja 2025":                   "STRING",
	} {
		var g ColumnGuess
		for v := range strings.SplitSeq(values, ",") {
			g.Add([]byte(v))
		}
		if got := g.Type().String(); got != want {
			t.Errorf("%s: %s, not %s", values, got, want)
		}
	}
}

// TestDateForms checks the advice for dates that CAST cannot parse. The advice must include the
// date format. Values that are not dates must get no advice.
func TestDateForms(t *testing.T) {
	for value, want := range map[string]string{
		"Wed, 1 Jan 2025":          "strptime(x, '%a, %d %b %Y')",
		"Wednesday 1 January 2025": "strptime(x, '%A %d %B %Y')",
		"1 Jan 2025 10:00 +0100":   "strptime(x, '%d %b %Y %H:%M %z')",
		"1 Jan 2025T10:00 +0100":   "strptime(x, '%d %b %YT%H:%M %z')",
		"T1 Jan 2025 10:00 +0100":  "",
		"Wed, 1 Jan 2025x10:00":    "",
		"Wed, 1 Jan 2025T10:00":    "strptime(x, '%a, %d %b %YT%H:%M')",
		"Jan 1 10:00:05 2025":      "strptime(x, '%b %d %H:%M:%S %Y')",
		"2 Jan 2025 Thu":           "strptime(x, '%d %b %Y %a')",
		"1 Jan 25":                 "strptime(x, '%d %b %y')",
		"Wed 1 Jan Feb 2025":       "",
		"Wed 1 Jan 2 2025":         "",
		"Wed 29 Feb 2024":          "strptime(x, '%a %d %b %Y')",
		"Wed 29 Feb 2025":          "",
		"Wed 0 Jan 2025":           "",
		"2025/01/31 10:00 -0300":   "strptime(x, '%Y/%m/%d %H:%M %z')",
		"2025/31/01 10:00 -0300":   "",
		"10:00:05,250":             "replace(x, ',', '.')::INTERVAL",
		"9:05 PM":                  "",
	} {
		var g ColumnGuess
		g.Add([]byte(value))
		got := ""
		if a := ParsingAdviceFor([]ColumnGuess{g})[0]; a != nil {
			got = a.Expression("x")
		}
		if got != want {
			t.Errorf("%s: %q, not %q", value, got, want)
		}
	}
}

// TestMerge checks that merging the guesses of several splits gives the same result as a single
// pass.
func TestMerge(t *testing.T) {
	var parts [2]ColumnGuess
	for i, values := range []string{"1,2,n/a,3", "4,5,6,n/a"} {
		for v := range strings.SplitSeq(values, ",") {
			parts[i].Add([]byte(v))
		}
	}
	parts[0].Merge(parts[1])
	if value, typ, alone, ok := parts[0].Exception(); !ok || !alone || value != "n/a" || typ.String() != "INT" {
		t.Errorf("%s %s %t %t", value, typ, alone, ok)
	}
}

// TestMergeAnything generates random columns with a few kinds of values. It checks that merging the
// guesses of the splits gives the same result as a single pass, regardless of where the splits
// begin.
func TestMergeAnything(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	pool := []string{
		"1", "-5", "+7", "0.5", "1e9", "9007199254740993", "9223372036854775808", "true", "false", "t", "2026-01-05",
		"2026-01-05 10:00:00", "2026-01-05T10:00:00.1234567Z",
		"31.12.2025", "01.02.2025", "12/31/2025", "1/2/2025 9:05", "31.12.25", "3 Jan 2025", "3. März 2025",
		"3 mars 2025", "10:05 PM", "1,5", "1.234,5", "1,234.5", "5 kg", "7 kg", "8 m", "€9", "12%", "(5)", "7-",
	}
	// This helper formats all the results of a guess.
	described := func(g *ColumnGuess) string {
		value, typ, alone, ok := g.Exception()
		advice := ""
		if a := ParsingAdviceFor([]ColumnGuess{*g})[0]; a != nil {
			advice = fmt.Sprintf("%+v", *a)
		}
		return fmt.Sprint(g.Type(), g.Spelling(), g.Seen(), g.LosesDigits(), g.HasUnusualDates(), g.HasType(),
			g.Grouped(), value, typ, alone, ok, advice)
	}
	for range 8_000 {
		few := []string{pool[r.IntN(len(pool))], pool[r.IntN(len(pool))], pool[r.IntN(len(pool))]}
		var whole, merged, part ColumnGuess
		var values []string
		for range 1 + r.IntN(12) {
			v := few[r.IntN(1+r.IntN(len(few)))]
			values = append(values, v)
			whole.Add([]byte(v))
			if part.Add([]byte(v)); r.IntN(3) == 0 {
				merged.Merge(part)
				part = ColumnGuess{}
			}
		}
		merged.Merge(part)
		if whole.words.first != "" { // the exception count depends on which exception comes first
			continue
		}
		if got, want := described(&merged), described(&whole); got != want {
			t.Fatalf("%q: in parts %s, as a whole %s", values, got, want)
		}
	}
}
