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

// startGossip joins the cluster's gossip, once the cluster is known.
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

// gossipMembers is the node's view of the members, nil before it is in a cluster.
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

// isStopping tells whether a node has said that it stops, or has stopped.
func (n *Node) isStopping(id state.ID, incarnation uint64) bool {
	m := n.gossipMembers()
	return m != nil && m.IsStopping(id, incarnation)
}

// fetchStatus asks a node for its Standing.
func (n *Node) fetchStatus(ctx context.Context, addr string) (coordinator.NodeStatus, error) {
	conn, err := n.pool.Get(addr)
	if err != nil {
		return coordinator.NodeStatus{}, err
	}
	resp, err := api.NewNodeClient(conn).Status(ctx, &api.StatusRequest{})
	return coordinator.NodeStatus{LastIndex: resp.GetLastIndex(), Clock: time.UnixMicro(resp.GetClockMicros()), Ready: resp.GetReady()}, err
}

// refusesConnections reports whether a machine refuses connections at an address, so that no process listens there.
func (n *Node) refusesConnections(ctx context.Context, addr string) bool {
	conn, err := n.cfg.Net.Dial(ctx, "tcp", addr)
	if err == nil {
		_ = conn.Close() // only dialled
	}
	return syserror.IsRefused(err)
}

// joinRetryDelay returns the wait before the next attempt to join. It is random, so that nodes that start together do not ask
// together.
func joinRetryDelay() time.Duration { return 200*time.Millisecond + rand.N(300*time.Millisecond) }

// joinProgressInterval is how often a node that joins looks whether it can go on: its steps are short, and a user waits for them.
const joinProgressInterval = 10 * time.Millisecond

// joinCluster tells the cluster of this start until the log has it and counts the node. It does so again if the node is not
// counted any more, as after it was marked down before it was ready.
func (n *Node) joinCluster() {
	complaint := ""
	for n.ctx.Err() == nil {
		_, changed := n.coord.Watch()
		before := n.joinProgress()
		err := n.takeJoinStep()
		if err == nil {
			complaint = ""
			select {
			case <-changed:
			case <-n.ctx.Done():
			}
			continue
		}
		var refusal *state.Refusal
		if errors.As(err, &refusal) && errors.Is(err, state.ErrEvicted) {
			n.reportEnd(fmt.Errorf("the cluster does not take this node: %w", err))
			return
		}
		if errors.As(err, &refusal) && errors.Is(err, state.ErrOutdated) {
			n.endAsOutdated()
			return
		}
		if text := err.Error(); text != complaint && !errors.Is(err, errWaitingForLog) {
			complaint = text
			n.log.Warn("has not joined yet, and goes on trying", zap.Error(err))
		}
		n.waitForJoinProgress(before)
	}
}

// joinProgress is what the next step of joining depends on.
type joinProgress struct {
	leads       bool
	incarnation uint64 // that the log has of this node; 0: none
	status      state.NodeStatus
	ownsBlocks  bool // or may
}

func (n *Node) joinProgress() joinProgress {
	p := joinProgress{leads: n.coord.IsLeader()}
	if me, known := n.coord.State().Node(n.self.id); known {
		p.incarnation, p.status, p.ownsBlocks = me.Incarnation, me.Status, n.mayOwnBlocks(me)
	}
	return p
}

// waitForJoinProgress waits until a further step may be possible, and no longer than until the last one should be tried again.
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

// errWaitingForLog means that the next step has to wait for the log.
var errWaitingForLog = errors.New("waiting for the log")

// takeJoinStep takes the next step of: found the cluster, join it, be ready.
func (n *Node) takeJoinStep() error {
	ctx, cancel := context.WithTimeout(n.ctx, 10*time.Second)
	defer cancel()
	s := n.coord.State()
	if n.self.founder && n.coord.IsLeader() && s.Cluster().IsZero() {
		cluster := state.ID(randomID())
		if res, _, err := n.coord.Propose(ctx, state.Entry{Kind: state.Found, Cluster: cluster}); err != nil || res.Err != nil {
			return errors.Join(err, res.Err)
		}
		s = n.coord.State()
	}
	if n.self.founder && s.Cluster().IsZero() {
		return errWaitingForLog // only the founder can make its id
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
		res, err := n.propose(ctx, state.Entry{Kind: state.Ready, Node: n.self.id, Incarnation: n.self.incarnation}, false)
		if err != nil {
			return err
		}
		if res.refusal != nil {
			return res.refusal
		}
		return errWaitingForLog
	}
	if n.gossipMembers() == nil { // the log has come before the answer to the Join, or without one
		return n.enterCluster(s.Cluster(), nil)
	}
	return nil
}

