package explain_test

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/explain"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/planner/dag"
)

func graphOf(t *testing.T, query string) (graph *dag.Graph) {
	t.Helper()
	_, err := enginetest.Run(t, engine.Config{
		Parallelism: 2, SplitBytes: 8,
		Run: func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
			graph = g
			return task.RunGraph(ctx, g, rt, stats)
		},
	}, nil, "test", query)
	if err != nil {
		t.Fatal(err)
	}
	return graph
}

const analysis = `-- run: 1.00 s, 2 rows and 3KB read, 1 row out, peak memory 4KB, spilled 5KB
6 row groups skipped by statistics
  share of time       time  expected   rows  bytes  operator
stage 0: 2 tasks
  █░░░░░░░░░  10%    10 ms                2    4KB  => hash on k to stage 1
  ░░░░░░░░░░   5%   5.0 ms                1    2KB  aggregate (partial) sum(n) AS s by k
  ░░░░░░░░░░   0%  0.00 ms                0     0B  └─ scan './n.csv' (csv) [k, n]
  task  node  rows in  rows out  read    time  waited
     0    n1        4         2   19B  1.00 s  2.0 ms
stage 1: 2 tasks
  ██░░░░░░░░  19%    20 ms            1,002    6KB  => gather to stage 2
  █░░░░░░░░░  14%    15 ms            1,001    4KB  aggregate (final) sum(n) AS s by k
  █░░░░░░░░░  10%    10 ms            1,000    2KB  └─ receive from stage 0
  task   node  rows in  rows out  read    time  waited
     1  node2    2,000         1    0B  3.0 ms   1m00s
stage 2: 1 task
  ██░░░░░░░░  24%    25 ms            2,001    6KB  result k, s
  ██░░░░░░░░  19%    20 ms            2,000    4KB  └─ receive from stage 1
`

const graphviz = `digraph plan {
  rankdir=BT;
  node [shape=box];
  subgraph cluster_0 {
    label="stage 0, tasks: 2";
    s0_0 [label="scan './n.csv' (csv) [k, n]\n0 rows, 0B, 0.00 ms"];
    s0_1 [label="aggregate (partial) sum(n) AS s by k\n1 row, 2KB, 5.0 ms"];
    s0_0 -> s0_1;
  }
  subgraph cluster_1 {
    label="stage 1, tasks: 2";
    s1_0 [label="receive edge 0\n1,000 rows, 2KB, 10 ms"];
    s1_1 [label="aggregate (final) sum(n) AS s by k\n1,001 rows, 4KB, 15 ms"];
    s1_0 -> s1_1;
  }
  subgraph cluster_2 {
    label="stage 2, tasks: 1";
    s2_0 [label="receive edge 1\n2,000 rows, 4KB, 20 ms"];
    s2_1 [label="result #0, #1\n2,001 rows, 6KB, 25 ms"];
    s2_0 -> s2_1;
  }
  s0_1 -> s1_0 [label="hash\n2 rows, 4KB, 10 ms"];
  s1_1 -> s2_0 [label="gather\n1,002 rows, 6KB, 20 ms"];
}
`

const run = `"run":{"elapsed_us":1000000,"rows_read":2,"bytes_read":3000,"rows_out":1,"peak_memory":4000,"spilled":5000,"row_groups_pruned":6,"operators":[[{"rows_in":1,"rows":0,"bytes":0,"time_us":0},{"rows_in":2,"rows":1,"bytes":2000,"time_us":5000}],[{"rows_in":101,"rows":1000,"bytes":2000,"time_us":10000},{"rows_in":102,"rows":1001,"bytes":4000,"time_us":15000}],[{"rows_in":201,"rows":2000,"bytes":4000,"time_us":20000},{"rows_in":202,"rows":2001,"bytes":6000,"time_us":25000}]],"edges":[[{"rows_in":3,"rows":2,"bytes":4000,"time_us":10000}],[{"rows_in":103,"rows":1002,"bytes":6000,"time_us":20000}],[]],"tasks":[{"stage":0,"task":0,"node":"n1","rows_in":4,"rows_out":2,"bytes":19,"time_us":1000000,"waited_us":2000},{"stage":1,"task":1,"node":"node2","rows_in":2000,"rows_out":1,"bytes":0,"time_us":3000,"waited_us":60000000}]}`

// TestFigures renders a two-stage query in each format, using a distinct value for every statistic.
func TestFigures(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("n.csv", []byte("k,n\na,1\nb,2\na,3\nb,4\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	g := graphOf(t, "FROM './n.csv' AGGREGATE sum(n) AS s BY k")
	report := task.NewReport(g)
	for i := range g.Stages {
		for j, m := range slices.Concat(report.Ops[i], report.Edges[i]) {
			m.Nanos.Store(int64(time.Millisecond) * int64(10*i+5*j))
			m.Read.Store(int64(100*i + j + 1))
			m.Rows.Store(int64(1000*i + j))
			m.Bytes.Store(int64(2000 * (i + j)))
		}
	}
	report.Tasks = []task.TaskOnNode{
		{Node: "n1", TaskCount: task.TaskCount{
			Stage: 0, Task: 0, In: 4, Out: 2, Bytes: 19, Spent: time.Second, Waited: 2 * time.Millisecond,
		}},
		{Node: "node2", TaskCount: task.TaskCount{
			Stage: 1, Task: 1, In: 2000, Out: 1, Bytes: 0, Spent: 3 * time.Millisecond, Waited: time.Minute,
		}},
	}
	sum := explain.Totals{
		Elapsed: time.Second, RowsRead: 2, BytesRead: 3000, RowsOut: 1, PeakMemory: 4000, Spilled: 5000,
		GroupsPruned: 6,
	}
	if got := explain.Analysis(g, report, sum); got != analysis {
		t.Errorf("the analysis is\n%s, not\n%s", got, analysis)
	}
	if got := explain.Dot(g, report); got != graphviz {
		t.Errorf("the drawing is\n%s, not\n%s", got, graphviz)
	}
	text, err := explain.JSON(g, report, sum)
	if _, got, _ := strings.Cut(strings.Join(strings.Fields(text), ""),
		`"schema":[{"name":"k","type":"STRING"},{"name":"s","type":"INT"}],`); err != nil || got != run+"}" {
		t.Errorf("%v, the JSON has\n%s, not\n%s", err, got, run)
	}
	want := "-- run: 1.00 s, 0 rows and 0B read, 0 rows out, peak memory 0B\n"
	if got := explain.Analysis(g, nil, explain.Totals{Elapsed: time.Second}); got != want+g.String() {
		t.Errorf("without figures of operators the analysis is\n%s", got)
	}
	if got := explain.Analysis(g, task.NewReport(g), explain.Totals{Elapsed: time.Second}); strings.Count(got,
		"  ░░░░░░░░░░   0%  0.00 ms  ") != 8 {
		t.Errorf("of operators without a time the analysis is\n%s", got)
	}
	if got := explain.Dot(g, nil); strings.Contains(got, "rows") || strings.Count(got, "->") != 5 {
		t.Errorf("without figures the drawing is\n%s", got)
	}
}
