package splits

import (
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs/namespace"
	ringplace "github.com/rainsql/rainsql/sdfs/placement"
)

// TestNear checks that most splits of a stored file are read by a server that owns their blocks.
func TestNear(t *testing.T) {
	rnd := rand.New(rand.NewPCG(3, 4))
	members := make([]ringplace.Member, 10)
	for i := range members {
		members[i] = ringplace.Member{Incarnation: 1, Status: ringplace.Active, OnRing: true}
		binary.BigEndian.PutUint64(members[i].ID[:], rnd.Uint64())
	}
	ring := ringplace.NewMap(1, members, 3)
	bits := func(b namespace.Block) (near uint64) {
		for _, id := range ring.Owners(ringplace.Position(b.ID)) {
			near |= 1 << slices.IndexFunc(members, func(m ringplace.Member) bool { return m.ID == id })
		}
		return near
	}
	blocks := map[int64]namespace.Block{}
	for i := range int64(16) {
		b := namespace.Block{Length: 64 << 20}
		binary.BigEndian.PutUint64(b.ID[:], rnd.Uint64())
		blocks[i*64<<20] = b
	}
	var splits []connect.Split
	for i := range 1000 {
		splits = append(splits, connect.Split{Ordinal: i, Offset: int64(i) << 20, Length: 1 << 20})
	}
	near := make([]uint64, len(splits))
	localServersOfFile(func(yield func(int64, namespace.Block) bool) {
		for _, off := range slices.Sorted(maps.Keys(blocks)) {
			if !yield(off, blocks[off]) {
				return
			}
		}
	}, splits, near, bits)
	for i, n := range near {
		if want := bits(blocks[int64(i/64*64)<<20]); n != want {
			t.Fatalf("split %d is near %b, not %b", i, n, want)
		}
	}
	here := map[int]int{}
	for _, window := range []int{0, windowSize(splits)} {
		o := newSplitOrder(len(members), slices.Clone(near), window)
		for left := len(splits); left > 0; {
			for _, server := range rnd.Perm(len(members)) {
				if at := o.takeNext(server); at >= 0 {
					left--
					here[window] += int(near[at] >> server & 1)
				}
			}
		}
	}
	t.Log(here)
	if here[0] > 350 || here[windowSize(splits)] < 800 {
		t.Errorf("of 1000 splits are near those that read them, by window: %v", here)
	}
}

func TestWindow(t *testing.T) {
	for _, c := range []struct {
		length int64
		want   int
	}{{1 << 20, 1024}, {100, 1024}, {64 << 20, 16}, {1 << 40, 0}, {0, 0}} {
		if got := windowSize([]connect.Split{{Length: c.length}, {Length: c.length}}); got != c.want {
			t.Errorf("splits of %d: %d", c.length, got)
		}
	}
}

// TestInTurn checks that splits are assigned in order if row order matters or an external program
// may stop reading.
func TestInTurn(t *testing.T) {
	graph := func(kinds ...dag.Kind) *dag.Graph {
		g := &dag.Graph{}
		for i, kind := range kinds {
			g.Stages = append(g.Stages, &dag.Stage{
				ID: i, Tasks: 1, Ops: []dag.Op{{Spec: &dag.Scan{}}},
				Outputs: []dag.Edge{{ID: i, To: i + 1, Kind: kind}},
			})
		}
		g.Stages = append(g.Stages, &dag.Stage{ID: len(kinds), Tasks: 1, Ops: []dag.Op{{Spec: &dag.Result{}}}})
		return g
	}
	for _, c := range []struct {
		kinds []dag.Kind
		want  bool
	}{
		{[]dag.Kind{dag.Gather}, false}, {[]dag.Kind{dag.BySplit}, true}, {[]dag.Kind{dag.Forward, dag.BySplit}, true},
		{[]dag.Kind{dag.Forward, dag.Gather, dag.BySplit}, false},
	} {
		g := graph(c.kinds...)
		if got := needsPlainOrder(g, g.Stages[0]); got != c.want {
			t.Errorf("%v: %v", c.kinds, got)
		}
	}
	g := graph(dag.Gather)
	g.Stages[0].Ops = append(g.Stages[0].Ops, dag.Op{Spec: &dag.Exec{}, Inputs: []int{0}})
	if !needsPlainOrder(g, g.Stages[0]) {
		t.Error("programs")
	}
}

