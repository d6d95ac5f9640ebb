package upkeep

import (
	"context"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/sdfs/placement"
)

// These constants limit a single block query to another server, because that server may have to
// read all the blocks from disk.
const (
	maxAsked      = 1000
	maxAskedBytes = 256 << 20
	askTimeout    = time.Minute
)

// removeSurplus deletes replicas that belong elsewhere, after every owner has read its own replica
// from disk in the current epoch. It reports whether any surplus replicas remain.
func (u *Upkeep) removeSurplus(f *inventory) bool {
	if f.view.Ring() != f.view.FutureRing() { // joining and leaving servers may still rely on these replicas
		return len(f.surplus) > 0
	}
	owners := func(b namespace.Block) []state.ID { return u.withoutSelf(f.view.Owners(placement.Position(b.ID))) }
	gone := 0
	for part := range slices.Chunk(f.surplus, maxAsked) { // keep the time between confirmation and deletion short
		var drop []namespace.BlockID
		for _, b := range u.confirmedBlocks(f, part, owners, f.view.Copies()) {
			drop = append(drop, b.ID)
		}
		if len(drop) == 0 {
			continue
		}
		done, err := u.local.FreeIf(func() bool { return u.cfg.Log.State().SameMembers(f.state) }, drop...)
		if !done {
			return true // the membership changed, so the servers that confirmed their replicas may be leaving
		}
		u.cfg.Logger.Info("removed local replicas of blocks that belong on other servers", zap.Int("blocks", len(drop)),
			zap.Error(err))
		for _, id := range drop {
			delete(f.held, id)
		}
		gone += len(drop)
	}
	return gone < len(f.surplus)
}

func (u *Upkeep) withoutSelf(list [][16]byte) []state.ID {
	var ids []state.ID
	for _, id := range list {
		if state.ID(id) != u.cfg.Self.Node {
			ids = append(ids, id)
		}
	}
	return ids
}

// drainIfLeaving does nothing unless this server is leaving. Once the future owners have all of
// this server's blocks, it reports the completed handoff to the cluster. It returns true while the
// handoff is incomplete.
func (u *Upkeep) drainIfLeaving(f *inventory) bool {
	me, known := f.state.Node(u.cfg.Self.Node)
	if !known || me.Status != state.Leaving || me.Drained {
		return false
	}
	if u.elsewhere.state == nil || !u.elsewhere.state.SameMembers(f.state) {
		u.elsewhere.state, u.elsewhere.confirmed = f.state, map[namespace.BlockID]bool{}
	}
	var list []namespace.Block
	for _, b := range f.held {
		if !u.elsewhere.confirmed[b.ID] {
			list = append(list, b)
		}
	}
	owners := func(b namespace.Block) []state.ID {
		return u.withoutSelf(f.view.FutureOwners(placement.Position(b.ID)))
	}
	done := u.confirmedBlocks(f, list, owners, max(1, min(f.view.Copies(), len(f.view.FutureRing().Nodes()))))
	for _, b := range done {
		u.elsewhere.confirmed[b.ID] = true
	}
	if len(done) < len(list) || !u.cfg.Log.State().SameMembers(f.state) {
		u.cfg.Logger.Info("leaving the cluster; waiting for other servers to fetch this server's blocks",
			zap.Int("left", len(list)-len(done)))
		return true
	}
	ctx, cancel := context.WithTimeout(u.ctx, askTimeout)
	defer cancel()
	if err := u.cfg.ReportDrained(ctx); err != nil {
		u.cfg.Logger.Warn("cannot report to the cluster that all blocks have been handed off", zap.Error(err))
		return true
	}
	u.cfg.Logger.Info("leaving the cluster; all blocks have been handed off")
	return false
}

// drainedBlocks records the blocks that a leaving server has confirmed to be stored on their future
// owners. It is valid until the membership changes.
type drainedBlocks struct {
	state     *state.State
	confirmed map[namespace.BlockID]bool
}

// confirmedBlocks returns the blocks that have been verified on disk by at least minOwners of their
// owners. To save I/O, a block is read from disk only if enough owners claim to have it.
func (u *Upkeep) confirmedBlocks(
	f *inventory, list []namespace.Block, owners func(namespace.Block) []state.ID, minOwners int,
) []namespace.Block {
	for _, read := range []bool{false, true} {
		have := map[namespace.BlockID]int{}
		asks := map[state.ID][]namespace.Block{}
		for _, b := range list {
			for _, id := range owners(b) {
				asks[id] = append(asks[id], b)
			}
		}
		for id, ask := range asks {
			u.countHolders(f, id, ask, read, have)
		}
		list = slices.DeleteFunc(slices.Clone(list), func(b namespace.Block) bool { return have[b.ID] < minOwners })
	}
	return list
}

// countHolders queries a server for blocks in batches, and increments the holder count of each
// block that the server has.
func (u *Upkeep) countHolders(
	f *inventory, id state.ID, list []namespace.Block, verify bool, holders map[namespace.BlockID]int,
) {
	if n, ok := f.state.Node(id); !ok || n.Status == state.Down {
		return
	}
	for len(list) > 0 && u.ctx.Err() == nil {
		n, bytes := 0, int64(0)
		for n < len(list) && n < maxAsked && (n == 0 || !verify || bytes+int64(list[n].Length) <= maxAskedBytes) {
			bytes += int64(list[n].Length)
			n++
		}
		// Rate-limit the verification, because it reads as much data as a repair does.
		if verify && u.repairPace.wait(u.ctx, bytes) != nil {
			return
		}
		ctx, cancel := context.WithTimeout(u.ctx, askTimeout)
		got, err := u.cfg.Store.QueryBlocks(ctx, f.view, id, list[:n], verify)
		cancel()
		if err != nil {
			u.cfg.Logger.Info("cannot query a server for its blocks", zap.String("server", f.view.Name(id)),
				zap.Error(err))
			return
		}
		for i, ok := range got {
			if ok {
				holders[list[i].ID]++
			}
		}
		list = list[n:]
	}
}

// freeBlocks deletes blocks. Success is logged only at debug level, because shipping a log line
// creates garbage blocks, and deleting those would produce another log line.
func (u *Upkeep) freeBlocks(what string, ids []namespace.BlockID) {
	if len(ids) == 0 {
		return
	}
	level := zap.DebugLevel
	err := u.local.Free(ids...)
	if err != nil {
		level = zap.WarnLevel
	}
	u.cfg.Logger.Log(level, "removed "+what, zap.Int("blocks", len(ids)), zap.Error(err))
}
