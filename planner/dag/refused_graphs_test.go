package dag_test

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/gen/nexmark"
	"github.com/rainsql/rainsql/planner/dag"
)

// inputTypes are the input column types for the operators in TestCheckedOperators.
var inputTypes = []types.Type{types.INT, types.STRING, types.ListOf(types.INT), types.BOOL}

// graphOf returns a graph with the operator s over the given number of inputs, each with
// inputTypes.
func graphOf(s dag.Spec, inputs int) *dag.Graph {
	st := &dag.Stage{Tasks: 1}
	op := dag.Op{Spec: s}
	for i := range inputs {
		st.Ops = append(st.Ops, dag.Op{Spec: &dag.Values{Types: inputTypes}})
		op.Inputs = append(op.Inputs, i)
	}
	st.Ops = append(st.Ops, op, dag.Op{Spec: &dag.Result{}, Inputs: []int{inputs}})
	return &dag.Graph{Stages: []*dag.Stage{st}, Schema: types.Schema{}}
}

func column(i int, t types.Type) dag.Expr { return dag.Expr{Expr: &expr.Column{ID: i, T: t}} }

func value(v any) dag.Expr { return dag.Expr{Expr: expr.Constant(v)} }

// TestCheckedOperators checks that invalid operators are rejected and that valid boundary cases are
// accepted.
func TestCheckedOperators(t *testing.T) {
	n, s, l, b := column(0, types.INT), column(1, types.STRING), column(2, types.ListOf(types.INT)),
		column(3, types.BOOL)
	sum, err := expr.NewAgg("sum", []expr.Expr{n.Expr}, false, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	beyond, err := expr.NewAgg("sum", []expr.Expr{column(4, types.INT).Expr}, false, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	computed, err := expr.NewCall("+", n.Expr, n.Expr)
	if err != nil {
		t.Fatal(err)
	}
	at := func(i int) *int { return &i }
	key := []dag.SortKey{{Column: 0}}
	window := func(fn string, t types.Type, args ...dag.Expr) *dag.Window {
		return &dag.Window{Order: key, Items: []dag.WindowItem{{Name: "w", Fn: fn, Type: t, Args: args}}}
	}
	frame := func(f dag.Frame) *dag.Window {
		return &dag.Window{
			Order: key, Items: []dag.WindowItem{{Name: "w", Agg: &dag.Agg{AggCall: sum}, Type: types.INT, Frame: f}},
		}
	}
	rows, first, last, here := dag.Frame{Unit: "rows"}, dag.Bound{Kind: dag.UnboundedPreceding},
		dag.Bound{Kind: dag.UnboundedFollowing}, dag.Bound{Kind: dag.CurrentRow}
	between := func(unit string, from, to dag.Bound) *dag.Window {
		return frame(dag.Frame{Unit: unit, Start: from, End: to})
	}
	join := func(change func(j *dag.Join)) *dag.Join {
		j := &dag.Join{
			Kind: dag.MarkJoin, Probe: []int{0, 1}, Build: []int{0, 1}, NullSafe: []bool{false, true}, In: true,
			ProbeTypes: inputTypes, BuildTypes: inputTypes, Out: []int{4},
		}
		change(j)
		return j
	}
	two := types.Schema{{Name: "a", Type: types.INT}, {Name: "b", Type: types.STRING}}
	scan := func(c connect.Column) *dag.Scan {
		return &dag.Scan{Path: "./t", Stored: two, Columns: []connect.Column{c}, Names: []string{"c"}}
	}
	cell, bids := "1", nexmark.Table{Kind: "bid", Events: 100, Rate: 10}
	for i, c := range []struct {
		spec dag.Spec
		want string // expected error; empty if the operator is valid
	}{
		{nil, "missing spec"},
		{scan(connect.Column{Index: 1}), ""},
		{scan(connect.Column{Index: 2}), "scan of column 2"},
		{scan(connect.Column{Index: -1}), "scan of column -1"},
		{scan(connect.Column{Index: -1, Pseudo: "_line"}), ""},
		{scan(connect.Column{Index: 0, Pseudo: "_line"}), `scan of column 0 ("_line")`},
		{scan(connect.Column{Index: -1, Pseudo: "_LINE"}), `scan of column -1 ("_LINE")`},
		{scan(connect.Column{Index: -1, Pseudo: "_lines"}), `scan of column -1 ("_lines")`},
		{&dag.Scan{Path: "./t", Stored: two, Names: []string{"c"}}, "1 names for 0 columns"},
		{&dag.Scan{Path: "./t", Stored: two, Filter: &s}, "condition must be BOOL, not STRING"},
		{&dag.Range{Step: 1, Columns: 1}, ""},
		{&dag.Range{Step: -1}, ""},
		{&dag.Range{}, "range with step 0"},
		{&dag.Range{Step: 1, Columns: 2}, "step 1 and 2 columns"},
		{&dag.Range{Step: 1, Columns: -1}, "step 1 and -1 columns"},
		{&dag.Listing{Schema: two, Chosen: []int{1}, Cells: [][]*string{{&cell, nil}}}, ""},
		{&dag.Listing{Schema: two, Chosen: []int{2}}, "column 2 is out of range for 2 columns"},
		{&dag.Listing{Schema: two, Cells: [][]*string{{&cell, nil}, {&cell}}}, "row 1 of a listing has 1 cells, not 2"},
		{&dag.Listing{Schema: types.Schema{{Name: "d", Type: types.DATE}}}, "cannot have a column of type DATE"},
		{&dag.Listing{Schema: types.Schema{{Name: "d", Type: types.ListOf(types.STRING)}}}, ""},
		{&dag.Nexmark{Table: bids, Chosen: []int{0}, Names: []string{"n"}}, ""},
		{&dag.Nexmark{Table: bids, Chosen: []int{0}}, "0 names for 1 columns"},
		{&dag.Nexmark{Table: bids, Chosen: []int{99}, Names: []string{"n"}}, "column 99 is out of range"},
		{&dag.Nexmark{}, "rate = 0"},
		{&dag.Values{Rows: 2}, ""},
		{&dag.Values{Rows: -1}, "invalid values operator with -1 rows"},
		{&dag.Values{Rows: 1, Types: inputTypes}, "invalid values operator with 1 rows"},
		{&dag.Receive{Edge: 1}, "edge 1 does not lead to this stage or already has a receiver"},
		{&dag.Filter{Cond: b}, ""},
		{&dag.Filter{}, "missing condition"},
		{&dag.Filter{Cond: column(4, types.BOOL)}, "column 4 is out of range for 4 columns"},
		{&dag.Filter{Cond: column(-1, types.BOOL)}, "column -1 is out of range for 4 columns"},
		{&dag.Filter{Cond: column(0, types.BOOL)}, "column 0 is INT, not BOOL"},
		{&dag.Assert{Cond: b, Columns: []int{3}, Names: []string{"b"}}, ""},
		{&dag.Assert{Cond: b, Columns: []int{3}}, "0 names for 1 columns"},
		{&dag.Assert{Cond: b, Columns: []int{4}, Names: []string{"b"}}, "column 4 is out of range for 4 columns"},
		{&dag.Assert{Cond: n}, "condition must be BOOL, not INT"},
		{&dag.Project{Exprs: []dag.Expr{n, s}, Names: []string{"n", "s"}}, ""},
		{&dag.Project{Exprs: []dag.Expr{n, s}, Names: []string{"n"}}, "1 names for 2 columns"},
		{&dag.Project{Exprs: []dag.Expr{{}}, Names: []string{"n"}}, "missing expression"},
		{&dag.Project{Exprs: []dag.Expr{column(1, types.INT)}, Names: []string{"n"}}, "column 1 is STRING, not INT"},
		{&dag.Aggregate{
			Mode: dag.Whole, Keys: []dag.Expr{s}, Aggs: []dag.Agg{{AggCall: sum}}, Names: []string{"s", "n"},
		}, ""},
		{&dag.Aggregate{
			Mode: dag.Whole, Keys: []dag.Expr{s}, Aggs: []dag.Agg{{AggCall: sum}}, Names: []string{"s"},
		}, "1 names for 2 columns"},
		{&dag.Aggregate{Mode: dag.Whole, Keys: []dag.Expr{{}}, Names: []string{"s"}}, "missing expression"},
		{&dag.Aggregate{Mode: dag.Whole, Aggs: []dag.Agg{{}}, Names: []string{"s"}}, "missing aggregate function"},
		{&dag.Aggregate{
			Mode: dag.Whole, Aggs: []dag.Agg{{AggCall: beyond}}, Names: []string{"s"},
		}, "column 4 is out of range for 4 columns"},
		{&dag.Aggregate{Mode: "half", Aggs: []dag.Agg{{AggCall: sum}}, Names: []string{"s"}}, `unknown mode "half"`},
		{&dag.Aggregate{Mode: dag.Final, Keys: []dag.Expr{n, s, l, b}, Names: []string{"n", "s", "l", "b"}}, ""},
		{&dag.Aggregate{Mode: dag.Final, Keys: []dag.Expr{n}, Names: []string{"n"}},
			"3 extra columns after the states"},
		{&dag.Aggregate{
			Mode: dag.Final, Keys: []dag.Expr{n, s, l, b}, Aggs: []dag.Agg{{AggCall: sum}},
			Names: []string{"n", "s", "l", "b", "x"},
		}, "missing state columns for sum"},
		{&dag.Aggregate{Mode: dag.Combine, Aggs: []dag.Agg{{AggCall: sum}}, Names: []string{"x"}}, "column"},
		{&dag.Distinct{Keys: []int{3}}, ""},
		{&dag.Distinct{Keys: []int{4}}, "column 4 is out of range for 4 columns"},
		{&dag.Distinct{Most: -1}, "-1 rows per key"},
		{&dag.Distinct{Skip: -1}, "with offset -1"},
		{&dag.Position{}, ""},
		{&dag.Sort{Keys: []dag.SortKey{{Column: 4}}}, "column 4 is out of range for 4 columns"},
		{&dag.TopK{Keys: key}, ""},
		{&dag.TopK{Keys: key, Count: -1}, "top-k of -1 rows with 1 sort keys"},
		{&dag.TopK{Keys: []dag.SortKey{{Column: -1}}}, "column -1 is out of range for 4 columns"},
		{&dag.Limit{Count: -1}, ""},
		{&dag.Limit{Offset: -1}, "offset -1"},
		{&dag.Exec{Program: connect.Program{Path: "p", Out: two, In: two[:1]}, Columns: []int{0}}, ""},
		{&dag.Exec{Program: connect.Program{Out: two}}, `exec operator: program ""`},
		{&dag.Exec{Program: connect.Program{Path: "p"}}, "with 0 columns"},
		{&dag.Exec{Program: connect.Program{Path: "p", Out: two, Timeout: -time.Second}}, "invalid exec operator"},
		{&dag.Exec{
			Program: connect.Program{Path: "p", Out: two, In: two}, Columns: []int{0},
		}, "1 columns for a schema of 2"},
		{&dag.Exec{
			Program: connect.Program{Path: "p", Out: two, In: two}, Columns: []int{0, 0},
		}, `column "b" is INT, not STRING`},
		{&dag.Exec{
			Program: connect.Program{Path: "p", Out: two, In: two}, Columns: []int{0, 4},
		}, "column 4 is out of range for 4 columns"},
		{&dag.Unnest{List: l, Columns: []int{0}}, ""},
		{&dag.Unnest{}, "unnest requires a list"},
		{&dag.Unnest{List: n}, "unnest requires a list"},
		{&dag.Unnest{List: l, Columns: []int{4}}, "column 4 is out of range for 4 columns"},
		{&dag.Unnest{List: column(4, types.ListOf(types.INT))}, "column 4 is out of range for 4 columns"},
		{join(func(*dag.Join) {}), ""},
		{join(func(j *dag.Join) { j.Kind, j.Out = dag.SemiJoin, nil }), "invalid semi join for IN"},
		{join(func(j *dag.Join) { j.NullSafe[0] = true }), "invalid mark join for IN"},
		{join(func(j *dag.Join) { j.NullSafe[1] = false }), "invalid mark join for IN"},
		{join(func(j *dag.Join) { j.Probe, j.Build, j.NullSafe = nil, nil, nil }), "invalid mark join for IN"},
		{join(func(j *dag.Join) { j.Residual = &n }), "condition must be BOOL, not INT"},
		{join(func(j *dag.Join) { j.Residual = &dag.Expr{Expr: column(7, types.BOOL).Expr} }), ""},
		{join(func(j *dag.Join) { j.Out = []int{5} }), "column 5 is out of range for 5 columns"},
		{window("row_number", types.INT), ""},
		{window("row_count", types.INT), `unknown window function "row_count"`},
		{window("row_number", types.INT, n), "row_number does not take 1 arguments"},
		{window("ntile", types.INT), "ntile does not take 0 arguments"},
		{window("ntile", types.INT, n), ""},
		{window("ntile", types.INT, s), "argument 1 of ntile cannot be STRING"},
		{window("percent_rank", types.FLOAT), ""},
		{window("cume_dist", types.INT), "cume_dist returns FLOAT, not INT"},
		{window("lag", types.STRING, s, n, s), ""},
		{window("lag", types.STRING, s, n, n), "argument 3 of lag cannot be INT"},
		{window("lag", types.STRING, s, s, s), "argument 2 of lag cannot be STRING"},
		{window("lead", types.INT, s), "lead returns STRING, not INT"},
		{window("lead", types.INT, dag.Expr{}), "missing expression"},
		{window("lead", types.INT, dag.Expr{Expr: computed}), "is neither a column nor a constant"},
		{window("lead", types.INT, value(7)), ""},
		{window("first_value", types.INT, n), `unknown frame unit ""`},
		{&dag.Window{Partition: []int{4}}, "column 4 is out of range for 4 columns"},
		{&dag.Window{Order: []dag.SortKey{{Column: 4}}}, "column 4 is out of range for 4 columns"},
		{&dag.Window{Position: at(0)}, ""},
		{&dag.Window{Position: at(1)}, "position 1 is not an INT column"},
		{&dag.Window{Position: at(4)}, "position 4 is not an INT column"},
		{&dag.Window{Items: []dag.WindowItem{{Agg: &dag.Agg{}}}}, "missing aggregate function"},
		{&dag.Window{Items: []dag.WindowItem{{Agg: &dag.Agg{AggCall: sum}, Fn: "lag"}}}, "missing aggregate function"},
		{&dag.Window{
			Items: []dag.WindowItem{{Agg: &dag.Agg{AggCall: sum}, Args: []dag.Expr{n}}},
		}, "missing aggregate function"},
		{&dag.Window{Items: []dag.WindowItem{{Agg: &dag.Agg{AggCall: beyond}}}},
			"column 4 is out of range for 4 columns"},
		{&dag.Window{
			Items: []dag.WindowItem{{Agg: &dag.Agg{AggCall: sum}, Type: types.FLOAT}},
		}, "sum returns INT, not FLOAT"},
		{frame(rows), `unknown frame bound ""`},
		{between("rows", first, last), ""},
		{between("columns", first, last), `unknown frame unit "columns"`},
		{between("groups", last, last), "from unbounded following"},
		{between("rows", first, first), "to unbounded preceding"},
		{between("rows", dag.Bound{Kind: dag.CurrentRow, Offset: 1}, last), "current row cannot have an offset"},
		{between("range", dag.Bound{Kind: dag.UnboundedPreceding, Limit: at(0)}, last),
			"unbounded preceding cannot have an offset"},
		{between("rows", dag.Bound{Kind: dag.Preceding}, dag.Bound{Kind: dag.Following, Offset: math.MaxInt64}), ""},
		{between("rows", dag.Bound{Kind: dag.Preceding, Offset: -1}, here), "-1 preceding"},
		{between("groups", here, dag.Bound{Kind: dag.Following, Limit: at(0)}), "0 following"},
		{between("range", dag.Bound{Kind: dag.Preceding, Limit: at(0)}, here), ""},
		{between("range", dag.Bound{Kind: dag.Preceding}, here), "range frame requires a limit column"},
		{between("range", dag.Bound{Kind: dag.Preceding, Limit: at(0), Offset: 1}, here),
			"range frame requires a limit column"},
		{between("range", dag.Bound{Kind: dag.Preceding, Limit: at(4)}, here), "range frame requires a limit column"},
		{between("range", dag.Bound{Kind: dag.Preceding, Limit: at(1)}, here),
			"range frame has a key of type INT but a limit of type STRING"},
	} {
		inputs := 1
		switch c.spec.(type) {
		case nil, *dag.Scan, *dag.Range, *dag.Nexmark, *dag.Listing, *dag.Values, *dag.Receive:
			inputs = 0
		case *dag.Join:
			inputs = 2
		}
		name := fmt.Sprintf("%d: %s %+v", i, dag.Name(c.spec), c.spec)
		if err := graphOf(c.spec, inputs).Check(); (err == nil) != (c.want == "") ||
			err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
		if c.want != "" {
			continue
		}
		if err := graphOf(c.spec, inputs+1).Check(); err == nil ||
			!strings.Contains(err.Error(), fmt.Sprintf("with %d inputs", inputs+1)) {
			t.Errorf("%s with an input more: %v", name, err)
		}
	}
}

// TestCheckedStages checks that inconsistent stages and edges are rejected.
func TestCheckedStages(t *testing.T) {
	source := func(outputs ...dag.Edge) *dag.Stage {
		return &dag.Stage{Tasks: 1, Ops: []dag.Op{{Spec: &dag.Range{Step: 1, Columns: 1}}}, Outputs: outputs}
	}
	end := func(id, edge int) *dag.Stage {
		return &dag.Stage{
			ID: id, Tasks: 1, Ops: []dag.Op{
				{Spec: &dag.Receive{Edge: edge, Types: []types.Type{types.INT}}},
				{Spec: &dag.Result{Columns: []int{0}}, Inputs: []int{0}},
			},
		}
	}
	number := types.Schema{{Name: "n", Type: types.INT}}
	for name, c := range map[string]struct {
		change func(g *dag.Graph)
		want   string
	}{
		"as it is":       {func(*dag.Graph) {}, ""},
		"no stages":      {func(g *dag.Graph) { g.Stages = nil }, "stages in a graph: 0"},
		"no stage":       {func(g *dag.Graph) { g.Stages[1] = nil }, "invalid destination stage 1"},
		"no first stage": {func(g *dag.Graph) { g.Stages[0] = nil }, "stage 0 is missing"},
		"no tasks":       {func(g *dag.Graph) { g.Stages[0].Tasks = 0 }, "tasks in a stage: 0"},
		"all tasks":      {func(g *dag.Graph) { manyTasks(g, 4096) }, ""},
		"more tasks":     {func(g *dag.Graph) { manyTasks(g, 4097) }, "tasks in a stage: 4097"},
		"no operators":   {func(g *dag.Graph) { g.Stages[0].Ops = nil }, "no operators"},
		"an operator unread": {func(g *dag.Graph) {
			g.Stages[0].Ops = append(g.Stages[0].Ops, g.Stages[0].Ops[0])
		}, "output of operator 0 is unused"},
		"no way out": {func(g *dag.Graph) { g.Stages[0].Outputs = nil }, "0 outputs after range"},
		"a way out of an end": {func(g *dag.Graph) { g.Stages[1].Outputs = g.Stages[0].Outputs },
			"1 outputs after result"},
		"one way received": {func(g *dag.Graph) {
			g.Stages[0].Outputs = append(g.Stages[0].Outputs, dag.Edge{ID: 1, To: 1, Kind: dag.Gather})
		}, "edge 1 has no receiver"},
		"a way back": {func(g *dag.Graph) { g.Stages[0].Outputs[0].To = -1 }, "invalid destination stage -1"},
		"a way received twice": {func(g *dag.Graph) {
			g.Stages[1].Ops = []dag.Op{
				g.Stages[1].Ops[0], g.Stages[1].Ops[0], {Spec: &dag.Union{}, Inputs: []int{0, 1}},
				{Spec: &dag.Result{Columns: []int{0}}, Inputs: []int{2}},
			}
		}, "edge 0 does not lead to this stage or already has a receiver"},
		"a key": {func(g *dag.Graph) {
			g.Stages[0].Outputs[0] = dag.Edge{To: 1, Kind: dag.Hash, Keys: []int{0}}
		}, ""},
		"a key beyond": {func(g *dag.Graph) {
			g.Stages[0].Outputs[0] = dag.Edge{To: 1, Kind: dag.Hash, Keys: []int{1}}
		}, "column 1 is out of range for 1 columns"},
		"an order beyond": {func(g *dag.Graph) {
			g.Stages[0].Outputs[0] = dag.Edge{To: 1, Kind: dag.Merge, Sort: []dag.SortKey{{Column: 1}}}
		}, "column 1 is out of range for 1 columns"},
		"other types": {func(g *dag.Graph) {
			g.Stages[1].Ops[0].Spec = &dag.Receive{Types: []types.Type{types.STRING}}
		}, "column 0 is STRING, not INT"},
		"no schema": {func(g *dag.Graph) { g.Schema = nil }, "1 columns for a schema of 0"},
		"another schema": {func(g *dag.Graph) {
			g.Schema = types.Schema{{Name: "n", Type: types.STRING}}
		}, `column "n" is INT, not STRING`},
		"nothing to show": {func(g *dag.Graph) {
			g.Schema, g.Stages[1].Ops[1].Spec = nil, &dag.Result{}
		}, "1 results for a schema of 0 columns"},
		"two results": {func(g *dag.Graph) {
			g.Stages[0].Outputs = append(g.Stages[0].Outputs, dag.Edge{ID: 1, To: 2, Kind: dag.Gather})
			g.Stages = append(g.Stages, end(2, 1))
		}, "2 results"},
		"a result of two tasks": {func(g *dag.Graph) {
			g.Stages[1].Tasks, g.Stages[0].Outputs[0].Kind = 2, dag.Rebalance
		}, "a result in 2 tasks"},
		"a range of two tasks": {func(g *dag.Graph) { g.Stages[0].Tasks = 2 }, "in 2 tasks"},
		"no input of a union":  {func(g *dag.Graph) { g.Stages[0].Ops[0].Spec = &dag.Union{} }, "union with 0 inputs"},
		"a union of two types": {func(g *dag.Graph) {
			g.Stages[0].Ops = append(g.Stages[0].Ops, dag.Op{Spec: &dag.Values{Types: []types.Type{types.STRING}}},
				dag.Op{Spec: &dag.Union{}, Inputs: []int{0, 1}})
		}, "input 1: column 0 is STRING, not INT"},
	} {
		g := &dag.Graph{Stages: []*dag.Stage{source(dag.Edge{To: 1, Kind: dag.Gather}), end(1, 0)}, Schema: number}
		c.change(g)
		if err := g.Check(); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

// manyTasks inserts a stage with n tasks between the two stages of g.
func manyTasks(g *dag.Graph, n int) {
	last := g.Stages[1]
	last.ID, last.Ops[0].Spec = 2, &dag.Receive{Edge: 1, Types: []types.Type{types.INT}}
	g.Stages[0].Outputs[0].Kind = dag.Rebalance
	g.Stages = []*dag.Stage{
		g.Stages[0], {ID: 1, Tasks: n, Ops: []dag.Op{{Spec: &dag.Receive{Types: []types.Type{types.INT}}}},
			Outputs: []dag.Edge{{ID: 1, To: 2, Kind: dag.Gather}}}, last,
	}
}
