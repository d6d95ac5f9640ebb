package clusters

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/race"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

func create(name string) state.Entry {
	return state.Entry{Kind: state.Files, Files: namespace.Entry{Kind: namespace.Create, Name: name}}
}

// commit creates a file on the cluster and returns how long that took.
func commit(t *testing.T, cl *client.Client, name string) time.Duration {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	began := time.Now()
	if o, err := cl.Propose(ctx, create(name)); err != nil || o.Err != nil {
		t.Fatal(name, err, o.Err)
	}
	return time.Since(began)
}

// expect checks that the cluster has exactly n files whose names start with "f".
func expect(t *testing.T, cl *client.Client, n int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	resp, err := cl.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Files{Files: "f"}})
	if err != nil || len(resp.GetFiles()) != n {
		t.Fatal(len(resp.GetFiles()), "files, not", n, err)
	}
}

// long skips the test in short mode. Use it for tests that need five seconds of CPU time or more.
func long(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("takes long: make test-all has it")
	}
}

// five runs the given test on a five-server cluster.
func five(t *testing.T, test func(t *testing.T, c *Cluster)) {
	t.Helper()
	servers(t, 5, test)
}

// servers runs the given test on a cluster of n servers. A test that simulates hours should use as
// few servers as possible, because heartbeats dominate its cost.
func servers(t *testing.T, n int, test func(t *testing.T, c *Cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := New(t, n)
		defer c.Close()
		test(t, c)
	})
}

// TestKillTwo kills two of five servers, including the leader, and checks that the others commit
// within seconds. It then kills all servers and checks that no committed entry is lost.
func TestKillTwo(t *testing.T) {
	five(t, func(t *testing.T, c *Cluster) {
		cl := c.Client()
		n := 0
		for range 3 {
			leader := c.Leader()
			var other *Server
			for _, s := range c.Servers {
				if s != leader {
					other = s
				}
			}
			leader.Kill()
			other.Kill()
			if took := commit(t, cl, fmt.Sprint("f", n)); took > 10*time.Second {
				t.Errorf("a commit took %v", took)
			}
			n++
			leader.Start()
			other.Start()
			c.WaitReady()
		}
		for _, s := range c.Servers {
			s.Kill()
		}
		for _, s := range c.Servers {
			s.Start()
		}
		expect(t, cl, n)
		c.WaitReady()
	})
}

// TestPartition splits five servers into a majority and a minority. The majority must keep working,
// the minority must reject requests with a reason, and the cluster must recover when the partition
// heals.
func TestPartition(t *testing.T) {
	five(t, func(t *testing.T, c *Cluster) {
		two, three := []int{}, []int{} // worst case: the leader is in the minority
		for i, s := range c.Servers {
			if s == c.Leader() {
				two = append(two, i)
			} else {
				three = append(three, i)
			}
		}
		two, three = append(two, three[0]), three[1:]
		c.Net.Partition(c.Hosts(two...), c.Hosts(three...))
		if took := commit(t, c.Client(three...), "f0"); took > 10*time.Second {
			t.Errorf("the majority needed %v", took)
		}
		time.Sleep(10 * time.Second)
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		_, err := c.Client(two...).Propose(ctx, create("lost"))
		if !errors.Is(err, client.ErrUnavailable) {
			t.Errorf("the minority says %v", err)
		}
		t.Log("the minority says:", err)
		local, err := c.Client(two...).Read(t.Context(),
			&api.ReadRequest{Local: true, What: &api.ReadRequest_Files{Files: ""}})
		if err != nil || len(local.GetFiles()) != 0 {
			t.Errorf("the minority's own copy: %v, %v", local, err)
		}
		time.Sleep(time.Minute)
		c.Net.Heal()
		c.WaitUntil("all is well again", time.Minute, func() bool {
			for _, s := range c.Servers {
				ready, _ := s.Node().Ready()
				if !ready || s.Node().Coordinator().State().Files().Len() != 1 {
					return false
				}
			}
			return true
		})
		expect(t, c.Client(), 1)
	})
}

