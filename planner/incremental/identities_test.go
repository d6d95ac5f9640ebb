package incremental_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/planner/incremental"
	"github.com/rainsql/rainsql/test/streamtest"
)

var update = flag.Bool("update", false, "rewrite testdata/states.golden")

// identityQueries cover the rules that the TPC-H queries do not use.
var identityQueries = []string{
	"FROM a AGGREGATE count(*) AS n, sum(x) AS t, max(f) AS m BY k",
	"FROM a AGGREGATE median(x) AS m, count(DISTINCT s) AS n BY k",
	"FROM a DISTINCT ON (k)",
	"FROM a EXTEND rank() OVER (PARTITION BY k ORDER BY x) AS n FILTER n < 3",
	"FROM a EXTEND sum(f) OVER (PARTITION BY k ORDER BY id) AS t",
	"FROM a FULL JOIN b ON a.k = b.k AND x < y TRANSFORM x, y",
	"SELECT k FROM a EXCEPT SELECT y FROM b",
	"FROM a FILTER now() > TIMESTAMP '2000-01-01' + x * INTERVAL '1 day' AGGREGATE count(*) AS n",
}

// TestStateIdentities compares the states in the checkpoints of representative queries with a
// golden file.
//
// A checkpoint identifies each state by its description. If this test fails, running jobs cannot
// resume after an upgrade, so the change needs a checkpoint migration. Run the test with -update
// only after adding such a migration, or to record new queries.
func TestStateIdentities(t *testing.T) {
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	read := func(path string) string {
		text, err := os.ReadFile(filepath.Join(here, path))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	var got strings.Builder
	small := newTables(t, smallTables[:2], 1)
	for _, query := range identityQueries {
		for _, mode := range []streamtest.Mode{streamtest.Appended, streamtest.Keyed} {
			got.WriteString(states(t, query, newCase(query, small, []streamtest.Mode{mode, mode}, false)))
		}
	}

	t.Chdir(t.TempDir())
	if _, err := enginetest.Run(t, engine.Config{}, nil, "data", read("../../queries/tpch/data.rql")); err != nil {
		t.Fatal(err)
	}
	var sources []streamtest.Source
	for _, name := range strings.Fields("customer lineitem nation orders part partsupp region supplier") {
		spec := streamtest.TableSpec{Name: name, Rows: "FROM './" + name + ".parquet' LIMIT 5", Steps: 1}
		s := streamtest.Source{Mode: streamtest.Followed}
		if s.Table, err = streamtest.NewTable(rand.New(rand.NewPCG(1, 2)), spec); err != nil {
			t.Fatal(err)
		}
		if name == "lineitem" || name == "orders" {
			s.Mode = streamtest.Appended
		}
		sources = append(sources, s)
	}
	for number := 1; number <= 22; number++ {
		text := strings.TrimSuffix(strings.TrimSpace(read(fmt.Sprintf("../../queries/tpch/q%02d.rql", number))), ";")
		end := strings.LastIndex(text, ";") + 1
		c := streamtest.Case{Lets: text[:end], Query: text[end:]}
		for _, s := range sources {
			if regexp.MustCompile(`(FROM|JOIN) ` + s.Name + `\b`).MatchString(text) {
				c.Sources = append(c.Sources, s)
			}
		}
		got.WriteString(states(t, fmt.Sprint("TPC-H query ", number), c))
	}

	const golden = "testdata/states.golden"
	if *update {
		if err := os.WriteFile(filepath.Join(here, golden), []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	have, want := strings.Split(got.String(), "\n\n"), strings.Split(read(golden), "\n\n")
	if len(have) != len(want) {
		t.Fatalf("%d queries, but %s has %d", len(have)-1, golden, len(want)-1)
	}
	for i := range have {
		if have[i] != want[i] {
			t.Errorf("the states have changed, which needs a checkpoint migration\n--- now\n%s\n--- before\n%s",
				have[i], want[i])
		}
	}
}

// states runs a case as a materialized view, and formats the states in its checkpoint.
func states(t *testing.T, title string, c streamtest.Case) string {
	t.Helper()
	c.Output, c.Checkpoint = streamtest.View, new([]byte)
	run(t, c)
	var checkpoint struct {
		Keyed struct{ States []incremental.State }
	}
	if err := json.Unmarshal(*c.Checkpoint, &checkpoint); err != nil || len(checkpoint.Keyed.States) == 0 {
		t.Fatalf("%s: no states in the checkpoint: %v", title, err)
	}
	text := "-- " + describe(c) + title + "\n"
	for _, s := range checkpoint.Keyed.States {
		text += fmt.Sprintf("%s | types: %s | window: %s | columns: %s | derived: %t\n",
			s.What, s.Types, s.Window, s.Columns, s.Derived)
	}
	return text + "\n"
}
