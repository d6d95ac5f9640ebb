package clusters

import (
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/state"
)

// TestBehindLargeEntries: a server whose disk is slow was away while a hundred entries of nearly a megabyte came. It gets them in calls that it can write in time.
func TestBehindLargeEntries(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		leader, away := c.Leader(), followers(c)[0]
		away.Kill()
		large := state.Entry{Kind: state.Set, Name: "x", Value: strings.Repeat("x", 900_000)} // is refused, and is in the log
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

// TestBackSoon: a server that comes back has what it missed within a second of its start, also after a while in which raft has come to wait ten seconds between two attempts to send it the log.
func TestBackSoon(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		away := followers(c)[0]
		for _, long := range []time.Duration{15 * time.Second, 8 * time.Minute} {
			away.Kill()
			time.Sleep(long)
			_, last, err := c.Leader().Node().Coordinator().Propose(t.Context(), state.Entry{Kind: state.Set, Name: "x"}) // is refused, and is in the log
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
