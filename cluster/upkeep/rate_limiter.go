package upkeep

import (
	"context"
	"sync"
	"time"
)

// rateLimiter limits a rate in bytes per second. It is safe for concurrent use.
type rateLimiter struct {
	rate float64 // bytes per second

	mu   sync.Mutex
	next time.Time // earliest time at which more bytes may pass
}

func newRateLimiter(rate int64) *rateLimiter { return &rateLimiter{rate: float64(rate)} }

// refund gives back n bytes that were reserved but not transferred.
func (p *rateLimiter) refund(n int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.next = p.next.Add(-p.duration(n))
}

func (p *rateLimiter) duration(n int64) time.Duration {
	return time.Duration(float64(n) / p.rate * float64(time.Second))
}

// wait blocks until n more bytes may be transferred.
func (p *rateLimiter) wait(ctx context.Context, n int64) error {
	p.mu.Lock()
	now := time.Now()
	at := p.next
	if at.Before(now) {
		at = now
	}
	p.next = at.Add(p.duration(n))
	p.mu.Unlock()
	if at.Equal(now) {
		return ctx.Err()
	}
	t := time.NewTimer(at.Sub(now))
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
