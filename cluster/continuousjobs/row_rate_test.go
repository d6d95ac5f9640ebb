package continuousjobs

import (
	"math"
	"testing"
	"time"
)

// The computed rate converges to a steady input rate regardless of how often the loop reports, and
// decays after the input stops.
func TestRowRate(t *testing.T) {
	for _, step := range []time.Duration{50 * time.Millisecond, 30 * time.Second} {
		var r rowRate
		start := time.Unix(0, 0)
		for elapsed := time.Duration(0); elapsed <= 2*time.Minute; elapsed += step {
			r.record(1e9+elapsed.Milliseconds(), start.Add(elapsed))
		}
		if got := r.current(r.at); math.Abs(got-1000) > 1 {
			t.Errorf("reports every %v: %v rows per second, want 1000", step, got)
		}
		if got := r.current(r.at.Add(2 * time.Minute)); got > 0.01 {
			t.Errorf("idle: %v rows per second", got)
		}
	}
}
