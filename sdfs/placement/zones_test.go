package placement

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// inZones returns one active member for each of the given zone names.
func inZones(names ...string) []Member {
	list := make([]Member, len(names))
	for i, name := range names {
		list[i] = Member{ID: id(i + 1), Status: Active, OnRing: true, Zone: name}
	}
	return list
}

// zonesAt returns the sorted zones of the owners of a position.
func zonesAt(m *Map, pos uint64) []string {
	var list []string
	for _, id := range m.Owners(pos) {
		n, _ := m.Member(id)
		list = append(list, n.Zone)
	}
	slices.Sort(list)
	return list
}

// TestZones checks that three replicas span as many zones as possible.
func TestZones(t *testing.T) {
	rnd := rand.New(rand.NewPCG(5, 5))
	for _, c := range []struct {
		name    string
		members []Member
		zones   int // expected number of distinct zones among the owners
	}{
		{"as many zones as copies", inZones("a", "a", "a", "b", "b", "b", "c", "c", "c"), 3},
		{"more zones than copies", inZones("a", "a", "b", "b", "c", "c", "d", "d", "e"), 3},
		{"fewer zones than copies", inZones("a", "a", "a", "a", "b", "b", "b", "b"), 2},
		{"one zone is small", inZones("a", "a", "a", "a", "b", "b", "b", "b", "c"), 3},
		{"one zone", inZones("a", "a", "a", "a"), 1},
	} {
		m := NewMap(1, c.members, 3)
		for range 200 {
			pos := rnd.Uint64()
			if got := zonesAt(m, pos); len(got) != 3 || len(slices.Compact(slices.Clone(got))) != c.zones {
				t.Fatalf("%s: copies in %q", c.name, got)
			}
		}
	}
}

// TestZonesOneByOne checks that assigning a zone to one member at a time never moves more than a
// third of the replicas in one step.
func TestZonesOneByOne(t *testing.T) {
	const places = 3000
	members := inZones("", "", "", "", "", "", "", "", "")
	m := NewMap(1, members, 3)
	for i := range members {
		members = slices.Clone(members)
		members[i].Zone = []string{"a", "b", "c"}[i%3]
		next := m.Next(uint64(i+2), members)
		moved, rnd := 0, rand.New(rand.NewPCG(6, 6))
		for range places {
			pos := rnd.Uint64()
			before := m.Owners(pos)
			for _, id := range next.Owners(pos) {
				if !slices.Contains(before, id) {
					moved++
				}
			}
		}
		if moved > places {
			t.Errorf("zone %d moves %d of %d copies", i+1, moved, 3*places)
		}
		m = next
	}
}
