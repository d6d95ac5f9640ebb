package dag_test

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/dag/rowpattern"
)

// TestCheckedMatch sends a valid operator and damaged copies of it through the codec.
func TestCheckedMatch(t *testing.T) {
	median := &dag.Agg{AggCall: expr.MustAggregate("median", nil, column(0, types.INT).Expr)}
	for want, damage := range map[string]func(m *dag.Match){
		"":                              func(*dag.Match) {},
		"unknown output mode":           func(m *dag.Match) { m.Search.Output = "some" },
		"unknown skip mode":             func(m *dag.Match) { m.Search.Skip = "" },
		"invalid skip target":           func(m *dag.Match) { m.Search.SkipSet = 1 },
		"invalid variable 0":            func(m *dag.Match) { m.Search.Sets[0].Variables = []int{0, 0} },
		"invalid pattern instruction 0": func(m *dag.Match) { m.Search.Program[0].Arg = 1 },
		"invalid pattern instruction 1": func(m *dag.Match) { m.Search.Program[1].Op = rowpattern.Jump },
		"requires a duration":           func(m *dag.Match) { m.Search.Within = 1 },
		"0 conditions for 1 variables":  func(m *dag.Match) { m.Conditions = nil },
		"invalid navigation":            func(m *dag.Match) { m.Terms[0].Offset = -1 },
		"column 9 is out of range":      func(m *dag.Match) { m.Terms[0].Column = 9 },
		"cannot use term 0":             func(m *dag.Match) { m.Terms[0].Final = true },
		"unexpected aggregate":          func(m *dag.Match) { m.Terms[0].Agg = median },
		"column 0 is BOOL, not INT":     func(m *dag.Match) { m.Measures[0] = column(0, types.INT) },
		"0 names for 2 columns":         func(m *dag.Match) { m.Names = nil },
		"progress must consist of 3":    func(m *dag.Match) { m.Stream = &dag.MatchStream{Progress: []int{0, 0, 1}} },
	} {
		m := &dag.Match{
			Search: rowpattern.Search{
				Program:   rowpattern.Program{{Op: rowpattern.Row}, {Op: rowpattern.Split, Else: 2}},
				Variables: []string{"A"}, Sets: []rowpattern.Set{{Variables: []int{0}}},
				Output: rowpattern.OneRow, Skip: rowpattern.PastLastRow,
			},
			Terms:      []dag.MatchTerm{{Term: rowpattern.Term{Kind: rowpattern.Value}, Column: 3}},
			Conditions: []dag.Expr{column(0, types.BOOL)}, Measures: []dag.Expr{column(0, types.BOOL)},
			Passed: []int{1}, Names: []string{"s", "b"},
		}
		damage(m)
		encoded, err := dag.Encode(graphOf(m, 1))
		if err == nil {
			_, err = dag.Decode(encoded)
		}
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
