package upkeep

import (
	"time"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// lostBlocks tracks the missing blocks that could not be found on any server. After a recovery,
// hundreds of thousands of blocks may be permanently lost. Such blocks are therefore retried only
// occasionally or after a membership change, rather than in every round. It is not safe for
// concurrent use.
type lostBlocks struct {
	state   *state.State // the cluster state at the time of the last search, or nil
	ids     map[namespace.BlockID]bool
	retryAt time.Time // when to retry even if the membership is unchanged
}

// withoutLost returns the given list, minus the lost blocks that are not yet due for a retry.
func (l *lostBlocks) withoutLost(s *state.State, list []namespace.Block) []namespace.Block {
	if l.state == nil || !l.state.SameMembers(s) || !time.Now().Before(l.retryAt) {
		*l = lostBlocks{state: s, ids: map[namespace.BlockID]bool{}}
		return list
	}
	var ask []namespace.Block
	for _, b := range list {
		if !l.ids[b.ID] {
			ask = append(ask, b)
		}
	}
	return ask
}

// recordLost records blocks that no server has. The search for them is retried after a delay that
// is 20 times as long as the failed search took.
func (l *lostBlocks) recordLost(ids []namespace.BlockID, took time.Duration) {
	for _, id := range ids {
		l.ids[id] = true
	}
	if l.retryAt.IsZero() {
		l.retryAt = time.Now().Add(20 * took)
	}
}
