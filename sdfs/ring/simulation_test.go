package ring

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// source generates deterministic random numbers and nodes.
type source struct{ *rand.Rand }

func newSource(seed uint64) source { return source{rand.New(rand.NewPCG(seed, 1))} }

func (s source) nodes(n int) [][16]byte {
	list := make([][16]byte, n)
	for i := range list {
		for k := range list[i] {
			list[i][k] = byte(s.Uint32())
		}
	}
	return list
}

// TestBalance checks how evenly the ring and random blocks are distributed with R = 3. In theory, a
// node is responsible for 64 × 3 ring intervals whose widths are exponentially distributed, so the
// standard deviation is 1/√192 of the mean. Sampling blocks adds a deviation of 1/√blocks.
func TestBalance(t *testing.T) {
	rnd := newSource(2)
	r := NewRing(rnd.nodes(simulated))
	shares := make([]float64, simulated)
	for i, p := range r.positions {
		k := 0
		for node := range r.NodesFrom(p.value) {
			if shares[node] += r.shareOf(i); k == 2 {
				break
			}
			k++
		}
	}
	const perNode = 100 // mean number of blocks for which a node is the first owner
	held := make([]float64, simulated)
	for range perNode * simulated {
		k := 0
		for node := range r.NodesFrom(rnd.Uint64()) {
			if held[node]++; k == 2 {
				break
			}
			k++
		}
	}
	theory := 1 / math.Sqrt(3*Positions)
	for name, c := range map[string]struct {
		load   []float64
		theory float64
	}{"shares": {shares, theory}, "blocks": {held, math.Sqrt(theory*theory + 1.0/(3*perNode))}} {
		spread, most := spreadOf(c.load)
		t.Logf("%d nodes, %s: deviation/mean %.4f, in theory %.4f; most/mean %.3f",
			simulated, name, spread, c.theory, most)
		if math.Abs(spread/c.theory-1) > 0.1 || most > 1+6*c.theory {
			t.Errorf("%s: deviation/mean %.4f, in theory %.4f; most/mean %.3f", name, spread, c.theory, most)
		}
	}
}

func spreadOf(load []float64) (deviation, most float64) {
	mean := 0.0
	for _, l := range load {
		mean += l / float64(len(load))
	}
	square := 0.0
	for _, l := range load {
		square += (l - mean) * (l - mean) / float64(len(load))
	}
	return math.Sqrt(square) / mean, slices.Max(load) / mean
}

// TestMovement checks that a membership change moves data only to joining nodes or away from
// leaving nodes, and never between other nodes.
func TestMovement(t *testing.T) {
	rnd := newSource(3)
	all := rnd.nodes(simulated + 100)
	before := NewRing(all[:simulated])
	for _, c := range []struct {
		name  string
		after *Ring
	}{
		{"one joins", NewRing(all[:simulated+1])},
		{"100 join", NewRing(all)},
		{"one leaves", NewRing(all[1:simulated])},
		{"100 leave and 100 join", NewRing(all[100:])},
	} {
		moved, ideal := movement(t, before, c.after)
		t.Logf("%d nodes, %s: %.6f of the bytes move, ideal %.6f, over it %.4f",
			simulated, c.name, moved, ideal, moved/ideal)
		if moved == 0 || moved > 1.05*ideal {
			t.Errorf("%s: %.6f moves, ideal %.6f", c.name, moved, ideal)
		}
	}
}

// movement returns the exact fraction of data that gets a new owner, and the minimum possible
// fraction. The minimum is the data that joining nodes must hold, plus the data of leaving nodes
// that no joining node takes over. It examines every arc of the union of both rings.
func movement(t *testing.T, before, after *Ring) (moved, ideal float64) {
	t.Helper()
	const copies = 3
	both := NewRing(slices.Concat(before.Nodes(), after.Nodes()))
	for i, p := range both.positions {
		old, now := before.Owners(p.value, copies), after.Owners(p.value, copies)
		if slices.Equal(old, now) {
			continue
		}
		lost := 0 // number of removed owners, whose replicas must be taken over
		for _, node := range old {
			if !slices.Contains(after.Nodes(), node) {
				lost++
			}
		}
		gained, came := 0, 0
		for _, node := range now {
			if !slices.Contains(old, node) {
				gained++
			}
			if !slices.Contains(before.Nodes(), node) {
				came++
			}
		}
		if gained > max(came, lost) {
			t.Fatalf("up to %x %d owners are new, but %d came and %d went", p.value, gained, came, lost)
		}
		moved += float64(gained) * both.shareOf(i) / copies
		ideal += float64(max(came, lost)) * both.shareOf(i) / copies
	}
	return moved, ideal
}
