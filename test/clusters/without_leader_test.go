package clusters

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/sdfs"
)

// TestFromUnled checks that, without a quorum, a surviving server's replicas can be read using its
// local log, even after a restart. The reader must get a notice that indicates how stale the data
// may be. Ordinary reads must still fail. While a leader exists, there must be no such notice.
func TestFromUnled(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		want := map[string][]byte{"big": random(1, 3<<20), "small": []byte("small")}
		s := files.OpenStore(c.Client())
		defer s.Close()
		for name, data := range want {
			put(t, s, name, data)
		}
		wrote := time.Now()
		time.Sleep(time.Minute)
		left := c.Servers[2]
		id := left.Node().ID()
		var told []time.Time
		from := files.NewClusterStore(c.Client(2)).ReadingOnlyFrom(id, func(at time.Time) { told = append(told, at) })
		defer from.Close()
		same(t, from, want)
		if len(told) > 0 {
			t.Error("with a leader:", told)
		}
		c.Servers[0].Kill()
		c.Servers[1].Kill()
		for _, restart := range []bool{false, true} {
			if restart {
				left.Kill()
				left.Start()
			}
			told = nil
			began := time.Now()
			same(t, from, want)
			t.Logf("read after %v", time.Since(began))
			if list, err := from.List(t.Context(), ""); err != nil || len(list) != len(want) {
				t.Error(list, err)
			}
			if len(told) != len(want)+1 || told[0].Before(wrote.Add(-time.Second)) ||
				told[0].After(wrote.Add(time.Minute)) {
				t.Errorf("told to be as of %v, and written at %v", told, wrote)
			}
			if _, err := from.OpenFile(t.Context(), "none"); !errors.Is(err, sdfs.ErrNotFound) {
				t.Error("a file that there is not:", err)
			}
			resp, err := c.Client(2).Read(t.Context(), &api.ReadRequest{
				Local: true, What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}},
			})
			if err != nil || len(resp.GetNodes()) != 3 {
				t.Errorf("%d nodes, %v", len(resp.GetNodes()), err)
			}
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		if _, err := files.OpenStore(c.Client(2)).OpenFile(ctx, "small"); err == nil ||
			errors.Is(err, sdfs.ErrNotFound) {
			t.Error("without --from:", err)
		}
	})
}
