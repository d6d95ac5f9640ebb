package external

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/rainsql/rainsql/internal/backoff"
)

// How long a failing call is repeated: about half a minute in all.
const (
	maxAttempts = 10
	maxTimeouts = 3 // each has taken long already
	firstPause  = 50 * time.Millisecond
	maxPause    = 30 * time.Second
)

// Retry repeats a call while its error is a TemporaryError, with pauses that grow, or that the system asks for. The call reports whether
// it got further than before: only calls that did not are counted.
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
