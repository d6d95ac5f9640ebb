package node

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// proposeNewKind proposes a kind of entry that earlier versions cannot decode. It first checks that
// all other nodes support that kind. The check is skipped if the argument named had is true, which
// means that the log already contains such entries.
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

// checkAllCanRead returns an error unless all other nodes support the given kind of entry. A node
// running an earlier version would stop on the entry.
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
			return fmt.Errorf("cannot check which features node %s supports: %s",
				other.Name, status.Convert(err).Message())
		}
		if state.Kind(resp.GetEntries()) < kind {
			return fmt.Errorf("node %s runs rainsql %s, which does not support this feature; "+
				"upgrade it to the same version as the other nodes", other.Name, resp.GetVersion())
		}
	}
	return nil
}
