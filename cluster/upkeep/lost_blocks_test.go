package upkeep

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// TestLost checks that the search for lost blocks is retried only after a membership change, or
// after a delay that is 20 times as long as the failed search took. Other blocks must be fetched
// immediately.
func TestLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := state.Apply(state.New(), 1, state.Entry{Kind: state.Found, Cluster: state.ID{1}})
		more, _ := state.Apply(s, 2, state.Entry{
			Kind: state.Join, Node: state.ID{2}, Incarnation: 1, Name: "n2", Addr: "h:1",
		})
		list := []namespace.Block{{ID: namespace.BlockID{1}}, {ID: namespace.BlockID{2}}, {ID: namespace.BlockID{3}}}
		var l lostBlocks
		ask := func(s *state.State, want int) {
			t.Helper()
			if got := l.withoutLost(s, list); len(got) != want {
				t.Errorf("%d are asked for, not %d", len(got), want)
			}
		}
		ask(s, 3)
		l.recordLost([]namespace.BlockID{list[0].ID, list[1].ID}, time.Second)
		ask(s, 1)
		l.recordLost([]namespace.BlockID{list[2].ID}, time.Second)
		time.Sleep(19 * time.Second)
		ask(s, 0)
		time.Sleep(time.Second)
		ask(s, 3)
		l.recordLost([]namespace.BlockID{list[0].ID}, time.Hour)
		ask(s, 2)
		ask(more, 3)
	})
}
