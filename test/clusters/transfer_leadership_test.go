package clusters

import (
	"context"
	"fmt"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/state"
)

// lead requests a transfer of leadership to the node with the given ID.
func lead(t *testing.T, cl *client.Client, id state.ID) (resp *api.LeadResponse) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	err := cl.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewCoordinatorClient(conn).Lead(ctx, &api.LeadRequest{Node: id[:]})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return resp
}

// TestLead transfers leadership to each of the three voters in a four-server cluster while a client
// writes. The request may be sent to any server. A transfer to an ineligible server must be
// rejected with a reason.
func TestLead(t *testing.T) {
	servers(t, 4, func(t *testing.T, c *Cluster) {
		l := newLoad(t)
		s := files.OpenStore(c.Client())
		defer s.Close()
		l.repeat("append", func(n int) error { return s.Append(t.Context(), "log.txt", fmt.Appendln(nil, n)) })
		var fourth *Server
		voters := c.Leader().Node().Coordinator().Info().Voters
		for i, s := range c.Servers {
			if !voters[s.Node().ID()] {
				fourth = s
				continue
			}
			was := c.Leader()
			if resp := lead(t, c.Client((i+1)%4), s.Node().ID()); resp.GetRefusal() != "" ||
				resp.GetLeads() != (was == s) {
				t.Errorf("%s: %v", s.Name, resp)
			}
			c.WaitUntil(s.Name+" leads", time.Second, func() bool { return c.Leader() == s })
			time.Sleep(200 * time.Millisecond) // let some appends go through the new leader
		}
		l.end()
		if slowest := l.slowest["append"]; slowest > time.Second {
			t.Errorf("an append took %v", slowest)
		}
		refused := func(id state.ID, why string) {
			t.Helper()
			if resp := lead(t, c.Client(0), id); resp.GetRefusal() != why {
				t.Errorf("%v, not %s", resp, why)
			}
		}
		refused(fourth.Node().ID(), "it is not a voter")
		refused(state.ID{1}, "it is not in the cluster")
		for _, other := range c.Servers[1:] {
			if other != c.Leader() && other != fourth {
				id := other.Node().ID()
				c.cordon(c.Client(0), other, state.NoWork)
				refused(id, "it is drained; run 'rainsql uncordon' first")
				c.cordon(c.Client(0), other, state.NoCordon)
				other.Host.Freeze()
				time.Sleep(2 * time.Second) // long enough to miss heartbeats
				refused(id, "it is not responding")
				c.WaitUntil("the log has it down", time.Minute, func() bool {
					n, _ := c.Leader().Node().Coordinator().State().Node(id)
					return n.Status == state.Down
				})
				refused(id, "it is down")
				break
			}
		}
	})
}
