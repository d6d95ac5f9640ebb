package upkeep

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// garbage tracks unreferenced blocks. It is used only by the goroutine that runs the upkeep rounds.
type garbage struct {
	// openAtStart holds the leases that were open when this server started. Blocks found at startup
	// may have been written under any of them.
	openAtStart  map[uint64]bool
	unnamedSince map[namespace.BlockID]uint64 // index at which each block was first found to be garbage
}

// maxFreed is the maximum number of blocks in one request to the leader.
const maxFreed = 16 << 10

// collectGarbage deletes a block if it is unreferenced, its lease has ended so that it can no
// longer be committed, and the leader reports that it has no readers. The result reports whether
// any of the remaining blocks may become collectable later.
func (u *Upkeep) collectGarbage(f *inventory) bool {
	g := &u.garbage
	open := map[uint64]bool{}
	for _, id := range f.state.Files().Leases() {
		open[id] = true
	}
	if g.openAtStart == nil {
		g.openAtStart, g.unnamedSince = open, map[namespace.BlockID]uint64{}
	}
	maps.DeleteFunc(g.openAtStart, func(id uint64, _ bool) bool { return !open[id] })
	waiting := false
	here := map[namespace.BlockID]uint64{}
	for id := range u.local.IDs() {
		if _, named := f.held[id]; named {
			u.local.MarkNamed(id)
			continue
		}
		lease, index, known := u.local.Origin(id)
		if known && (open[lease] || index > f.state.Index()) || !known && len(g.openAtStart) > 0 {
			waiting = true
			continue
		}
		here[id] = f.state.Index()
		if first, ok := g.unnamedSince[id]; ok {
			here[id] = first
		}
	}
	g.unnamedSince = here
	if len(here) == 0 {
		return waiting
	}
	return !u.askToFree(here) || waiting
}

// askToFree asks the leader which blocks may be deleted, and deletes those blocks. It groups the
// requests by the log index at which the blocks became garbage. It reports whether all blocks were
// deleted.
func (u *Upkeep) askToFree(copies map[namespace.BlockID]uint64) bool {
	byIndex := map[uint64][]namespace.BlockID{}
	for id, index := range copies {
		byIndex[index] = append(byIndex[index], id)
	}
	all := true
	for _, index := range slices.Sorted(maps.Keys(byIndex)) {
		for ids := range slices.Chunk(byIndex[index], maxFreed) {
			ctx, cancel := context.WithTimeout(u.ctx, askTimeout)
			may, err := u.cfg.MayFree(ctx, ids, index)
			cancel()
			if err == nil && len(may) != len(ids) {
				err = errors.New("the response does not cover all requested blocks")
			}
			if err != nil {
				u.cfg.Logger.Debug("cannot ask the leader which blocks may be removed", zap.Error(err))
				return false
			}
			var drop []namespace.BlockID
			for i, ok := range may {
				if ok {
					drop = append(drop, ids[i])
					delete(copies, ids[i])
				}
			}
			u.freeBlocks("unreferenced blocks", drop)
			if all = all && len(drop) == len(ids); len(drop) == 0 {
				return false // a pin that prevents deletion at this index also prevents it at all later ones
			}
		}
	}
	return all
}

func (u *Upkeep) reclaimSpace() {
	if err := u.local.ReclaimSpace(u.ctx, time.Now().Add(-u.cfg.TrashTime)); err != nil && u.ctx.Err() == nil {
		u.cfg.Logger.Warn("cannot reclaim disk space", zap.Error(err))
	}
}
