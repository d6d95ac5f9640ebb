package governor

import (
	"context"
	"time"

	"github.com/rainsql/rainsql/exec/op"
)

const (
	// A new query waits this long for comfortable room. After that, any room will do, so that large
	// queries that stay near the limit do not block small ones.
	comfortWait = 2 * time.Second
	// maxAdmissionWait is how long a new query waits for any room before it fails.
	maxAdmissionWait = 20 * time.Second
	// resultBufferBytes is about what the queues between a query and its client hold.
	resultBufferBytes = 4 << 20
)

// Admit waits until the process has room for another query, and reserves memory for the buffers of
// its result. It returns an *op.ExhaustedError if no room appears. Otherwise release must follow.
func (g *Governor) Admit(ctx context.Context) (release func(), err error) {
	if g == nil {
		return func() {}, nil
	}
	buffers := g.memory.Reserve("result buffer")
	size := min(resultBufferBytes, g.memory.Limit()/64)
	for began := time.Now(); ; {
		waited, ceiling := time.Since(began), g.processLimit
		if waited < comfortWait {
			ceiling -= ceiling / 8
		}
		admitted, sampled := g.tryAdmit(buffers, size, ceiling)
		if admitted {
			return func() {
				buffers.Release()
				g.mu.Lock()
				defer g.mu.Unlock()
				g.admitted--
			}, nil
		}
		if waited >= maxAdmissionWait {
			return nil, &op.ExhaustedError{Operator: "result buffer", Holds: size, Limit: g.memory.Limit(), All: true}
		}
		select {
		case <-sampled:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// tryAdmit admits a query if the process stays below ceiling. The first query is always admitted:
// with no query running, waiting would free nothing.
func (g *Governor) tryAdmit(buffers *op.Reservation, size, ceiling int64) (ok bool, sampled <-chan struct{}) {
	g.mu.Lock()
	defer g.mu.Unlock()
	fits := g.memory.ProcessUsage()+size <= ceiling && buffers.Grow(size) == nil
	if !fits && g.admitted > 0 {
		return false, g.sampled
	}
	g.admitted++
	return true, nil
}

// query is a running query that can be aborted to save the process.
type query struct {
	usage func() int64
	abort func(error)
}

// Track registers a running query until untrack is called. usage returns the bytes that it holds.
// abort is called at most once, with an *op.ExhaustedError. Neither may block.
func (g *Governor) Track(usage func() int64, abort func(error)) (untrack func()) {
	if g == nil {
		return func() {}
	}
	q := &query{usage, abort}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.queries[q] = struct{}{}
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		delete(g.queries, q)
	}
}

// abortLargest aborts the query that holds most, unless even that one is small.
func (g *Governor) abortLargest() {
	g.mu.Lock()
	var largest *query
	var most int64
	for q := range g.queries {
		if bytes := q.usage(); bytes > most && !g.memory.IsSmall(bytes) {
			largest, most = q, bytes
		}
	}
	delete(g.queries, largest)
	g.mu.Unlock()
	if largest != nil {
		largest.abort(&op.ExhaustedError{Operator: "execution", Holds: most, Limit: g.memory.Limit(), All: true})
	}
}
