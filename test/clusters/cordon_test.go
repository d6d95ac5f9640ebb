package clusters

import (
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// cordon sets the cordon state of a server and waits for the change to commit.
func (c *Cluster) cordon(cl *client.Client, s *Server, cordon state.Cordon) {
	c.t.Helper()
	if o, err := cl.Propose(c.t.Context(), cordon.SettingEntry(s.Node().ID())); err != nil || o.Err != nil {
		c.t.Fatal(err, o.Err)
	}
}

// spread runs a query that is large enough to use all slots. It returns the gateway and the number
// of slots used on each server. The gateway is the first of the client's servers to accept the
// query.
func spread(t *testing.T, c *Cluster, cl *client.Client) (gateway string, slots map[string]int64) {
	t.Helper()
	c.slowScans(100 * time.Millisecond)
	defer c.slowScans(0)
	before := len(listJobs(t, c.Client()))
	done := make(chan answer, 1)
	go func() {
		s := files.OpenStore(cl)
		defer s.Close()
		rows, err := enginetest.Run(t, engine.Config{
			Parallelism: 12, SplitBytes: 10000, Files: s, Remote: true, Run: queryclient.NewRunner(cl),
		}, nil, "test.rql", freshSumQuery())
		done <- answer{rows, err}
	}()
	c.WaitUntil("it runs", time.Minute, func() bool {
		list := listJobs(t, c.Client())
		return len(list) > before && list[len(list)-1].GetStatus() == "running"
	})
	resp, err := c.Client().Read(t.Context(), &api.ReadRequest{
		What: &api.ReadRequest_Jobs{Jobs: &api.JobQuery{Id: last(t, c.Client()).GetId()}},
	})
	if err != nil {
		t.Fatal(err)
	}
	slots = map[string]int64{}
	for _, p := range resp.GetJobs()[0].GetPlaces() {
		slots[p.GetNode()] = p.GetSlots()
	}
	if a := <-done; a.rows != sumAnswer || a.err != nil {
		t.Errorf("%q, %v", a.rows, a.err)
	}
	return resp.GetJobs()[0].GetGatewayName(), slots
}

// TestDrain cordons and then drains a server that is the leader, drives a continuous job and serves
// clients. A query already running there must finish, new queries must go elsewhere even if the
// client lists that server first, and the server's blocks must stay readable. The cordon must
// persist across a restart until it is lifted.
func TestDrain(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		loops := c.counting(50 * time.Millisecond)
		s, job := c.Leader(), ""
		place := c.indexOf(s)
		for _, name := range []string{"a", "b", "c"} { // one job per server
			if err := (queryclient.ContinuousJobs{Client: c.Client()}).Create(t.Context(), name, pipeline, nil,
				nil); err != nil {
				t.Fatal(err)
			}
			c.waitProgress(name, time.Minute)
			if loops.driver(name) == s.Name {
				job = name
			}
		}
		c.slowScans(300 * time.Millisecond)
		under := ask(t, c, place, 12, sumQuery)
		c.until(c.Client(), "running")

		c.cordon(c.Client(), s, state.NoNewWork)
		c.slowScans(0)
		cl := c.Client(place)
		if err := cl.Discover(t.Context()); err != nil {
			t.Fatal(err)
		}
		if gateway, slots := spread(t, c, cl); gateway == s.Name || slots[s.Name] != 0 || len(slots) != 2 {
			t.Errorf("with a cordon: by way of %s, %v", gateway, slots)
		}
		c.waitProgress(job, time.Second)
		if loops.driver(job) != s.Name || c.Leader() != s {
			t.Error("a cordoned server has lost what it had")
		}
		(<-under).want(t, sumAnswer, "")

		c.cordon(c.Client(), s, state.NoWork)
		c.WaitUntil("others have its work", 3*time.Second, func() bool {
			return loops.driver(job) != s.Name && loops.running(job) == 1 && c.Leader() != nil && c.Leader() != s &&
				s.Node().Worker().RunningParts() == 0
		})
		c.waitProgress(job, time.Second)
		store := files.OpenStore(c.Client(place))
		defer store.Close()
		put(t, store, "more.csv", []byte("n\n1\n"))
		if held, err := files.NewClusterStore(c.Client()).HeldBlocks(t.Context(), s.Node().ID()); err != nil ||
			len(held) < 2 {
			t.Errorf("it holds %v, %v", held, err)
		}

		s.Stop()
		s.Start()
		c.WaitReady()
		c.untilAlive(s)
		time.Sleep(time.Minute) // long enough for jobs to be rebalanced
		if loops.driver(job) == s.Name || c.Leader() == s {
			t.Error("a restart has ended the cordon")
		}
		if gateway, slots := spread(t, c, cl); gateway == s.Name || slots[s.Name] != 0 || len(slots) != 2 {
			t.Errorf("after a restart: by way of %s, %v", gateway, slots)
		}
		c.cordon(c.Client(), s, state.NoCordon)
		if gateway, slots := spread(t, c, c.Client(place)); gateway != s.Name || slots[s.Name] != 4 || len(slots) != 3 {
			t.Errorf("without a cordon: by way of %s, %v", gateway, slots)
		}
	})
}
