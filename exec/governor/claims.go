package governor

import (
	"time"

	"github.com/rainsql/rainsql/exec/op"
)

const (
	// claimLifetime is how long a claim counts toward memory usage. By the end of that time, the
	// claimed memory has been allocated, so it is included in any measurement taken after a garbage
	// collection.
	claimLifetime = 200 * time.Millisecond
	// maxClaimWait is how long a claim waits for earlier claims to expire and for garbage to be
	// collected.
	maxClaimWait = 2 * time.Second
)

// A claim covers memory that is about to be allocated outside of any op.Account.
type claim struct {
	bytes int64
	made  time.Time
}

// Claim implements headroom.Monitor.
func (g *Governor) Claim(purpose string, bytes int64) error {
	for began := time.Now(); ; {
		ok, sampled := g.tryClaim(bytes)
		if ok {
			return nil
		}
		if bytes > g.processLimit || time.Since(began) >= maxClaimWait {
			return &op.ExhaustedError{Operator: purpose, Holds: bytes, Limit: g.memory.Limit(), All: true}
		}
		select {
		case <-sampled:
		case <-time.After(4 * sampleInterval): // the governor may have been closed
		}
	}
}

// Hold implements headroom.Monitor.
func (g *Governor) Hold(purpose string, bytes int64) (release func(), err error) {
	r := g.memory.Reserve(purpose)
	if err := r.Grow(bytes); err != nil {
		r.Release()
		return nil, err
	}
	// When the hold is released, memory that was allocated during the hold may still be in use, and
	// no measurement has seen it yet.
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		usage := g.memory.ProcessUsage()
		r.Release()
		g.claims = append(g.claims, claim{bytes, time.Now()})
		g.memory.SetProcessUsage(usage)
	}, nil
}

func (g *Governor) tryClaim(bytes int64) (ok bool, sampled <-chan struct{}) {
	g.mu.Lock()
	defer g.mu.Unlock()
	usage := g.memory.ProcessUsage() + bytes
	if usage > g.processLimit {
		g.wantsCollection = true
		return false, g.changed
	}
	g.claims = append(g.claims, claim{bytes, time.Now()})
	g.memory.SetProcessUsage(usage)
	return true, nil
}

// claimedBytes drops the claims that were already included in the measurement at time accurateAt,
// and returns the sum of the rest. g.mu must be held.
func (g *Governor) claimedBytes(accurateAt time.Time) (sum int64) {
	for len(g.claims) > 0 && accurateAt.Sub(g.claims[0].made) >= claimLifetime {
		g.claims = g.claims[1:]
	}
	for _, c := range g.claims {
		sum += c.bytes
	}
	return sum
}

// IsUnderPressure implements headroom.Monitor.
func (g *Governor) IsUnderPressure() bool { return g.memory.IsUnderPressure() }
