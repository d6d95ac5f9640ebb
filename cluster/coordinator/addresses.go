package coordinator

import (
	"errors"
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/rainsql/rainsql/cluster/state"
)

// raftAddress returns a node's Raft address, which includes the node ID expected at that address.
// Without the ID, a node with an empty disk at a voter's address would be mistaken for that voter.
// The ID also keeps two nodes from having the same address in the Raft configuration, which Raft
// rejects.
func raftAddress(id state.ID, addr string) raft.ServerAddress {
	return raft.ServerAddress(id.String() + "@" + addr)
}

// plainAddress extracts host:port from an address built by raftAddress.
func plainAddress(addr raft.ServerAddress) string {
	_, plain, found := strings.Cut(string(addr), "@")
	if !found {
		return string(addr)
	}
	return plain
}

// ServerAddr returns a node's Raft address. It uses the first of these that is available:
//  1. The address at which the node was last seen, if the incarnation seen there is newer than the
//     one in the log.
//  2. The address in the applied state, provided that this node has applied all entries that were
//     in its log at startup.
//  3. The address in the latest Raft configuration.
func (c *Coordinator) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	node, err := state.ParseID(string(id))
	if err != nil {
		return "", err
	}
	if !c.started.Load() {
		return "", errors.New("the coordinator is still starting") // Raft falls back to its configuration
	}
	if addr := c.cfg.MetAddress(node); addr != "" {
		return raftAddress(node, addr), nil
	}
	if c.IsCaughtUp() {
		if addr := c.appliedAddr(node); addr != "" {
			return raftAddress(node, addr), nil
		}
	}
	for _, s := range c.servers() {
		if s.ID == id {
			return s.Address, nil
		}
	}
	if node == c.cfg.ID {
		return raftAddress(node, c.cfg.Addr), nil // this node has not yet learned that it was admitted
	}
	return "", errors.New("the node's address is unknown")
}

// appliedAddr returns a node's address in the applied state, or "" if the node is unknown.
func (c *Coordinator) appliedAddr(id state.ID) string {
	if node, ok := c.machine.current().Node(id); ok {
		return node.Addr
	}
	return ""
}

// IsConfigured reports whether a node is in the latest Raft configuration.
func (c *Coordinator) IsConfigured(id state.ID) bool {
	return slices.ContainsFunc(c.servers(), func(s raft.Server) bool { return s.ID == raft.ServerID(id.String()) })
}

// IsOnlyVoter reports whether this node is the only voter and can therefore elect itself.
func (c *Coordinator) IsOnlyVoter() bool {
	voters := c.Info().Voters
	return len(voters) == 1 && voters[c.cfg.ID]
}

// IsCaughtUp reports whether this node has applied all entries that were in its log at startup.
// Until then, its state may be an old snapshot.
func (c *Coordinator) IsCaughtUp() bool { return c.machine.current().Index() >= c.lastAtOpen }

// servers returns the servers in the Raft configuration.
func (c *Coordinator) servers() []raft.Server {
	return c.raft.GetConfiguration().Configuration().Servers
}
