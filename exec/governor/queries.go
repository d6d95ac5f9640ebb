package governor

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/rainsql/rainsql/exec/op"
)

const (
	// comfortWait is how long a new query waits for usage to fall below 7/8 of the limit. After
	// that, the query is admitted as long as it fits within the limit, so that large queries near
	// the limit do not block small ones.
	comfortWait = 2 * time.Second
	// maxAdmissionWait is how long a new query waits for memory before it fails.
	maxAdmissionWait = 20 * time.Second
	// resultBufferBytes is the approximate size of the queues between a query and its client.
	resultBufferBytes = 4 << 20
	// A query's batches and buffers take time to show up in measurements. For warmUpTime, admission
	// assumes that the query uses warmUpBytes. Otherwise a burst of queries would all be admitted
	// into the same free memory.
	warmUpTime  = 2 * time.Second
	warmUpBytes = 16 << 20
)

// Admit waits until the process has enough memory for another query, and reserves memory for its
// result buffers. It returns an *op.ExhaustedError if the wait times out. Otherwise the caller must
// call the returned release function.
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

// tryAdmit admits a query if the process would stay below the given ceiling. A query is always
// admitted if no others are running, because waiting would free nothing. The warm-up estimate is
// meant only to delay queries, not to reject them, so the last attempt ignores it.
func (g *Governor) tryAdmit(
	buffers *op.Reservation, size, ceiling int64, isLastTry bool,
) (ok bool, changed <-chan struct{}) {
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

// A query is a running query that can be aborted to free memory.
type query struct {
	usage     func() int64
	abort     func(error)
	isAborted bool
}

// Track registers a running query until the returned function is called. The usage callback returns
// the bytes that the query holds. The abort callback is called at most once, with an
// *op.ExhaustedError. Neither callback may block.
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

// abortLargest aborts the largest queries until their combined usage covers the excess. Queries
// that were aborted earlier and are still stopping count toward that total. It never aborts small
// queries.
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
		// The isAborted field needs no lock, because only the governor's goroutine uses it.
		excess, c.isAborted = excess-c.holds, true
		c.abort(&op.ExhaustedError{Operator: "execution", Holds: c.holds, Limit: g.memory.Limit(), All: true})
	}
}
