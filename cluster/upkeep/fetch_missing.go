package upkeep

import (
	"context"
	"errors"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// parallelFetches is the number of blocks that are fetched concurrently.
const parallelFetches = 4

// fetchMissing fetches the missing blocks, subject to the rate limit, and returns the number still
// missing. It stops early if the membership changes, since other blocks may then be more urgent. It
// also stops if Wake is called after the time given by wakeFrom.
func (u *Upkeep) fetchMissing(f *inventory, wakeFrom time.Time) int {
	ask := u.lost.withoutLost(f.state, f.missing)
	f.lost = len(f.missing) - len(ask)
	if len(ask) == 0 {
		return f.lost
	}
	var gone []namespace.BlockID
	began := time.Now()
	var mu sync.Mutex
	var bytes int64
	got, next, full := 0, 0, false
	var first error
	var work sync.WaitGroup
	for range min(parallelFetches, len(ask)) {
		work.Go(func() {
			for {
				mu.Lock()
				if next == len(ask) || full || u.isOvertaken(f.state, wakeFrom) {
					mu.Unlock()
					return
				}
				b := ask[next]
				next++
				mu.Unlock()
				err := u.fetchBlock(b)
				if err == nil {
					u.fetched.Add(int64(b.Length))
				}
				mu.Lock()
				if first == nil {
					first = err
				}
				switch {
				case err == nil:
					f.held[b.ID] = b
					got++
					bytes += int64(b.Length)
				case errors.Is(err, blocks.ErrFull):
					full = true
				case errors.Is(err, blocks.ErrNoCopy):
					gone = append(gone, b.ID)
				}
				mu.Unlock()
			}
		})
	}
	work.Wait()
	f.lost += len(gone)
	u.lost.recordLost(gone, time.Since(began))
	was := u.full
	if u.full = full; full && was && got == 0 {
		return len(f.missing) // the error was already logged in the previous round
	}
	if first != nil && u.ctx.Err() == nil {
		u.cfg.Logger.Warn("cannot fetch some missing blocks", zap.Int("blocks", len(f.missing)-got),
			zap.NamedError("first", first))
	}
	u.cfg.Logger.Info("fetched missing blocks", zap.Int("blocks", got), zap.Int64("bytes", bytes),
		zap.Int("left", len(f.missing)-got),
		zap.Duration("took", time.Since(began)))
	return len(f.missing) - got
}

// isOvertaken reports whether more urgent work has come up since state s, so that fetching the
// blocks missing in that state should be interrupted.
func (u *Upkeep) isOvertaken(s *state.State, wakeFrom time.Time) bool {
	return u.ctx.Err() != nil || !u.cfg.Log.State().SameMembers(s) || len(u.wake) > 0 && time.Now().After(wakeFrom)
}

// fetchTimeout is the timeout for fetching one block. It allows for 64 MB at 1 MB/s.
const fetchTimeout = 64 * time.Second

func (u *Upkeep) fetchBlock(b namespace.Block) error {
	ctx, cancel := context.WithTimeout(u.ctx, fetchTimeout)
	defer cancel()
	if err := u.repairPace.wait(ctx, int64(b.Length)); err != nil {
		return err
	}
	err := u.cfg.Store.FetchCopy(ctx, blocks.WriteHeader{}, b, nil)
	// lost blocks, which may amount to terabytes, must not delay blocks that can be fetched
	if errors.Is(err, blocks.ErrNoCopy) {
		u.repairPace.refund(int64(b.Length))
	}
	return err
}
