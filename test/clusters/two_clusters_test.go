package clusters

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/test/clusters/memnet"
)

// TestOnlyVoterComesBack kills the only voter in a two-server cluster and runs recovery on the
// other server. When the old voter returns, it has a quorum by itself. It must still exit before
// accepting a change, even if it discovers the recovered server only later.
func TestOnlyVoterComesBack(t *testing.T) {
	for _, meetsLater := range []bool{false, true} {
		three(t, func(t *testing.T, c *Cluster) {
			s := files.OpenStore(c.Client())
			put(t, s, "before", []byte("1"))
			s.Close()
			gone := followers(c)[0]
			gone.Kill()
			c.WaitUntil("one voter is left", time.Hour, func() bool {
				return len(c.Leader().Node().Coordinator().Info().Voters) == 1
			})
			voter := c.Leader()
			left := c.Servers[slices.IndexFunc(c.Servers, func(s *Server) bool { return s != gone && s != voter })]
			voter.Kill()
			left.Kill()
			left.recoverAlone()
			left.recovers = false
			if meetsLater {
				left.Kill()
			}
			err := voter.TryStart()
			if !meetsLater {
				if err == nil ||
					!strings.Contains(err.Error(), "was recovered at "+left.addr()+" without this server") {
					t.Errorf("the voter starts again: %v", err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			c.WaitUntil("the voter leads", time.Minute, func() bool { return voter.Node().Coordinator().IsLeader() })
			left.Start()
			select {
			case err := <-voter.Node().Ended():
				if err == nil || !strings.Contains(err.Error(), "lost quorum and was recovered at ") {
					t.Errorf("the voter ends: %v", err)
				}
			case <-time.After(time.Minute):
				t.Error("the voter goes on")
			}
		})
	}
}

// TestMistakenRecovery runs recovery on a server that was merely partitioned from the others. The
// original majority must keep running when it encounters the recovered cluster, including during a
// rolling restart.
func TestMistakenRecovery(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		time.Sleep(5 * time.Minute)
		cut := followers(c)[0]
		others := slices.DeleteFunc(slices.Clone(c.Servers), func(s *Server) bool { return s == cut })
		var hosts []*memnet.Host
		for _, s := range others {
			hosts = append(hosts, s.Host)
		}
		c.Net.Partition([]*memnet.Host{cut.Host}, hosts)
		cut.Kill()
		cut.recoverAlone()
		time.Sleep(time.Minute)
		c.Net.Heal()
		time.Sleep(2 * time.Minute)
		for range 2 {
			for _, s := range others {
				select {
				case err := <-s.Node().Ended():
					t.Fatalf("%s ends: %v", s.Name, err)
				default:
				}
				s.Kill()
				time.Sleep(time.Second)
				s.Start()
				c.WaitUntil(s.Name+" is ready", time.Minute, func() bool { ready, _ := s.Node().Ready(); return ready })
				time.Sleep(time.Minute)
			}
		}
	})
}
