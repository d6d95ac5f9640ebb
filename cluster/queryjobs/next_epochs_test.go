package queryjobs

import (
	"testing"

	"github.com/rainsql/rainsql/cluster/state"
)

// TestNextEpochs checks that a pre-started epoch is assigned to a single key, and that a retry with
// that key gets the same epoch.
func TestNextEpochs(t *testing.T) {
	var n nextEpochs
	take := func(continuous uint64, key byte, want uint64, retry bool) {
		t.Helper()
		if id, isRetry := n.takeEpoch(continuous, state.ID{key}); id != want || isRetry != retry {
			t.Errorf("key %d gets epoch %d, retry %v, not %d, %v", key, id, isRetry, want, retry)
		}
	}
	take(7, 1, 0, false)
	n.recordBegun(0, 20)
	n.recordBegun(7, 21)
	n.recordBegun(8, 31)
	take(0, 1, 0, false)
	take(7, 1, 21, false)
	take(7, 1, 21, true)
	take(7, 2, 0, false)
	n.recordBegun(7, 22)
	take(7, 3, 22, false)
	take(7, 3, 22, true)
	take(8, 3, 31, false)
	n.dropJob(7)
	take(7, 3, 0, false)
	take(8, 3, 31, true)
	n.dropRemovedJobs(state.New())
	take(8, 3, 0, false)
}
