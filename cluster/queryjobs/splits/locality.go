package splits

import (
	"iter"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// newScanOrder returns the order in which a scan's splits are assigned.
func newScanOrder(of Scan, in *dag.Input) *splitOrder {
	if len(of.Readers) < 2 || len(of.Readers) > 64 || of.Owners == nil || needsPlainOrder(of.Graph, of.Stage) {
		return newSplitOrder(len(of.Readers), make([]uint64, len(of.Splits)), 0)
	}
	bits := func(b namespace.Block) (near uint64) {
		for _, id := range of.Owners(b) {
			if k := slices.Index(of.Readers, id); k >= 0 {
				near |= 1 << k
			}
		}
		return near
	}
	return newSplitOrder(len(of.Readers), localServers(in, of.Files, of.Splits, bits), windowSize(of.Splits))
}

// needsPlainOrder reports whether a stage's splits must be assigned in order. This is the case if
// the stage's rows are needed in split order, or if they are read by an external program that may
// stop at any time. Assigning the splits in order ensures that no task waits for a skipped split.
func needsPlainOrder(g *dag.Graph, st *dag.Stage) bool {
	for _, o := range st.Ops {
		if _, ok := o.Spec.(*dag.Exec); ok {
			return true
		}
	}
	for _, e := range st.Outputs {
		if e.Kind == dag.BySplit || e.Kind == dag.Forward && needsPlainOrder(g, g.Stages[e.To]) {
			return true
		}
	}
	return false
}

// localServers returns, for each split, a bitmask of the servers that store the block at the
// split's midpoint. If a file has been replaced since planning, its splits are not local to any
// server.
func localServers(
	in *dag.Input, files *namespace.State, splits []connect.Split, bits func(namespace.Block) uint64,
) []uint64 {
	near := make([]uint64, len(splits))
	if in == nil {
		return near
	}
	fileOf := fileFinder(in)
	for from := 0; from < len(splits); {
		to := from + 1
		for to < len(splits) && splits[to].File == splits[from].File {
			to++
		}
		want, ok := fileOf(splits[from])
		if f, there := files.Get(want.Name); ok && there && f.ID == want.ID && f.Generation == want.Generation {
			localServersOfFile(f.Blocks.All(), splits[from:to], near[from:to], bits)
		}
		from = to
	}
	return near
}

// fileFinder returns a function that maps a split to its input file.
func fileFinder(in *dag.Input) func(connect.Split) (dag.InputFile, bool) {
	byName := map[string]dag.InputFile{}
	for _, f := range in.Files {
		byName[f.Name] = f
	}
	return func(s connect.Split) (dag.InputFile, bool) {
		if len(in.Files) == 1 {
			return in.Files[0], true
		}
		f, ok := byName[s.File]
		return f, ok
	}
}

// localServersOfFile is like localServers, but for the splits of one file.
func localServersOfFile(
	blocks iter.Seq2[int64, namespace.Block], splits []connect.Split, localServers []uint64,
	bits func(namespace.Block) uint64,
) {
	i := 0
	for start, b := range blocks {
		have, asked := uint64(0), false
		for ; i < len(splits) && splits[i].Offset+max(splits[i].Length, 0)/2 < start+int64(b.Length); i++ {
			if !asked {
				have, asked = bits(b), true
			}
			localServers[i] = have
		}
	}
}

// windowSize returns the number of splits that a server examines when looking for a split that it
// stores locally.
func windowSize(splits []connect.Split) int {
	var size int64
	for _, s := range splits {
		size += max(s.Length, 0)
	}
	if size == 0 {
		return 0
	}
	return int(min(windowSplits, windowBytes*int64(len(splits))/size))
}
