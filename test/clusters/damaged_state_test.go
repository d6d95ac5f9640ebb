package clusters

import (
	"bytes"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// changeLogged replaces a string in the entries of a server's Raft log. In this test the log has no
// checksums, like the logs written by earlier versions.
func (s *Server) changeLogged(old, with string) {
	s.c.t.Helper()
	first, _ := s.log.FirstIndex()
	last, _ := s.log.LastIndex()
	changed := false
	for i := first; i <= last; i++ {
		var l raft.Log
		if err := s.log.GetLog(i, &l); err != nil {
			s.c.t.Fatal(err)
		}
		if !bytes.Contains(l.Data, []byte(old)) {
			continue
		}
		l.Data, changed = bytes.ReplaceAll(l.Data, []byte(old), []byte(with)), true
		if err := s.log.StoreLog(&l); err != nil {
			s.c.t.Fatal(err)
		}
	}
	if !changed {
		s.c.t.Fatalf("no entry has %q", old)
	}
}

func (s *Server) hasFile(name string) bool {
	_, ok := s.Node().Coordinator().State().Files().Get(name)
	return ok
}

// TestDamagedState corrupts a server's log so that its state diverges. The server must detect this
// and fetch a full copy of the state from its peers, even if it is the leader.
func TestDamagedState(t *testing.T) {
	for _, leads := range []bool{false, true} {
		three(t, func(t *testing.T, c *Cluster) {
			for _, name := range []string{"file-1", "file-2", "file-3"} {
				commit(t, c.Client(), name)
			}
			damaged := followers(c)[0]
			c.WaitUntil("the server has all files", time.Minute, func() bool { return damaged.hasFile("file-3") })
			damaged.Kill()
			damaged.changeLogged("file-2", "file-9")
			damaged.Start()
			isReady := func() bool { ready, _ := damaged.Node().Ready(); return ready }
			c.WaitUntil("the server is ready", time.Minute, isReady)
			if !damaged.hasFile("file-9") || damaged.hasFile("file-2") {
				t.Fatal("the state is not damaged")
			}
			if leads {
				id := damaged.Node().ID()
				c.WaitUntil("the server leads", time.Minute, func() bool {
					_, _ = c.Leader().Node().Coordinator().HandOverTo(t.Context(), id)
					return damaged.Node().Coordinator().IsLeader()
				})
			}
			commit(t, c.Client(), "file-4")
			t.Logf("replaced after %v",
				c.WaitUntil("the state is replaced", 3*time.Minute, func() bool { return damaged.hasFile("file-2") }))
			c.WaitUntil("the server is ready again", time.Minute, isReady)
			damaged.Kill()
			damaged.Start()
			c.WaitUntil("the server is ready after a restart", time.Minute, isReady)
			for _, name := range []string{"file-1", "file-2", "file-3", "file-4"} {
				if !damaged.hasFile(name) {
					t.Errorf("%s is not there", name)
				}
			}
			if damaged.hasFile("file-9") {
				t.Error("file-9 is there")
			}
		})
	}
}
