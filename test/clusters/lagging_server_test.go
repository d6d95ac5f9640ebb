package clusters

import (
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/state"
)

// TestBehindLargeEntries restarts a server with a slow disk after it missed 100 entries of nearly a
// megabyte each. The leader must send them in batches that are small enough to write before the RPC
// times out.
func TestBehindLargeEntries(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		leader, away := c.Leader(), followers(c)[0]
		away.Kill()
		// This entry is rejected, but it is still appended to the log.
		large := state.Entry{Kind: state.Set, Name: "x", Value: strings.Repeat("x", 900_000)}
		var last uint64
		for range 100 {
			_, index, err := leader.Node().Coordinator().Propose(t.Context(), large)
			if err != nil {
				t.Fatal(err)
			}
			last = index
		}
		away.SlowLog(4 << 20)
		away.Start()
		took := c.WaitUntil("it has caught up", 2*time.Minute, func() bool {
			n := away.Node()
			if n == nil {
				t.Fatal("it ended itself: ", away.ExitError())
			}
			return n.Coordinator().State().Index() >= last
		})
		t.Logf("after %v", took)
		c.WaitReady()
	})
}

// TestBackSoon checks that a restarted server catches up within a second, even if it was down long
// enough for Raft's replication backoff to reach ten seconds.
func TestBackSoon(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		away := followers(c)[0]
		for _, long := range []time.Duration{15 * time.Second, 8 * time.Minute} {
			away.Kill()
			time.Sleep(long)
			// This entry is rejected, but it is still appended to the log.
			_, last, err := c.Leader().Node().Coordinator().Propose(t.Context(),
				state.Entry{Kind: state.Set, Name: "x"})
			if err != nil {
				t.Fatal(err)
			}
			away.Start()
			if took := c.WaitUntil("it has caught up", time.Minute, func() bool {
				n := away.Node()
				return n != nil && n.Coordinator() != nil && n.Coordinator().State().Index() >= last
			}); took > time.Second {
				t.Errorf("away for %v, it was behind for %v", long, took)
			}
		}
	})
}
