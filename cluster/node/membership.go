package node

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"go.uber.org/zap"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/coordinator"
	"github.com/rainsql/rainsql/cluster/members"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/syserror"
)

// startGossip starts gossip for the given cluster, unless it is already running.
func (n *Node) startGossip(cluster state.ID) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.members != nil {
		return nil
	}
	var key []byte
	if n.cfg.Certs != nil {
		key = n.cfg.Certs.GossipKey()
	}
	m, err := members.Start(members.Config{
		ID: n.self.id, Incarnation: n.self.incarnation, Cluster: cluster, Profile: n.profile,
		Transport: n.transport, Advertise: n.gossip, Key: key, OnChange: func() { n.coord.WakeLeader() }, Logger: n.log,
	})
	if err != nil {
		return err
	}
	n.members = m
	return nil
}

func (n *Node) closeGossip() error {
	if m := n.gossipMembers(); m != nil {
		return m.Close()
	}
	return n.transport.Shutdown()
}

// gossipMembers returns the node's gossip view of the cluster, or nil if the node has not joined a
// cluster yet.
func (n *Node) gossipMembers() *members.Members {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.members
}

// isAlive reports whether an incarnation of a node is alive in gossip.
func (n *Node) isAlive(id state.ID, incarnation uint64) bool {
	m := n.gossipMembers()
	return id == n.self.id || m != nil && m.IsAlive(id, incarnation)
}

// isStopping reports whether a node has announced its shutdown or has stopped.
func (n *Node) isStopping(id state.ID, incarnation uint64) bool {
	m := n.gossipMembers()
	return m != nil && m.IsStopping(id, incarnation)
}

// fetchStatus requests the status of the node at addr.
func (n *Node) fetchStatus(ctx context.Context, addr string) (coordinator.NodeStatus, error) {
	conn, err := n.pool.Get(addr)
	if err != nil {
		return coordinator.NodeStatus{}, err
	}
	resp, err := api.NewNodeClient(conn).Status(ctx, &api.StatusRequest{})
	return coordinator.NodeStatus{
		LastIndex: resp.GetLastIndex(), Clock: time.UnixMicro(resp.GetClockMicros()), Ready: resp.GetReady(),
	}, err
}

// refusesConnections reports whether connections to addr are refused, which means that no process
// is listening there.
func (n *Node) refusesConnections(ctx context.Context, addr string) bool {
	conn, err := n.cfg.Net.Dial(ctx, "tcp", addr)
	if err == nil {
		_ = conn.Close() // nothing was written
	}
	return syserror.IsRefused(err)
}

// joinRetryDelay returns the delay before the next attempt to join. It includes jitter so that
// nodes that start together do not retry in lockstep.
func joinRetryDelay() time.Duration { return 200*time.Millisecond + rand.N(300*time.Millisecond) }

// joinProgressInterval is how often a joining node checks whether it can take the next step. It is
// short because the steps are quick and a user is waiting.
const joinProgressInterval = 10 * time.Millisecond

// joinCluster retries joining until the Raft log records this incarnation as an active member. It
// rejoins if the node loses that status, for example when it is marked as down before becoming
// ready.
func (n *Node) joinCluster() {
	lastWarning := ""
	for n.ctx.Err() == nil {
		_, changed := n.coord.Watch()
		before := n.joinProgress()
		err := n.takeJoinStep()
		if err == nil {
			lastWarning = ""
			select {
			case <-changed:
			case <-n.ctx.Done():
			}
			continue
		}
		var refusal *state.Refusal
		if errors.As(err, &refusal) && errors.Is(err, state.ErrEvicted) {
			n.reportEnd(fmt.Errorf("the cluster rejected this node: %w", err))
			return
		}
		if errors.As(err, &refusal) && errors.Is(err, state.ErrOutdated) {
			n.endAsOutdated()
			return
		}
		if text := err.Error(); text != lastWarning && !errors.Is(err, errWaitingForLog) {
			lastWarning = text
			n.log.Warn("cannot join the cluster yet; retrying", zap.Error(err))
		}
		n.waitForJoinProgress(before)
	}
}

