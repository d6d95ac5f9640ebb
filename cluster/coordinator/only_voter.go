package coordinator

import (
	"errors"
	"time"

	"github.com/hashicorp/raft"
)

// Bootstrap creates a cluster with this node as its only member. It is called once in the lifetime
// of a cluster.
func (c *Coordinator) Bootstrap() error {
	err := c.await(c.raft.BootstrapCluster(raft.Configuration{Servers: []raft.Server{
		{Suffrage: raft.Voter, ID: serverID(c.cfg.ID), Address: raftAddress(c.cfg.ID, c.cfg.Addr)},
	}}))
	if errors.Is(err, raft.ErrCantBootstrap) {
		return nil // already bootstrapped before a crash
	}
	if err != nil {
		return err
	}
	return c.electSelf()
}

// electSelf makes the only voter start an election immediately, instead of waiting for a heartbeat
// that cannot arrive. It does so by reducing the heartbeat timeout, which ends Raft's wait.
func (c *Coordinator) electSelf() error {
	usual := c.raft.ReloadableConfig()
	shorter := usual
	shorter.HeartbeatTimeout -= time.Millisecond
	return errors.Join(c.raft.ReloadConfig(shorter), c.raft.ReloadConfig(usual))
}
