package upkeep

import (
	"context"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/placement"
)

// mergeThreshold is the number of blocks at which a file becomes a candidate for merging.
const mergeThreshold = 256

// Timeout for merging one file, and the delay before a failed merge is retried.
const (
	mergeTimeout    = time.Hour
	mergeRetryDelay = 10 * time.Minute
)

// mergeResult is the result of the last attempt to merge a file.
type mergeResult struct {
	blocks int       // number of blocks that the file had
	failed time.Time // time of the failure; zero on success
}

// isFutile reports whether another attempt would be pointless, given that the file now has n
// blocks.
func (m mergeResult) isFutile(n int) bool {
	if !m.failed.IsZero() {
		return time.Since(m.failed) < mergeRetryDelay
	}
	return m.blocks <= n && n < m.blocks+mergeThreshold
}

// mergeAll receives cluster states and merges the small blocks of the files in each state. It runs
// in its own goroutine, because merging can take a long time.
func (u *Upkeep) mergeAll() {
	tried := map[uint64]mergeResult{} // keyed by file ID
	for {
		select {
		case <-u.ctx.Done():
			return
		case s := <-u.merges:
			u.mergeFiles(s, tried)
		}
	}
}

// mergeFiles merges the small blocks of the files that this server is responsible for. A server is
// responsible for a file if it is the first choice for storing the file's first block.
func (u *Upkeep) mergeFiles(s *state.State, tried map[uint64]mergeResult) {
	if len(tried) > 10_000 {
		clear(tried) // forget deleted files; the remaining files are simply checked again
	}
	v := u.cfg.Store.PlacementOf(s)
	for name, f := range s.Files().Files("") {
		n := f.Blocks.Len()
		if n < mergeThreshold || f.Blocks.Size()/int64(n) > 256<<10 || u.ctx.Err() != nil {
			continue
		}
		var responsible state.ID
		for _, b := range f.Blocks.All() {
			targets := slices.Collect(first(v.WriteTargets(placement.Position(b.ID))))
			if len(targets) > 0 {
				responsible = targets[0]
			}
			break
		}
		if responsible != u.cfg.Self.Node {
			continue
		}
		if last, known := tried[f.ID]; known && last.isFutile(n) {
			continue
		}
		tried[f.ID] = u.merge(name, n)
	}
}

// merge merges the small blocks of a file that currently has n blocks.
func (u *Upkeep) merge(name string, n int) mergeResult {
	ctx, cancel := context.WithTimeout(u.ctx, mergeTimeout)
	defer cancel()
	err := u.cfg.Merge(ctx, name)
	if err == nil {
		return mergeResult{blocks: n}
	}
	if u.ctx.Err() == nil {
		u.cfg.Logger.Info("cannot merge small blocks", zap.String("file", name), zap.Error(err))
	}
	return mergeResult{blocks: n, failed: time.Now()}
}

// first returns a sequence that yields only the first element of seq.
func first[T any](seq func(func(T) bool)) func(func(T) bool) {
	return func(yield func(T) bool) {
		for v := range seq {
			yield(v)
			return
		}
	}
}
