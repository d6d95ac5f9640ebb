package dag_test

import (
	"bytes"
	"context"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/planner/optimize"
)

// catalog returns the same table for every path. Only the size of "./large" differs.
type catalog struct{}

func (catalog) Table(_ context.Context, path string, _ connect.Options) (*analyze.Table, error) {
	size := int64(100 << 20)
	if path == "./large" {
		size = 200 << 30
	}
	return &analyze.Table{
		Options: connect.Options{Format: "csv"}, Size: size,
		Schema: types.Schema{
			{Name: "i", Type: types.INT}, {Name: "f", Type: types.FLOAT}, {Name: "s", Type: types.STRING},
			{Name: "d", Type: types.DATE}, {Name: "t", Type: types.TIMESTAMP}, {Name: "b", Type: types.BOOL},
			{Name: "m", Type: types.DecimalOf(12, 2)}, {Name: "l", Type: types.ListOf(types.INT)},
		},
	}, nil
}

func (c catalog) Follow(ctx context.Context, path string, o connect.Options) (*analyze.Table, error) {
	return c.Table(ctx, path, o)
}

func (catalog) CheckProgram(string) error { return nil }

func (catalog) QueryRows(context.Context, *logical.Sink) ([][]*string, error) { return nil, nil }
func (catalog) QueryValues(context.Context, *logical.Sink) ([]string, error)  { return nil, nil }

func (catalog) HasCluster() bool { return false }

func (catalog) ReadView(context.Context, string) (string, error) { return "", nil }

func (catalog) TablesOfNameInAnyCase(context.Context, string) ([]string, error) { return nil, nil }

func (catalog) ReadsLocalFiles() bool { return false }

func (catalog) TablesOfName(context.Context, string) ([]string, error) { return nil, nil }

func (catalog) SystemTableFiles(string) (string, connect.Options, bool) {
	return "", connect.Options{}, false
}

func (catalog) SystemTable(_ context.Context, name string) (*listing.Table, []string, error) {
	t := listing.NewTextTable("name")
	t.Column("n", types.INT)
	t.Column("at", types.TIMESTAMP)
	t.Add(name, 7, nil)
	return &t, nil, nil
}

func (catalog) BeginJobReplacement(context.Context, string) (func(), error) { return func() {}, nil }

func (catalog) CheckTarget(_ string, o connect.Options, _ types.Schema) (connect.Options, error) {
	if o.Format == "" {
		o.Format = "csv"
	}
	return o, nil
}