// setReplicas gives a new cluster the number of copies that its founder was told. Later it is changed as a setting.
func (n *Node) setReplicas(ctx context.Context, s *state.State) error {
	if _, set := s.Setting(state.ReplicasSetting); set || n.cfg.Replicas == state.DefaultReplicas {
		return nil
	}
	res, _, err := n.coord.Propose(ctx, state.Entry{Kind: state.Set, Name: state.ReplicasSetting, Value: strconv.Itoa(n.cfg.Replicas)})
	return errors.Join(err, res.Err)
}

// requestJoin asks one node after the other to be let in.
func (n *Node) requestJoin(ctx context.Context) error {
	req := &api.JoinRequest{
		Id: n.self.id[:], Name: n.cfg.Name, Incarnation: n.self.incarnation, Addr: n.addr, Gossip: n.gossip, Http: n.http, Slots: int64(n.cfg.Slots),
	}
	if !n.self.cluster.IsZero() {
		req.Cluster = n.self.cluster[:]
	}
	if n.coord.IsOnlyVoter() && !n.coord.IsLeader() {
		return errWaitingForLog // nobody else can let it in
	}
	var last error
	for _, addr := range n.contactAddresses() {
		resp, err := n.askToJoin(ctx, addr, req)
		if err != nil {
			var refusal *state.Refusal
			if errors.As(err, &refusal) && !errors.Is(err, state.ErrCluster) {
				return err
			}
			if refusal != nil { // its own cluster may be elsewhere, unless it has become that one
				n.checkOwnMembership([]string{addr})
			}
			last = fmt.Errorf("%s: %s", addr, n.connectionAdvice(status.Convert(err).Message()))
			continue
		}
		return n.acceptJoin(resp)
	}
	if last == nil {
		last = errors.New("no address of another node is known: name one with --join")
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

// acceptJoin takes the answer of the cluster that let this node in.
func (n *Node) acceptJoin(resp *api.JoinResponse) error {
	if err := n.enterCluster(parseID(resp.GetCluster()), decodePeers(resp.GetNodes(), n.self.id)); err != nil {
		return err
	}
	n.gossipWith(gossipAddresses(resp.GetNodes()))
	return errWaitingForLog
}

// enterCluster makes the node a member of a cluster, if it is none yet. It saves the peers if there are any; else followLog does so later.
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

// memberSaveInterval is how long after a change the members are compared with those that were saved: of many nodes that takes longer than an entry.
const memberSaveInterval = time.Second

// saveMembers keeps the other members' addresses in the folder, for the next start.
func (n *Node) saveMembers() {
	var before *state.State
	var saved uint64 // hash of the members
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
		// The members of an old snapshot must not replace the newer ones that were saved since.
		if before != nil && s.SameMembers(before) || s.Cluster().IsZero() || !n.coord.IsCaughtUp() {
			continue
		}
		before = s
		if list, hash := otherMembers(s, n.self.id); hash != saved {
			if err := n.savePeers(list); err != nil {
				n.log.Warn("the other nodes' addresses were not written down", zap.Error(err))
			}
			n.closeOldConnections(s)
			saved = hash
		}
	}
}

// followLog acts on changes of the log: it takes its level from there, and ends a node that has left.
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

// recordLogged saves, once, that the log has entries: the node must not start again without them.
func (n *Node) recordLogged() error {
	n.mu.Lock()
	noted := n.self.logged
	n.mu.Unlock()
	if noted {
		return nil
	}
	return n.updateIdentity(func(me *nodeIdentity) { me.logged = true })
}

// updateIdentity changes the node's identity, in its folder too.
func (n *Node) updateIdentity(change func(*nodeIdentity)) error {
	n.filesMu.Lock()
	defer n.filesMu.Unlock()
	n.mu.Lock()
	change(&n.self)
	me := n.self
	n.mu.Unlock()
	return me.save(n.cfg.FS)
}

// endAfterLeaving ends the node after it has left the cluster. A node that left in an earlier incarnation should not have been started,
// and ends with an error.
func (n *Node) endAfterLeaving(incarnation uint64) {
	if incarnation < n.self.incarnation {
		n.reportEnd(fmt.Errorf("the cluster does not take this node: %w", &state.Refusal{Reason: state.ErrEvicted, Name: n.cfg.Name}))
		return
	}
	n.log.Info("has left the cluster")
	n.reportEnd(nil)
}

// reconnectToRestarted ends the reconnect backoff for nodes that have started between two states.
// During a backoff, calls fail with the error of the last dial, so queries would blame a healthy
// node and lose an attempt.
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

// closeOldConnections closes those to nodes that are gone.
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

// propose gives an entry to the leader, wherever that is.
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
		return entryOutcome{}, err // a status, with the code that the leader gave
	}
	return decodeOutcome(resp), nil
}