// joinProgress holds the conditions that the next join step depends on.
type joinProgress struct {
	leads       bool
	incarnation uint64 // this node's incarnation in the Raft log; 0 if absent
	status      state.NodeStatus
	ownsBlocks  bool // whether the node owns blocks or is ready to own them
}

func (n *Node) joinProgress() joinProgress {
	p := joinProgress{leads: n.coord.IsLeader()}
	if me, known := n.coord.State().Node(n.self.id); known {
		p.incarnation, p.status, p.ownsBlocks = me.Incarnation, me.Status, n.mayOwnBlocks(me)
	}
	return p
}

// waitForJoinProgress waits until the join conditions change or it is time to retry the last step.
func (n *Node) waitForJoinProgress(before joinProgress) {
	again := time.After(joinRetryDelay())
	look := time.NewTicker(joinProgressInterval)
	defer look.Stop()
	for n.joinProgress() == before {
		select {
		case <-n.ctx.Done():
			return
		case <-again:
			return
		case <-look.C:
		}
	}
}

// errWaitingForLog means that the next join step must wait for a Raft log entry.
var errWaitingForLog = errors.New("waiting for the Raft log")

// takeJoinStep performs the next step of joining: bootstrapping the cluster, requesting to join, or
// reporting that the node is ready.
func (n *Node) takeJoinStep() error {
	ctx, cancel := context.WithTimeout(n.ctx, 10*time.Second)
	defer cancel()
	s := n.coord.State()
	if n.self.founder && n.coord.IsLeader() && s.Cluster().IsZero() {
		cluster := state.ID(randomID())
		if res, _, err := n.coord.Propose(ctx, state.Entry{Kind: state.Found, Cluster: cluster}); err != nil ||
			res.Err != nil {
			return errors.Join(err, res.Err)
		}
		s = n.coord.State()
	}
	if n.self.founder && s.Cluster().IsZero() {
		return errWaitingForLog // only the bootstrapping node can create the cluster ID
	}
	if n.self.founder && n.coord.IsLeader() && s.Replicas() != n.cfg.Replicas {
		if err := n.setReplicas(ctx, s); err != nil {
			return err
		}
	}
	me, known := s.Node(n.self.id)
	switch {
	case !known || me.Incarnation < n.self.incarnation:
		return n.requestJoin(ctx)
	case me.Incarnation > n.self.incarnation:
		return &state.Refusal{Reason: state.ErrOutdated, Name: n.cfg.Name}
	case me.Status == state.Pending && !n.mayOwnBlocks(me):
		return errWaitingForLog
	case me.Status == state.Pending:
		res, err := n.propose(ctx, state.Entry{
			Kind: state.Ready, Node: n.self.id, Incarnation: n.self.incarnation,
		}, false)
		if err != nil {
			return err
		}
		if res.refusal != nil {
			return res.refusal
		}
		return errWaitingForLog
	}
	if n.gossipMembers() == nil { // the log entry arrived before the Join response, or the response was lost
		return n.enterCluster(s.Cluster(), nil)
	}
	return nil
}

// setReplicas applies the replica count from this node's configuration to a cluster that the node
// has just bootstrapped. After that, the count is changed through the cluster setting.
func (n *Node) setReplicas(ctx context.Context, s *state.State) error {
	if _, set := s.Setting(state.ReplicasSetting); set || n.cfg.Replicas == state.DefaultReplicas {
		return nil
	}
	res, _, err := n.coord.Propose(ctx, state.Entry{
		Kind: state.Set, Name: state.ReplicasSetting, Value: strconv.Itoa(n.cfg.Replicas),
	})
	return errors.Join(err, res.Err)
}

