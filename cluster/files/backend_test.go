package files

import (
	"slices"
	"testing"

	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// TestHeld checks that an entry lists every lease under which its blocks were written, and the
// holders of each block.
func TestHeld(t *testing.T) {
	b := &Backend{unnamed: map[namespace.BlockID]unnamedBlock{}}
	one, two, three := state.Holder{Node: state.ID{1}}, state.Holder{Node: state.ID{2}}, state.Holder{Node: state.ID{3}}
	list := []namespace.Block{{ID: namespace.BlockID{1}}, {ID: namespace.BlockID{2}}, {ID: namespace.BlockID{3}}}
	b.recordUnnamed(list[0].ID, unnamedBlock{head: blocks.WriteHeader{Lease: 5}, holders: []state.Holder{one, two}})
	b.recordUnnamed(list[1].ID, unnamedBlock{head: blocks.WriteHeader{Lease: 6}, holders: []state.Holder{two, three}})
	b.recordUnnamed(list[2].ID, unnamedBlock{head: blocks.WriteHeader{Lease: 5}, holders: []state.Holder{three, one}})
	under, held, err := b.holdersOf(list)
	if err != nil || !slices.Equal(under, []uint64{5, 6}) ||
		!slices.Equal(held.Nodes, []state.Holder{one, two, three}) ||
		!slices.EqualFunc(held.Blocks, [][]int{{0, 1}, {1, 2}, {2, 0}}, slices.Equal) {
		t.Errorf("%v, %+v, %v", under, held, err)
	}
	if _, _, err := b.holdersOf([]namespace.Block{{ID: namespace.BlockID{4}}}); err == nil {
		t.Error("another's block")
	}
}
