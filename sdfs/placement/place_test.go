package placement

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/zeebo/xxh3"
)

func id(n int) (id [16]byte) {
	binary.BigEndian.PutUint64(id[8:], uint64(n))
	return id
}

// plainOrder is a reference implementation of ring order. It sorts nodes by the distance from the
// key to their nearest following position.
func plainOrder(nodes []Member, key uint64) []Member {
	way := map[[16]byte]uint64{}
	for _, n := range nodes {
		way[n.ID] = math.MaxUint64
		for i := range uint64(64) {
			way[n.ID] = min(way[n.ID], xxh3.Hash(binary.LittleEndian.AppendUint64(bytes.Clone(n.ID[:]), i))-key)
		}
	}
	list := slices.Clone(nodes)
	slices.SortFunc(list, func(a, b Member) int { return cmp.Compare(way[a.ID], way[b.ID]) })
	return list
}

// spread reorders members from ring order to placement order: the first member of each zone, then
// the second member of each zone, and so on.
func spread(order []Member, as func(Member) bool) []Member {
	list := slices.DeleteFunc(slices.Clone(order), func(n Member) bool { return !as(n) })
	turn, had := map[[16]byte]int{}, map[string]int{}
	for _, n := range list {
		if n.Zone != "" { // a member without a zone is always first in its own zone
			turn[n.ID] = had[n.Zone]
			had[n.Zone]++
		}
	}
	slices.SortStableFunc(list, func(a, b Member) int { return cmp.Compare(turn[a.ID], turn[b.ID]) })
	return list
}

func all(Member) bool { return true }

// ids returns the IDs of the first n members that satisfy the predicate.
func ids(list []Member, n int, as func(Member) bool) [][16]byte {
	var found [][16]byte
	for _, m := range list {
		if as(m) && len(found) < n {
			found = append(found, m.ID)
		}
	}
	return found
}

// anyCluster returns n nodes in random states, covering all states that the log can produce.
func anyCluster(rnd *rand.Rand, n int) []Member {
	kinds := []Member{
		{Status: Active, OnRing: true}, {Status: Active, OnRing: true}, {Status: Active, OnRing: true},
		{Status: Pending}, {Status: Pending, OnRing: true}, {Status: Pending, OnRing: true, AskedToLeave: true},
		{Status: Leaving, OnRing: true, AskedToLeave: true}, {Status: Leaving, AskedToLeave: true},
		{Status: Down, OnRing: true}, {Status: Down}, {Status: Down, OnRing: true, AskedToLeave: true},
		{Status: Evicted}, {Status: Evicted, AskedToLeave: true},
	}
	zones := [][]string{{""}, {"a"}, {"a", "b"}, {"a", "b", "c", "d", "e"}, {"", "a", "b"}}[rnd.IntN(5)]
	list := make([]Member, n)
	for i := range list {
		list[i] = kinds[rnd.IntN(len(kinds))]
		list[i].ID, list[i].Incarnation, list[i].Zone = id(i+1), uint64(1+rnd.IntN(9)), zones[rnd.IntN(len(zones))]
	}
	rnd.Shuffle(n, func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list
}

// TestAnyCluster compares every method with a reference implementation on random clusters.
func TestAnyCluster(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 1))
	for round := range 400 {
		members, copies := anyCluster(rnd, rnd.IntN(24)), 1+rnd.IntN(4)
		m := NewMap(uint64(round), members, copies)
		if m.Epoch() != uint64(round) || m.Copies() != copies {
			t.Fatalf("epoch %d, %d copies", m.Epoch(), m.Copies())
		}
		for _, n := range members {
			if got, found := m.Member(n.ID); !found || got != n {
				t.Fatalf("%v is found as %v", n, got)
			}
		}
		for _, pos := range []uint64{0, math.MaxUint64, rnd.Uint64(), rnd.Uint64()} {
			checkPlace(t, m, plainOrder(members, pos), pos)
		}
	}
}

