package coordinator

import (
	"context"
	"sync"
	"time"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/cluster/supervise"
)

// releaseReserve deletes the disk reserve and reports whether it existed. It is called by the
// goroutine that writes the log.
func (c *Coordinator) releaseReserve() bool {
	given := c.cfg.Stores.ReleaseReserve != nil && c.cfg.Stores.ReleaseReserve()
	if given {
		// canYield is only an estimate until markFullDisks runs.
		c.canYield.Store(c.started.Load() && len(c.Info().Voters) > 1)
		c.diskFull.Store(true)
		c.cfg.Logger.Error("the disk is full, so the space reserved for the Raft log is now in use; " +
			"remove files or free up disk space")
		c.WakeLeader() // wake the leader loop so that it hands over leadership
	}
	return given
}

// reserveRetryInterval is how often a node with a full disk checks for free space.
const reserveRetryInterval = 2 * time.Second

// regainReserve restores the disk reserve as soon as there is enough space.
func (c *Coordinator) regainReserve() {
	for {
		select {
		case <-c.ctx.Done():
			return
		case <-time.After(reserveRetryInterval):
		}
		if c.diskFull.Load() && c.cfg.Stores.RestoreReserve() {
			c.diskFull.Store(false)
			c.cfg.Logger.Info("the disk has free space again")
		}
	}
}

// markFullDisks records which voters have full disks. It does nothing unless this node's own disk
// is full, because only then is the information needed. A voter's disk is assumed to be full unless
// the voter reports that it is ready.
func (c *Coordinator) markFullDisks(v *supervise.View) {
	v.Full = map[state.ID]bool{}
	me, known := c.machine.current().Node(c.cfg.ID)
	if !c.diskFull.Load() && !(known && me.DiskFull) {
		return
	}
	v.Full[c.cfg.ID] = true
	ctx, cancel := context.WithTimeout(c.ctx, c.cfg.Timing.Heartbeat)
	defer cancel()
	var asked sync.WaitGroup
	var mu sync.Mutex
	others := 0
	for _, s := range v.Servers {
		n, known := c.machine.current().Node(s.ID)
		if !s.Voter || s.ID == c.cfg.ID || !known {
			continue
		}
		asked.Go(func() {
			standing, err := c.cfg.FetchStatus(ctx, s.Addr)
			full := n.DiskFull || err != nil || !standing.Ready
			mu.Lock()
			defer mu.Unlock()
			v.Full[s.ID] = full
			if !full {
				others++
			}
		})
	}
	asked.Wait()
	if could := c.canYield.Swap(others > 0); could && others == 0 {
		c.cfg.Logger.Warn("the disk is full, and no other voter can take over as leader")
	}
}
