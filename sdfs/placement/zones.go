package placement

import (
	"iter"
	"slices"
)

// A zoneTable holds the zones of a ring's members. A zone is a failure domain, such as a rack, room
// or building.
type zoneTable struct {
	zoneOf []int // the zone of each member, numbered from 0
	size   []int // number of members in each zone
}

// newZoneTable returns the zone table for members. It returns nil if zones would not affect
// placement, because all members are in the same zone or all are in different zones. A member
// without a zone counts as a separate zone, so blocks move gradually as zones are assigned to
// members one by one.
func newZoneTable(members []Member) *zoneTable {
	z := &zoneTable{zoneOf: make([]int, len(members))}
	numbers := map[string]int{}
	for i, n := range members {
		number, known := numbers[n.Zone]
		if !known || n.Zone == "" {
			number = len(z.size)
			numbers[n.Zone], z.size = number, append(z.size, 0)
		}
		z.zoneOf[i] = number
		z.size[number]++
	}
	if len(z.size) < 2 || len(z.size) == len(members) {
		return nil
	}
	return z
}

// blockOrder yields the index of every member once, in placement order for a block at pos. Without
// zones, this is ring order. With zones, it yields the first member of each zone, then the second
// of each zone, and so on, with each round in ring order. This spreads replicas across as many
// zones as possible. The order does not depend on which members are down, and the Readers method
// relies on that.
func (s ringMembers) blockOrder(pos uint64) iter.Seq[int] {
	return func(yield func(int) bool) {
		if s.zones == nil {
			for i := range s.ring.NodesFrom(pos) {
				if !yield(i) {
					return
				}
			}
			return
		}
		met := make([]int, len(s.zones.size)) // number of members of each zone seen so far in this round
		for round := range slices.Max(s.zones.size) {
			left := 0 // number of zones that still have a member for this round
			for zone, size := range s.zones.size {
				met[zone] = 0
				if size > round {
					left++
				}
			}
			for i := range s.ring.NodesFrom(pos) {
				zone := s.zones.zoneOf[i]
				if met[zone]++; met[zone] != round+1 {
					continue
				}
				if !yield(i) {
					return
				}
				if left--; left == 0 {
					break
				}
			}
		}
	}
}

// owners returns the first n members in placement order, or all members if there are fewer.
func (s ringMembers) owners(pos uint64, n int) [][16]byte {
	if s.zones == nil {
		return s.ring.Owners(pos, n)
	}
	n = min(n, len(s.members))
	list := make([][16]byte, 0, n)
	for i := range s.blockOrder(pos) {
		if list = append(list, s.members[i].ID); len(list) == n {
			break
		}
	}
	return list
}
