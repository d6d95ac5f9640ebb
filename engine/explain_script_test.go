package engine_test

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
)

// Under EXPLAIN, a statement can read the files that earlier statements would write, and no others,
// regardless of how the path is spelled. No file is written.
func TestExplainScript(t *testing.T) {
	t.Chdir(t.TempDir())
	const write = "FROM range(3) TRANSFORM value AS n, value % 2 AS k INTO "
	for script, found := range map[string]bool{
		write + "'./a.csv'; FROM './a.csv' FILTER n > 1":                                                true,
		write + "'./a.csv'; FROM './b.csv' FILTER n > 1":                                                false,
		write + "'./a.csv'; FROM './*.csv' FILTER n > 1":                                                true,
		write + "'./a.csv'; FROM './b*.csv' FILTER n > 1":                                               false,
		write + "'./a.csv'; FROM './d/../a.csv' FILTER n > 1":                                           true,
		write + "'d/' (format = 'csv'); FROM 'd/*.csv' FILTER n > 1":                                    true,
		write + "'d/' (format = 'csv'); FROM 'e/*.csv' FILTER n > 1":                                    false,
		write + "'./p/{k}.csv'; FROM './p/*.csv' FILTER n > 1":                                          true,
		write + "'./p/{k}.csv'; FROM './q/*.csv' FILTER n > 1":                                          false,
		write + "'a.parquet'; FROM 'a.parquet' FILTER n > 1":                                            true,
		write + "'./a.csv'; FROM range(1) TRANSFORM 7 AS m INTO './b.csv'; FROM './*.csv' FILTER m > n": true,
		write + "'./a.csv'; FROM './a.csv' FILTER m > 1":                                                false,
	} {
		out := &texts{}
		e := engine.New(engine.Config{Parallelism: 1})
		err := e.NewSession(nil).ExplainScript(t.Context(), "test", script, false, "text", out)
		if (err == nil) != found {
			t.Errorf("%s\n%v", script, err)
		}
		if plans := strings.Count(out.String(), "-- stages"); found && plans != strings.Count(script, ";")+1 {
			t.Errorf("%s\n%d plans:\n%s", script, plans, out)
		}
		if list, err := os.ReadDir("."); err != nil || len(list) > 0 {
			t.Fatalf("%s\nit has written %v: %v", script, list, err)
		}
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	}
}

// A streaming query supports EXPLAIN, but not EXPLAIN ANALYZE.
func TestExplainedStream(t *testing.T) {
	t.Chdir(t.TempDir())
	check(t, os.WriteFile("n.csv", []byte("n\n1\n"), 0o600))
	e := engine.New(engine.Config{Parallelism: 1})
	for _, analyze := range []bool{false, true} {
		out := &texts{}
		err := e.NewSession(nil).ExplainScript(t.Context(), "test", "FROM './n.csv' FOLLOW FILTER n > 1",
			analyze, "text", out)
		if analyze &&
			(err == nil || !strings.Contains(err.Error(), "cannot analyze a query with FOLLOW because it never ends") ||
				out.String() != "") || !analyze && (err != nil || strings.Count(out.String(), "-- stages") != 1) {
			t.Errorf("analyze: %v: %v, %s", analyze, err, out)
		}
	}
	check(t, e.Close())
}

// The DOT output connects the last operator of each stage to the operator that receives its rows,
// in agreement with the JSON plan.
func TestDotHasEdges(t *testing.T) {
	const query = "FROM range(9) AS a JOIN range(5) AS b USING (value) UNION ALL (FROM range(4)) AGGREGATE count(*) AS n BY value SORT n"
	var plan struct {
		Stages []struct {
			Ops []struct {
				Op     string
				Inputs []int
				Spec   struct{ Edge int }
			}
			Outputs []struct{ ID, To int }
		}
	}
	e := engine.New(engine.Config{Parallelism: 3})
	explain := func(format string) string {
		out := &texts{}
		if err := e.NewSession(nil).Run(t.Context(), "test", "EXPLAIN ANALYZE (format = '"+format+"') "+query,
			out); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	if err := json.Unmarshal([]byte(explain("json")), &plan); err != nil {
		t.Fatal(err)
	}
	var want []string
	for i, s := range plan.Stages {
		for j, o := range s.Ops {
			for _, in := range o.Inputs {
				want = append(want, fmt.Sprintf("s%d_%d -> s%d_%d", i, in, i, j))
			}
		}
		for _, out := range s.Outputs {
			for j, o := range plan.Stages[out.To].Ops {
				if o.Op == "receive" && o.Spec.Edge == out.ID {
					want = append(want, fmt.Sprintf("s%d_%d -> s%d_%d", i, len(s.Ops)-1, out.To, j))
				}
			}
		}
	}
	dot := explain("dot")
	got := regexp.MustCompile(`s\d+_\d+ -> s\d+_\d+`).FindAllString(dot, -1)
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) || len(want) < 8 {
		t.Errorf("the edges are\n%q, not\n%q", got, want)
	}
	if n := len(regexp.MustCompile(`-> s\d+_\d+ \[label="[a-z ]+\\n\d+ rows?, `).FindAllString(dot,
		-1)); n != len(plan.Stages)-1 {
		t.Errorf("%d edges between %d stages tell their rows:\n%s", n, len(plan.Stages), dot)
	}
	if err := e.Close(); err != nil {
		t.Error(err)
	}
}
