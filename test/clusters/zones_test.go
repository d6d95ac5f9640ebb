package clusters

import (
	"fmt"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// zonesOf returns, for each block in use, the number of replicas and the set of zones that hold
// them.
func zonesOf(t *testing.T, c *Cluster) (copies map[namespace.BlockID]int, zones map[namespace.BlockID]map[string]bool) {
	t.Helper()
	copies, zones = map[namespace.BlockID]int{}, map[namespace.BlockID]map[string]bool{}
	for _, s := range c.Servers {
		held, err := files.NewClusterStore(c.Client()).HeldBlocks(t.Context(), s.Node().ID())
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range held {
			id := namespace.BlockID(b.GetBlock().GetId())
			if zones[id] == nil {
				zones[id] = map[string]bool{}
			}
			copies[id]++
			zones[id][s.zone] = true
		}
	}
	return copies, zones
}

// TestZones assigns zones to the servers of a nonempty cluster in a rolling restart. The three
// replicas of each block must end up in three zones, so that losing a whole zone loses no file.
func TestZones(t *testing.T) {
	servers(t, 6, func(t *testing.T, c *Cluster) {
		s := files.OpenStore(c.Client())
		defer s.Close()
		want := map[string][]byte{}
		for i := range 30 {
			name := fmt.Sprint("f", i)
			want[name] = random(uint64(i), 1+i*20_000)
			put(t, s, name, want[name])
		}
		for i, server := range c.Servers {
			server.Stop()
			server.zone = []string{"a", "b", "c"}[i%3]
			server.Start()
			c.WaitReady()
			readsAll(t, s, want)
		}
		took := c.WaitUntil("each block has three copies in three zones", 10*time.Minute, func() bool {
			copies, zones := zonesOf(t, c)
			for id, n := range copies {
				if n != 3 || len(zones[id]) != 3 {
					return false
				}
			}
			return len(copies) > 0
		})
		t.Logf("the copies are in their zones after %v", took)
		for _, server := range c.Servers {
			if server.zone == "b" {
				server.Kill()
			}
		}
		readsAll(t, s, want)
		put(t, s, "later", []byte("written without the zone\n"))
	})
}
