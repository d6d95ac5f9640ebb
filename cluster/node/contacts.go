package node

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/zeebo/xxh3"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/state"
)

// maxContacts limits how many nodes a node contacts at a time. Without a limit, every node of a
// large cluster would connect to every other node after a power failure.
const maxContacts = 10

// contactRotation is how often a node chooses new contacts, in case the current ones are not
// running.
const contactRotation = 10 * time.Second

// limitContacts shortens the list to maxContacts addresses. It always keeps the first address,
// which may be the leader's, and gives priority to the addresses from --join. The choice of other
// addresses changes every contactRotation.
func (n *Node) limitContacts(list []string) []string {
	if len(list) <= maxContacts {
		return list
	}
	turn := time.Now().Truncate(contactRotation).Unix()
	rank := func(addr string) uint64 {
		// Prefer --join addresses, since all other nodes may have changed their addresses.
		if slices.Contains(n.cfg.Join, addr) {
			return 0
		}
		return xxh3.HashString(fmt.Sprint(turn, n.addr, addr))
	}
	slices.SortFunc(list[1:], func(a, b string) int { return cmp.Compare(rank(a), rank(b)) })
	return list[:maxContacts]
}

// contactAddresses returns the addresses of nodes that may be able to admit this node. If this node
// is the leader, it returns only its own address. Otherwise it draws on the leader, the Raft log,
// the address book, the saved peers and --join, and returns at most maxContacts addresses.
func (n *Node) contactAddresses() []string {
	var list []string
	add := func(addr string) {
		if addr != "" && !slices.Contains(list, addr) {
			list = append(list, addr)
		}
	}
	if n.coord.IsLeader() {
		return []string{n.addr}
	}
	if _, addr := n.coord.Leader(); addr != n.addr {
		add(addr)
	}
	for other := range n.coord.State().Nodes() {
		if other.ID != n.self.id && other.Status != state.Evicted {
			add(other.Addr)
		}
	}
	for _, m := range n.addresses.all() {
		add(m.addr)
	}
	for _, p := range n.loadPeers() {
		add(p.Addr)
	}
	for _, addr := range n.cfg.Join {
		if addr != n.addr {
			add(addr)
		}
	}
	return n.limitContacts(list)
}

// contactInterval is how often a node looks for cluster members that are missing from gossip. Serf
// reconnects to failed members by itself, but not to members that it has given up on or has never
// seen.
const contactInterval = 5 * time.Second

// maintainContact reconnects gossip to missing cluster members. It also detects when this node has
// been evicted but has not received the log entry for the eviction.
func (n *Node) maintainContact() {
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-time.After(contactInterval/2 + rand.N(contactInterval)):
		}
		var missing, gone []string
		for other := range n.coord.State().Nodes() {
			if other.ID != n.self.id && !n.isAlive(other.ID, other.Incarnation) {
				gone = append(gone, other.Addr)
				if other.Status != state.Evicted {
					missing = append(missing, other.Gossip)
				}
			}
		}
		if len(n.coord.Info().Voters) == 0 || n.gossipMembers() != nil && n.gossipMembers().Count() <= 1 {
			for _, p := range n.loadPeers() {
				missing = append(missing, p.Gossip)
			}
		}
		n.gossipWith(missing)
		if n.coord.Info().Leader.IsZero() {
			n.exchangeAddresses()
			n.checkOwnMembership(n.contactAddresses())
		} else if len(gone) > 0 { // a missing node may have used recovery to form a new cluster
			n.checkOwnMembership(gone[rand.N(len(gone)):][:1])
		}
	}
}

// gossipWith contacts up to three of the given nodes through gossip. It is not an error if they are
// not running.
func (n *Node) gossipWith(addrs []string) {
	m := n.gossipMembers()
	if m == nil {
		return
	}
	slices.Sort(addrs)
	addrs = slices.DeleteFunc(slices.Compact(addrs), func(a string) bool { return a == "" || a == n.gossip })
	if len(addrs) == 0 {
		return
	}
	rand.Shuffle(len(addrs), func(i, j int) { addrs[i], addrs[j] = addrs[j], addrs[i] })
	if _, err := m.Join(addrs[:min(len(addrs), 3)]); err != nil {
		n.log.Debug("gossip could not reach any of the contacted nodes", zap.Error(err))
	}
}
