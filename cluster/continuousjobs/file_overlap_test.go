package continuousjobs

import (
	"strings"
	"testing"
)

// TestClash checks that two jobs conflict if they write to the same file, or if one follows the
// other's updating result.
func TestClash(t *testing.T) {
	writes := func(paths ...string) JobFiles { return JobFiles{Writes: paths} }
	table := JobFiles{Writes: []string{"d/t.csv"}, Replaces: []string{"d/t.csv"}}
	for _, c := range []struct {
		own, other JobFiles
		want       string
	}{
		{writes("a.csv"), writes("b.csv"), ""},
		{writes("a.csv"), writes("late.csv", "a.csv"), "both jobs write to 'a.csv'"},
		{writes("out/"), writes("out/x/a.csv"), "both jobs write to 'out/x/a.csv'"},
		{writes("out/x/"), writes("out/"), "both jobs write to 'out/x/'"},
		{writes("out"), writes("output.csv"), ""},
		{JobFiles{Follows: []string{"d/t.csv"}}, table, "snapshot = true"},
		{JobFiles{Follows: []string{"**/*.csv"}}, table, "snapshot = true"},
		{JobFiles{Follows: []string{"*.csv"}}, table, ""},
		{JobFiles{Follows: []string{"d/t.csv"}}, writes("d/t.csv"), ""},
		{table, JobFiles{Follows: []string{"d/*"}}, "would be rewritten on every change"},
	} {
		if got := overlapReason(c.own, "other", c.other); c.want == "" && got != "" || !strings.Contains(got, c.want) {
			t.Errorf("%+v beside %+v: %q, not %q", c.own, c.other, got, c.want)
		}
	}
}
