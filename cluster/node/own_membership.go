package node

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// checkOwnMembership asks other nodes, one after the other until one answers, whether this one is still a member, and ends it if not. It does not get the
// log any more if it was evicted while it was away, or if another server has started on a copy of its folder.
func (n *Node) checkOwnMembership(addrs []string) {
	ctx, cancel := context.WithTimeout(n.ctx, contactInterval)
	defer cancel()
	for _, addr := range addrs {
		if addr == n.addr {
			continue
		}
		resp, err := n.readNodes(ctx, addr, false)
		if err != nil {
			continue
		}
		n.checkRecordOfSelf(ctx, addr, resp)
		return
	}
}

// readNodes asks a node for the nodes of its cluster; with local it answers from its own copy.
func (n *Node) readNodes(ctx context.Context, addr string, local bool) (*api.ReadResponse, error) {
	conn, err := n.pool.Get(addr)
	if err != nil {
		return nil, err
	}
	return api.NewCoordinatorClient(conn).Read(ctx, &api.ReadRequest{Local: local, What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}})
}

// checkRecordOfSelf ends this node if the answer of another has it as evicted, or started anew.
func (n *Node) checkRecordOfSelf(ctx context.Context, addr string, resp *api.ReadResponse) {
	if err := n.recoveredWithoutSelf(ctx, addr, resp); err != nil {
		n.reportEnd(err)
		return
	}
	if mine := n.clusterID(); !mine.IsZero() && parseID(resp.GetCluster()) != mine {
		return
	}
	if me := n.recordOfSelf(resp); me == nil {
		return
	} else if me.GetStatus() == state.Evicted.String() {
		n.endAfterLeaving(me.GetIncarnation())
	} else if me.GetIncarnation() > n.self.incarnation {
		n.endAsOutdated()
	}
}

func (n *Node) recordOfSelf(resp *api.ReadResponse) *api.NodeInfo {
	i := slices.IndexFunc(resp.GetNodes(), func(m *api.NodeInfo) bool { return parseID(m.GetId()) == n.self.id })
	if i < 0 {
		return nil
	}
	return resp.GetNodes()[i]
}

// endAsOutdated ends a node of which there has been a later start.
func (n *Node) endAsOutdated() {
	n.reportEnd(fmt.Errorf("another server runs on a copy of this one's data directory, or this is a copy of long ago: %w",
		&state.Refusal{Reason: state.ErrOutdated, Name: n.cfg.Name}))
}

// abandonedAfter is how long a cluster must have been without a leader to count as lost.
const abandonedAfter = time.Minute

// recoveredWithoutSelf returns an error if the node that answered is of a cluster that was recovered from this node's after its majority was lost: changes here
// would be made in a cluster that was given up. If this cluster has had a leader all the time since before that, the recovery was a mistake, and it goes on.
func (n *Node) recoveredWithoutSelf(ctx context.Context, addr string, resp *api.ReadResponse) error {
	theirs, mine, me := parseID(resp.GetCluster()), n.clusterID(), n.recordOfSelf(resp)
	if me == nil || mine.IsZero() || theirs.IsZero() || theirs == mine || n.isMistakenRecovery(theirs) {
		return nil
	}
	since := time.Duration(resp.GetNowMicros()-me.GetSinceMicros()) * time.Microsecond
	if n.clusterHadLeaderFor(ctx) <= since {
		return fmt.Errorf("this server's cluster has lost its majority, and was recovered without it, at %s. To have it join that cluster with its blocks, remove %s, %s and raft from its folder, and start it with --join %[1]s",
			addr, identityName, peersName)
	}
	n.log.Error("two clusters take changes, as a server of this one was started with --recover though the majority was not lost. Decide for one: stop that server, and have it join this cluster with an empty folder",
		zap.String("recovered", addr), zap.String("its_cluster", theirs.Short()), zap.String("this_cluster", mine.Short()))
	if err := n.updateIdentity(func(me *nodeIdentity) { me.mistaken = append(slices.Clone(me.mistaken), theirs) }); err != nil {
		n.log.Warn("the mistaken recovery was not written down", zap.Error(err))
	}
	return nil
}

// isMistakenRecovery reports whether this node has found before that a cluster was recovered by mistake.
func (n *Node) isMistakenRecovery(cluster state.ID) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Contains(n.self.mistaken, cluster)
}

// clusterHadLeaderFor returns for how long this node's cluster has had a leader, by those of its servers that answer. The others may have been started since.
func (n *Node) clusterHadLeaderFor(ctx context.Context) time.Duration {
	ctx, cancel := context.WithTimeout(ctx, forwardTime)
	defer cancel()
	longest, mine := n.contact.hadLeaderFor(), n.clusterID()
	var mu sync.Mutex
	n.callContacts(func(c api.NodeClient) {
		resp, err := c.Status(ctx, &api.StatusRequest{})
		if err != nil || parseID(resp.GetCluster()) != mine {
			return
		}
		mu.Lock()
		defer mu.Unlock()
		longest = max(longest, time.Duration(resp.GetLedMicros())*time.Microsecond)
	})
	return longest
}

// startCheckTime bounds the wait for other servers before this one takes requests.
const startCheckTime = time.Second

// checkNotRecovered returns an error if a server that answers is of a cluster that was recovered without this one. It comes before this server takes requests, so
// that no client sees the cluster that was given up.
func (n *Node) checkNotRecovered() error {
	if n.clusterID().IsZero() {
		return nil
	}
	ctx, cancel := context.WithTimeout(n.ctx, startCheckTime)
	defer cancel()
	addrs := n.cfg.Join
	for _, p := range n.loadPeers() {
		addrs = append(slices.Clip(addrs), p.Addr)
	}
	slices.Sort(addrs)
	found := make(chan error)
	var all sync.WaitGroup
	for _, addr := range slices.Compact(addrs) {
		if addr == n.addr || addr == "" {
			continue
		}
		all.Go(func() {
			resp, err := n.readNodes(ctx, addr, true)
			if err == nil {
				err = n.recoveredWithoutSelf(ctx, addr, resp)
			} else {
				err = nil // it does not run, or cannot tell
			}
			if err != nil {
				select {
				case found <- err:
				case <-ctx.Done():
				}
			}
		})
	}
	go func() { all.Wait(); close(found) }()
	return <-found
}
