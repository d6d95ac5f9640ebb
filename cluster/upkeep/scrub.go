package upkeep

import (
	"maps"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// scrubAll slowly and repeatedly reads all local blocks, to detect disk corruption while other
// replicas still exist.
func (u *Upkeep) scrubAll() {
	for {
		began := time.Now()
		bad, bytes := 0, int64(0)
		var first error
		for _, b := range u.heldBlocks() {
			if err := u.scrubPace.wait(u.ctx, int64(b.Length)); err != nil {
				return
			}
			if !u.local.Has(b) {
				continue
			}
			bytes += int64(b.Length)
			err := u.local.QuarantineIfDifferent(u.ctx, b) // quarantines a damaged replica and triggers a repair
			if err != nil && u.ctx.Err() == nil {
				bad++
				if first == nil {
					first = err
				}
			}
		}
		if bytes > 0 {
			if bad > 0 {
				u.cfg.Logger.Warn("found damaged block replicas", zap.Int("blocks", bad),
					zap.NamedError("first", first))
			}
			u.cfg.Logger.Info("finished scrubbing all blocks", zap.Int64("bytes", bytes), zap.Int("bad", bad),
				zap.Duration("took", time.Since(began)))
		}
		rest := u.cfg.ScrubEvery - time.Since(began)
		if bytes == 0 {
			rest = min(rest, time.Minute) // there are no blocks yet, so look again soon
		}
		if !u.sleep(max(rest, time.Second)) {
			return
		}
	}
}

func (u *Upkeep) heldBlocks() []namespace.Block {
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.Collect(maps.Values(u.held))
}
