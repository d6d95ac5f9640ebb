package upkeep

import (
	"slices"

	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/sdfs/placement"
)

// inventory is the result of comparing this server's blocks with a cluster state.
type inventory struct {
	state   *state.State
	view    *blocks.Placement
	held    map[namespace.BlockID]namespace.Block // referenced blocks that are stored locally
	missing []namespace.Block                     // owned by this server but not stored locally
	surplus []namespace.Block                     // stored locally but owned by other servers
	lost    int                                   // number of missing blocks that no server has
}

// takeInventory compares the local blocks with the blocks that this server owns in the current or
// future ring.
func (u *Upkeep) takeInventory(s *state.State) *inventory {
	f := &inventory{state: s, view: u.cfg.Store.PlacementOf(s), held: map[namespace.BlockID]namespace.Block{}}
	me := [16]byte(u.cfg.Self.Node)
	moving := f.view.Ring() != f.view.FutureRing()
	for _, file := range s.Files().Files("") {
		for _, b := range file.Blocks.All() {
			pos := placement.Position(b.ID)
			mine := slices.Contains(f.view.Owners(pos), me) || moving && slices.Contains(f.view.FutureOwners(pos), me)
			switch here := u.local.Has(b); {
			case here:
				f.held[b.ID] = b
				if !mine {
					f.surplus = append(f.surplus, b)
				}
			case mine:
				f.missing = append(f.missing, b)
			}
		}
	}
	return f
}
