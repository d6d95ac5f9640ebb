package queryjobs

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/queryjobs/resultqueue"
)

// TestResultCache checks that the most recently used results are kept, up to the size limit.
func TestResultCache(t *testing.T) {
	c := newResultCache(maxCachedResults)
	result := func() *cachedResult {
		return &cachedResult{frames: []resultqueue.Frame{{Data: make([]byte, maxCachedResult)}}}
	}
	most := maxCachedResults / result().size()
	for i := range most + 10 {
		c.add(resultKey{byte(i), byte(i >> 8)}, result())
		c.add(resultKey{byte(i), byte(i >> 8)}, result()) // as if a second client had run the same query
		if c.find(resultKey{}) == nil {
			t.Fatal("what was used last is gone")
		}
	}
	if c.lru.Cost() != int64(most*result().size()) || c.find(resultKey{1}) != nil ||
		c.find(resultKey{byte(most + 9), byte((most + 9) >> 8)}) == nil {
		t.Errorf("results of %d bytes", c.lru.Cost())
	}
}

// TestSharedResult checks that a query waits for an identical running query, but only up to
// maxSharedWait.
func TestSharedResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newResultCache(maxCachedResults)
		for _, took := range []time.Duration{100 * time.Millisecond, time.Hour} {
			began := time.Now()
			end := c.begin(t.Context(), resultKey{1})
			time.AfterFunc(took, end)
			c.begin(t.Context(), resultKey{2})()
			if time.Since(began) != 0 {
				t.Error("another query waits")
			}
			c.begin(t.Context(), resultKey{1})()
			if want := min(took, maxSharedWait); time.Since(began) != want {
				t.Errorf("it waited for %v, not %v", time.Since(began), want)
			}
			time.Sleep(took)
		}
		synctest.Wait()
		c.mu.Lock()
		defer c.mu.Unlock()
		if len(c.inFlight) != 0 {
			t.Error("something is left")
		}
	})
}

// TestEpochsAreNotCached checks that epochs and queries that collect statistics are never served
// from the result cache.
func TestEpochsAreNotCached(t *testing.T) {
	g := &Gateway{results: newResultCache(maxCachedResults)}
	plain := &gatewayJob{gateway: g}
	g.results.add(plain.resultKey(), &cachedResult{})
	for name, r := range map[string]*gatewayJob{
		"plain": plain, "epoch": {gateway: g, continuous: 3}, "measured": {gateway: g, spec: &api.Run{Measure: true}},
	} {
		if found := r.findResult() != nil; found != (r == plain) {
			t.Errorf("%s: a result is found: %t", name, found)
		}
	}
}
