package logline

import (
	"testing"
	"time"
)

func TestTime(t *testing.T) {
	near := time.Date(2026, 1, 5, 0, 0, 0, 0, time.Local)
	for line, want := range map[string]time.Time{
		"2026-01-31T10:00:01Z info":       time.Date(2026, 1, 31, 10, 0, 1, 0, time.UTC),
		"2026-01-31 10:00:01.250+02:00 x": time.Date(2026, 1, 31, 8, 0, 1, 250e6, time.UTC),
		"2026/01/31 10:00:01 x":           time.Date(2026, 1, 31, 10, 0, 1, 0, time.Local),
		"[2026-01-31 10:00:01,5] x": time.Date(2026, 1, 31, 10, 0, 1,
			500e6, time.Local),
		`10.0.0.1 - - [31/Jan/2026:10:00:01 +0100] "GET / HTTP/1.1"`: time.Date(2026, 1, 31, 9, 0, 1, 0, time.UTC),
		"Dec 31 23:59:59 host app[7]: x": time.Date(2025, 12, 31, 23, 59, 59,
			0, time.Local),
		"Jan  2 03:04:05 host app: x":                              time.Date(2026, 1, 2, 3, 4, 5, 0, time.Local),
		`{"level":"info","time":"2026-01-31T10:00:01.000000002Z"}`: time.Date(2026, 1, 31, 10, 0, 1, 2, time.UTC),
		`{"level":"info","ts":1769853601.5,"msg":"x"}`:             time.Date(2026, 1, 31, 10, 0, 1, 500e6, time.UTC),
		"1769853601000 x":                  time.Date(2026, 1, 31, 10, 0, 1, 0, time.UTC),
		"no time, 12345 things, port 7400": {},
		"2026-01-31 10:00:01 -0130 x":      time.Date(2026, 1, 31, 11, 30, 1, 0, time.UTC),
		"2026-02-30T10:00:01Z is no day":   {},
		"2026-01-31T24:00:01Z is no hour":  {},
		"2026-13-31T10:00:01Z is no month": {},
		"":                                 {},
	} {
		got, ok := Time([]byte(line), near)
		if !got.Equal(want) || ok != !want.IsZero() {
			t.Errorf("%q: %v, %v; want %v", line, got, ok, want)
		}
	}
}
