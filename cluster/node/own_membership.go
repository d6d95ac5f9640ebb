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

// checkOwnMembership asks the first responsive node in addrs whether this node is still a member,
// and stops this node if it is not. The check is needed because a node stops receiving the Raft log
// in two cases: it was evicted while offline, or another server was started from a copy of its data
// directory.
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

// readNodes requests the list of cluster members from the node at addr. If local is true, that node
// responds from its local state.
func (n *Node) readNodes(ctx context.Context, addr string, local bool) (*api.ReadResponse, error) {
	conn, err := n.pool.Get(addr)
	if err != nil {
		return nil, err
	}
	return api.NewCoordinatorClient(conn).Read(ctx, &api.ReadRequest{
		Local: local, What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}},
	})
}

// checkRecordOfSelf stops this node if the response shows that the node was evicted, was superseded
// by a later incarnation, or was excluded when the cluster was recovered.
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

// endAsOutdated stops this node because a later incarnation of it exists.
func (n *Node) endAsOutdated() {
	n.reportEnd(fmt.Errorf("another server is running from a copy of this data directory, "+
		"or this directory is an outdated copy: %w",
		&state.Refusal{Reason: state.ErrOutdated, Name: n.cfg.Name}))
}

// abandonedAfter is how long a cluster must be without a leader before it is considered lost.
const abandonedAfter = time.Minute

// recoveredWithoutSelf returns an error if this node's cluster lost its quorum and was recovered
// without this node, so that the responding node now belongs to a new cluster. Any writes on this
// node would then go to an abandoned cluster. However, if this node's cluster has had a leader
// continuously since before the recovery, the recovery was a mistake and this node keeps running.
func (n *Node) recoveredWithoutSelf(ctx context.Context, addr string, resp *api.ReadResponse) error {
	theirs, mine, me := parseID(resp.GetCluster()), n.clusterID(), n.recordOfSelf(resp)
	if me == nil || mine.IsZero() || theirs.IsZero() || theirs == mine || n.isMistakenRecovery(theirs) {
		return nil
	}
	since := time.Duration(resp.GetNowMicros()-me.GetSinceMicros()) * time.Microsecond
	if n.clusterHadLeaderFor(ctx) <= since {
		return fmt.Errorf("the cluster lost quorum and was recovered at %s without this server; "+
			"to join the recovered cluster and keep this server's blocks, delete the files %s and "+
			"%s and the directory raft in the data directory, then restart with --join %[1]s",
			addr, identityName, peersName)
	}
	n.log.Error("split brain: two clusters are accepting writes because a server was started with --recover while "+
		"this cluster still had quorum; to keep this cluster, stop that server and rejoin it with an empty "+
		"data directory",
		zap.String("recovered", addr), zap.String("its_cluster", theirs.Short()),
		zap.String("this_cluster", mine.Short()))
	if err := n.updateIdentity(func(me *nodeIdentity) {
		me.mistaken = append(slices.Clone(me.mistaken), theirs)
	}); err != nil {
		n.log.Warn("cannot record that another server was started with --recover by mistake", zap.Error(err))
	}
	return nil
}

// isMistakenRecovery reports whether this node has already determined that the given cluster was
// recovered by mistake.
func (n *Node) isMistakenRecovery(cluster state.ID) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Contains(n.self.mistaken, cluster)
}

// clusterHadLeaderFor returns how long this cluster has continuously had a leader, using the
// longest time that any responding server reports. It queries other servers because some servers
// may have restarted recently.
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

// startCheckTime limits how long a starting server waits for other servers before it accepts
// requests.
const startCheckTime = time.Second

// checkNotRecovered returns an error if any responding server belongs to a cluster that was
// recovered without this server. It runs before this server accepts requests, so that clients never
// see the abandoned cluster.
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
				err = nil // ignore servers that are down or cannot respond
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
