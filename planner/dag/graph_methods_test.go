package dag_test

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/planner/dag"
)

// TestOnlyCountsRows checks which aggregates need only a row count, which lets the scan skip all
// columns.
func TestOnlyCountsRows(t *testing.T) {
	for src, want := range map[string]bool{
		"FROM './t' AGGREGATE count(*)": true, "FROM './t' AGGREGATE count(*) AS a, count(*) AS b": true,
		"FROM './t' AGGREGATE count(i)": false, "FROM './t' AGGREGATE count(DISTINCT i)": false,
		"FROM './t' AGGREGATE count(*) FILTER (WHERE b)": false,
		"FROM './t' AGGREGATE max(i)":                    false, "FROM './t' AGGREGATE count(*) BY s": false,
		"FROM './t' AGGREGATE count(*), sum(i)": false,
	} {
		var modes []string
		for _, st := range build(t, src, 3).Stages {
			for _, op := range st.Ops {
				if a, ok := op.Spec.(*dag.Aggregate); ok && a.OnlyCountsRows() {
					modes = append(modes, string(a.Mode))
				}
			}
		}
		if got := strings.Join(modes, " "); got != map[bool]string{true: string(dag.Partial)}[want] {
			t.Errorf("%s: the steps %q only count rows, and %v is right", src, got, want)
		}
	}
}

func TestJoinKinds(t *testing.T) {
	for kind, want := range map[dag.JoinKind][3]bool{
		dag.InnerJoin: {true, false, false}, dag.LeftJoin: {true, true, false}, dag.RightJoin: {true, false, true},
		dag.FullJoin: {true, true, true},
		dag.Single:   {true, true, false}, dag.SemiJoin: {false, false, false}, dag.AntiJoin: {false, false, false},
		dag.MarkJoin: {false, false, false},
	} {
		if got := [3]bool{kind.Pairs(), kind.KeepsProbe(), kind.KeepsBuild()}; got != want {
			t.Errorf("%s: pairs, keeps the probe side, keeps the build side: %v, want %v", kind, got, want)
		}
	}
}

// TestResultStages checks that one stage returns rows to the caller, unless the query ends in a
// sink.
func TestResultStages(t *testing.T) {
	for src, want := range map[string]int{
		"FROM './t' FILTER b": 1, "FROM './t' AGGREGATE count(*) BY s": 2, "FROM './t' TEE INTO './a' FILTER b": 3,
		"FROM './t' INTO './a'": -1,
	} {
		g, got := build(t, src, 3), -1
		for i, st := range g.Stages {
			if st.ReturnsRows() {
				got = i
			}
		}
		if got != want || g.ReturnsRows() != (want >= 0) {
			t.Errorf("%s: stage %d returns rows, want %d\n%s", src, got, want, g)
		}
	}
}

// TestInputSizes checks that a total input size that overflows int64 is rejected.
func TestInputSizes(t *testing.T) {
	g := inputs(build(t, `FROM './t'`, 1))
	for i := range g.Inputs[0].Files {
		f := &g.Inputs[0].Files[i]
		f.Size, f.From, f.Lines = 1<<62-1, 0, 0
	}
	if err := g.Check(); err == nil || !strings.Contains(err.Error(), `file "t/3.csv"`) {
		t.Error(err)
	}
	g.Inputs[0].Files[2].Size = 1
	if err := g.Check(); err != nil {
		t.Error(err)
	}
}
