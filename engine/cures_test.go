package engine_test

import (
	"encoding/csv"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

var (
	cure   = regexp.MustCompile(`so it is read as text: (.*) converts it`)
	option = regexp.MustCompile(`; use (\(.*\)) to read`)
)

// TestCuresRead tests string columns that contain numbers or dates. It applies the fix that the
// column's notice suggests. A fix is either an expression or a file option.
func TestCuresRead(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, tc := range []struct{ values, want string }{
		{"2,5|1.234,50|-7", "2.5|1234.5|-7.0"},
		{"1,234|1,234,567.5", "1234.0|1234567.5"},
		{"1.234.567|999", "1234567.0|999.0"},
		{"1'234.50|999", "1234.5|999.0"},
		{"1 234,50|-999", "1234.5|-999.0"},
		{"1\u00a0234,50|1\u202f234", "1234.5|1234.0"},
		{"-1.000,00 €|5,00 €", "-1000.0|5.0"},
		{"$900|($1,900.23)|$5.5", "900.0|-1900.23|5.5"},
		{"250.00-|1.5", "-250.0|1.5"},
		{"45 %|12.5 %", "45.0|12.5"},
		{"−4|5", "-4.0|5.0"},
		{"12.5 °C|3 °C", "12.5|3.0"},
		{"３２００．５０|5", "3200.5|5.0"},
		{"<0.01|1|2.5|3", "|1.0|2.5|3.0"},
		{"#DIV/0!|1|2|3", "|1|2|3"},
		{"n/a|5 €|6 €|7 €", "|5.0|6.0|7.0"},

		{"05.03.2026 10:30|12.05.2026 9:00", "2026-03-05T10:30:00Z|2026-05-12T09:00:00Z"},
		{"05.03.2026 10:30|12.05.2026 09:00:10", "2026-03-05T10:30:00Z|2026-05-12T09:00:10Z"},
		{"05/03/2026 1:05 PM|02/05/2026 9:00 AM", "2026-03-05T13:05:00Z|2026-05-02T09:00:00Z"},
		{"2026-03-01|31.12.2026", "2026-03-01T00:00:00Z|2026-12-31T00:00:00Z"},
		{"2026-03-01 10:00:00|31.12.2026|2026-03-02", "2026-03-01T10:00:00Z|2026-12-31T00:00:00Z|2026-03-02T00:00:00Z"},
		{"31.12.25|01.02.26", "2025-12-31T00:00:00Z|2026-02-01T00:00:00Z"},
		{"03-MAR-26|12-Dec-26", "2026-03-03T00:00:00Z|2026-12-12T00:00:00Z"},
		{"Mar 3, 2026|March 13, 2026", "2026-03-03T00:00:00Z|2026-03-13T00:00:00Z"},
		{"Tue, 03 Mar 2026 10:30:00 +0100|Wed, 04 Mar 2026 10:30:00 +0100",
			"2026-03-03T09:30:00Z|2026-03-04T09:30:00Z"},
		{"3. März 2026|12. Mai 2026", "2026-03-03|2026-05-12"},
		{"3 juillet 2026|12 août 2026", "2026-07-03|2026-08-12"},
		{"3 de enero de 2026|12 de agosto de 2026", "2026-01-03|2026-08-12"},
		{"10:33:56,110|10:34:00,5", "10:33:56.11|10:34:00.5"},
		{"2026-03-01 10:33:56,110|2026-03-01 10:34:00,5", "2026-03-01T10:33:56.11Z|2026-03-01T10:34:00.5Z"},
		{"n/a|01.02.2026|03.04.2026|05.06.2026", "|2026-02-01T00:00:00Z|2026-04-03T00:00:00Z|2026-06-05T00:00:00Z"},

		{"n/a|1|2|3", "|1|2|3"},
		{"n/a|31.12.2026|30.12.2026|29.12.2026", "|2026-12-31|2026-12-30|2026-12-29"},
		{"0000-00-00|2026-01-01|2026-01-02|2026-01-03", "|2026-01-01|2026-01-02|2026-01-03"},
		{"n/a|-|1|2|3|4|5|6|7|8", "||1|2|3|4|5|6|7|8"},
	} {
		var text strings.Builder
		w := csv.NewWriter(&text)
		rows := [][]string{{"x", "n"}}
		for v := range strings.SplitSeq(tc.values, "|") {
			rows = append(rows, []string{v, "a"})
		}
		if err := w.WriteAll(rows); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile("f.csv", []byte(text.String()), 0o600); err != nil {
			t.Fatal(err)
		}
		e, h := engine.New(engine.Config{}), &noticing{}
		if err := e.NewSession(nil).Run(t.Context(), "q", "FROM './f.csv'", h); err != nil {
			t.Fatal(err)
		}
		if err := e.Close(); err != nil {
			t.Fatal(err)
		}
		told := strings.Join(h.list, "\n")
		query := ""
		if m := cure.FindStringSubmatch(told); m != nil {
			query = "FROM './f.csv' TRANSFORM " + m[1] + " AS v"
		} else if m := option.FindStringSubmatch(told); m != nil {
			query = "FROM './f.csv' " + m[1] + " TRANSFORM x AS v"
		}
		got, err := enginetest.Run(t, engine.Config{}, nil, "q", query)
		if got = strings.TrimPrefix(strings.ReplaceAll(strings.ReplaceAll(strings.TrimSuffix(got, "\n"), "\n", "|"),
			`""`, ""), "v|"); err != nil || got != tc.want {
			t.Errorf("%s: %s\n%s\n%v, want %s", tc.values, told, got, err, tc.want)
		}
	}
}
