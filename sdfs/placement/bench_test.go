package placement

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// large returns 10,000 nodes, some of which are joining, leaving or down.
func large() []Member {
	list := make([]Member, 10000)
	for i := range list {
		list[i] = Member{ID: id(i + 1), Incarnation: 1, Status: Active, OnRing: true}
		switch i % 20 {
		case 3:
			list[i].Status, list[i].OnRing = Pending, false
		case 5:
			list[i].Status, list[i].AskedToLeave = Leaving, true
		case 7:
			list[i].Status = Down
		}
	}
	return list
}

// BenchmarkNew builds two rings, because some nodes are joining or leaving.
func BenchmarkNew(b *testing.B) {
	list := large()
	b.ReportAllocs()
	for b.Loop() {
		NewMap(1, list, 3)
	}
}

// BenchmarkNext measures the cost of a change that affects only a node's status.
func BenchmarkNext(b *testing.B) {
	list := large()
	m := NewMap(1, list, 3)
	list = slices.Clone(list)
	list[0].Status = Down
	b.ReportAllocs()
	for b.Loop() {
		m.Next(1, list)
	}
}

func BenchmarkTargets(b *testing.B) {
	m := NewMap(1, large(), 3)
	b.ReportAllocs()
	for b.Loop() {
		n := 0
		for range m.WriteTargets(rand.Uint64()) {
			if n++; n == 3 {
				break
			}
		}
	}
}

func BenchmarkReaders(b *testing.B) {
	m := NewMap(1, large(), 3)
	b.ReportAllocs()
	for b.Loop() {
		m.Readers(rand.Uint64(), id(1))
	}
}