// scripts cover every kind of operator, exchange and expression.
var scripts = []string{
	`FROM './t'`,
	`FROM './t' FILTER i > 3 AND s LIKE 'a%' OR f IS NULL TRANSFORM i + 1 AS j, upper(s) AS u, _line`,
	`FROM './t' AGGREGATE count(*) AS n, sum(m), avg(f) FILTER (WHERE b), max(d) BY s, i % 3 AS k`,
	`FROM './t' AGGREGATE count(DISTINCT s), string_agg(s, ',' ORDER BY i DESC NULLS FIRST) BY upper(s) AS u`,
	`FROM './t' AGGREGATE first(i), list(s) BY b`,
	`FROM './t' AGGREGATE quantile_cont(f, 0.5), arg_max(s, i), approx_count_distinct(s)`,
	`FROM './t' SORT s DESC, i NULLS FIRST`,
	`FROM './t' SORT f LIMIT 10 OFFSET 3`,
	`FROM './t' LIMIT 5`,
	`FROM './t' DISTINCT`,
	`FROM './t' SORT i DISTINCT ON (s)`,
	`FROM './t' TRANSFORM i UNION ALL (FROM './t' TRANSFORM f) EXCEPT (FROM range(1, 5)) INTERSECT ALL (FROM './t' TRANSFORM i)`,
	`FROM system.nodes FILTER n > 1`,
	`FROM './t' TEE INTO './a' FILTER i = 1 INTO './b' (delimiter = ';')`,
	`FROM './t' TEE INTO 'a' FILTER i = 1 TEE INTO 'b/' (format = 'parquet') AGGREGATE count(*) AS n BY i INTO 'c' (format = 'jsonl', mode = 'append')`,
	`TRANSFORM 1.5 AS d, 1e300 AS f, 'é''' AS s, DATE '2026-01-31' AS day, 10s AS iv, NULL AS n, CAST('NaN' AS FLOAT) AS nan`,
	`FROM './t' TRANSFORM CASE WHEN i IN (1, 2, NULL) THEN TRY_CAST(s AS INT) WHEN b THEN 2 ELSE length(s) END AS c, s ~ '^a' AS r`,
	`FROM './t' FILTER false`,
	`FROM range(10, 0, -1) SORT value`,
	`FROM './t' EXTEND row_number() OVER (PARTITION BY s ORDER BY i DESC NULLS FIRST) AS n, lag(d, 2, d) OVER (ORDER BY i) AS l FILTER n < 3 SORT i`,
	`FROM './t' TRANSFORM sum(DISTINCT i) FILTER (WHERE b) OVER (PARTITION BY s, d) AS a, string_agg(s, ',' ORDER BY i) OVER (PARTITION BY s ORDER BY t GROUPS BETWEEN 1 PRECEDING AND 3 FOLLOWING) AS c`,
	`FROM './t' TRANSFORM avg(f) OVER (ORDER BY t RANGE BETWEEN 1h PRECEDING AND CURRENT ROW) AS a, nth_value(m, 2) OVER (ORDER BY m DESC RANGE 1.5 PRECEDING) AS c, quantile_cont(f, 0.5) OVER (ROWS UNBOUNDED PRECEDING) AS q`,
	`FROM './t' AGGREGATE count(*) BY b, session(t, 10s)`,
	`FROM './t' AGGREGATE count(*) BY hop(t, 1h, 1s)`,
	`FROM './t' TRANSFORM i, s TRANSFORM USING EXEC './p' ARGS ('a b', 3) (columns = (x INT, y STRING), format = 'csv', header = false, timeout = 5s) FILTER x > 1`,
	`FROM './t' JOIN './t' AS u USING (i) LEFT JOIN (FROM './t' AGGREGATE sum(f) AS f BY s) AS v ON v.s = u.s AND v.f > u.f FULL JOIN range(3) AS r ON r.value < v.f TRANSFORM i, v.f`,
	`FROM './t' AS a SEMI JOIN './t' AS b ON a.i + 1 = b.i RIGHT JOIN './t' AS c ON a.s IS NOT DISTINCT FROM c.s UNNEST c.l AS x TRANSFORM x`,
	`FROM './t' AS a FILTER i NOT IN (FROM './t' TRANSFORM i) EXTEND (FROM './t' AS b FILTER b.i = a.i AGGREGATE count(*)) AS n TRANSFORM n, EXISTS (FROM './t' AS c FILTER c.f < a.f) AS e`,
	`FROM './t' FOLLOW EVENT TIME t WATERMARK 5s LATE INTO './late.csv' AGGREGATE count(*) AS n, max(f) AS f BY tumble(t, 10s), s INTO './a.csv'`,
	`FROM './t' FOLLOW FILTER b AGGREGATE list(i) AS l BY s SORT s LIMIT 3`,
}

// build plans the last statement of a script.
func build(t testing.TB, src string, parallelism int) *dag.Graph {
	t.Helper()
	script, err := parser.Parse("test", src)
	if err != nil {
		t.Fatal(err)
	}
	a := analyze.New(context.Background(), catalog{}, &analyze.Env{}, nil, src)
	var meaning analyze.Statement
	for _, st := range script.Statements {
		meaning, _ = a.Check(st)
	}
	if err := a.Err(); err != nil {
		t.Fatal(err)
	}
	plan := optimize.ApplyRules(t.Context(), meaning.(*analyze.Query).Plan, nil, nil)
	g, err := dag.Build(plan, dag.Config{Parallelism: parallelism, SplitBytes: 1 << 20})
	if err != nil {
		t.Fatalf("%s: %v", src, err)
	}
	return g
}

// TestSpoolsAreNeeded checks that a self-join of a shared table is rejected if its spools are
// removed.
func TestSpoolsAreNeeded(t *testing.T) {
	script := "LET a = (FROM './t' AGGREGATE sum(i) AS n BY s); FROM a AS x JOIN a AS y ON x.n = y.n"
	g := build(t, script, 3)
	if err := g.Check(); err != nil {
		t.Fatal(err)
	}
	spools := 0
	for _, st := range g.Stages {
		for i := range st.Outputs {
			if st.Outputs[i].Spool {
				spools++
				st.Outputs[i].Spool = false
			}
		}
	}
	if err := g.Check(); err == nil || !strings.Contains(err.Error(), "spool") || spools != 2 {
		t.Errorf("with %d spools taken off: %v", spools, err)
	}
}

// TestSmallTablesKeepOrder checks that a join of a sorted large table with a small one is not
// hash-partitioned, which would lose the order.
func TestSmallTablesKeepOrder(t *testing.T) {
	g := build(t, "FROM './t' SORT i LEFT JOIN range(10) AS r ON i = r.value", 3)
	for _, st := range g.Stages {
		for _, e := range st.Outputs {
			if e.Kind == dag.Hash {
				t.Errorf("the rows are divided:\n%s", g)
			}
		}
	}
}

