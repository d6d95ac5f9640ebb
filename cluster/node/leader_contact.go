package node

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/rainsql/rainsql/cluster/state"
)

// Timeouts for losing contact with the leader. A new leader takes over 1.3 to 2.6 s after the old
// one fails.
const (
	contactCheckInterval = 250 * time.Millisecond // how often to check for contact with the leader
	pingAfter            = 500 * time.Millisecond // time without contact after which the node pings the voters
	cutOffAfter          = 3 * time.Second        // time without contact after which the node considers itself cut off
)

// errCutOff is the error that cancels operations waiting for the cluster when this node is cut off
// from the cluster.
var errCutOff = errors.New("this server has lost contact with the cluster")

// leaderContact tracks whether a node is in contact with the cluster. It provides the context for
// operations that depend on the cluster. Use newLeaderContact to create one.
type leaderContact struct {
	hasLeader func() bool // reports whether the node is hearing from a leader

	mu     sync.Mutex
	ctx    context.Context // canceled when the node is cut off
	cancel context.CancelCauseFunc
	// ledSince is the start of the current period during which the cluster has had a leader,
	// ignoring gaps shorter than abandonedAfter. It is zero if there is no leader.
	ledSince time.Time
}

// recordLeader updates ledSince. Its arguments specify how long the node has been without a leader
// and whether the node has had a leader since startup.
func (c *leaderContact) recordLeader(without time.Duration, hadOne bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case !hadOne || without >= abandonedAfter:
		c.ledSince = time.Time{}
	case c.ledSince.IsZero():
		c.ledSince = time.Now()
	}
}

// hadLeaderFor returns how long the node has continuously had a leader, ignoring gaps shorter than
// abandonedAfter.
func (c *leaderContact) hadLeaderFor() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ledSince.IsZero() {
		return 0
	}
	return time.Since(c.ledSince)
}

func newLeaderContact(led func() bool) *leaderContact {
	c := &leaderContact{hasLeader: led}
	c.ctx, c.cancel = context.WithCancelCause(context.Background())
	return c
}

// connectedContext returns a context that is canceled while the node is cut off. A new context is
// created once the node hears from a leader again.
func (c *leaderContact) connectedContext() context.Context {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ctx.Err() != nil && c.hasLeader() { // don't wait for the next periodic check
		c.ctx, c.cancel = context.WithCancelCause(context.Background())
	}
	return c.ctx
}

// setCutOff records whether the node is cut off.
func (c *leaderContact) setCutOff(isCutOff bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case isCutOff:
		c.cancel(errCutOff)
	case c.ctx.Err() != nil:
		c.ctx, c.cancel = context.WithCancelCause(context.Background())
	}
}

// hasLeader reports whether the node has recently heard from a leader.
func (n *Node) hasLeader() bool { return n.coord.TimeWithoutLeader() < pingAfter }

// watchLeader monitors contact with the leader and detects when the node is cut off.
func (n *Node) watchLeader() {
	hears := true
	// This is the time without two-way contact with the leader. It is counted in check intervals,
	// so that a paused process does not consider itself cut off when it resumes.
	var alone time.Duration
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-time.After(contactCheckInterval):
		}
		n.contact.recordLeader(n.coord.TimeWithoutLeader(), n.coord.HadLeaderSinceStart())
		before := hears
		hears = n.hasLeader()
		_, leader := n.coord.Leader()
		answers := n.pinger.SilentFor(leader) < pingAfter // the network may have failed in one direction only
		if hears && (answers || !before) {
			alone = 0
		} else {
			alone += contactCheckInterval
		}
		n.contact.setCutOff(alone+pingAfter > cutOffAfter)
		if alone == 0 {
			continue
		}
		voters := n.coord.Info().Voters // consider only voters; non-voters can be numerous and do not elect the leader
		for other := range n.coord.State().Nodes() {
			if other.ID != n.self.id && other.Status == state.Active && voters[other.ID] {
				n.pinger.Ping(other.Addr)
			}
		}
	}
}

// isReachable reports whether a node is alive in gossip and responds to RPCs. Gossip alone is slow
// to notice when all other nodes have failed.
func (n *Node) isReachable(id state.ID, incarnation uint64) bool {
	other, ok := n.coord.State().Node(id)
	return n.isAlive(id, incarnation) && (!ok || n.pinger.SilentFor(other.Addr) < pingAfter)
}

// canGetWork reports whether a node can be assigned work. The node must be alive and, if this node
// is the leader, responding to heartbeats.
func (n *Node) canGetWork(id state.ID, incarnation uint64) bool {
	return n.isAlive(id, incarnation) && n.coord.AnswersHeartbeats(id)
}

// forwardContext returns the context for a request that is forwarded to the leader. It is canceled
// after forwardTime, or as soon as this node sees the leader change.
func (n *Node) forwardContext(ctx context.Context, leader state.ID, addr string) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(ctx, forwardTime)
	timer := time.AfterFunc(contactCheckInterval, func() {
		for ctx.Err() == nil {
			if now, _ := n.coord.Leader(); now != leader {
				cancel()
				return
			}
			n.pinger.Ping(addr)
			select {
			case <-ctx.Done():
			case <-time.After(contactCheckInterval / 5):
			}
		}
	})
	return ctx, func() {
		timer.Stop()
		cancel()
	}
}
