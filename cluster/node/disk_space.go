package node

import (
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/state"
)

// diskCheckInterval is how often a node checks whether its disk has space for new blocks. It is
// short because writers wait until the Raft log records that the disk is full.
const diskCheckInterval = time.Second

// watchDiskSpace reports to the cluster when this node's disk becomes too full for new blocks, and
// when space is available again.
func (n *Node) watchDiskSpace() {
	lastWarning := ""
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-time.After(diskCheckInterval):
		}
		full := n.store.local.CheckFull()
		n.store.full.Store(&full)
		if full == nil && !n.coord.IsDiskFull() {
			regainReserve(n.cfg.FS, n.cfg.ReserveBytes) // in case there was no space for the reserve at startup
		}
		s := n.coord.State()
		me, known := s.Node(n.self.id)
		if !known || me.Incarnation != n.self.incarnation || me.Status == state.Evicted ||
			me.DiskFull == (full != nil) {
			lastWarning = ""
			continue
		}
		// This node reports free space only after an earlier entry has reported the disk as full.
		// In that case, all nodes are already known to support this kind of entry.
		err := n.proposeNewKind(s, state.Entry{
			Kind: state.Room, Node: n.self.id, Incarnation: n.self.incarnation, Full: full != nil,
		}, full == nil)
		if err == nil {
			n.log.Info("notified the cluster of a change in this node's "+
				"disk-full status", zap.Bool("room", full == nil),
				zap.Error(full))
		} else if text := err.Error(); text != lastWarning {
			lastWarning = text
			n.log.Warn("cannot notify the cluster of a change in this node's disk-full status",
				zap.Bool("room", full == nil), zap.Error(err))
		}
	}
}

// DiskFullError returns the reason why the node's disk cannot accept new blocks, or nil. The result
// may be up to a second out of date.
func (n *Node) DiskFullError() error {
	if full := n.store.full.Load(); full != nil {
		return *full
	}
	return nil
}