func checkPlace(t *testing.T, m *Map, order []Member, pos uint64) {
	t.Helper()
	same := func(what string, got, want [][16]byte) {
		t.Helper()
		if !slices.Equal(got, want) {
			t.Fatalf("%s of %x: %x, not %x, of %+v", what, pos, got, want, order)
		}
	}
	owners := spread(order, func(n Member) bool { return n.OnRing })
	// Select the nodes that remain after all joins and leaves, including down nodes that will
	// return.
	stays := func(n Member) bool { return !n.AskedToLeave && (n.OnRing || n.Status == Pending) }
	same("owners", m.Owners(pos), ids(owners, m.Copies(), all))
	same("targets", slices.Collect(m.WriteTargets(pos)),
		ids(owners, 99, func(n Member) bool { return n.Status == Active }))
	same("future owners", m.FutureOwners(pos), ids(spread(order, stays), m.Copies(), all))
	checkReaders(t, m, ids(owners, 99, all), pos)
}

// checkReaders checks the ordering constraints between each pair of readers, without reimplementing
// Readers.
func checkReaders(t *testing.T, m *Map, order [][16]byte, pos uint64) {
	t.Helper()
	status := func(id [16]byte) Status {
		n, _ := m.Member(id)
		return n.Status
	}
	for _, self := range append(slices.Clone(order), id(99)) {
		got := m.Readers(pos, self)
		active, others := 0, 0
		for i, a := range got {
			if at := slices.Index(order, a); at < 0 || slices.Contains(got[:i], a) {
				t.Fatalf("%x is asked, which is not in the ring or was asked", a)
			}
			if status(a) == Active {
				active++
			} else {
				others++
			}
			for _, b := range got[i+1:] { // reader a is tried before reader b
				owns := func(id [16]byte) bool { return slices.Index(order, id) < m.Copies() }
				good := func(id [16]byte) bool { return owns(id) && status(id) == Active }
				switch {
				case b == self:
					t.Fatalf("%x is asked before %x itself", a, b)
				case a == self:
				case good(b) && !good(a):
					t.Fatalf("%x is asked before the active owner %x", a, b)
				case status(a) == Down && status(b) != Down:
					t.Fatalf("%x, which is down, is asked before %x", a, b)
				case status(a) == status(b) && owns(a) == owns(b) && slices.Index(order, a) > slices.Index(order, b):
					t.Fatalf("%x is asked before %x, and is like it, but behind", a, b)
				}
			}
		}
		all := len(ids(m.members, 99, func(n Member) bool { return n.Status == Active }))
		if active != min(all, 2*m.Copies()) || others > 2*m.Copies() {
			t.Fatalf("%d active and %d other nodes are asked, of %d active ones", active, others, all)
		}
	}
}

// TestReaders checks the read order in specific examples.
func TestReaders(t *testing.T) {
	const pos = 12345
	var order []Member
	for i := range 12 {
		order = append(order, Member{ID: id(i + 1), Status: Active, OnRing: true})
	}
	order = plainOrder(order, pos)
	for _, c := range []struct {
		name   string
		status map[int]Status // by index in ring order; the default is Active
		self   int
		want   []int
	}{
		{"all active", nil, 11, []int{0, 1, 2, 3, 4, 5}},
		{"oneself an owner", nil, 2, []int{2, 0, 1, 3, 4, 5}},
		{"oneself behind the owners", nil, 4, []int{4, 0, 1, 2, 3, 5}},
		{"an owner leaves", map[int]Status{0: Leaving}, 11, []int{1, 2, 0, 3, 4, 5, 6}},
		{"an owner starts anew", map[int]Status{1: Pending}, 11, []int{0, 2, 3, 4, 5, 6, 1}},
		{"an owner is down", map[int]Status{1: Down}, 11, []int{0, 2, 3, 4, 5, 6, 1}},
		{"one is said to be down oneself", map[int]Status{1: Down}, 1, []int{1, 0, 2, 3, 4, 5, 6}},
		{"the first seven are down", map[int]Status{0: Down, 1: Down, 2: Down, 3: Down, 4: Down, 5: Down, 6: Down}, 11,
			[]int{11, 7, 8, 9, 10, 0, 1, 2, 3, 4, 5}},
	} {
		members := slices.Clone(order)
		for i, s := range c.status {
			members[i].Status, members[i].AskedToLeave = s, s == Leaving
		}
		var want [][16]byte
		for _, i := range c.want {
			want = append(want, order[i].ID)
		}
		if got := NewMap(1, members, 3).Readers(pos, order[c.self].ID); !slices.Equal(got, want) {
			t.Errorf("%s: %x, not %x", c.name, got, want)
		}
	}
}

