// Package backoff computes the delays between retries and sleeps for them.
package backoff

import (
	"context"
	"time"
)

// Exponential returns the delay before the given retry. Retry 0 uses the initial delay, and each
// further retry doubles it, up to the limit. Callers that contend with each other should add
// jitter.
func Exponential(retry int, first, limit time.Duration) time.Duration {
	if first > limit>>retry { // this check also prevents overflow
		return limit
	}
	return first << retry
}

// Sleep waits for d or until ctx is done, and returns context.Cause(ctx).
func Sleep(ctx context.Context, d time.Duration) error {
	if d > 0 {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}
