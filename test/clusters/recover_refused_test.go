package clusters

import (
	"strings"
	"testing"
	"time"
)

// refuses checks that starting the server with --recover fails with an error that contains the
// given reason.
func (s *Server) refuses(why string) {
	s.c.t.Helper()
	s.recovers = true
	defer func() { s.recovers = false }()
	if err := s.TryStart(); err == nil || !strings.Contains(err.Error(), why) {
		s.c.t.Errorf("not refused because %q: %v", why, err)
		s.Kill()
	}
}

// TestRecoveryRefused checks that recovery is rejected if the cluster still has a quorum, if
// another server has a longer log, or if the data directory is empty.
func TestRecoveryRefused(t *testing.T) {
	five(t, func(t *testing.T, c *Cluster) {
		commit(t, c.Client(), "f0")
		last := c.Servers[4]
		if err := last.TryStart(); err == nil {
			t.Error("two processes have one folder")
		}
		id := last.Node().ID()
		last.Kill()
		last.refuses("is responding and has a leader")
		commit(t, c.Client(), "f1")
		time.Sleep(time.Second) // a commit needs only three servers, but n4 must have it too
		c.Add("n6").refuses("nothing to recover")
		c.Servers[0].Kill()
		c.Servers[1].Kill()
		time.Sleep(10 * time.Second)
		last.refuses("(n3, n4) form a majority")
		c.Servers[2].Kill()
		last.refuses("has a longer Raft log")
		last.Start()
		if last.Node().ID() != id {
			t.Error("a refusal has changed the server")
		}
		c.Servers[0].Start()
		expect(t, c.Client(3), 2)
	})
}
