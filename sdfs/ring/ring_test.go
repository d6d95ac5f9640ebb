package ring

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/zeebo/xxh3"
)

func nodes(n int) [][16]byte {
	list := make([][16]byte, n)
	for i := range list {
		binary.BigEndian.PutUint32(list[i][:], uint32(i+1))
	}
	return list
}

var worked = map[[16]byte][]uint64{}

// plainPlaces is a memoized reference implementation of nodePositions.
func plainPlaces(node [16]byte) []uint64 {
	if list := worked[node]; list != nil {
		return list
	}
	var list []uint64
	for i := range uint64(64) {
		list = append(list, xxh3.Hash(binary.LittleEndian.AppendUint64(bytes.Clone(node[:]), i)))
	}
	worked[node] = list
	return list
}

// plainOwners is a reference implementation of Owners. It sorts nodes by the distance from the key
// to their nearest following position.
func plainOwners(all [][16]byte, key uint64, n int) [][16]byte {
	type far struct {
		node [16]byte
		way  uint64
	}
	var list []far
	for _, node := range all {
		f := far{node, math.MaxUint64}
		for _, at := range plainPlaces(node) {
			f.way = min(f.way, at-key)
		}
		list = append(list, f)
	}
	slices.SortFunc(list, func(a, b far) int {
		return cmp.Or(cmp.Compare(a.way, b.way), bytes.Compare(a.node[:], b.node[:]))
	})
	var first [][16]byte
	for _, f := range slices.CompactFunc(list, func(a, b far) bool { return a.node == b.node }) {
		if len(first) < n {
			first = append(first, f.node)
		}
	}
	return first
}

// keysOf returns edge-case keys near the numeric limits and around node positions, plus some random
// keys.
func keysOf(all [][16]byte, seed uint64) []uint64 {
	keys := []uint64{0, 1, math.MaxUint64, math.MaxUint64 - 1, 1 << 63}
	rnd := rand.New(rand.NewPCG(seed, 0))
	for _, node := range all[:min(len(all), 4)] {
		for _, at := range plainPlaces(node)[:16] {
			keys = append(keys, at-1, at, at+1, rnd.Uint64())
		}
	}
	return keys
}

func TestOwners(t *testing.T) {
	for _, n := range []int{1, 2, 3, 7, 40} {
		all := nodes(n)
		r := NewRing(all)
		for _, key := range keysOf(all, uint64(n)) {
			for _, copies := range []int{0, 1, 3, 50} {
				if got, want := r.Owners(key, copies), plainOwners(all, key, copies); !slices.Equal(got, want) {
					t.Fatalf("%d nodes, %d owners of %x: %x, not %x", n, copies, key, got, want)
				}
			}
		}
	}
}

// TestNoNodes checks that an empty ring is usable and has no owners.
func TestNoNodes(t *testing.T) {
	for name, r := range map[string]*Ring{"none": NewRing(nil), "zero": {}} {
		for _, at := range []uint64{0, 5, math.MaxUint64} {
			if len(r.Owners(at, 3)) != 0 || len(r.Shares()) != 0 {
				t.Errorf("%s: there are nodes from %x on", name, at)
			}
		}
	}
}

// TestMembers checks that the ring is independent of member order and duplicates, and that NewRing
// does not modify its argument.
func TestMembers(t *testing.T) {
	all := nodes(10)
	mixed := append(slices.Clone(all), all[3], all[0])
	rand.New(rand.NewPCG(1, 2)).Shuffle(len(mixed), func(i, j int) { mixed[i], mixed[j] = mixed[j], mixed[i] })
	given := slices.Clone(mixed)
	a, b := NewRing(all), NewRing(mixed)
	if !slices.Equal(a.positions, b.positions) || !slices.Equal(a.Nodes(), b.Nodes()) ||
		len(a.positions) != 10*Positions {
		t.Error("the ring depends on how its members are listed")
	}
	if !slices.Equal(given, mixed) {
		t.Error("the list of members was changed")
	}
}

// TestOrder checks that the bucket sort is correct even if many positions share their leading bits.
func TestOrder(t *testing.T) {
	rnd := rand.New(rand.NewPCG(3, 4))
	for _, alike := range []int{0, 8, 40, 60, 64} {
		places := make([]position, 5000)
		for i := range places {
			places[i] = position{value: rnd.Uint64() >> alike, node: rnd.Uint32N(3)}
		}
		r := build(nodes(3), places)
		want := slices.Clone(places)
		slices.SortFunc(want, func(a, b position) int {
			return cmp.Or(cmp.Compare(a.value, b.value), cmp.Compare(a.node, b.node))
		})
		if !slices.Equal(r.positions, want) {
			t.Errorf("not in order when %d bits are alike", alike)
		}
		for range 1000 {
			at := rnd.Uint64() >> (alike / 2)
			i := slices.IndexFunc(want, func(p position) bool { return p.value >= at })
			if got := r.firstAtOrAfter(at); got != max(i, 0) {
				t.Fatalf("the first from %x on is %d, not %d", at, got, i)
			}
		}
	}
}

// TestEnds checks positions at the numeric limits, and two nodes at the same position.
func TestEnds(t *testing.T) {
	all := nodes(3)
	r := build(all, []position{
		{value: math.MaxUint64, node: 2}, {value: 100, node: 1}, {value: 0, node: 0}, {value: 100, node: 0},
	})
	for at, want := range map[uint64][]int{
		0: {0, 1, 2}, 1: {0, 1, 2}, 100: {0, 1, 2}, 101: {2, 0, 1}, math.MaxUint64: {2, 0, 1},
	} {
		for k, node := range r.Owners(at, 3) {
			if node != all[want[k]] {
				t.Errorf("owner %d of %x is %x", k, at, node[:4])
			}
		}
	}
	for node, at := range r.NodesFrom(101) {
		if want := []uint64{0, 100, math.MaxUint64}[node]; at != want {
			t.Errorf("from 101 on node %d comes at %x first, not %x", node, at, want)
		}
	}
	// Nodes 0 and 1 share a position, and node 0 comes first.
	if s := r.Shares(); s[all[1]] != 0 || math.Abs(s[all[0]]+s[all[2]]-1) > 1e-9 {
		t.Errorf("the shares are %v", s)
	}
}

// TestWalkStops checks that an iteration can be stopped at any point and repeated.
func TestWalkStops(t *testing.T) {
	r := NewRing(nodes(100))
	walk := r.NodesFrom(7)
	var want []int
	for node := range walk {
		want = append(want, node)
	}
	for _, n := range []int{1, 15, 16, 17, 18, 99, 100} {
		var got []int
		for node := range walk {
			if got = append(got, node); len(got) == n {
				break
			}
		}
		if !slices.Equal(got, want[:n]) {
			t.Errorf("the first %d are others than of the whole walk", n)
		}
	}
}

func TestOwnersAllocateTheirAnswer(t *testing.T) {
	r := NewRing(nodes(200))
	key := uint64(0)
	if n := testing.AllocsPerRun(100, func() { key += 1 << 57; r.Owners(key, 3) }); n != 1 {
		t.Errorf("the owners cost %v allocations", n)
	}
	if n := testing.AllocsPerRun(100, func() {
		key += 1 << 57
		k := 0
		for range r.NodesFrom(key) {
			if k++; k == 6 {
				break
			}
		}
	}); n != 0 {
		t.Errorf("a short walk costs %v allocations", n)
	}
}
