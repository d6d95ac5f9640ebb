package queryjobs

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/queryjobs/resultqueue"
)

// TestResultCache: the latest results stay, as far as there is room.
func TestResultCache(t *testing.T) {
	c := newResultCache(maxCachedResults)
	result := func() *cachedResult {
		return &cachedResult{frames: []resultqueue.Frame{{Data: make([]byte, maxCachedResult)}}}
	}
	most := maxCachedResults / result().size()
	for i := range most + 10 {
		c.add(resultKey{byte(i), byte(i >> 8)}, result())
		c.add(resultKey{byte(i), byte(i >> 8)}, result()) // another client has had the same
		if c.find(resultKey{}) == nil {
			t.Fatal("what was used last is gone")
		}
	}
	if c.lru.Cost() != int64(most*result().size()) || c.find(resultKey{1}) != nil || c.find(resultKey{byte(most + 9), byte((most + 9) >> 8)}) == nil {
		t.Errorf("results of %d bytes", c.lru.Cost())
	}
}

// TestSharedResult: a query waits for another that is the same, but not for long.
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
		if len(c.underWay) != 0 {
			t.Error("something is left")
		}
	})
}

// TestEpochsAreNotCached: only a plain query is answered from memory. An epoch of a continuous job and a measured query always run.
func TestEpochsAreNotCached(t *testing.T) {
	g := &Gateway{results: newResultCache(maxCachedResults)}
	plain := &gatewayJob{gateway: g}
	g.results.add(plain.resultKey(), &cachedResult{})
	for name, r := range map[string]*gatewayJob{"plain": plain, "epoch": {gateway: g, continuous: 3}, "measured": {gateway: g, spec: &api.Run{Measure: true}}} {
		if found := r.findResult() != nil; found != (r == plain) {
			t.Errorf("%s: a result is found: %t", name, found)
		}
	}
}