// TestScanOrder checks that a split counts as local to the servers that own the block at its
// midpoint, unless the file has changed since planning. Locality is ignored if row order matters or
// the owners are unknown.
func TestScanOrder(t *testing.T) {
	files := namespace.New()
	do := func(e namespace.Entry) {
		t.Helper()
		var res namespace.Result
		if files, res = namespace.Apply(files, files.Index()+1, e); res.Err != nil {
			t.Fatal(res.Err)
		}
	}
	block := func(n byte) namespace.Block { return namespace.Block{ID: namespace.BlockID{n}, Length: 100} }
	do(namespace.Entry{Kind: namespace.LeaseOpen, Lease: 1, Until: 1})
	in := dag.Input{Path: "d/"}
	add := func(name string, blocks ...namespace.Block) {
		do(namespace.Entry{Kind: namespace.Create, Name: name, Lease: 1, Blocks: blocks})
		f, _ := files.Get(name)
		in.Files = append(in.Files, dag.InputFile{Name: name, ID: f.ID, Generation: f.Generation})
	}
	add("d/a", block(1), block(2))
	add("d/b", block(3))
	add("d/replaced", block(1))
	add("d/recreated", block(1))
	add("d/removed", block(1))
	do(namespace.Entry{Kind: namespace.Replace, Name: "d/replaced", Lease: 1, Blocks: []namespace.Block{block(1)}})
	do(namespace.Entry{Kind: namespace.Remove, Name: "d/recreated"})
	do(namespace.Entry{Kind: namespace.Create, Name: "d/recreated", Lease: 1, Blocks: []namespace.Block{block(1)}})
	in.Files[3].Generation = 1 // same generation as the new file
	do(namespace.Entry{Kind: namespace.Remove, Name: "d/removed"})
	var splits []connect.Split
	for _, name := range []string{
		"d/a", "d/a", "d/a", "d/b", "d/replaced", "d/recreated", "d/removed", "d/unplanned", "d/b",
	} {
		splits = append(splits, connect.Split{File: name, Length: 60})
	}
	splits[1].Offset, splits[2].Offset = 70, 130

	stage := func(kind dag.Kind, to int, specs ...dag.Spec) *dag.Stage {
		st := &dag.Stage{Tasks: 2, Outputs: []dag.Edge{{To: to, Kind: kind}}}
		for _, s := range specs {
			st.Ops = append(st.Ops, dag.Op{Spec: s})
		}
		return st
	}
	servers := func(n int) []state.ID {
		list := make([]state.ID, n)
		for i := range list {
			list[i] = state.ID{byte(i + 1)}
		}
		return list
	}
	scan, any := &dag.Scan{Path: "d/"}, ^uint64(0)
	owners := map[namespace.BlockID][]state.ID{{1}: {{1}, {2}, {99}}, {2}: {{2}}, {3}: {{64}, {1}}}
	const last = 1 << 63
	for name, tc := range map[string]struct {
		stages  []*dag.Stage
		readers int
		unknown bool     // the owners are unknown
		near    []uint64 // nil if any server may take any split
	}{
		"two servers": {[]*dag.Stage{stage(dag.Gather, 1, scan), {}}, 2, false,
			[]uint64{3, 2, 2, 1, any, any, any, any, 1}},
		"64 servers": {[]*dag.Stage{stage(dag.Forward, 1, scan), {}}, 64, false,
			[]uint64{3, 2, 2, last | 1, any, any, any, any, last | 1}},
		"one server":         {[]*dag.Stage{stage(dag.Gather, 1, scan), {}}, 1, false, nil},
		"65 servers":         {[]*dag.Stage{stage(dag.Gather, 1, scan), {}}, 65, false, nil},
		"no owners":          {[]*dag.Stage{stage(dag.Gather, 1, scan), {}}, 2, true, nil},
		"in order":           {[]*dag.Stage{stage(dag.BySplit, 1, scan), {}}, 2, false, nil},
		"in order, later on": {[]*dag.Stage{stage(dag.Forward, 1, scan), stage(dag.BySplit, 2), {}}, 2, false, nil},
		"order lost between": {[]*dag.Stage{stage(dag.Hash, 1, scan), stage(dag.BySplit, 2), {}}, 2, false,
			[]uint64{3, 2, 2, 1, any, any, any, any, 1}},
		"a program": {[]*dag.Stage{stage(dag.Gather, 1, scan, &dag.Exec{}), {}}, 2, false, nil},
	} {
		of := Scan{
			Graph: &dag.Graph{Stages: tc.stages}, Stage: tc.stages[0], Splits: splits, Readers: servers(tc.readers),
			Files: files, Owners: func(b namespace.Block) []state.ID { return owners[b.ID] },
		}
		if tc.unknown {
			of.Owners = nil
		}
		o, window := newScanOrder(of, &in), windowSplits
		if tc.near == nil {
			tc.near, window = slices.Repeat([]uint64{any}, len(splits)), 0
		}
		if !slices.Equal(o.local, tc.near) || o.window != window {
			t.Errorf("%s: near %x with a window of %d, not %x with %d", name, o.local, o.window, tc.near, window)
		}
	}
}

// TestWindowSize checks that the window is limited to 1,024 splits or 16 maximum-size blocks.
func TestWindowSize(t *testing.T) {
	for _, tc := range []struct {
		splits, length int64
		want           int
	}{{5, 60, 1024}, {5, 1 << 20, 1024}, {5, 4 << 20, 256}, {5, 0, 0}, {5, -1, 0}, {0, 1, 0}} {
		if got := windowSize(slices.Repeat([]connect.Split{{Length: tc.length}}, int(tc.splits))); got != tc.want {
			t.Errorf("%d splits of %d bytes: %d, not %d", tc.splits, tc.length, got, tc.want)
		}
	}
}
