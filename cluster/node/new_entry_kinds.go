package node

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// proposeNewKind proposes an entry of a kind that earlier versions cannot read. It asks the other nodes whether they can, unless the log has had such entries.
func (n *Node) proposeNewKind(s *state.State, e state.Entry, had bool) error {
	ctx, cancel := context.WithTimeout(n.ctx, 10*time.Second)
	defer cancel()
	if !had {
		if err := n.checkAllCanRead(ctx, s, e.Kind); err != nil {
			return err
		}
	}
	o, err := n.propose(ctx, e, false)
	if err == nil {
		err = o.refusal
	}
	return err
}

// checkAllCanRead returns an error if a node cannot read a kind of entry: a node of an earlier version would stop at the entry.
func (n *Node) checkAllCanRead(ctx context.Context, s *state.State, kind state.Kind) error {
	for other := range s.Nodes() {
		if other.Status == state.Evicted || other.ID == n.self.id {
			continue
		}
		conn, err := n.pool.Get(other.Addr)
		var resp *api.StatusResponse
		if err == nil {
			asking, cancel := context.WithTimeout(ctx, forwardTime)
			resp, err = api.NewNodeClient(conn).Status(asking, &api.StatusRequest{})
			cancel()
		}
		if err != nil {
			return fmt.Errorf("node %s does not say what its version reads: %s", other.Name, status.Convert(err).Message())
		}
		if state.Kind(resp.GetEntries()) < kind {
			return fmt.Errorf("node %s runs rainsql %s, which does not know this: start it with the version of the others", other.Name, resp.GetVersion())
		}
	}
	return nil
}
