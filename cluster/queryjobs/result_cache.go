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

// Size limits for a gateway's result cache, in bytes.
const (
	maxCachedResult  = 256 << 10 // per result
	maxCachedResults = 64 << 20  // in total
)

// A resultCache holds the small results of recent queries, so that repeated queries, such as those
// from a dashboard, need not run again. A graph identifies its files by generation and size, so a
// cached result is used only while the files are unchanged. It is safe for concurrent use.
type resultCache struct {
	lru *lru.Cache[resultKey, *cachedResult]

	mu     sync.Mutex
	reused uint64

	// inFlight holds a channel for each key. The channel is closed when the first query with that
	// key finishes.
	inFlight map[resultKey]chan struct{}
}

// A resultKey is a hash of everything that determines a result.
type resultKey [sha256.Size]byte

// A cachedResult is a query result, in the form in which it was sent to the client. It is
// immutable.
type cachedResult struct {
	frames []resultqueue.Frame
	end    *api.JobOver
}

func (r *cachedResult) size() int {
	n := 1 << 10 // approximate fixed overhead
	for _, f := range r.frames {
		n += len(f.Data)
	}
	return n
}

func newResultCache(maxBytes int) *resultCache {
	return &resultCache{
		lru: lru.New[resultKey, *cachedResult](int64(maxBytes)), inFlight: map[resultKey]chan struct{}{},
	}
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

// maxSharedWait is how long a query waits for the result of an identical running query. It is long
// enough for a small query to finish.
const maxSharedWait = 250 * time.Millisecond

// begin registers a running query with a cacheable result. If a query with the same key is already
// running, begin instead waits up to maxSharedWait for that query to finish. The caller must call
// the returned function when its query ends.
func (c *resultCache) begin(ctx context.Context, k resultKey) (end func()) {
	c.mu.Lock()
	first := c.inFlight[k]
	own := make(chan struct{})
	if first == nil {
		c.inFlight[k] = own
	}
	c.mu.Unlock()
	if first != nil {
		timer := time.NewTimer(maxSharedWait)
		defer timer.Stop()
		select {
		case <-first:
		case <-timer.C:
		case <-ctx.Done():
		}
		return func() {}
	}
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.inFlight, k)
		close(own)
	}
}

func (c *resultCache) add(k resultKey, r *cachedResult) { c.lru.Add(k, r, int64(r.size())) }

// ReusedResults returns the number of queries that were served from the result cache.
func (g *Gateway) ReusedResults() uint64 {
	g.results.mu.Lock()
	defer g.results.mu.Unlock()
	return g.results.reused
}

// resultKey returns the cache key of the job's result. The key excludes the current time, because
// queries that depend on the time are not cached.
func (r *gatewayJob) resultKey() resultKey {
	return sha256.Sum256(binary.LittleEndian.AppendUint64(r.encodedGraph[:len(r.encodedGraph):len(r.encodedGraph)],
		uint64(r.spec.GetRowLimit())))
}

// findResult returns the cached result of an identical earlier query, or nil.
func (r *gatewayJob) findResult() *cachedResult {
	if r.continuous != 0 || r.spec.GetMeasure() {
		return nil
	}
	return r.gateway.results.find(r.resultKey())
}

// shareResult waits briefly for an identical running query and returns that query's result. It
// returns nil if this job must run itself. The caller must call the returned function when the job
// has ended.
func (r *gatewayJob) shareResult() (known *cachedResult, end func()) {
	if r.log != r.gateway.unlogged || r.spec.GetMeasure() || !r.graph.IsRepeatable() {
		return nil, func() {}
	}
	r.repeatable = true
	key := r.resultKey()
	end = r.gateway.results.begin(r.ctx, key)
	return r.gateway.results.find(key), end
}

// sendCached sends a cached result. A client that stops reading does not block this server's
// shutdown, and can still retry on another server.
func (r *gatewayJob) sendCached(known *cachedResult) error {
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

// keepResult caches the result of an attempt if the result is complete, small and repeatable.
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
