package dag_test

import (
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/planner/dag"
)

// TestRepeatable checks that a nondeterministic call is detected in every operator that has
// expressions.
func TestRepeatable(t *testing.T) {
	for _, text := range []string{
		`FROM './t' TRANSFORM i + 1 AS j, s`,
		`FROM './t' FILTER d > DATE '2026-01-01' AGGREGATE count(*) AS n, sum(f) BY s SORT n LIMIT 3`,
		`FROM './t' JOIN './t' AS u ON t.i = u.i AND t.f < u.f TRANSFORM t.i`,
	} {
		g := build(t, text, 2)
		if g.IsRepeatable() {
			t.Errorf("%s reads files that the graph does not fix", text)
		}
		g.Inputs = []dag.Input{{Path: "./t"}}
		if !g.IsRepeatable() {
			t.Errorf("%s is not repeatable, but should be", text)
		}
	}
	for _, text := range []string{
		`FROM './t' TRANSFORM now() AS at`,
		`FROM './t' TRANSFORM coalesce(f, random()) AS f`,
		`FROM './t' FILTER t > now() - INTERVAL '1 day'`,
		`FROM './t' AGGREGATE sum(f * random()) AS f`,
		`FROM './t' AGGREGATE count(*) FILTER (WHERE t < now()) AS n`,
		`FROM './t' AGGREGATE count(*) BY random() < 0.5 AS half`,
		`FROM './t' SORT random()`,
		`FROM './t' JOIN './t' AS u ON t.i = u.i AND t.f < u.f * random() TRANSFORM t.i`,
		`FROM './t' EXTEND sum(f) OVER (PARTITION BY s ORDER BY f * random()) AS x`,
		`FROM './t' UNNEST list_transform(l, x -> x + random()) AS x`,
		`FROM './t' TRANSFORM i TRANSFORM USING EXEC './p' (columns = (x INT))`,
	} {
		g := build(t, text, 2)
		g.Inputs = []dag.Input{{Path: "./t"}}
		if g.IsRepeatable() {
			t.Errorf("%s is repeatable, but should not be", text)
		}
	}
}

// TestRepeatableOutside checks that a remote file is not repeatable if its version is only a
// modification time.
func TestRepeatableOutside(t *testing.T) {
	g := build(t, "FROM './t' TRANSFORM i", 2)
	for version, want := range map[string]bool{
		`tag "abc"`: true, "": false, connect.InexactVersion + "modified yesterday": false,
	} {
		g.Inputs = []dag.Input{
			{Path: "./t", Files: []dag.InputFile{{Name: "https://example.org/t.csv", Version: version}}},
		}
		if g.IsRepeatable() != want {
			t.Errorf("%q: %v", version, !want)
		}
	}
}
