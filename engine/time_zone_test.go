package engine_test

import (
	"os"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// Daily windows over a stream start at midnight in the session's time zone, as in a bounded query.
// October 25, 2026, has 25 hours in Berlin.
func TestStreamDays(t *testing.T) {
	t.Chdir(t.TempDir())
	rows := "t,n\n2026-10-24 23:30:00,1\n2026-10-25 00:30:00,2\n2026-10-25T02:30:00+02:00,3\n2026-10-25T02:30:00+01:00,4\n2026-10-25 23:30:00,5\n2026-10-26 00:00:00,6\n"
	if err := os.WriteFile("t.csv", []byte(rows), 0o600); err != nil {
		t.Fatal(err)
	}
	const want = "window_start,window_end,n\n2026-10-24T00:00:00+02:00,2026-10-25T00:00:00+02:00,1\n" +
		"2026-10-25T00:00:00+02:00,2026-10-26T00:00:00+01:00,14\n2026-10-26T00:00:00+01:00,2026-10-27T00:00:00+01:00,6\n"
	for _, follow := range []string{"", "FOLLOW EVENT TIME t WATERMARK 1s"} {
		cfg := engine.WithCuts(engine.Config{Parallelism: 1}, func(string) []int64 {
			return []int64{50, 100, int64(len(rows))}
		})
		src := "SET timezone = 'Europe/Berlin'; SET checkpoint_interval = 0s; FROM './t.csv' " + follow +
			" AGGREGATE sum(n) AS n BY tumble(t, 1d)"
		got, err := enginetest.Run(t, cfg, nil, "test", src)
		if err != nil || got != want {
			t.Errorf("%s: %v\n%s", src, err, got)
		}
	}
}

// Statements after a SET use the new time zone, not the session's earlier one.
func TestZoneSetTwice(t *testing.T) {
	t.Chdir(t.TempDir())
	check(t, os.WriteFile("t.csv", []byte("t\n2026-01-01 12:00:00\n"), 0o600))
	e := engine.New(engine.Config{})
	s, h := e.NewSession(nil), &recorder{}
	check(t, s.Set("timezone", "Asia/Tokyo"))
	const script = "SET timezone = 'Europe/Berlin'; FROM './t.csv' FILTER t = TIMESTAMP '2026-01-01 11:00:00Z' AGGREGATE count(*) AS n"
	if err := s.Run(t.Context(), "test", script, h); err != nil || h.String() != "n\n1\n" {
		t.Errorf("%q, %v", h, err)
	}
	check(t, e.Close())
}