// TestOneWayLoss checks that a follower with one-way packet loss causes at most one leader change.
func TestOneWayLoss(t *testing.T) {
	five(t, func(t *testing.T, c *Cluster) {
		leader := c.Leader()
		var victim *Server
		for _, s := range c.Servers {
			if s != leader {
				victim = s
			}
		}
		term := leader.Node().Coordinator().Info().Term
		for _, s := range c.Servers {
			if s != victim {
				c.Net.Block(s.Host, victim.Host)
			}
		}
		time.Sleep(30 * time.Second)
		c.Net.Heal()
		time.Sleep(30 * time.Second)
		if after := c.Leader().Node().Coordinator().Info().Term; after > term+1 {
			t.Errorf("from term %d to %d", term, after)
		}
		commit(t, c.Client(), "f0")
	})
}

// TestHungDisk checks that a leader exits if its disk hangs or fails, and that a new leader takes
// over within ten seconds.
func TestHungDisk(t *testing.T) {
	for name, hurt := range map[string]func(*Server){
		"hangs": (*Server).HangDisk,
		"fails": func(s *Server) { s.FailDisk(errors.New("input/output error")) },
	} {
		t.Run(name, func(t *testing.T) {
			five(t, func(t *testing.T, c *Cluster) {
				leader := c.Leader()
				hurt(leader)
				if took := commit(t, c.Client(), "f0"); took > 10*time.Second {
					t.Errorf("a commit took %v", took)
				}
				if leader.ExitError() == nil {
					t.Error("the leader goes on with a dead disk")
				}
				leader.Start()
				c.WaitReady()
				expect(t, c.Client(), 1)
			})
		})
	}
}

// TestFifty starts fifty servers, kills and restarts ten of them, and then removes some
// permanently. After each step, the cluster must converge to five voters and a consistent view of
// its membership.
func TestFifty(t *testing.T) {
	if testing.Short() || race.Enabled {
		t.Skip("fifty servers in one process take some seconds, and half a minute under the race detector")
	}
	synctest.Test(t, func(t *testing.T) {
		c := New(t, 50)
		defer c.Close()
		agree := func(n int) {
			t.Helper()
			took := c.WaitUntil(fmt.Sprint("everyone sees ", n), 5*time.Minute, func() bool {
				for _, s := range c.Servers {
					if s.Node() == nil {
						continue
					}
					active := 0
					for m := range s.Node().Coordinator().State().Nodes() {
						if m.Status == state.Active {
							active++
						}
					}
					if active != n {
						return false
					}
				}
				return c.Leader() != nil && len(c.Leader().Node().Coordinator().Info().Voters) == 5
			})
			t.Logf("%d nodes after %v", n, took)
		}
		agree(50)
		// Kill ten servers, including the leader. Only two of them are voters, because killing
		// three of the five would lose the quorum.
		voters := c.Leader().Node().Coordinator().Info().Voters
		killed := []*Server{c.Leader()}
		for _, voter := range []bool{true, false} {
			most := map[bool]int{true: 2, false: 10}[voter]
			for _, s := range c.Servers {
				if s != killed[0] && voters[s.Node().ID()] == voter && len(killed) < most {
					killed = append(killed, s)
				}
			}
		}
		for _, s := range killed {
			s.Kill()
		}
		agree(40)
		for _, s := range killed {
			s.Start()
		}
		agree(50)
		cl := c.Client(20, 30)
		for _, s := range c.Servers[40:] {
			if o, err := cl.Propose(t.Context(), state.Entry{Kind: state.Leave, Node: s.Node().ID()}); err != nil ||
				o.Err != nil {
				t.Fatal(err, o.Err)
			}
		}
		for _, s := range c.Servers[40:] {
			if err := <-s.Node().Ended(); err != nil {
				t.Error(s.Name, err)
			}
			s.Kill()
		}
		agree(40)
		commit(t, cl, "f0")
	})
}