// TestDividedJoins checks that the build side is broadcast if it is much smaller than the probe
// side and fits in memory, and that both sides are partitioned otherwise.
func TestDividedJoins(t *testing.T) {
	for src, want := range map[string]bool{
		"FROM './large' JOIN range(1000000) AS r ON i = r.value":      false,
		"FROM './large' JOIN range(1000001) AS r ON i = r.value":      true,
		"FROM range(1000000) AS r JOIN './large' ON i = r.value":      false,
		"FROM './large' LEFT JOIN range(1000000) AS r ON i = r.value": false,
		// unmatched build rows must be found in one task
		"FROM './large' RIGHT JOIN range(1000000) AS r ON i = r.value": true,
		"FROM './t' JOIN './t' AS u ON t.i = u.i":                      true,
	} {
		g, got := build(t, src, 3), false
		for _, st := range g.Stages {
			got = got || slices.ContainsFunc(st.Outputs, func(e dag.Edge) bool { return e.Kind == dag.Hash })
		}
		if got != want {
			t.Errorf("%s: divided: %v\n%s", src, got, g)
		}
	}
}

func TestRoundTrip(t *testing.T) {
	for _, src := range scripts {
		for _, parallelism := range []int{1, 3} {
			g := build(t, src, parallelism)
			wire, err := dag.Encode(g)
			if err != nil {
				t.Fatalf("%s: %v", src, err)
			}
			back, err := dag.Decode(wire)
			if err != nil {
				t.Fatalf("%s: %v\n%s", src, err, wire)
			}
			if back.String() != g.String() {
				t.Errorf("%s: decoded as\n%s\nnot\n%s", src, back, g)
			}
			again, err := dag.Encode(back)
			if err != nil || !bytes.Equal(again, wire) {
				t.Errorf("%s: encoded again as\n%s\nnot\n%s (%v)", src, again, wire, err)
			}
		}
	}
}

// inputs sets the input files of a graph that reads './t', as the engine would.
func inputs(g *dag.Graph) *dag.Graph {
	g.Inputs = []dag.Input{{Path: "./t", Files: []dag.InputFile{
		{Name: "t/1.csv", ID: 1<<64 - 1, Generation: 3, Size: 1 << 40}, {Name: "t/2.csv", ID: 7, Generation: 1},
		{Name: "t/3.csv", ID: 8, Generation: 1, Size: 9, From: 9, Lines: 2},
	}}}
	return g
}

