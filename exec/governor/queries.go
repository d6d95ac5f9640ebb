package governor

import (
	"cmp"
	"context"
	"slices"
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
	// A query's batches and buffers take time to show in a measurement. For warmUpTime, admission assumes
	// that it takes warmUpBytes, or else a burst of queries would all find the same room.
	warmUpTime  = 2 * time.Second
	warmUpBytes = 16 << 20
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
		hasWaitedLongest := waited >= maxAdmissionWait
		admitted, changed := g.tryAdmit(buffers, size, ceiling, hasWaitedLongest)
		if admitted {
			return func() { g.release(buffers) }, nil
		}
		if hasWaitedLongest {
			return nil, &op.ExhaustedError{Operator: "result buffer", Holds: size, Limit: g.memory.Limit(), All: true}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// tryAdmit admits a query if the process stays below ceiling. The first query is always admitted:
// with no query running, waiting would free nothing. The estimate for queries that are warming up only
// delays a query, so it is ignored at the last try.
func (g *Governor) tryAdmit(buffers *op.Reservation, size, ceiling int64, isLastTry bool) (ok bool, changed <-chan struct{}) {
	g.mu.Lock()
	defer g.mu.Unlock()
	usage := g.memory.ProcessUsage() + size
	for other, since := range g.warmingUp {
		if time.Since(since) >= warmUpTime {
			delete(g.warmingUp, other)
		} else if !isLastTry {
			usage += warmUpBytes
		}
	}
	fits := usage <= ceiling && buffers.Grow(size) == nil
	if !fits && g.admitted > 0 {
		return false, g.changed
	}
	g.admitted++
	g.warmingUp[buffers] = time.Now()
	return true, nil
}

func (g *Governor) release(buffers *op.Reservation) {
	buffers.Release()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.admitted--
	delete(g.warmingUp, buffers)
	g.notifyWaiters()
}

// query is a running query that can be aborted to save the process.
type query struct {
	usage     func() int64
	abort     func(error)
	isAborted bool
}

// Track registers a running query until untrack is called. usage returns the bytes that it holds.
// abort is called at most once, with an *op.ExhaustedError. Neither may block.
func (g *Governor) Track(usage func() int64, abort func(error)) (untrack func()) {
	if g == nil {
		return func() {}
	}
	q := &query{usage: usage, abort: abort}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.queries[q] = struct{}{}
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		delete(g.queries, q)
	}
}

// abortLargest aborts the largest queries until they hold excess bytes together, including those that
// were aborted earlier and are still ending. It spares small queries.
func (g *Governor) abortLargest(excess int64) {
	type candidate struct {
		*query
		holds int64
	}
	var candidates []candidate
	g.mu.Lock()
	for q := range g.queries {
		if holds := q.usage(); q.isAborted {
			excess -= holds
		} else if !g.memory.IsSmall(holds) {
			candidates = append(candidates, candidate{q, holds})
		}
	}
	g.mu.Unlock()
	slices.SortFunc(candidates, func(a, b candidate) int { return cmp.Compare(b.holds, a.holds) })
	for _, c := range candidates {
		if excess <= 0 {
			return
		}
		excess, c.isAborted = excess-c.holds, true // only the governor's goroutine uses isAborted
		c.abort(&op.ExhaustedError{Operator: "execution", Holds: c.holds, Limit: g.memory.Limit(), All: true})
	}
}
