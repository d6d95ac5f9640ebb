package clusters

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/test/clusters/history"
)

// histories is the number of random fault histories that TestLinearizable and TestEpochs check.
// "make chaos" sets it to a large value.
var histories = flag.Uint64("histories", 1, "number of random histories to check")

// TestLinearizable has clients create, replace, remove and read a few files through all servers
// while servers are killed and links are cut at random. The observed history must be linearizable.
func TestLinearizable(t *testing.T) {
	for seed := range *histories {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { linearizable(t, seed) })
	}
}

func linearizable(t *testing.T, seed uint64) {
	five(t, func(t *testing.T, c *Cluster) {
		ctx, cancel := context.WithCancel(t.Context())
		var h history.History
		var work sync.WaitGroup
		for id := range 4 {
			cl := c.Client(id, (id+1)%5)
			work.Go(func() { h.Work(ctx, cl, id, seed) })
		}
		hurt(c, seed)
		cancel()
		work.Wait()
		all, unknown := h.Count()
		t.Logf("%d operations, %d of unknown outcome", all, unknown)
		if all < 300 {
			t.Errorf("only %d operations", all)
		}
		if err := h.Check(); err != nil {
			t.Error(err)
		}
	})
}

// hurt repeatedly kills random servers or partitions the network and then restores the cluster. It
// runs for one to two minutes.
func hurt(c *Cluster, seed uint64) {
	rnd := rand.New(rand.NewPCG(seed, 2))
	for range 12 {
		a, b := rnd.IntN(5), rnd.IntN(5)
		switch rnd.IntN(3) {
		case 0:
			c.Servers[a].Kill()
			if b != a {
				c.Servers[b].Kill()
			}
		case 1:
			var x, y []int
			for i := range 5 {
				if i == a || i == b {
					x = append(x, i)
				} else {
					y = append(y, i)
				}
			}
			c.Net.Partition(c.Hosts(x...), c.Hosts(y...))
		case 2:
			if l := c.Leader(); l != nil {
				l.Kill()
			}
		}
		time.Sleep(time.Duration(1+rnd.IntN(8)) * time.Second)
		c.Net.Heal()
		for _, s := range c.Servers {
			if s.Node() == nil {
				s.Start()
			}
		}
		time.Sleep(time.Duration(1+rnd.IntN(5)) * time.Second)
	}
}

// TestLinearizableAppends checks that appends and reads are linearizable under random faults.
func TestLinearizableAppends(t *testing.T) {
	long(t)
	for seed := range *histories {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			five(t, func(t *testing.T, c *Cluster) {
				ctx, cancel := context.WithCancel(t.Context())
				var h history.Appends
				var work sync.WaitGroup
				for id := range 4 {
					s := files.OpenStore(c.Client(id, (id+1)%5))
					work.Go(func() {
						defer s.Close()
						h.Work(ctx, s, id, seed)
					})
				}
				hurt(c, seed)
				cancel()
				work.Wait()
				all, unknown := h.Count()
				t.Logf("%d operations, %d of unknown outcome", all, unknown)
				if all < 200 {
					t.Errorf("only %d operations", all)
				}
				c.WaitReady()
				s := files.OpenStore(c.Client())
				defer s.Close()
				final, err := h.Finish(t.Context(), s)
				if err != nil {
					t.Fatal(err)
				}
				if err := h.Check(final); err != nil {
					t.Error(err)
				}
			})
		})
	}
}
