package backoff

import (
	"context"
	"errors"
	"testing"
	"time"
)

func TestExponential(t *testing.T) {
	for retry, want := range map[int]time.Duration{0: 3, 1: 6, 4: 48, 5: 50, 62: 50, 1000: 50} {
		if got := Exponential(retry, 3, 50); got != want {
			t.Errorf("retry %d: got %d, want %d", retry, got, want)
		}
	}
}

func TestSleep(t *testing.T) {
	begin := time.Now()
	if err := Sleep(t.Context(), time.Millisecond); err != nil || time.Since(begin) < time.Millisecond {
		t.Errorf("returned %v after %v", err, time.Since(begin))
	}
	cause := errors.New("stopped")
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(cause)
	for _, d := range []time.Duration{0, time.Hour} {
		if err := Sleep(ctx, d); !errors.Is(err, cause) {
			t.Errorf("sleeping for %v: got %v, want the cause", d, err)
		}
	}
}
