package clusters

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/files"
)

// forgetCluster erases a server's identity and Raft state but keeps its blocks. The server will
// join the given server when it starts.
func (s *Server) forgetCluster(join *Server) {
	s.c.t.Helper()
	s.killed.Wait()
	s.log, s.snaps, s.join = raft.NewInmemStore(), raft.NewInmemSnapshotStore(), []string{join.addr()}
	for _, name := range []string{"node.json", "peers.json"} {
		if err := s.disk.Remove(name); err != nil {
			s.c.t.Fatal(err)
		}
	}
}

// TestLostBlocks permanently kills three of five servers, which destroys every replica of some
// blocks. The recovered server must list the affected files. After the other survivor joins with
// its blocks, only the blocks that neither server holds may be missing.
func TestLostBlocks(t *testing.T) {
	five(t, func(t *testing.T, c *Cluster) {
		s := files.OpenStore(c.Client())
		want := map[string][]byte{}
		for i := range 30 {
			name := fmt.Sprintf("f%02d", i)
			want[name] = random(uint64(i), 2<<20)
			put(t, s, name, want[name])
		}
		s.Close()
		time.Sleep(time.Minute)
		for _, s := range c.Servers {
			s.Kill()
		}
		left, other := c.Servers[4], c.Servers[3]
		t.Logf("ready after %v", left.recoverAlone())
		count := func() (whole int) {
			t.Helper()
			s := files.OpenStore(c.Client(4))
			defer s.Close()
			for name, data := range want {
				f, err := s.OpenFile(t.Context(), name)
				if err != nil {
					t.Fatal(err)
				}
				got := make([]byte, len(data))
				if _, err = f.ReadAt(got, 0); err == nil {
					whole++
				} else if !strings.Contains(err.Error(), "no server has an intact replica") {
					t.Errorf("%s: %v", name, err)
				}
				f.Close()
			}
			return whole
		}
		list := strings.Split(strings.TrimSpace(left.record("missing-files.csv")), "\n")
		alone := count()
		if len(list)-1 != len(want)-alone || alone == 0 || alone == len(want) ||
			!strings.HasSuffix(list[1], ",2097152,2097152") {
			t.Errorf("%d files are whole, and the list is %q", alone, list)
		}
		missing := func() int { return left.Node().Upkeep().Status().Missing }
		r := files.NewClusterStore(c.Client(4))
		defer r.Close()
		c.WaitUntil("the lost blocks are counted", time.Minute, func() bool {
			usage, err := r.ServerUsage(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			return usage.GetServers()[0].GetUsage().GetLost() == int64(len(want)-alone)
		})
		faults, _, err := r.Check(t.Context(), false, nil)
		if err != nil || len(faults) != len(list)-1 || !slices.ContainsFunc(faults, func(f *api.FileFault) bool {
			return strings.HasPrefix(list[1], f.GetFile()+",")
		}) {
			t.Errorf("check: %v, %v", faults, err)
		}

		other.forgetCluster(left)
		other.Start()
		t.Logf("the other is ready after %v", c.WaitUntil("the other is ready", 2*time.Minute, func() bool {
			ready, _ := other.Node().Ready()
			return ready
		}))
		c.WaitUntil("they have each other's blocks", 2*time.Minute, func() bool {
			return missing() == other.Node().Upkeep().Status().Missing
		})
		both := count()
		if both <= alone || both+missing() != len(want) {
			t.Errorf("%d files are whole after %d, and %d blocks missing", both, alone, missing())
		}
		t.Logf("of %d files the server had %d, and with the other one %d", len(want), alone, both)
	})
}
