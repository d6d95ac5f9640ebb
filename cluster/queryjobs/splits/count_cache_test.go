package splits

import (
	"fmt"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/planner/dag"
)

// TestTallies checks that cached counts are reused only by scans with the same splits and the same
// quoting options.
func TestTallies(t *testing.T) {
	all := NewCountCache()
	scan := &dag.Scan{Path: "t.csv", Options: connect.Options{Format: "csv"}}
	splitsOf := func(length int64, n int) []connect.Split {
		list := make([]connect.Split, n)
		for i := range list {
			list[i] = connect.Split{Ordinal: i, File: "t.csv", Offset: int64(i) * length, Length: length}
		}
		return list
	}
	from := int64(0) // offset at which the scan starts
	// This helper runs a scan that publishes the counts of the first few splits, up to the given
	// number. It returns which splits already had counts.
	known := func(generation uint64, name string, s dag.Scan, splits []connect.Split, learn int) (list []bool) {
		g := &dag.Graph{
			Inputs: []dag.Input{
				{Path: "t.csv", Files: []dag.InputFile{{Name: name, ID: 1, Generation: generation, From: from}}},
			},
		}
		at := &dag.Stage{Tasks: 1, Ops: []dag.Op{{Spec: &s}}}
		g.Stages = []*dag.Stage{at}
		sp := NewSplitter(PartHost{}, Scan{
			Graph: g, Stage: at, Splits: splits, NeedsCounts: true, Readers: make([]state.ID, 1), Cache: all,
		})
		for i := range splits {
			list = append(list, sp.Counted(i))
		}
		for i := range learn {
			sp.Publish(i, connect.SplitCounts{Quotes: int64(i)})
		}
		sp.RememberCounts()
		return list
	}
	quoted, lines := *scan, *scan
	single := "'"
	quoted.Options.Quote = &single
	lines.Columns = []connect.Column{{Index: -1, Pseudo: connect.PseudoLine}}
	for i, tc := range []struct {
		generation uint64
		name       string
		scan       dag.Scan
		splits     []connect.Split
		learn      int
		want       []bool
	}{
		// the last split's counts are never needed
		{1, "t.csv", *scan, splitsOf(10, 4), 2, []bool{false, false, false, true}},
		{1, "t.csv", *scan, splitsOf(10, 4), 0, []bool{true, true, false, true}},
		{1, "t.csv", *scan, splitsOf(10, 6), 5, []bool{true, true, false, false, false, true}}, // the file has grown
		{1, "t.csv", *scan, splitsOf(10, 6), 0, []bool{true, true, true, true, true, true}},
		{2, "t.csv", *scan, splitsOf(10, 4), 0, []bool{false, false, false, true}},
		{1, "t.csv", *scan, splitsOf(9, 4), 0, []bool{false, false, false, true}},
		{1, "t.csv", quoted, splitsOf(10, 4), 0, []bool{false, false, false, true}},
		{1, "t.tsv", *scan, splitsOf(10, 4), 0, []bool{false, false, false, true}},
		{1, "t.csv", lines, splitsOf(10, 4), 0, []bool{false, false, false, true}},
	} {
		if got := known(tc.generation, tc.name, tc.scan, tc.splits, tc.learn); !slices.Equal(got, tc.want) {
			t.Errorf("%d: %v, want %v", i, got, tc.want)
		}
	}
	from = 5 // a slice of a file has different split boundaries than the whole file
	for range 2 {
		if got := known(1, "t.csv", *scan, splitsOf(10, 4), 2); !slices.Equal(got, []bool{false, false, false, true}) {
			t.Errorf("a slice: %v", got)
		}
	}
	from = 0
	elsewhere := *scan
	elsewhere.Path = "of another system.csv" // this file is not an input of the graph
	for range 2 {
		if got := known(1, "t.csv", elsewhere, splitsOf(10, 4), 2); !slices.Equal(got,
			[]bool{false, false, false, true}) {
			t.Errorf("no file of the store: %v", got)
		}
	}
}

// TestTalliesBound checks that the cache keeps the most recently used entries.
func TestTalliesBound(t *testing.T) {
	all := NewCountCache()
	list := make([]connect.SplitCounts, maxCachedSplits/4)
	for i := range 8 {
		all.put(countKey{file: uint64(i)}, list)
		all.get(countKey{file: 0})
	}
	for i, want := range []bool{true, false, false, false, false, true, true, true} {
		if got := all.get(countKey{file: uint64(i)}) != nil; got != want {
			t.Errorf("file %d: %v", i, got)
		}
	}
	for length, kept := range map[int]bool{maxCachedSplits: true, maxCachedSplits + 1: false} {
		all.put(countKey{file: uint64(length)}, make([]connect.SplitCounts, length))
		if got := all.get(countKey{file: uint64(length)}) != nil; got != kept || all.lru.Cost() != maxCachedSplits {
			t.Errorf("a list of %d: %v, and %d are kept", length, got, all.lru.Cost())
		}
	}
}

// TestTalliesOfFolder checks that for each file in a directory, the counts of all but the last
// split are cached.
func TestTalliesOfFolder(t *testing.T) {
	cache := NewCountCache()
	g := &dag.Graph{
		Inputs: []dag.Input{
			{Path: "d/", Files: []dag.InputFile{
				{Name: "d/a", ID: 1}, {Name: "d/one split", ID: 2}, {Name: "d/b", ID: 3},
			}},
		}, Stages: []*dag.Stage{{Tasks: 1, Ops: []dag.Op{{Spec: &dag.Scan{Path: "d/"}}}}},
	}
	splits := []connect.Split{
		{File: "d/a"}, {File: "d/a"}, {File: "d/a"}, {File: "d/one split", First: 3}, {File: "d/b", First: 4},
		{File: "d/b", First: 4}, {File: "d/b", First: 4},
	}
	for _, want := range []string{
		"[{0 0} {0 0} {0 0} {0 0} {0 0} {0 0} {0 0}]", "[{0 0} {1 0} {3 0} {0 0} {0 0} {5 0} {11 0}]",
	} {
		s := NewSplitter(PartHost{}, Scan{
			Graph: g, Stage: g.Stages[0], Splits: splits, NeedsCounts: true, Readers: make([]state.ID, 1), Cache: cache,
		})
		var before []connect.SplitCounts
		for i := range splits {
			t, _ := s.CountsBefore(i)
			before = append(before, t)
		}
		if got := fmt.Sprint(before); got != want {
			t.Errorf("before the splits are %s, not %s", got, want)
		}
		for i := range splits {
			s.Publish(i, connect.SplitCounts{Quotes: int64(i + 1)})
		}
		s.RememberCounts()
	}
}
