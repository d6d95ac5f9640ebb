package queryjobs

import (
	"math"
	"testing"

	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/planner/dag"
)

// TestBounded checks that graphs with too many tasks or connections are rejected.
func TestBounded(t *testing.T) {
	for _, tc := range []struct {
		stages, tasks int
		ok            bool
	}{
		{1, 4096, true}, {20, 64, true}, {17, 4096, false}, {2, 2048, true}, {3, 2048, false}, {1, maxTasks, true},
		{1, maxTasks + 1, false},
	} {
		g := &dag.Graph{}
		for i := range tc.stages {
			st := &dag.Stage{ID: i, Tasks: tc.tasks}
			if i > 0 {
				g.Stages[i-1].Outputs = []dag.Edge{{ID: i, To: i, Kind: dag.Hash}}
			}
			g.Stages = append(g.Stages, st)
		}
		if err := checkSize(g); (err == nil) != tc.ok {
			t.Errorf("%d stages of %d tasks: %v", tc.stages, tc.tasks, err)
		}
	}
}

// TestRoleOf checks the roles required to read, to write and to run programs.
func TestRoleOf(t *testing.T) {
	for _, tc := range []struct {
		specs []dag.Spec
		want  identity.Role
	}{
		{[]dag.Spec{&dag.Scan{}, &dag.Result{}}, identity.Read},
		{[]dag.Spec{&dag.Scan{}, &dag.Sink{Path: "out.csv"}}, identity.Write},
		{[]dag.Spec{&dag.Scan{}, &dag.Exec{}, &dag.Result{}}, identity.Admin},
	} {
		st := &dag.Stage{Tasks: 1}
		for _, s := range tc.specs {
			st.Ops = append(st.Ops, dag.Op{Spec: s})
		}
		if got := requiredRole(&dag.Graph{Stages: []*dag.Stage{st}}); got != tc.want {
			t.Errorf("%d operators: %v, not %v", len(tc.specs), got, tc.want)
		}
	}
}

// TestSplitBytes checks that the requested split size is used unless it would produce too many
// splits.
func TestSplitBytes(t *testing.T) {
	for _, tc := range []struct {
		asked int64
		sizes []int64
		want  int64
	}{
		{0, []int64{1 << 50}, 0},
		{16, []int64{1 << 20}, 16},
		{1 << 20, []int64{1 << 40}, 1 << 20},
		{1, []int64{1 << 39, 1 << 39}, 1 << 20},
		{1, []int64{math.MaxInt64, math.MaxInt64, -5}, math.MaxInt64 >> 20},
	} {
		in := dag.Input{}
		for _, n := range tc.sizes {
			in.Files = append(in.Files, dag.InputFile{Size: n})
		}
		if got := effectiveSplitBytes(&dag.Graph{Inputs: []dag.Input{in}}, tc.asked); got != tc.want {
			t.Errorf("%d of %v: %d, not %d", tc.asked, tc.sizes, got, tc.want)
		}
	}
}
