package logictest

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/test/messages"
)

// damagedScripts covers every kind of operator, using only a few rows.
var damagedScripts = []string{
	"FROM './a.csv' FILTER n > 1 TRANSFORM n + 1 AS m, upper(k) AS u, _line SORT u DESC, m LIMIT 3",
	"FROM './a.csv' AGGREGATE count(*) AS c, sum(n) AS s, max(k) AS m BY f, n % 2 AS e SORT e",
	"FROM './a.csv' AS a JOIN './a.csv' AS b ON a.n = b.n AND a.k <= b.k TRANSFORM a.k, b.n",
	"FROM './a.csv' AS a FULL JOIN './a.csv' AS b USING (k) UNION ALL (FROM './a.csv' TRANSFORM k, n, f, n, f)",
	"FROM './a.csv' EXTEND sum(n) OVER (PARTITION BY f ORDER BY k ROWS 2 PRECEDING) AS s, lag(k, 1) OVER (ORDER BY n) AS l",
	"FROM './a.csv' SORT k LIMIT 2 BY f",
	"FROM './a.csv' TRANSFORM k EXCEPT ALL (FROM './a.csv' LIMIT 1 TRANSFORM k)",
	"FROM './a.csv' DISTINCT ON (f) UNNEST [n, 2] AS x ASSERT x > 0, 'none'",
	"FROM './a.csv' FILTER EXISTS (FROM range(3) FILTER value = n) INTO './out.csv'",
}

// TestDamagedPlansRun corrupts each part of a plan in turn. A corrupted plan that passes validation
// may return an error but must not panic.
func TestDamagedPlansRun(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("a.csv", []byte("k,n,f\na,1,0.5\nb,2,1.5\nc,3,0.5\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	ran, failed := 0, 0
	for _, src := range damagedScripts {
		run := func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
			wire, err := dag.Encode(g)
			if err != nil {
				return nil, err
			}
			messages.Damage(t, wire, 3, func(data []byte) ([]byte, error) {
				damaged, err := dag.Decode(data)
				if err != nil {
					return nil, err
				}
				again, err := dag.Encode(damaged)
				if err != nil {
					return nil, err
				}
				ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
				defer cancel()
				_, err = task.RunGraph(ctx, damaged, rt, &task.Stats{})
				var internal *task.InternalError
				if errors.As(err, &internal) {
					t.Errorf("%s\n%v\n%s\n%s", damaged, err, internal.Stack, data)
				}
				if ctx.Err() != nil {
					t.Errorf("%s\nHANGS\n%s", damaged, data)
				}
				if ran++; err != nil {
					failed++
				}
				return again, nil
			})
			return task.RunGraph(ctx, g, rt, stats)
		}
		if _, err := execute(t, engine.Config{Parallelism: 2, SplitBytes: 16, Run: run}, src); err != nil {
			t.Errorf("%s: %v", src, err)
		}
	}
	if failed < 50 || ran < 2*failed {
		t.Errorf("%d damaged plans ran, and %d of them failed", ran, failed)
	}
}