// requestJoin sends a join request to each contact in turn until one accepts it.
func (n *Node) requestJoin(ctx context.Context) error {
	req := &api.JoinRequest{
		Id: n.self.id[:], Name: n.cfg.Name, Incarnation: n.self.incarnation, Addr: n.addr, Gossip: n.gossip,
		Http: n.http, Slots: int64(n.cfg.Slots),
	}
	if !n.self.cluster.IsZero() {
		req.Cluster = n.self.cluster[:]
	}
	if n.coord.IsOnlyVoter() && !n.coord.IsLeader() {
		return errWaitingForLog // no other node can admit this one
	}
	var last error
	for _, addr := range n.contactAddresses() {
		resp, err := n.askToJoin(ctx, addr, req)
		if err != nil {
			var refusal *state.Refusal
			if errors.As(err, &refusal) && !errors.Is(err, state.ErrCluster) {
				return err
			}
			if refusal != nil { // check whether the other cluster was formed by recovery from this node's cluster
				n.checkOwnMembership([]string{addr})
			}
			last = fmt.Errorf("%s: %s", addr, n.connectionAdvice(status.Convert(err).Message()))
			continue
		}
		return n.acceptJoin(resp)
	}
	if last == nil {
		last = errors.New("no other node's address is known; specify one with --join")
	}
	return last
}

func (n *Node) askToJoin(ctx context.Context, addr string, req *api.JoinRequest) (*api.JoinResponse, error) {
	if addr == n.addr {
		return n.admitNode(ctx, req)
	}
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	conn, err := n.pool.Get(addr)
	if err != nil {
		return nil, err
	}
	resp, err := api.NewCoordinatorClient(conn).Join(ctx, req)
	if refusal := decodeRefusal(err); refusal != nil {
		return nil, refusal
	}
	return resp, err
}

// acceptJoin handles the response to a successful join request.
func (n *Node) acceptJoin(resp *api.JoinResponse) error {
	if err := n.enterCluster(parseID(resp.GetCluster()), decodePeers(resp.GetNodes(), n.self.id)); err != nil {
		return err
	}
	n.gossipWith(gossipAddresses(resp.GetNodes()))
	return errWaitingForLog
}

// enterCluster records that the node is a member of the cluster, unless that is already recorded,
// and starts gossip. If the peers argument is empty, saveMembers saves the peers later.
func (n *Node) enterCluster(cluster state.ID, peers []peer) error {
	n.mu.Lock()
	fresh := n.self.cluster.IsZero()
	n.mu.Unlock()
	if fresh {
		if len(peers) > 0 {
			if err := n.savePeers(peers); err != nil {
				return err
			}
		}
		if err := n.updateIdentity(func(me *nodeIdentity) { me.cluster = cluster }); err != nil {
			return err
		}
		n.log.Info("joined", zap.String("cluster", cluster.Short()))
	}
	return n.startGossip(cluster)
}

// memberSaveInterval is how long to wait after a state change before comparing the members with the
// saved list. In a large cluster, the comparison is too slow to run for every entry.
const memberSaveInterval = time.Second

// saveMembers saves the addresses of the other members in the data directory for the next startup.
func (n *Node) saveMembers() {
	var before *state.State
	var saved uint64 // hash of the saved members
	_, changed := n.coord.Watch()
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-changed:
		}
		select {
		case <-n.ctx.Done():
			return
		case <-time.After(memberSaveInterval):
		}
		var s *state.State
		s, changed = n.coord.Watch()
		// Don't overwrite the saved members with older ones from a snapshot.
		if before != nil && s.SameMembers(before) || s.Cluster().IsZero() || !n.coord.IsCaughtUp() {
			continue
		}
		before = s
		if list, hash := otherMembers(s, n.self.id); hash != saved {
			if err := n.savePeers(list); err != nil {
				n.log.Warn("cannot save the addresses of the other nodes", zap.Error(err))
			}
			n.closeOldConnections(s)
			saved = hash
		}
	}
}

