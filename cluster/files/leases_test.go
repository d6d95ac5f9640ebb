package files

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/rainsql/rainsql/cluster/blocks"
)

// TestLeaseBegins checks that a newly opened lease is not considered idle until some time after its
// first user releases it.
func TestLeaseBegins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeases(nil)
		defer l.cancel()
		if h := l.addLease(5, 9); h != (blocks.WriteHeader{Lease: 5, Index: 9}) || l.retireIfIdle(5) {
			t.Fatalf("%+v, and it counts as idle", h)
		}
		l.release(5)
		if l.retireIfIdle(5) {
			t.Fatal("it counts as idle as soon as it was used")
		}
		if h, ok := l.acquireCurrent(); !ok || h.Lease != 5 {
			t.Fatalf("another gets %+v", h)
		}
		time.Sleep(2 * leaseRenew)
		if l.retireIfIdle(5) {
			t.Error("it is idle, with a user left")
		}
		l.release(5)
		if !l.retireIfIdle(5) {
			t.Error("it is in use, and nobody uses it")
		}
		if h, ok := l.acquireCurrent(); ok {
			t.Errorf("a lease that is about to be closed is taken: %+v", h)
		}
	})
}
