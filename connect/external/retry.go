package external

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/rainsql/rainsql/internal/backoff"
)

// Retry limits. A failing call is retried for about 30 seconds in total.
const (
	maxAttempts = 10
	maxTimeouts = 3 // kept low, because each timeout already involves a long wait
	firstPause  = 50 * time.Millisecond
	maxPause    = 30 * time.Second
)

// Retry calls the given function repeatedly while it returns a TemporaryError, using exponential
// backoff or the delay that the server requested. The attempt count is reset whenever the function
// reports progress.
func Retry(ctx context.Context, call func() (progress bool, err error)) error {
	timeouts := 0
	for attempt := 1; ; attempt++ {
		progress, err := call()
		if progress {
			attempt, timeouts = 1, 0
		} else if isResponseTimeout(err) {
			timeouts++
		}
		temporary, ok := errors.AsType[*TemporaryError](err)
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case !ok:
			return err
		case attempt >= maxAttempts, timeouts >= maxTimeouts, temporary.After > maxPause:
			return temporary.Err
		}
		pause := backoff.Exponential(attempt-1, firstPause, maxPause)
		if err := backoff.Sleep(ctx, max(temporary.After, pause/2+rand.N(pause/2))); err != nil {
			return err
		}
	}
}
