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

// nodeAddress is the address that a node reported for one of its incarnations.
type nodeAddress struct {
	incarnation uint64
	addr        string
}

// maxAddresses limits the size of the address book. It is larger than any real cluster.
const maxAddresses = 10_000

// An addressBook holds the addresses of the nodes that this node has learned about since it
// started. It is needed when all nodes restart with new addresses: the Raft log then has only the
// old addresses, and cannot be updated until enough nodes have found each other. The address book
// is not persisted.
type addressBook struct {
	mu        sync.Mutex
	addresses map[state.ID]nodeAddress
}

// record stores a node's address, unless an address for the same or a later incarnation is already
// known.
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

// latestAddress returns a node's address from the address book, provided that the address belongs
// to a later incarnation than the one in the Raft log. Otherwise it returns "".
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

// exchangeTimeout limits how long exchangeAddresses waits for responses.
const exchangeTimeout = 2 * time.Second

// exchangeAddresses sends this node's address to its contacts, and learns their addresses along
// with all other addresses that they know. Because nodes pass on what they learn, a few rounds
// reach every node of a large cluster.
func (n *Node) exchangeAddresses() {
	ctx, cancel := context.WithTimeout(n.ctx, exchangeTimeout)
	defer cancel()
	cluster := n.clusterID()
	req := &api.MeetRequest{Cluster: cluster[:], Self: n.ownAddress()}
	n.callContacts(func(c api.NodeClient) {
		if resp, err := c.Meet(ctx, req); err == nil { // ignore unreachable nodes
			n.recordAddresses(resp.GetNodes())
		}
	})
}

// callContacts calls all nodes in contactAddresses concurrently and waits for the calls to return.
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

// clusterID returns the ID of the node's cluster, or zero if it has not joined one yet.
func (n *Node) clusterID() state.ID {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.self.cluster
}

// ownAddress returns this node's address and incarnation.
func (n *Node) ownAddress() *api.Meeting {
	return &api.Meeting{Id: n.self.id[:], Incarnation: n.self.incarnation, Addr: n.addr}
}

func (n *Node) recordAddresses(list []*api.Meeting) {
	for _, m := range list {
		if id := parseID(m.GetId()); !id.IsZero() && id != n.self.id && m.GetAddr() != "" &&
			n.isCredible(id, m.GetIncarnation()) {
			n.addresses.record(id, nodeAddress{m.GetIncarnation(), m.GetAddr()})
		}
	}
}

// isCredible reports whether a reported address should be recorded. The node must be a member, or
// it must be in the Raft configuration if the local state does not list it. A member's reported
// incarnation must also exceed its known incarnation by at most a million. These checks keep bogus
// reports from exhausting memory or staying in the address book indefinitely.
func (n *Node) isCredible(id state.ID, incarnation uint64) bool {
	if node, known := n.coord.State().Node(id); known {
		return node.Status != state.Evicted && incarnation <= node.Incarnation+1_000_000
	}
	return n.coord.IsConfigured(id)
}

// Meet implements api.NodeServer.
func (s *nodeService) Meet(ctx context.Context, req *api.MeetRequest) (*api.MeetResponse, error) {
	if err := requireRole(ctx, identity.Node); err != nil {
		return nil, err
	}
	n := s.n
	if cluster := n.clusterID(); cluster.IsZero() || parseID(req.GetCluster()) != cluster {
		return nil, status.Error(codes.FailedPrecondition, "this server belongs to a different cluster")
	}
	n.recordAddresses([]*api.Meeting{req.GetSelf()})
	resp := &api.MeetResponse{Nodes: []*api.Meeting{n.ownAddress()}}
	for id, at := range n.addresses.all() {
		resp.Nodes = append(resp.Nodes, &api.Meeting{Id: id[:], Incarnation: at.incarnation, Addr: at.addr})
	}
	return resp, nil
}
