package upkeep

import (
	"time"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// lostBlocks tracks the missing blocks that no server had when all were queried. After a recovery,
// hundreds of thousands of blocks may be permanently lost, so they are retried only occasionally or
// after a membership change, rather than in every round. It is not safe for concurrent use.
type lostBlocks struct {
	state   *state.State // state whose members were queried, or nil
	ids     map[namespace.BlockID]bool
	retryAt time.Time // when to retry even if the membership is unchanged
}

// withoutLost returns the list without the lost blocks that are not yet due for a retry.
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

// recordLost records blocks that no server has. They are retried after a delay 20 times as long as
// the search took.
func (l *lostBlocks) recordLost(ids []namespace.BlockID, took time.Duration) {
	for _, id := range ids {
		l.ids[id] = true
	}
	if l.retryAt.IsZero() {
		l.retryAt = time.Now().Add(20 * took)
	}
}