// TestWrittenIsFound checks that readers try every node that a block was written to, even after up
// to R down nodes have returned.
func TestWrittenIsFound(t *testing.T) {
	rnd := rand.New(rand.NewPCG(2, 2))
	for range 2000 {
		members := anyCluster(rnd, 4+rnd.IntN(30))
		m := NewMap(1, members, 3)
		back := slices.Clone(members)
		n := 0
		for i := range back {
			if back[i].Status == Down && back[i].OnRing && !back[i].AskedToLeave && n < 3 {
				back[i].Status = Active
				n++
			}
		}
		after := m.Next(1, back)
		pos := rnd.Uint64()
		written := first(m.WriteTargets(pos), m.Copies())
		for _, readers := range [][][16]byte{m.Readers(pos, id(99)), after.Readers(pos, id(99))} {
			for _, n := range written {
				if !slices.Contains(readers, n) {
					t.Fatalf("written to %x, asked are %x", written, readers)
				}
			}
		}
	}
}

func first(walk func(func([16]byte) bool), n int) [][16]byte {
	var list [][16]byte
	for node := range walk {
		if len(list) == n {
			break
		}
		list = append(list, node)
	}
	return list
}

// TestComeAndGo checks that FutureOwners predicts the owners after all joins and leaves.
func TestComeAndGo(t *testing.T) {
	rnd := rand.New(rand.NewPCG(3, 3))
	for range 500 {
		members := anyCluster(rnd, 1+rnd.IntN(30))
		before := NewMap(1, members, 3)
		var then []Member
		for _, n := range members {
			switch {
			case n.AskedToLeave:
				n.Status, n.OnRing = Evicted, false
			case n.Status == Pending:
				n.Status, n.OnRing = Active, true
			}
			then = append(then, n)
		}
		after := before.Next(2, then)
		for range 20 {
			pos := rnd.Uint64()
			if !slices.Equal(before.FutureOwners(pos), after.Owners(pos)) {
				t.Fatalf("foreseen %x, come %x", before.FutureOwners(pos), after.Owners(pos))
			}
		}
	}
}

// TestNext checks that Next matches NewMap and builds a new ring only when the ring changes.
func TestNext(t *testing.T) {
	rnd := rand.New(rand.NewPCG(4, 4))
	members := anyCluster(rnd, 20)
	m := NewMap(1, members, 3)
	for e := range uint64(200) {
		members = slices.Clone(members)
		n := &members[rnd.IntN(len(members))]
		other := anyCluster(rnd, 1)[0]
		n.Status, n.OnRing, n.AskedToLeave = other.Status, other.OnRing, other.AskedToLeave
		next, want := m.Next(e, members), NewMap(e, members, 3)
		for _, pos := range []uint64{rnd.Uint64(), rnd.Uint64()} {
			checkPlace(t, next, plainOrder(members, pos), pos)
		}
		if slices.Equal(m.Ring().Nodes(), want.Ring().Nodes()) && next.Ring() != m.Ring() {
			t.Fatal("a ring was made of nodes that had one")
		}
		m = next
	}
	still := []Member{{ID: id(1), Status: Active, OnRing: true}, {ID: id(2), Status: Down, OnRing: true}}
	if m := NewMap(1, still, 3); m.Ring() != m.FutureRing() {
		t.Error("nobody joins or leaves, and the future ring is another")
	}
}

