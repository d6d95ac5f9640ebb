package queryjobs

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/queryjobs/resultqueue"
	"github.com/rainsql/rainsql/internal/lru"
)

// Bounds of the results that a gateway keeps, in bytes.
const (
	maxCachedResult  = 256 << 10 // of one
	maxCachedResults = 64 << 20  // of all
)

// resultCache has small results of the latest queries, for equal ones that come later, as from a dashboard. A graph names its files by generation and size, so
// a result is found only while they are as they were. Safe for concurrent use.
type resultCache struct {
	lru *lru.Cache[resultKey, *cachedResult]

	mu     sync.Mutex
	reused uint64

	underWay map[resultKey]chan struct{} // closed when the first query with the key has ended
}

// resultKey is a hash of all that a result follows from.
type resultKey [sha256.Size]byte

// cachedResult is a result as it was sent. It is immutable.
type cachedResult struct {
	frames []resultqueue.Frame
	end    *api.JobOver
}

func (r *cachedResult) size() int {
	n := 1 << 10 // about what the rest takes
	for _, f := range r.frames {
		n += len(f.Data)
	}
	return n
}

func newResultCache(maxBytes int) *resultCache {
	return &resultCache{lru: lru.New[resultKey, *cachedResult](int64(maxBytes)), underWay: map[resultKey]chan struct{}{}}
}

func (c *resultCache) find(k resultKey) *cachedResult {
	c.mu.Lock()
	defer c.mu.Unlock()
	r, ok := c.lru.Get(k)
	if ok {
		c.reused++
	}
	return r
}

// maxSharedWait is how long a query waits for another that is the same. A small one has ended by then.
const maxSharedWait = 250 * time.Millisecond

// begin notes that a query runs whose result may be kept. If another with the same key runs, it waits a while for that one first. end must follow.
func (c *resultCache) begin(ctx context.Context, k resultKey) (end func()) {
	c.mu.Lock()
	first := c.underWay[k]
	own := make(chan struct{})
	if first == nil {
		c.underWay[k] = own
	}
	c.mu.Unlock()
	if first != nil {
		patience := time.NewTimer(maxSharedWait)
		defer patience.Stop()
		select {
		case <-first:
		case <-patience.C:
		case <-ctx.Done():
		}
		return func() {}
	}
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.underWay, k)
		close(own)
	}
}

func (c *resultCache) add(k resultKey, r *cachedResult) { c.lru.Add(k, r, int64(r.size())) }

// ReusedResults counts the queries that were answered by the result of an earlier one.
func (g *Gateway) ReusedResults() uint64 {
	g.results.mu.Lock()
	defer g.results.mu.Unlock()
	return g.results.reused
}

// resultKey returns what the job's result is known by. Its time is no part of that: a query that depends on it is not kept.
func (r *gatewayJob) resultKey() resultKey {
	return sha256.Sum256(binary.LittleEndian.AppendUint64(r.encodedGraph[:len(r.encodedGraph):len(r.encodedGraph)], uint64(r.spec.GetRowLimit())))
}

// findResult returns the result of an earlier query that was the same; nil: there is none.
func (r *gatewayJob) findResult() *cachedResult {
	if r.continuous != 0 || r.spec.GetMeasure() {
		return nil
	}
	return r.gateway.results.find(r.resultKey())
}

// shareResult waits a while for another query that is the same, and returns its result; nil: the job is to run. end must follow when the job has ended.
func (r *gatewayJob) shareResult() (known *cachedResult, end func()) {
	if r.log != r.gateway.unlogged || r.spec.GetMeasure() || !r.graph.IsRepeatable() {
		return nil, func() {}
	}
	r.repeatable = true
	key := r.resultKey()
	end = r.gateway.results.begin(r.ctx, key)
	return r.gateway.results.find(key), end
}

// sendKnown sends a result. A client that does not read holds up neither the server's end nor another server that it asks.
func (r *gatewayJob) sendKnown(known *cachedResult) error {
	messages := []*api.RunResponse{r.begunMessage(&api.JobBegun{Attempt: 1})}
	for _, f := range known.frames {
		messages = append(messages, &api.RunResponse{What: &api.RunResponse_Rows{Rows: &api.Rows{Frame: f.Data}}})
	}
	for _, m := range messages {
		if err := r.send(r.ctx, m); err != nil {
			return status.Error(codes.Aborted, err.Error())
		}
	}
	r.gateway.durations.Observe(time.Since(r.submittedAt).Seconds())
	return r.sendEnd(known.end)
}

// keepResult keeps the result of an attempt whose rows were all sent, if it is small and would be the same again.
func (r *gatewayJob) keepResult(a *attempt, end *api.JobOver) {
	w := a.resultRows()
	if w == nil || w.kept == nil || !r.repeatable {
		return
	}
	select {
	case <-r.enoughRows:
		return
	default:
	}
	r.gateway.results.add(r.resultKey(), &cachedResult{frames: w.kept, end: proto.Clone(end).(*api.JobOver)})
}
