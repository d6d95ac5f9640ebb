package clusters

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/race"
	"github.com/rainsql/rainsql/test/disks"
)

// wipe replaces the machine's disk with an empty one.
func (s *Server) wipe() {
	s.disk, s.log, s.snaps = disks.New(), raft.NewInmemStore(), raft.NewInmemSnapshotStore()
}

// followers returns all servers except the leader. The first server comes last, because it has no
// --join address.
func followers(c *Cluster) []*Server {
	var list []*Server
	for _, s := range c.Servers[1:] {
		if s != c.Leader() {
			list = append(list, s)
		}
	}
	if c.Servers[0] != c.Leader() {
		list = append(list, c.Servers[0])
	}
	return list
}

// three runs the given test on a three-server cluster.
func three(t *testing.T, test func(t *testing.T, c *Cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := New(t, 3)
		defer c.Close()
		test(t, c)
	})
}

// TestWipedVoterHasNoVote commits a change while one of three servers is down. One of the other two
// servers then loses its disk and restarts at the same address. The wiped server and the server
// that missed the change must not form a quorum.
func TestWipedVoterHasNoVote(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		leader, wiped, away := c.Leader(), followers(c)[0], followers(c)[1]
		away.Kill()
		commit(t, c.Client(), "f0")
		wiped.Kill()
		leader.Kill() // the leader's disk stays intact
		wiped.wipe()
		wiped.join = []string{away.addr()}
		wiped.Start()
		away.Start()
		time.Sleep(time.Minute)
		if l := c.Leader(); l != nil {
			t.Errorf("%s leads, without the change", l.Name)
		}
		leader.Start()
		expect(t, c.Client(), 1)
	})
}

// A restart replays the log from the last snapshot, so a burst of changes must trigger a snapshot
// within seconds.
func TestSnapshotFollowsManyChanges(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		client := c.Client()
		for i := range 4200 {
			commit(t, client, fmt.Sprint("f", i))
		}
		time.Sleep(3 * time.Second)
		for _, s := range c.Servers {
			if list, err := s.snaps.List(); err != nil || len(list) == 0 || list[0].Index < 4096 {
				t.Errorf("%s has the snapshots %v (%v)", s.Name, list, err)
			}
		}
	})
}

// TestLostLog checks that a server that has lost only its Raft log fails to start. Otherwise, it
// would vote as if it had never acknowledged those entries.
func TestLostLog(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		time.Sleep(20 * time.Second) // let membership changes finish before taking a snapshot
		commit(t, c.Client(), "f0")
		time.Sleep(time.Second)
		s := followers(c)[0]
		if err := s.Node().Coordinator().Snapshot(); err != nil {
			t.Fatal(err)
		}
		s.Kill()
		log, snaps := s.log, s.snaps
		s.log = raft.NewInmemStore()
		for _, kept := range []*raft.InmemSnapshotStore{snaps, raft.NewInmemSnapshotStore()} {
			s.snaps = kept
			if err := s.TryStart(); err == nil || !strings.Contains(err.Error(), "is missing or empty") {
				t.Errorf("without its log: %v", err)
			}
		}
		s.log, s.snaps = log, snaps
		s.Start()
		c.WaitReady()
		expect(t, c.Client(), 1)
	})
}

// TestWipedDiskIsANewNode restarts a server with an empty disk but the same name and address. It
// must join as a new node and replace the old one after the eviction.
func TestWipedDiskIsANewNode(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		commit(t, c.Client(), "f0")
		s := followers(c)[0]
		old := s.Node().ID()
		s.Kill()
		time.Sleep(20 * time.Second)
		s.wipe()
		s.Start()
		took := c.WaitUntil("it votes, and nobody misses the old one", 20*time.Minute, func() bool {
			l := c.Leader()
			if l == nil {
				return false
			}
			voters := l.Node().Coordinator().Info().Voters
			return len(voters) == 3 && voters[s.Node().ID()] && !voters[old]
		})
		t.Logf("after %v", took)
		commit(t, c.Client(), "f1")
	})
}

// skipMoves skips the test if the race detector is enabled. It is for tests that change server
// addresses. The raft package reads a peer's ID without a lock while it writes the new address
// (hashicorp/raft#681 and #471, not fixed in any release). The race is harmless because the ID does
// not change.
func skipMoves(t *testing.T) {
	t.Helper()
	if race.Enabled {
		t.Skip("raft has a data race where a server's address changes")
	}
}

// TestMoved changes the address of each server in turn, and then restarts all servers from
// snapshots that contain only the old addresses.
func TestMoved(t *testing.T) {
	skipMoves(t)
	three(t, func(t *testing.T, c *Cluster) {
		time.Sleep(20 * time.Second)
		commit(t, c.Client(), "f0")
		time.Sleep(time.Second) // wait until all servers have the entry
		for _, s := range c.Servers {
			if err := s.Node().Coordinator().Snapshot(); err != nil {
				t.Fatal(err)
			}
		}
		for _, s := range c.Servers {
			s.Kill()
			s.Host = c.Net.Host(s.Name + "-moved")
			s.Start()
			c.WaitReady()
			time.Sleep(20 * time.Second)
		}
		for _, s := range c.Servers {
			s.Kill()
		}
		for _, s := range c.Servers {
			s.Start()
		}
		expect(t, c.Client(), 1)
		c.WaitReady()
	})
}

// TestAllMoved restarts all servers at new addresses simultaneously, so there is no quorum to
// record the new addresses in the log. The other servers are given the first server's new address,
// as with --join.
func TestAllMoved(t *testing.T) {
	skipMoves(t)
	five(t, func(t *testing.T, c *Cluster) {
		commit(t, c.Client(), "f0")
		for _, s := range c.Servers {
			s.Kill()
		}
		for _, s := range c.Servers {
			s.Host = c.Net.Host(s.Name + "-moved")
		}
		for _, s := range c.Servers {
			if s != c.Servers[0] {
				s.join = []string{c.Servers[0].addr()}
			}
			s.Start()
		}
		expect(t, c.Client(), 1)
		c.WaitReady()
		at := map[string]string{}
		for _, s := range c.Servers {
			at[s.Name] = s.addr()
		}
		for n := range c.Leader().Node().Coordinator().State().Nodes() {
			if n.Addr != at[n.Name] || n.Status != state.Active {
				t.Errorf("%s is %s at %s, and should be active at %s", n.Name, n.Status, n.Addr, at[n.Name])
			}
		}
	})
}

// TestPowerCut simulates a one-hour power failure that starts while two of five servers are down.
// Those two start a few seconds after the others. They must not be evicted, because the hour in
// which the whole cluster was off does not count as their downtime.
func TestPowerCut(t *testing.T) {
	five(t, func(t *testing.T, c *Cluster) {
		commit(t, c.Client(), "f0")
		for _, s := range c.Servers[3:] {
			s.Kill()
		}
		time.Sleep(20 * time.Second)
		for _, s := range c.Servers[:3] {
			s.Kill()
		}
		time.Sleep(time.Hour)
		for _, s := range c.Servers[:3] {
			s.Start()
		}
		time.Sleep(6 * time.Second)
		for _, s := range c.Servers[3:] {
			s.Start()
		}
		c.WaitReady()
		for n := range c.Leader().Node().Coordinator().State().Nodes() {
			if n.Status != state.Active {
				t.Errorf("%s is %s", n.Name, n.Status)
			}
		}
		expect(t, c.Client(), 1)
	})
}
