package clusters

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/sdfs"
)

// recoverAlone starts a surviving server with --recover and waits until it is ready.
func (s *Server) recoverAlone() time.Duration {
	s.c.t.Helper()
	began := time.Now()
	s.recovers = true
	s.Start()
	s.c.WaitUntil(s.Name+" is ready", time.Minute, func() bool {
		ready, _ := s.Node().Ready()
		return ready
	})
	return time.Since(began)
}

// record returns the contents of a file in the server's data directory.
func (s *Server) record(name string) string {
	s.c.t.Helper()
	text, err := vfs.ReadFile(s.disk, name, 1<<20)
	if err != nil {
		s.c.t.Fatal(err)
	}
	return string(text)
}

// same checks that the files have the expected contents.
func same(t *testing.T, s *sdfs.Store, want map[string][]byte) {
	t.Helper()
	for name, data := range want {
		if got := get(t, s, name); !bytes.Equal(got, data) {
			t.Errorf("%s has %d bytes, not %d, or others", name, len(got), len(data))
		}
	}
}

// TestLostMajority permanently loses two of three servers. The survivor must recover with all of
// its data, accept writes and admit new servers. If the lost servers do return, they must exit
// without disrupting the cluster, even while the recovered server restarts with its original flags.
func TestLostMajority(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		l := c.counting(50 * time.Millisecond)
		if err := (queryclient.ContinuousJobs{Client: c.Client()}).Create(t.Context(), "hot", pipeline, nil,
			nil); err != nil {
			t.Fatal(err)
		}
		want := map[string][]byte{"big": random(1, 3<<20), "small": []byte("small"), "log": nil}
		before := files.OpenStore(c.Client())
		put(t, before, "big", want["big"])
		put(t, before, "small", want["small"])
		for range 20 {
			want["log"] = append(want["log"], "line\n"...)
			if err := before.Append(t.Context(), "log", []byte("line\n")); err != nil {
				t.Fatal(err)
			}
		}
		before.Close()
		c.waitProgress("hot", time.Second)
		time.Sleep(10 * time.Second)
		lost, left := c.Servers[:2], c.Servers[2]
		for _, s := range c.Servers {
			s.Kill()
		}
		was := left.record("node.json")
		t.Logf("ready after %v", left.recoverAlone())
		s := files.OpenStore(c.Client(2))
		defer s.Close()
		same(t, s, want)
		put(t, s, "new", []byte("new"))
		want["new"] = []byte("new")
		t.Logf("the continuous job goes on after %v", c.waitProgress("hot", 20*time.Second))
		if d := l.driver("hot"); d != left.Name {
			t.Error("it is driven by", d)
		}
		if text := left.record("missing-files.csv"); text != "name,bytes,missing_bytes\n" {
			t.Error(text)
		}
		id, cluster := left.Node().ID(), left.Node().Coordinator().State().Cluster()
		if text := left.record("recovery.json"); !strings.Contains(text, id.String()) ||
			!strings.Contains(text, `"n1"`) || !strings.Contains(text, `"n2"`) || strings.Contains(was, id.String()) {
			t.Error(text)
		}

		for _, name := range []string{"n4", "n5"} {
			joined := c.Add(name)
			joined.join = []string{left.addr()}
			joined.Start()
		}
		c.WaitReady()
		same(t, s, want)

		for _, back := range lost {
			if err := back.TryStart(); err == nil ||
				!strings.Contains(err.Error(), "lost quorum and was recovered at ") {
				t.Errorf("%s starts again: %v", back.Name, err)
			}
		}

		left.Kill()
		for _, back := range lost {
			back.Start()
		}
		c.WaitUntil("the lost ones have a leader", time.Minute, func() bool {
			return lost[0].Node().Coordinator().IsLeader() || lost[1].Node().Coordinator().IsLeader()
		})
		left.join = []string{lost[0].addr(), lost[1].addr()}
		left.Start()
		same(t, s, want)
		c.WaitUntil(left.Name+" is ready", time.Minute, func() bool {
			ready, _ := left.Node().Ready()
			return ready
		})
		c.waitProgress("hot", 20*time.Second)
		now := left.Node().Coordinator().State()
		if left.Node().ID() != id || now.Cluster() != cluster {
			t.Error("it was recovered once more")
		}
		active := 0
		for n := range now.Nodes() {
			if n.Status == state.Active {
				active++
			}
		}
		if active != 3 {
			t.Errorf("%d nodes are active", active)
		}
		for _, back := range lost {
			back.Kill()
		}
	})
}
