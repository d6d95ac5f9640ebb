package coordinator

import (
	"context"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/rainsql/rainsql/cluster/state"
)

// HandOver transfers leadership to another voter. It does nothing if this node is not the leader or
// is the only voter.
func (c *Coordinator) HandOver(ctx context.Context) error {
	if c.raft.State() != raft.Leader || len(c.Info().Voters) < 2 {
		return nil
	}
	return c.waitForTransfer(ctx, c.raft.LeadershipTransfer())
}

// HandOverTo transfers leadership to the given node, or returns the reason why that node cannot
// lead. The node may not have been elected yet when HandOverTo returns. Transferring to the current
// leader is a no-op. On a node that is not the leader, HandOverTo returns a *NotLeaderError.
func (c *Coordinator) HandOverTo(ctx context.Context, to state.ID) (refusal string, err error) {
	if !c.IsLeader() {
		return "", c.notLeaderError()
	}
	if to == c.cfg.ID {
		return "", nil
	}
	s := c.State()
	n, known := s.Node(to)
	switch {
	case !known:
		return "it is not in the cluster", nil
	case n.Status != state.Active:
		return "it is " + n.Status.String(), nil
	case !c.cfg.IsAlive(to, n.Incarnation) || !c.AnswersHeartbeats(to):
		return "it is not responding", nil
	case !c.Info().Voters[to]:
		return "it is not a voter", nil
	case s.Cordon(to) == state.NoWork:
		return "it is drained; run 'rainsql uncordon' first", nil
	case n.DiskFull:
		return "its disk is full", nil
	}
	if err := c.waitForTransfer(ctx,
		c.raft.LeadershipTransferToServer(serverID(to), raftAddress(to, n.Addr))); err != nil {
		return "", fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return "", nil
}

func (c *Coordinator) waitForTransfer(ctx context.Context, f raft.Future) error {
	select {
	case err := <-c.awaitInBackground(f):
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