// TestFew checks clusters with few or no nodes, or no writable nodes.
func TestFew(t *testing.T) {
	for _, c := range []struct {
		name                             string
		members                          []Member
		owners, targets, future, readers int
	}{
		{"nobody", nil, 0, 0, 0, 0},
		{"one", []Member{{ID: id(1), Status: Active, OnRing: true}}, 1, 1, 1, 1},
		{"one that joins", []Member{{ID: id(1), Status: Pending}}, 0, 0, 1, 0},
		{"two", []Member{
			{ID: id(1), Status: Active, OnRing: true}, {ID: id(2), Status: Active, OnRing: true},
		}, 2, 2, 2, 2},
		{"both down", []Member{
			{ID: id(1), Status: Down, OnRing: true}, {ID: id(2), Status: Down, OnRing: true},
		}, 2, 0, 2, 2},
		{"all leave", []Member{
			{ID: id(1), Status: Leaving, OnRing: true}, {ID: id(2), Status: Leaving, OnRing: true},
		}, 2, 0, 0, 2},
		{"all evicted", []Member{{ID: id(1), Status: Evicted}, {ID: id(2), Status: Evicted, OnRing: true}}, 0, 0, 0, 0},
		{"one twice", []Member{
			{ID: id(1), Status: Down, OnRing: true}, {ID: id(1), Status: Active, OnRing: true},
		}, 1, 1, 1, 1},
	} {
		given := slices.Clone(c.members)
		m := NewMap(1, c.members, 3)
		got := fmt.Sprint(len(m.Owners(7)), len(slices.Collect(m.WriteTargets(7))), len(m.FutureOwners(7)),
			len(m.Readers(7, id(1))))
		if want := fmt.Sprint(c.owners, c.targets, c.future, c.readers); got != want {
			t.Errorf("%s: %s owners, targets, future owners and readers, not %s", c.name, got, want)
		}
		if !slices.Equal(given, c.members) {
			t.Errorf("%s: the members given were changed", c.name)
		}
	}
	if n := NewMap(1, nil, 0).Copies(); n != 1 {
		t.Errorf("%d copies are less than one", n)
	}
}

func TestPosition(t *testing.T) {
	block := [16]byte{1, 2, 3, 4, 5, 6, 7, 8, 9}
	if got := Position(block); got != 0x0102030405060708 {
		t.Errorf("%x", got)
	}
}

func TestAllocations(t *testing.T) {
	m := NewMap(1, large(), 3)
	pos := uint64(0)
	for name, c := range map[string]struct {
		most float64
		do   func()
	}{
		"owners":  {1, func() { m.Owners(pos) }},
		"future":  {1, func() { m.FutureOwners(pos) }},
		"readers": {2, func() { m.Readers(pos, id(1)) }},
		"targets": {0, func() {
			n := 0
			for range m.WriteTargets(pos) {
				if n++; n == 3 {
					break
				}
			}
		}},
	} {
		if got := testing.AllocsPerRun(1000, func() { pos += 1 << 53; c.do() }); got > c.most {
			t.Errorf("%s cost %v allocations", name, got)
		}
	}
}

// TestNoBlocksForMemberThatLeaves checks that a member that was asked to leave gets no new blocks,
// even while it is active.
func TestNoBlocksForMemberThatLeaves(t *testing.T) {
	members := inZones("", "")
	members[0].AskedToLeave = true
	if got := slices.Collect(NewMap(1, members, 2).WriteTargets(7)); !slices.Equal(got, [][16]byte{members[1].ID}) {
		t.Error(got)
	}
}