// TestInputs checks that inputs survive encoding and that invalid inputs are rejected.
func TestInputs(t *testing.T) {
	g := inputs(build(t, `FROM './t' JOIN './t' AS u USING (i) FILTER i > 3`, 2))
	wire, err := dag.Encode(g)
	if err != nil {
		t.Fatal(err)
	}
	back, err := dag.Decode(wire)
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(back.Inputs, g.Inputs) || back.Input("./t") != &back.Inputs[0] || back.Input("t") != nil ||
		!slices.Equal(back.Scans(), []string{"./t"}) {
		t.Errorf("inputs %v of %v, not %v", back.Inputs, back.Scans(), g.Inputs)
	}
	if wire, err := dag.Encode(build(t, `FROM './t'`, 1)); err != nil || bytes.Contains(wire, []byte(`"inputs":[{`)) {
		t.Errorf("a graph without them: %s, %v", wire, err)
	}
	for name, c := range map[string]struct {
		spoil func(in *dag.Input)
		want  string
	}{
		"another path": {func(in *dag.Input) { in.Path = "./u" }, `input "./u" is unused`},
		"no files":     {func(in *dag.Input) { in.Files = nil }, "has no files"},
		"no name":      {func(in *dag.Input) { in.Files[0].Name = "" }, `file ""`},
		"no id":        {func(in *dag.Input) { in.Files[0].ID = 0 }, "with id 0"},
		"generation 0": {func(in *dag.Input) { in.Files[1].Generation = 0 }, "generation 0"},
		"a size":       {func(in *dag.Input) { in.Files[1].Size = -1 }, "-1 bytes"},
		"sizes":        {func(in *dag.Input) { in.Files[1].Size = 1<<63 - 1 }, "9223372036854775807 bytes"},
		"before 0":     {func(in *dag.Input) { in.Files[2].From = -1 }, "cannot be read from offset -1"},
		"behind it": {func(in *dag.Input) {
			in.Files[2].From = 10
		}, `file "t/3.csv" of 9 bytes cannot be read from offset 10`},
		"lines":        {func(in *dag.Input) { in.Files[2].Lines = 10 }, "after 10 lines"},
		"no lines":     {func(in *dag.Input) { in.Files[2].Lines = -1 }, "after -1 lines"},
		"a file twice": {func(in *dag.Input) { in.Files[1] = in.Files[0] }, `file "t/1.csv" is listed twice`},
	} {
		g := inputs(build(t, `FROM './t'`, 1))
		c.spoil(&g.Inputs[0])
		if err := g.Check(); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
	g.Inputs = append(g.Inputs, g.Inputs[0])
	if err := g.Check(); err == nil || !strings.Contains(err.Error(), "listed twice") {
		t.Errorf("a path twice: %v", err)
	}
	g = inputs(build(t, `FROM './t' JOIN './u' AS u USING (i)`, 2))
	g.Inputs = append(g.Inputs, dag.Input{Path: "./u", Files: slices.Clone(g.Inputs[0].Files)})
	if err := g.Check(); err != nil {
		t.Errorf("a file behind two paths: %v", err)
	}
	g.Inputs[1].Files[0].Size++
	if err := g.Check(); err == nil || !strings.Contains(err.Error(), "listed twice") {
		t.Errorf("two contents of one file: %v", err)
	}
}

// TestDecodeRefuses checks that Decode rejects invalid plans.
func TestDecodeRefuses(t *testing.T) {
	wire, err := dag.Encode(build(t, `FROM './t' FILTER i > 3 AGGREGATE count(*) AS n BY s SORT n`, 2))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ old, new, want string }{
		{`"version":1`, `"version":9`, "version 9"},
		{`"op":"sort"`, `"op":"explode"`, "unknown operator"},
		{`"tasks":2`, `"tasks":0`, "tasks in a stage: 0"},
		{`"kind":"hash"`, `"kind":"psychic"`, "unknown exchange"},
		{`"keys":[0]`, `"keys":[7]`, "column 7 is out of range"},
		{`"stages"`, `"scenes"`, "unknown field"},
		{`"id":1`, `"id":5`, "unexpected ID 5"},
		{`{"col":0`, `{"col":99`, "column 99"},
		{`"to":1`, `"to":0`, "invalid destination stage 0"},
		{`"to":2`, `"to":3`, "invalid destination stage 3"},
		{`"id":1,"to"`, `"id":0,"to"`, "duplicate edge ID"},
		{`"op":"aggregate","inputs":[0]`, `"op":"aggregate","inputs":[1]`, "operator 1 cannot read operator 1"},
		{`"op":"sort","inputs":[1]`, `"op":"sort","inputs":[0]`, "operator 2 cannot read operator 0"},
		{`"names":["i","s"]`, `"names":["i"]`, "1 names for 2 columns"},
		{`"types":["STRING","INT"]`, `"types":["STRING"]`, "got 1 columns, want 2"},
		{`"kind":"ordered merge","sort":[{"column":1}]`, `"kind":"ordered merge"`,
			"ordered merge exchange has no keys"},
		{`"kind":"hash","keys":[0]`, `"kind":"hash"`, "hash exchange has no keys"},
		{`"kind":"hash","keys":[0]`, `"kind":"gather"`, "gather to 2 tasks"},
		{`"kind":"ordered merge","sort":[{"column":1}]`, `"kind":"forward"`, "forward from 2 tasks to 1"},
		{`"kind":"hash"`, `"kind":"hash","spool":true`, "a spool on hash"},
		{`"columns":[0,1]`, `"columns":[0]`, "1 columns for a schema of 2"},
	} {
		broken := strings.Replace(string(wire), c.old, c.new, 1)
		if broken == string(wire) {
			t.Errorf("%s is not in the plan:\n%s", c.old, wire)
			continue
		}
		if _, err := dag.Decode([]byte(broken)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s for %s: %v, want %q", c.new, c.old, err, c.want)
		}
	}
}

