package text

import (
	"testing"
)

// The accepted strings have the same values in PostgreSQL 15.
func TestLooseTimestamps(t *testing.T) {
	for s, want := range map[string]string{
		" 2024/1/5  4:05 pm ":               "2024-01-05T16:05:00Z",
		"20240131":                          "2024-01-31T00:00:00Z",
		"January 5, 2024 12:00 AM":          "2024-01-05T00:00:00Z",
		"05-Jan-2024 1:2:3.5 utc":           "2024-01-05T01:02:03.5Z",
		"2012-12-12 12:00 America/New_York": "2012-12-12T17:00:00Z",
		"1880-05-15T12:00:00+00:50:20":      "1880-05-15T11:09:40Z",
		"2024-01-31 24:00":                  "2024-02-01T00:00:00Z",
		"EPOCH":                             "1970-01-01T00:00:00Z",

		"": "", "1/2/2024": "", "24-01-02": "", "2024/1-5": "", "2024-2-30": "", "202401311": "", "2024-01-05 4": "",
		"2024-01-05 24:01": "", "2024-01-05 13:00 pm": "", "2024-01-05 4:00 No/Where": "", "Jan Feb 2024": "",
		"2024-01-05 4:00 ../UTC": "", "999999-1-1": "", "2024-01-05 4:00+25": "",
	} {
		got := ""
		if w, ok := ParseLooseTimestamp([]byte(s)); ok {
			got = string(AppendTimestamp(nil, w.Moment()))
		}
		if got != want {
			t.Errorf("%q: %q, want %q", s, got, want)
		}
	}
}
