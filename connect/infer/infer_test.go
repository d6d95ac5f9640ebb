package infer_test

import (
	"testing"

	"github.com/rainsql/rainsql/connect/infer"
)

// TestType checks that an inferred type never loses a digit, a leading zero or a plus sign.
func TestType(t *testing.T) {
	for name, tc := range map[string]struct {
		values []string
		want   string
	}{
		"whole":                     {[]string{"1", "-5", "0"}, "INT"},
		"past 64 bits":              {[]string{"1", "9223372036854775808"}, "DECIMAL(38,0)"},
		"past a DECIMAL":            {[]string{"1", "123456789012345678901234567890123456789"}, "STRING"},
		"with fractions":            {[]string{"1", "0.5", "+1.5"}, "FLOAT"},
		"fractions and a long id":   {[]string{"0.5", "9007199254740993"}, "STRING"},
		"leading zero":              {[]string{"1", "007"}, "STRING"},
		"phone numbers":             {[]string{"+4930123", "12"}, "STRING"},
		"days":                      {[]string{"2026-01-05", "2026-01-06"}, "DATE"},
		"days and moments":          {[]string{"2026-01-05", "2026-01-06 10:00:00 UTC"}, "TIMESTAMP"},
		"days with dots":            {[]string{"31.12.2025", "01.01.2026"}, "DATE"},
		"months first":              {[]string{"1/2/2026", "12/31/2025 1:05 PM"}, "TIMESTAMP"},
		"either may be the day":     {[]string{"01/02/2026", "03/04/2026"}, "STRING"},
		"neither order fits all":    {[]string{"31/12/2025", "12/31/2025"}, "STRING"},
		"a day that there is not":   {[]string{"31.02.2026"}, "STRING"},
		"no value":                  {nil, "STRING"},
		"words for true and others": {[]string{"true", "1"}, "STRING"},
	} {
		var g infer.ColumnGuess
		for _, v := range tc.values {
			g.Add([]byte(v))
		}
		if got := g.Type().String(); got != tc.want {
			t.Errorf("%s: %s, want %s", name, got, tc.want)
		}
	}
}
