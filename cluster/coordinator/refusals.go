package coordinator

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/rainsql/rainsql/cluster/state"
)

// refusals tracks nodes whose addresses refuse connections. The process of such a node has exited,
// even if gossip still reports it as alive. The leader probes a node's address when heartbeats to
// the node fail.
type refusals struct {
	mu    sync.Mutex
	since map[state.ID]refusal
}

// A refusal records the first and the last time that a node refused a connection.
type refusal struct {
	incarnation uint64
	first, last time.Time
}

// refusalValidity is how long a refused connection counts as evidence that a node is dead. While
// heartbeats to a node fail, the node is probed more often than this.
const refusalValidity = 1500 * time.Millisecond

// record stores the result of probing a node.
func (r *refusals) record(id state.ID, incarnation uint64, refused bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	was, known := r.since[id]
	switch {
	case !refused:
		delete(r.since, id)
	case known && was.incarnation == incarnation && now.Sub(was.last) < refusalValidity:
		was.last = now
		r.since[id] = was
	default:
		if r.since == nil {
			r.since = map[state.ID]refusal{}
		}
		r.since[id] = refusal{incarnation: incarnation, first: now, last: now}
	}
}

// refusedSince reports whether an incarnation of a node is refusing connections, and returns the
// time of the first refusal.
func (r *refusals) refusedSince(id state.ID, incarnation uint64) (time.Time, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	one, ok := r.since[id]
	return one.first, ok && one.incarnation == incarnation && time.Since(one.last) < refusalValidity
}

// dialTimeout is the timeout for a probe. A running machine responds immediately.
const dialTimeout = 300 * time.Millisecond

// watchHeartbeats probes the nodes whose Raft heartbeats fail, until the coordinator is closed.
func (c *Coordinator) watchHeartbeats() {
	failed := make(chan raft.Observation, 64)
	o := raft.NewObserver(failed, false, func(o *raft.Observation) bool {
		switch o.Data.(type) {
		case raft.FailedHeartbeatObservation, raft.ResumedHeartbeatObservation:
			return true
		}
		return false
	})
	c.raft.RegisterObserver(o)
	defer c.raft.DeregisterObserver(o)
	asking := make(chan struct{}, 16)
	for {
		select {
		case <-c.ctx.Done():
			return
		case o := <-failed:
			switch data := o.Data.(type) {
			case raft.ResumedHeartbeatObservation:
				if id, err := state.ParseID(string(data.PeerID)); err == nil {
					c.refusals.record(id, 0, false)
				}
			case raft.FailedHeartbeatObservation:
				id, err := state.ParseID(string(data.PeerID))
				n, ok := c.State().Node(id)
				if err != nil || !ok {
					continue
				}
				select {
				case asking <- struct{}{}:
					c.work.Go(func() {
						defer func() { <-asking }()
						c.checkRefusal(n)
					})
				default: // skip this probe; the next failed heartbeat triggers another
				}
			}
		}
	}
}

func (c *Coordinator) checkRefusal(n *state.Node) {
	ctx, cancel := context.WithTimeout(c.ctx, dialTimeout)
	defer cancel()
	refused := c.cfg.RefusesConnections(ctx, n.Addr)
	c.refusals.record(n.ID, n.Incarnation, refused)
	if refused {
		c.WakeLeader()
	}
}