// followLog reacts to changes in the replicated state. It updates the log level, reconnects to
// restarted nodes, and stops this node if it has left the cluster.
func (n *Node) followLog() {
	level := newLogLevel(n.cfg.LogLevel, n.log)
	previous := state.New()
	for {
		s, changed := n.coord.Watch()
		level.apply(s)
		n.reconnectToRestarted(previous, s)
		previous = s
		if s.Index() > 0 {
			if err := n.recordLogged(); err != nil {
				n.reportEnd(err)
				return
			}
		}
		if me, ok := s.Node(n.self.id); ok && me.Status == state.Evicted && me.Incarnation <= n.self.incarnation {
			n.endAfterLeaving(me.Incarnation)
		}
		n.coord.WakeLeader()
		select {
		case <-changed:
		case <-n.ctx.Done():
			return
		}
	}
}

// recordLogged persists the fact that the Raft log has entries. This prevents the node from
// restarting with an empty log later.
func (n *Node) recordLogged() error {
	n.mu.Lock()
	noted := n.self.logged
	n.mu.Unlock()
	if noted {
		return nil
	}
	return n.updateIdentity(func(me *nodeIdentity) { me.logged = true })
}

// updateIdentity changes the node's identity and saves it in the data directory.
func (n *Node) updateIdentity(change func(*nodeIdentity)) error {
	n.filesMu.Lock()
	defer n.filesMu.Unlock()
	n.mu.Lock()
	change(&n.self)
	me := n.self
	n.mu.Unlock()
	return me.save(n.cfg.FS)
}

// endAfterLeaving stops the node after it has left the cluster. If the node left in an earlier
// incarnation, it should not have been restarted, so it stops with an error.
func (n *Node) endAfterLeaving(incarnation uint64) {
	if incarnation < n.self.incarnation {
		n.reportEnd(fmt.Errorf("the cluster rejected this node: %w",
			&state.Refusal{Reason: state.ErrEvicted, Name: n.cfg.Name}))
		return
	}
	n.log.Info("this node has left the cluster")
	n.reportEnd(nil)
}

// reconnectToRestarted resets the reconnect backoff for nodes that started or restarted between the
// two given states. During a backoff, calls fail with the last dial error, so queries would blame a
// healthy node and waste an attempt.
func (n *Node) reconnectToRestarted(before, after *state.State) {
	if after.SameMembers(before) {
		return
	}
	for other := range after.Nodes() {
		if old, known := before.Node(other.ID); !known || old.Incarnation != other.Incarnation {
			n.pool.Reconnect(other.Addr)
			n.queries.links.Reconnect(other.Addr)
		}
	}
}

// closeOldConnections closes the connections to addresses that no longer belong to a cluster
// member.
func (n *Node) closeOldConnections(s *state.State) {
	keep := map[string]bool{}
	for _, addr := range n.cfg.Join {
		keep[addr] = true
	}
	for other := range s.Nodes() {
		if other.Status != state.Evicted {
			keep[other.Addr] = true
		}
	}
	n.pool.CloseOthers(keep)
	n.queries.links.CloseOthers(keep)
}

// propose proposes an entry, forwarding it to the leader if necessary.
func (n *Node) propose(ctx context.Context, e state.Entry, forwarded bool) (entryOutcome, error) {
	res, index, err := n.coord.Propose(ctx, e)
	var elsewhere *coordinator.NotLeaderError
	if forwarded || !errors.As(err, &elsewhere) || elsewhere.Addr == "" {
		n.metrics.countProposal(err)
		return newOutcome(res, index), err
	}
	data, err := state.Encode(e)
	if err != nil {
		return entryOutcome{}, err
	}
	conn, err := n.pool.Get(elsewhere.Addr)
	if err != nil {
		return entryOutcome{}, fmt.Errorf("%w: %w", coordinator.ErrUnavailable, err)
	}
	ctx, cancel := n.forwardContext(ctx, elsewhere.Leader, elsewhere.Addr)
	defer cancel()
	resp, err := api.NewCoordinatorClient(conn).Propose(ctx, &api.ProposeRequest{Entry: data, Forwarded: true})
	if err != nil {
		return entryOutcome{}, err // err is a gRPC status with the leader's code
	}
	return decodeOutcome(resp), nil
}
