package dag_test

import (
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// TestDescribedOperators checks the EXPLAIN text of each operator and of a Result operator that
// follows it. The inputs have the columns n and s.
func TestDescribedOperators(t *testing.T) {
	schema := types.Schema{{Name: "n", Type: types.INT}, {Name: "s", Type: types.STRING}}
	of := func(i int) dag.Expr {
		return dag.Expr{Expr: &expr.Column{ID: i, Name: schema[i].Name, T: schema[i].Type}}
	}
	sum, err := expr.NewAgg("sum", []expr.Expr{of(0).Expr}, false, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	later, err := expr.NewCall(">", of(0).Expr, &expr.Column{ID: 2, Name: "n", T: types.INT})
	if err != nil {
		t.Fatal(err)
	}
	both := []types.Type{types.INT, types.STRING}
	aggregate := func(mode dag.Mode) *dag.Aggregate {
		return &dag.Aggregate{
			Mode: mode, Keys: []dag.Expr{of(1), of(0)}, Aggs: []dag.Agg{{AggCall: sum}, {AggCall: sum}},
			Names: []string{"s", "k", "sum(n)", "all"},
		}
	}
	join := func(kind dag.JoinKind, out ...int) *dag.Join {
		return &dag.Join{
			Kind: kind, Probe: []int{0, 1}, Build: []int{0, 1}, NullSafe: []bool{false, true}, ProbeTypes: both,
			BuildTypes: both, Out: out,
		}
	}
	bounded := join(dag.LeftJoin, 1, 2)
	bounded.Residual = &dag.Expr{Expr: later}
	at, limit := 0, 0
	window := &dag.Window{
		Partition: []int{1}, Order: []dag.SortKey{{Column: 0, Desc: true}}, Position: &at, Items: []dag.WindowItem{
			{Name: "number", Fn: "row_number", Type: types.INT},
			{Name: "sum(n)", Agg: &dag.Agg{AggCall: sum}, Frame: dag.Frame{
				Unit: "range", Start: dag.Bound{Kind: dag.UnboundedPreceding}, End: dag.Bound{Kind: dag.CurrentRow},
			}},
			{Name: "lag(n, 2)", Fn: "lag", Args: []dag.Expr{of(0), {Expr: expr.Constant(2)}}, Type: types.INT},
			{Name: "r", Agg: &dag.Agg{AggCall: sum}, Frame: dag.Frame{
				Unit: "range", Start: dag.Bound{Kind: dag.Preceding, Limit: &limit},
				End: dag.Bound{Kind: dag.CurrentRow},
			}},
			{Name: "g", Agg: &dag.Agg{AggCall: sum}, Frame: dag.Frame{
				Unit: "rows", Start: dag.Bound{Kind: dag.CurrentRow}, End: dag.Bound{Kind: dag.Following, Offset: 3},
			}},
		},
	}
	for _, c := range []struct {
		spec         dag.Spec
		want, result string // result lists the operator's expected output columns
	}{
		{&dag.Filter{Cond: dag.Expr{Expr: expr.Constant(true)}}, "filter true", "n, s, #2"},
		{&dag.Assert{Cond: dag.Expr{Expr: expr.Constant(true)}}, "assert true", "n, s, #2"},
		{&dag.Project{Exprs: []dag.Expr{of(1), of(0)}, Names: []string{"s", "m"}}, "project s, n AS m", "s, m, #2"},
		{aggregate(dag.Whole), "aggregate (whole) sum(n), sum(n) AS all by s, n AS k", "s, k, sum(n)"},
		{aggregate(dag.Partial), "aggregate (partial) sum(n), sum(n) AS all by s, n AS k", "s, k, #2"},
		{&dag.Distinct{Keys: []int{1}}, "distinct: the first row for each s", "n, s, #2"},
		{&dag.Distinct{Keys: []int{1, 0}, Most: 2, Skip: 1}, "limit: 2 of each s, n after 1", "n, s, #2"},
		{&dag.Position{}, "position", "n, s, position"},
		{&dag.Sort{
			Keys: []dag.SortKey{{Column: 1}, {Column: 0, Desc: true, NullsFirst: true}},
		}, "sort s, n DESC NULLS FIRST", "n, s, #2"},
		{&dag.TopK{Keys: []dag.SortKey{{Column: 1}}, Count: 5}, "top 5 by s", "n, s, #2"},
		{&dag.Limit{Count: 5}, "limit 5", "n, s, #2"},
		{&dag.Limit{Count: 0, Offset: 2}, "limit 0 offset 2", "n, s, #2"},
		{&dag.Limit{Count: -1, Offset: 1}, "limit none offset 1", "n, s, #2"},
		{&dag.Union{InOrder: true}, "union in order", "n, s, #2"},
		{&dag.Union{}, "union", "n, s, #2"},
		{&dag.SetOp{}, "intersect", "n, s, #2"},
		{&dag.SetOp{Except: true, All: true}, "except all", "n, s, #2"},
		{&dag.Exec{
			Program: connect.Program{
				Path: "p", Args: []string{"a b"}, Options: connect.Options{Format: "csv"}, In: schema, Out: schema[1:],
			},
		}, `exec 'p' ["a b"] (csv) [n, s] -> [s]`, "s, #1, #2"},
		{&dag.Unnest{List: dag.Expr{Expr: of(0).Expr}, Name: "x", Columns: []int{1}}, "unnest n AS x", "s, x, #2"},
		{join(dag.InnerJoin, 3, 0), "inner join on probe n = build n, probe s is build s", "s, n, #2"},
		{join(dag.MarkJoin, 1, 2), "mark join on probe n = build n, probe s is build s", "s, mark, #2"},
		{bounded, "left join on probe n = build n, probe s is build s by range build n < probe n", "s, n, #2"},
		{window, "window row_number() AS number, sum(n), lag(n, 2), sum(n) AS r over range between #0 and current row, " +
			"sum(n) AS g over rows between current row and 3 following partition by s order by n DESC position #0", "n, s, number"},
	} {
		table := dag.Op{Spec: &dag.Listing{Name: "t", Schema: schema, Chosen: []int{0, 1}}}
		st := &dag.Stage{
			Tasks: 1, Ops: []dag.Op{
				table, table, {Spec: c.spec, Inputs: []int{0, 1}},
				{Spec: &dag.Result{Columns: []int{0, 1, 2}}, Inputs: []int{2}},
			},
		}
		ops := dag.DescribeOperators(&dag.Graph{Stages: []*dag.Stage{st}}).Ops[0]
		if ops[2] != c.want || ops[3] != "result "+c.result {
			t.Errorf("%s\n%s\nnot\n%s\nresult %s", ops[2], ops[3], c.want, c.result)
		}
	}
}
