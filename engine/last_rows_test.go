package engine_test

import (
	"context"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
)

// The latest rows of a time-ordered file are found by reading the file from its end. Rows that tie
// stay in file order, and out-of-order rows are not missed.
//
// In rows 0 to 199,999, column t is the row number divided by 3, with two exceptions: row 500 has
// 66,666, like the last two rows, and row 777 has NULL.
func TestLastRows(t *testing.T) {
	t.Chdir(t.TempDir())
	rows := int64(0)
	run := func(tasks int, text string) string {
		t.Helper()
		cfg := engine.Config{
			Parallelism: tasks, SplitBytes: 8192, Run: func(ctx context.Context, g *dag.Graph, rt *task.Runtime,
				stats *task.Stats) (*task.Report, error) {
				report, err := task.RunGraph(ctx, g, rt, stats)
				rows = stats.Rows.Load()
				return report, err
			},
		}
		out, err := enginetest.Run(t, cfg, nil, "test", text)
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		return out
	}
	for _, file := range []string{"./log.jsonl", "./log.csv", "./log.parquet"} {
		run(1, "FROM range(200000) TRANSFORM value AS n, CASE value WHEN 500 THEN 66666 WHEN 777 THEN NULL ELSE value // 3 END AS t, 'line ' || value AS text INTO '"+file+"'")
		for _, c := range []struct {
			query, want string
			most        int64 // maximum rows read from a text file; 0 means no limit
		}{
			{"SORT t DESC LIMIT 4", "n\n500\n199998\n199999\n199995\n", 0},
			{"FILTER n <> 500 SORT t DESC LIMIT 3 OFFSET 1", "n\n199999\n199995\n199996\n", 0},
			{"EXTEND t + 1 AS u FILTER u < 66000 SORT t DESC, n DESC LIMIT 2", "n\n197996\n197995\n", 0},
			{"SORT t DESC NULLS FIRST LIMIT 2", "n\n777\n500\n", 0},
			{"SORT t LIMIT 4", "n\n0\n1\n2\n3\n", 0},
			{"SORT _offset DESC LIMIT 3", "n\n199999\n199998\n199997\n", 4000},
			{"FILTER n < 199000 SORT _offset DESC LIMIT 2", "n\n198999\n198998\n", 8000},
			{"SORT _offset LIMIT 2", "n\n0\n1\n", 4000},
			{"SORT _line DESC LIMIT 2", "n\n199999\n199998\n", 0},
		} {
			for tasks := 1; tasks <= 3; tasks++ {
				if got := run(tasks, "FROM '"+file+"' "+c.query+" TRANSFORM n"); got != c.want {
					t.Errorf("%s, %d tasks: %s gives %q, not %q", file, tasks, c.query, got, c.want)
				}
				if c.most > 0 && file != "./log.parquet" && rows > c.most {
					t.Errorf("%s, %d tasks: %s reads %d rows", file, tasks, c.query, rows)
				}
			}
		}
	}
	// The value ranges of splits are cached for text files in the store.
	e := engine.New(engine.Config{
		Parallelism: 2, SplitBytes: 8192, Store: sdfs.Config{Dir: "store"},
		Run: func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
			report, err := task.RunGraph(ctx, g, rt, stats)
			rows = stats.Rows.Load()
			return report, err
		},
	})
	defer e.Close()
	s := e.NewSession(nil)
	ask := func(query, want string, most int64) {
		t.Helper()
		h := &answers{}
		if err := s.Run(t.Context(), "test", query, h); err != nil {
			t.Fatalf("%s: %v", query, err)
		}
		if got := h.out.String(); want != "" && got != want || most > 0 && rows > most {
			t.Errorf("%s gives %q, not %q, and reads %d rows", query, got, want, rows)
		}
	}
	for _, file := range []string{"log.jsonl", "log.csv"} {
		last := "FROM '" + file + "' SORT t DESC LIMIT 3 TRANSFORM n"
		ask("FROM './"+file+"' INTO '"+file+"'", "", 0)
		ask(last, "n\n500\n199998\n199999\n", 0)
		ask(last, "n\n500\n199998\n199999\n", 4000)
		// In this query, the splits with the latest rows have no matches.
		ask("FROM '"+file+"' FILTER n < 100 SORT t DESC LIMIT 2 TRANSFORM n", "n\n99\n96\n", 0)
		ask("FROM '"+file+"' FILTER n <> 500 SORT t LIMIT 2 TRANSFORM n", "n\n0\n1\n", 4000)
		ask("FROM '"+file+"' SORT t + 0 DESC LIMIT 1 TRANSFORM n", "n\n500\n", 0)
		ask("FROM range(3) TRANSFORM value AS n, 70000 + value AS t, 'new' AS text INTO '"+file+"' (mode = 'append')", "", 0)
		ask(last, "n\n2\n1\n0\n", 8000)
		ask("FROM range(200000) TRANSFORM value AS n, 200000 - value AS t, 'line ' || value AS text INTO '"+file+"'", "", 0)
		ask(last, "n\n0\n1\n2\n", 0)
		ask(last, "n\n0\n1\n2\n", 8000)
	}
	// Row groups have at most 2^20 rows. Only the last group and the group with the out-of-order
	// row are read.
	run(2, "FROM range(6000000) TRANSFORM value AS n, CASE value WHEN 500 THEN 9000000 ELSE value END AS t INTO './large.parquet'")
	for _, query := range []string{"SORT t DESC LIMIT 2", "SORT _line DESC LIMIT 2"} {
		want := map[string]string{
			"SORT t DESC LIMIT 2": "n\n500\n5999999\n", "SORT _line DESC LIMIT 2": "n\n5999999\n5999998\n",
		}[query]
		if got := run(2, "FROM './large.parquet' "+query+" TRANSFORM n"); got != want || rows > 3_000_000 {
			t.Errorf("%s gives %q, not %q, and reads %d rows", query, got, want, rows)
		}
	}
}
