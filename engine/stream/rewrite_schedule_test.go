package stream

import (
	"testing"
	"time"
)

// A small result is never delayed, no matter how long its epoch took.
func TestRewritePause(t *testing.T) {
	began := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, tc := range []struct {
		rows       int64
		took, want time.Duration
	}{
		{1, 16 * time.Second, 0},
		{1e6, 50 * time.Millisecond, 0},
		{1e6, time.Second, 2 * time.Second},
		{1e6, 30 * time.Second, 5 * time.Second},
		{1e9, time.Hour, time.Minute},
	} {
		var r rewriteSchedule
		now := began.Add(tc.took)
		if r.record(true, tc.rows, began, now); max(0, r.due.Sub(now)) != tc.want {
			t.Errorf("%d rows in %v: the pause is %v, want %v", tc.rows, tc.took, r.due.Sub(now), tc.want)
		}
	}
}
