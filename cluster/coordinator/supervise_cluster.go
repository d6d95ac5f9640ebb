package coordinator

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/cluster/supervise"
)

// WakeLeader makes the leader check the members immediately.
func (c *Coordinator) WakeLeader() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// runLeader calls runTerm whenever this node becomes the leader.
func (c *Coordinator) runLeader() {
	for {
		select {
		case <-c.ctx.Done():
			return
		case leads := <-c.raft.LeaderCh():
			if leads {
				c.runTerm()
			}
		}
	}
}

// runTerm performs the leader's duties until this node loses leadership.
func (c *Coordinator) runTerm() {
	defer c.readyTerm.Store(0)
	term := c.raft.CurrentTerm()
	c.cfg.Logger.Info("became the leader", zap.Uint64("term", term))
	defer c.cfg.Logger.Info("no longer the leader", zap.Uint64("term", term))
	for c.await(c.raft.Barrier(0)) != nil { // wait until all entries of earlier terms are applied
		if c.raft.State() != raft.Leader || !c.sleepUntilWoken(c.cfg.Timing.Tick/5) {
			return
		}
	}
	if c.raft.CurrentTerm() != term {
		return // LeaderCh has another notification pending
	}
	c.correctClock()
	c.leadingSince.Store(time.Now().UnixNano())
	c.readyTerm.Store(term)
	m := leaderMemory{dead: map[state.ID]deadSince{}, failed: map[state.ID]time.Time{}}
	set := time.Now()
	for c.raft.State() == raft.Leader && c.raft.CurrentTerm() == term {
		if c.ctx.Err() != nil {
			return
		}
		if time.Since(set) > clockCheckInterval {
			c.correctClock()
			set = time.Now()
		}
		c.advanceLogTime()
		if !c.superviseOnce(m) && !c.sleepUntilWoken(c.cfg.Timing.Tick) {
			return
		}
	}
}

// advanceLogTime advances the log's time when the log is idle, so that leases expire and a checksum
// is computed for the latest state.
func (c *Coordinator) advanceLogTime() {
	s, now := c.machine.current(), c.clock.now()
	if s.Files().NextLeaseEnd() > now && !(s.IsChecksumDue(now) && c.hasUncheckedChanges()) {
		return
	}
	c.proposeEmpty("cannot advance the Raft log's clock")
}

// proposeEmpty proposes an empty entry, which only advances the log's time. If that fails, it logs
// the onFailure message.
func (c *Coordinator) proposeEmpty(onFailure string) {
	if _, _, err := c.Propose(c.ctx, state.Entry{Kind: state.Tick}); err != nil {
		c.cfg.Logger.Debug(onFailure, zap.Error(err))
	}
}

// sleepUntilWoken sleeps for d or until WakeLeader is called. It returns false if the coordinator
// is closed.
func (c *Coordinator) sleepUntilWoken(d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
	case <-c.wake:
	case <-c.ctx.Done():
		return false
	}
	return true
}

// deadSince records when gossip first reported an incarnation of a node as dead.
type deadSince struct {
	incarnation uint64
	since       time.Time
}

// leaderMemory holds the information that a leader keeps for the duration of its term.
type leaderMemory struct {
	dead   map[state.ID]deadSince
	failed map[state.ID]time.Time // time of the last failed step for each node
}

// failedStepPause is how long a node is skipped after a failed step, so that steps for other nodes
// can run.
const failedStepPause = 5 * time.Second

// superviseOnce executes the next supervision step, if any, and reports whether a step succeeded.
func (c *Coordinator) superviseOnce(m leaderMemory) bool {
	v := c.buildView(m)
	step, ok := supervise.Next(v)
	for ok && step.Kind == supervise.Promote && !v.Behind[step.Node] && c.isTooFarBehind(step) {
		v.Behind[step.Node] = true
		step, ok = supervise.Next(v)
	}
	if !ok {
		return false
	}
	err := c.executeStep(step, v)
	log := c.cfg.Logger.Info
	if err != nil {
		log = c.cfg.Logger.Warn
		m.failed[step.Node] = time.Now()
	}
	log("supervision", zap.Stringer("step", step.Kind), zap.String("node", step.Node.Short()), zap.Error(err))
	return err == nil
}