// TestDecodeRefusesJoins checks that Decode rejects joins with missing or mistyped columns.
func TestDecodeRefusesJoins(t *testing.T) {
	wire, err := dag.Encode(build(t, `FROM './t' AS a JOIN './t' AS b ON a.i = b.i AND a.s > b.s TRANSFORM a.i, b.s`, 2))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ old, new, want string }{
		{`"kind":"inner"`, `"kind":"outer"`, `unknown join "outer"`},
		{`"probe":[0],"build"`, `"probe":[0,1],"build"`, "join has mismatched keys: 2 probe and 1 build"},
		{`"null_safe":[false]`, `"null_safe":[]`, "join has mismatched keys: 1 probe and 1 build"},
		{`"probe":[0],"build"`, `"probe":[2],"build"`, "column 2 is out of range for 2 columns"},
		{`"build":[0]`, `"build":[2]`, "column 2 is out of range for 2 columns"},
		{`"build":[0]`, `"build":[-1]`, "column -1 is out of range for 2 columns"},
		{`"build":[0]`, `"build":[1]`, "cannot join INT with STRING"},
		{`"probe_types":["INT","STRING"]`, `"probe_types":["INT"]`, "probe side: "},
		{`"build_types":["INT","STRING"]`, `"build_types":["INT","INT"]`, "build side: "},
		{`{"col":3`, `{"col":4`, "column 4"},
		{`"out":[0,3]`, `"out":[0,4]`, "column 4 is out of range for 4 columns"},
		{`"kind":"inner"`, `"kind":"semi"`, "column 3 is out of range for 2 columns"},
	} {
		broken := strings.Replace(string(wire), c.old, c.new, 1)
		if _, err := dag.Decode([]byte(broken)); broken == string(wire) || err == nil ||
			!strings.Contains(err.Error(), c.want) {
			t.Errorf("%s for %s: %v, want %q", c.new, c.old, err, c.want)
		}
	}
}

// TestSortsNeedKeys checks that sorts without keys are rejected, because the operators access their
// first key.
func TestSortsNeedKeys(t *testing.T) {
	for _, spec := range []dag.Spec{&dag.Sort{}, &dag.TopK{Count: 3}} {
		st := &dag.Stage{
			Tasks: 1, Ops: []dag.Op{
				{Spec: &dag.Range{Step: 1}}, {Spec: spec, Inputs: []int{0}}, {Spec: &dag.Result{}, Inputs: []int{1}},
			},
		}
		if err := (&dag.Graph{Stages: []*dag.Stage{st}}).Check(); err == nil || !strings.Contains(err.Error(), "keys") {
			t.Errorf("%s: %v", dag.Describe(spec), err)
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, src := range scripts {
		wire, err := dag.Encode(build(f, src, 2))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(wire)
	}
	wire, err := dag.Encode(inputs(build(f, scripts[0], 2)))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(wire)
	f.Fuzz(func(t *testing.T, b []byte) {
		g, err := dag.Decode(b)
		if err != nil {
			return
		}
		_ = g.String()
		wire, err := dag.Encode(g)
		if err != nil {
			t.Fatalf("decoded, but not encoded again: %v", err)
		}
		back, err := dag.Decode(wire)
		if err != nil {
			t.Fatalf("not decoded again: %v\n%s", err, wire)
		}
		if back.String() != g.String() ||
			len(back.Inputs)+len(g.Inputs) > 0 && !reflect.DeepEqual(back.Inputs, g.Inputs) {
			t.Fatalf("changed by a round trip:\n%s\n%s", g, back)
		}
	})
}

// TestSmallButVast checks that a graph with a small encoding cannot make Check use excessive
// memory.
func TestSmallButVast(t *testing.T) {
	wide := &dag.Stage{Tasks: 1, Ops: []dag.Op{{Spec: &dag.Range{Step: 1, Columns: 1}}}}
	for i := range 3000 {
		wide.Ops = append(wide.Ops, dag.Op{Spec: &dag.Position{}, Inputs: []int{i}})
	}
	// Each stage sends its rows to the next one twice, so every later stage depends on it by two
	// paths.
	long := &dag.Graph{}
	for i := range 3001 {
		st := &dag.Stage{ID: i, Tasks: 1, Ops: []dag.Op{{Spec: &dag.Range{Step: 1}}}}
		if i > 0 {
			st.Ops = []dag.Op{
				{Spec: &dag.Receive{Edge: 2*i - 2}}, {Spec: &dag.Receive{Edge: 2*i - 1}},
				{Spec: &dag.Union{}, Inputs: []int{0, 1}},
			}
		}
		if i < 3000 {
			st.Outputs = []dag.Edge{
				{ID: 2 * i, To: i + 1, Kind: dag.Forward}, {ID: 2*i + 1, To: i + 1, Kind: dag.Forward},
			}
		} else {
			st.Ops = append(st.Ops, dag.Op{Spec: &dag.Result{}, Inputs: []int{2}})
		}
		long.Stages = append(long.Stages, st)
	}
	for want, g := range map[string]*dag.Graph{
		"more than 2097152 columns": {Stages: []*dag.Stage{wide}}, "too many stages": long,
	} {
		if err := g.Check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
