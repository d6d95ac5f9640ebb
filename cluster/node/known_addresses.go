package node

import (
	"context"
	"maps"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
)

// nodeAddress is the address of a node in one of its starts, from the node itself.
type nodeAddress struct {
	incarnation uint64
	addr        string
}

// maxAddresses bounds the nodes in meetings: a cluster is smaller.
const maxAddresses = 10_000

// addressBook are the addresses of the nodes that this node has met since its start. If all nodes start at new addresses at once, the log has only
// the old ones, and no node can read a newer log before some have met. Meetings are not written to disk.
type addressBook struct {
	mu        sync.Mutex
	addresses map[state.ID]nodeAddress
}

// record remembers where a node was in its latest start.
func (m *addressBook) record(id state.ID, at nodeAddress) {
	m.mu.Lock()
	defer m.mu.Unlock()
	old, known := m.addresses[id]
	if known && old.incarnation >= at.incarnation || !known && len(m.addresses) >= maxAddresses {
		return
	}
	if m.addresses == nil {
		m.addresses = map[state.ID]nodeAddress{}
	}
	m.addresses[id] = at
}

func (m *addressBook) all() map[state.ID]nodeAddress {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.addresses)
}

// latestAddress returns the address at which a node was met, if that was in a later start than the log has; else "".
func (n *Node) latestAddress(id state.ID) string {
	n.addresses.mu.Lock()
	m, met := n.addresses.addresses[id]
	n.addresses.mu.Unlock()
	if !met {
		return ""
	}
	if node, known := n.coord.State().Node(id); known && node.Incarnation >= m.incarnation {
		return ""
	}
	return m.addr
}

// exchangeTimeout bounds how long exchangeAddresses waits for the answers.
const exchangeTimeout = 2 * time.Second

// exchangeAddresses sends this node's address to nodes that may run, and learns their addresses and those of the nodes that they have met. These pass on what
// they were told, so in a large cluster a few rounds reach all.
func (n *Node) exchangeAddresses() {
	ctx, cancel := context.WithTimeout(n.ctx, exchangeTimeout)
	defer cancel()
	cluster := n.clusterID()
	req := &api.MeetRequest{Cluster: cluster[:], Self: n.ownAddress()}
	n.callContacts(func(c api.NodeClient) {
		if resp, err := c.Meet(ctx, req); err == nil { // else it is not there
			n.recordAddresses(resp.GetNodes())
		}
	})
}

// callContacts calls all nodes of contactAddresses at once, and returns when the calls have ended.
func (n *Node) callContacts(call func(api.NodeClient)) {
	var all sync.WaitGroup
	for _, addr := range n.contactAddresses() {
		if addr == n.addr {
			continue
		}
		all.Go(func() {
			if conn, err := n.pool.Get(addr); err == nil {
				call(api.NewNodeClient(conn))
			}
		})
	}
	all.Wait()
}

// clusterID is zero if the node is in no cluster yet.
func (n *Node) clusterID() state.ID {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.self.cluster
}

// ownAddress returns this node's own address and start.
func (n *Node) ownAddress() *api.Meeting {
	return &api.Meeting{Id: n.self.id[:], Incarnation: n.self.incarnation, Addr: n.addr}
}

func (n *Node) recordAddresses(list []*api.Meeting) {
	for _, m := range list {
		if id := parseID(m.GetId()); !id.IsZero() && id != n.self.id && m.GetAddr() != "" && n.isCredible(id, m.GetIncarnation()) {
			n.addresses.record(id, nodeAddress{m.GetIncarnation(), m.GetAddr()})
		}
	}
}

// isCredible reports whether a meeting is credible: the node is a member, or in raft's configuration if this node's copy of the log does not have it,
// and it was not started a million times since. So made-up meetings neither fill the memory nor last.
func (n *Node) isCredible(id state.ID, incarnation uint64) bool {
	if node, known := n.coord.State().Node(id); known {
		return node.Status != state.Evicted && incarnation <= node.Incarnation+1_000_000
	}
	return n.coord.IsConfigured(id)
}

// Meet is described in the .proto file.
func (s *nodeService) Meet(ctx context.Context, req *api.MeetRequest) (*api.MeetResponse, error) {
	if err := requireRole(ctx, identity.Node); err != nil {
		return nil, err
	}
	n := s.n
	if cluster := n.clusterID(); cluster.IsZero() || parseID(req.GetCluster()) != cluster {
		return nil, status.Error(codes.FailedPrecondition, "this is a server of another cluster")
	}
	n.recordAddresses([]*api.Meeting{req.GetSelf()})
	resp := &api.MeetResponse{Nodes: []*api.Meeting{n.ownAddress()}}
	for id, at := range n.addresses.all() {
		resp.Nodes = append(resp.Nodes, &api.Meeting{Id: id[:], Incarnation: at.incarnation, Addr: at.addr})
	}
	return resp, nil
}