// buildView collects the input for supervise.Next.
func (c *Coordinator) buildView(m leaderMemory) supervise.View {
	dead := m.dead
	v := supervise.View{
		Now: time.Now(), Self: c.cfg.ID, Dead: map[state.ID]time.Time{}, Refused: map[state.ID]time.Time{},
		Behind: map[state.ID]bool{}, Drained: map[state.ID]bool{}, Skip: map[state.ID]bool{},
		Voters: c.cfg.Voters, DownAfter: c.cfg.DownAfter, EvictAfter: c.cfg.EvictAfter,
	}
	now := c.machine.current()
	for n := range now.Nodes() {
		v.Nodes = append(v.Nodes, n)
		v.Drained[n.ID] = now.Cordon(n.ID) == state.NoWork
		if since, refuses := c.refusals.refusedSince(n.ID, n.Incarnation); refuses && n.ID != c.cfg.ID {
			v.Refused[n.ID] = since
		}
		if n.Status == state.Evicted || n.ID == c.cfg.ID || c.cfg.IsAlive(n.ID, n.Incarnation) {
			delete(dead, n.ID)
			continue
		}
		m, known := dead[n.ID]
		if !known || m.incarnation != n.Incarnation {
			m = deadSince{incarnation: n.Incarnation, since: v.Now}
			dead[n.ID] = m
		}
		v.Dead[n.ID] = m.since
	}
	for _, s := range c.servers() {
		if id, err := state.ParseID(string(s.ID)); err == nil {
			v.Servers = append(v.Servers, supervise.Server{
				ID: id, Addr: plainAddress(s.Address), Voter: s.Suffrage == raft.Voter,
			})
		}
	}
	c.markFullDisks(&v)
	for id, at := range m.failed {
		v.Skip[id] = v.Now.Sub(at) < failedStepPause
	}
	return v
}

// maxEntriesBehind is how far a node's log may lag when the node is promoted to voter. The node
// cannot contribute to a majority until it catches up.
const maxEntriesBehind = 1000

func (c *Coordinator) isTooFarBehind(step supervise.Step) bool {
	ctx, cancel := context.WithTimeout(c.ctx, c.cfg.Timing.Heartbeat)
	defer cancel()
	s, err := c.cfg.FetchStatus(ctx, step.Addr)
	return err != nil || s.LastIndex+maxEntriesBehind < c.raft.LastIndex()
}

// executeStep executes a supervision step. Raft does not expose the index of its configuration, so
// the change cannot be made conditional on the configuration in v. The step is still valid because
// only the leader can change the configuration.
func (c *Coordinator) executeStep(step supervise.Step, v supervise.View) error {
	id, addr, patience := serverID(step.Node), raftAddress(step.Node, step.Addr), c.cfg.Timing.RPC
	switch step.Kind {
	case supervise.Admit:
		return c.await(c.raft.AddNonvoter(id, addr, 0, patience))
	case supervise.Promote:
		return c.waitForPromotion(c.raft.AddVoter(id, addr, 0, patience))
	case supervise.Demote:
		return c.await(c.raft.DemoteVoter(id, 0, patience))
	case supervise.Remove:
		return c.await(c.raft.RemoveServer(id, 0, patience))
	case supervise.Handover:
		return c.await(c.raft.LeadershipTransferToServer(id, addr))
	}
	kind := map[supervise.StepKind]state.Kind{
		supervise.MarkDown: state.MarkDown, supervise.MarkUp: state.MarkUp, supervise.Evict: state.Evict,
	}[step.Kind]
	e := state.Entry{Kind: kind, Node: step.Node}
	for _, n := range v.Nodes {
		if n.ID == step.Node {
			e.Incarnation = n.Incarnation
		}
	}
	res, _, err := c.Propose(c.ctx, e)
	return errors.Join(err, res.Err)
}

// waitForPromotion waits until a promotion commits. The new voter may acknowledge the promotion
// entry before the leader has switched to the new configuration, because Raft calls
// commitment.setConfiguration after dispatchLogs. Raft then ignores the voter until the voter
// acknowledges another entry, so waitForPromotion appends an entry if the promotion stalls.
func (c *Coordinator) waitForPromotion(f raft.Future) error {
	done, late := c.awaitInBackground(f), time.NewTimer(c.cfg.Timing.Heartbeat)
	defer late.Stop()
	for {
		select {
		case err := <-done:
			return err
		case <-late.C:
			// Propose in the background, because this proposal also waits for the new voter.
			c.work.Go(func() { c.proposeEmpty("cannot finish promoting a node to voter") })
		case <-c.raftEnded:
			return raft.ErrRaftShutdown
		}
	}
}
