package clusters

import (
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
)

// TestRecoveredTwice kills the only voter in a two-server cluster and runs recovery on the other
// server. If the cluster loses its majority again, --recover must have no effect until the record
// of the first recovery is removed. Otherwise, a forgotten flag would split the cluster when all
// servers restart.
func TestRecoveredTwice(t *testing.T) {
	servers(t, 2, func(t *testing.T, c *Cluster) {
		want := map[string][]byte{"a": random(1, 1<<20)}
		s := files.OpenStore(c.Client())
		defer s.Close()
		put(t, s, "a", want["a"])
		time.Sleep(10 * time.Second)
		left := c.Servers[1]
		for _, s := range c.Servers {
			s.Kill()
		}
		left.recoverAlone()
		same(t, s, want)
		first := left.Node().ID()

		for _, name := range []string{"n3", "n4"} {
			joined := c.Add(name)
			joined.join = []string{left.addr()}
			joined.Start()
		}
		c.WaitReady()
		later := files.OpenStore(c.Client())
		defer later.Close()
		want["b"] = random(2, 1<<20)
		put(t, later, "b", want["b"])
		time.Sleep(10 * time.Second)
		for _, s := range c.Servers {
			s.Kill()
		}
		left.Start()
		time.Sleep(time.Minute)
		if ready, _ := left.Node().Ready(); ready || left.Node().ID() != first {
			t.Error("it was recovered again by the flag alone")
		}
		left.Kill()
		if err := left.disk.Remove("recovery.json"); err != nil {
			t.Fatal(err)
		}
		left.recoverAlone()
		if left.Node().ID() == first {
			t.Error("it was not recovered again")
		}
		same(t, later, want)
	})
}
