package engine_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/multi"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/exec/task/tasktest"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/terminal/render"
)

// fakeCluster simulates a cluster. It encodes and decodes each graph and runs it with access only
// to the file store.
type fakeCluster struct {
	files    *sdfs.Store
	programs bool
	before   func(g *dag.Graph) error // called when a graph arrives
	after    func() error             // called after the graph has run
	mu       sync.Mutex
	graphs   []*dag.Graph
}

func (e *fakeCluster) run(
	ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats,
) (*task.Report, error) {
	wire, err := dag.Encode(g)
	if err != nil {
		return nil, err
	}
	if g, err = dag.Decode(wire); err != nil {
		return nil, err
	}
	e.mu.Lock()
	e.graphs = append(e.graphs, g)
	e.mu.Unlock()
	if e.before != nil {
		if err := e.before(g); err != nil {
			return nil, err
		}
	}
	o := places.NewWorkerOpener(e.files, g, e.programs)
	defer o.Abort()
	own, there := *rt, &task.Stats{}
	own.Opener = o
	if _, err := tasktest.InParts(3)(ctx, g, &own, there); err != nil {
		return nil, err
	}
	if e.after != nil {
		if err := e.after(); err != nil {
			return nil, err
		}
	}
	if err := e.files.Commit(ctx, o.TakeWriters()...); err != nil {
		return nil, err
	}
	stats.Replace(there.Snapshot())
	return nil, nil
}

// recorder is a Handler that records all output of a session.
type recorder struct {
	out     bytes.Buffer
	notices []string
	sums    []engine.Summary
}

func (h *recorder) Rows(s types.Schema) (connect.Sink, error) {
	return render.New(&h.out, "csv", s, render.Options{})
}
func (h *recorder) Text(text string) error  { h.out.WriteString(text); return nil }
func (h *recorder) Notice(text string)      { h.notices = append(h.notices, text) }
func (h *recorder) Done(sum engine.Summary) { h.sums = append(h.sums, sum) }
func (h *recorder) String() string          { return h.out.String() }
func (h *recorder) rows() (list []int64) {
	return each(h.sums, func(s engine.Summary) int64 { return s.RowsOut })
}
func each[A, B any](list []A, f func(A) B) (out []B) {
	for _, a := range list {
		out = append(out, f(a))
	}
	return out
}

func put(t *testing.T, s *sdfs.Store, name, text string, mode sdfs.Mode) {
	t.Helper()
	w, err := s.Create(t.Context(), name, mode)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if err := w.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// content returns the contents of a stored file, or "" if it does not exist.
func content(t *testing.T, s *sdfs.Store, name string) string {
	t.Helper()
	f, err := s.OpenFile(t.Context(), name)
	if errors.Is(err, sdfs.ErrNotFound) {
		return ""
	}
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	b := make([]byte, f.Size())
	if n, err := f.ReadAt(b, 0); n < len(b) {
		t.Fatal(err)
	}
	return string(b)
}

// client returns an engine that runs its graphs on a fakeCluster whose store contains a few files.
// It also makes an empty temporary directory the working directory.
func client(t *testing.T) (*engine.Engine, *fakeCluster) {
	t.Helper()
	t.Chdir(t.TempDir())
	s, err := sdfs.Open(t.Context(), sdfs.Config{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	put(t, s.Store, "a.csv", "n,s\n1,x\n2,y\n3,z\n", sdfs.Replace)
	put(t, s.Store, "l/1.csv", "n\n10\n", sdfs.Replace)
	put(t, s.Store, "l/2.csv", "n\n20\n21\n", sdfs.Replace)
	far := &fakeCluster{files: s.Store}
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	t.Cleanup(func() { mem.AssertSize(t, 0) })
	e := engine.New(engine.Config{Files: s.Store, Remote: true, Run: far.run, Alloc: mem, Parallelism: 3})
	t.Cleanup(func() {
		if err := e.Close(); err != nil {
			t.Error(err)
		}
		if _, err := s.List(context.Background(), ""); err != nil {
			t.Errorf("the store is the caller's: %v", err)
		}
	})
	return e, far
}

func TestRemoteRows(t *testing.T) {
	e, far := client(t)
	h := &recorder{}
	script := `FROM 'a.csv' FILTER n > 1 SORT n DESC; FROM 'l/*.csv' AGGREGATE sum(n) AS s, count(*) AS c; DESCRIBE 'a.csv'; SHOW FILES; FROM range(2)`
	if err := e.NewSession(nil).Run(t.Context(), "test", script, h); err != nil {
		t.Fatal(err)
	}
	if want := "n,s\n3,z\n2,y\ns,c\n51,3\ncolumn_name,column_type\nn,INT\ns,STRING\nname,bytes,"; !strings.HasPrefix(
		h.String(), want) || !strings.HasSuffix(h.String(), "value\n0\n1\n") {
		t.Errorf("got\n%s", h)
	}
	if rows := h.rows(); !slices.Equal(rows, []int64{2, 1, 2}) || h.sums[0].RowsRead != 3 || h.sums[0].BytesRead != 16 {
		t.Errorf("summaries %+v", h.sums)
	}
	info := func(name string) dag.InputFile {
		i, err := far.files.Stat(t.Context(), name)
		if err != nil {
			t.Fatal(err)
		}
		return dag.InputFile{Name: name, ID: i.ID, Generation: i.Generation, Size: i.Size}
	}
	want := [][]dag.Input{
		{{Path: "a.csv", Files: []dag.InputFile{info("a.csv")}}},
		{{Path: "l/*.csv", Files: []dag.InputFile{info("l/1.csv"), info("l/2.csv")}, Looks: []*multi.FileMetadata{
			{Length: 5, HasTableColumns: true}, {Length: 8, HasTableColumns: true},
		}}},
		nil,
	}
	if got := each(far.graphs, func(g *dag.Graph) []dag.Input { return g.Inputs }); !reflect.DeepEqual(got, want) {
		t.Errorf("inputs\n%v\nnot\n%v", got, want)
	}
	if want[0][0].Files[0].Size != 16 || want[1][0].Files[1].Size != 8 {
		t.Errorf("sizes of %v", want)
	}
}

// A query does not read data appended after planning, or new files that match its glob.
func TestRemoteReadsWhatWasPlanned(t *testing.T) {
	e, far := client(t)
	far.before = func(*dag.Graph) error {
		put(t, far.files, "a.csv", "4,w\nnonsense\n", sdfs.Append)
		put(t, far.files, "l/2.csv", "22\n", sdfs.Append)
		put(t, far.files, "l/3.csv", "n\n30\n", sdfs.Append)
		return nil
	}
	for _, tc := range []struct{ query, want string }{
		{"FROM 'a.csv' AGGREGATE sum(n) AS s, count(*) AS c", "s,c\n6,3\n"},
		// The result includes the rows that were added during the first query.
		{"FROM 'l/*.csv' AGGREGATE sum(n) AS s, count(*) AS c", "s,c\n103,5\n"},
	} {
		h := &recorder{}
		if err := e.NewSession(nil).Run(t.Context(), "test", tc.query, h); err != nil || h.String() != tc.want {
			t.Errorf("%s: %q, %v", tc.query, h, err)
		}
	}
	far.before = nil
	// A file referenced twice with different options is a single input.
	twice := &recorder{}
	if err := e.NewSession(nil).Run(t.Context(), "test", "FROM 'l/1.csv' UNION ALL (FROM 'l/1.csv' (header = true))",
		twice); err != nil || twice.String() != "n\n10\n10\n" {
		t.Errorf("%q, %v", twice, err)
	}
	if in := far.graphs[len(far.graphs)-1].Inputs; len(in) != 1 || len(in[0].Files) != 1 {
		t.Errorf("inputs %v", in)
	}
}

// If a file is replaced after planning, the query is replanned, unless that happens too often or
// rows were already returned.
func TestRemoteChanged(t *testing.T) {
	replaced := "l/1.csv: was replaced while the query was starting; run the query again"
	for name, tc := range map[string]struct {
		query  string
		times  int // number of times to call the change function
		change func(t *testing.T, s *sdfs.Store)
		want   string
		wrong  string
	}{
		"once":  {query: "FROM 'l/*.csv' SORT n", times: 1, want: "n\n11\n20\n21\n"},
		"often": {query: "FROM 'l/*.csv' SORT n", times: 4, want: "n\n11\n20\n21\n"},
		"INTO":  {query: "FROM 'l/*.csv' SORT n INTO 'out.csv'; FROM 'out.csv'", times: 1, want: "n\n11\n20\n21\n"},
		"LET":   {query: "LET x = (FROM 'l/*.csv'); LET y = (FROM x); FROM y AGGREGATE max(n) AS m, min(n) AS l", times: 1, want: "m,l\n21,11\n"},
		"a name that changes": {query: "LET x = (FROM 'l/*.csv'); CREATE FUNCTION f(v INT) = v; FROM x TRANSFORM f(n) AS n SORT n; LET x = (FROM 'a.csv'); DROP FUNCTION f", times: 1,
			want: "n\n11\n20\n21\n"},
		"recreated": {query: "FROM 'l/*.csv' AGGREGATE sum(n) AS s", times: 1,
			change: func(t *testing.T, s *sdfs.Store) {
				check(t, s.Remove(t.Context(), "l/1.csv"))
				put(t, s, "l/1.csv", "n\n11\n", sdfs.MustNotExist)
			}, want: "s\n52\n"},
		"removed": {query: "FROM 'l/*.csv' AGGREGATE sum(n) AS s", times: 1, change: func(t *testing.T, s *sdfs.Store) {
			check(t, s.Remove(t.Context(), "l/1.csv"))
		}, want: "s\n41\n"},
		"by its name": {
			query: "FROM 'l/1.csv'", times: 1, change: func(t *testing.T, s *sdfs.Store) {
				check(t, s.Remove(t.Context(), "l/1.csv"))
			}, want: "",
			wrong: `file "l/1.csv" does not exist in the file store`,
		},
		"a program": {query: "FROM 'l/*.csv' TRANSFORM n TRANSFORM USING EXEC '/bin/cat' SORT n", times: 1,
			want: "", wrong: "was replaced while the query was starting"},
		"before the second": {query: "FROM 'a.csv' AGGREGATE max(n) AS m; FROM 'l/1.csv'", times: 1,
			want: "m\n3\nn\n11\n"},
		"other columns": {query: "FROM 'l/1.csv'", times: 1, change: func(t *testing.T, s *sdfs.Store) {
			put(t, s, "l/1.csv", "m\n11\n", sdfs.Replace)
		}, want: "m\n11\n"},
		"always": {query: "FROM 'l/*.csv' SORT n INTO 'out.csv'", times: 99, want: "", wrong: replaced},
	} {
		t.Run(name, func(t *testing.T) {
			e, far := client(t)
			far.programs = true
			far.before = func(*dag.Graph) error {
				if tc.times--; tc.times < 0 {
					return nil
				}
				if tc.change == nil {
					put(t, far.files, "l/1.csv", "n\n11\n", sdfs.Replace)
				} else {
					tc.change(t, far.files)
				}
				return nil
			}
			h := &recorder{}
			err := e.NewSession(nil).Run(t.Context(), "test", tc.query, h)
			if (err != nil) != (tc.wrong != "") || err != nil && !strings.Contains(err.Error(), tc.wrong) ||
				tc.wrong == replaced && !errors.Is(err, dag.ErrChanged) {
				t.Errorf("got %v, want %q", err, tc.wrong)
			}
			if h.String() != tc.want {
				t.Errorf("got %q, want %q", h, tc.want)
			}
			if tc.wrong == replaced &&
				(content(t, far.files, "out.csv") != "" || len(h.notices) > 0 || len(far.graphs) != 5) {
				t.Errorf("after %d plans, told %q", len(far.graphs), h.notices)
			}
		})
	}
}

// A query that has already returned rows is never retried.
func TestRemoteChangedTooLate(t *testing.T) {
	e, far := client(t)
	far.after = func() error { return fmt.Errorf("late: %w", dag.ErrChanged) }
	h := &recorder{}
	// This query needs no type inference, so no rows are held back.
	err := e.NewSession(nil).Run(t.Context(), "test", "FROM 'a.csv' (format = 'text')", h)
	if !errors.Is(err, dag.ErrChanged) || len(far.graphs) != 1 {
		t.Errorf("%d plans: %v", len(far.graphs), err)
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// A script reads the files written by its earlier statements, and reads the original versions of
// all other files.
func TestRemoteScript(t *testing.T) {
	e, far := client(t)
	h := &recorder{}
	script := `FROM 'a.csv' TRANSFORM n INTO 'b.csv'; FROM 'a.csv' AGGREGATE max(n) AS m INTO 'a.csv';
		FROM 'b.csv' AGGREGATE count(*) AS c; FROM 'l/1.csv'; FROM 'a.csv';`
	if err := e.NewSession(nil).Run(t.Context(), "test", script, h); err != nil {
		t.Fatal(err)
	}
	if want := "c\n3\nn\n10\nm\n3\n"; h.String() != want {
		t.Errorf("got %q, want %q", h, want)
	}
	if want := []string{
		"wrote 3 rows to b.csv in the file store; run 'rainsql fs get b.csv .' to download it",
		"wrote 1 row to a.csv in the file store; run 'rainsql fs get a.csv .' to download it",
		"a.csv was also an input of the query, and has been overwritten with the result",
	}; !slices.Equal(h.notices, want) {
		t.Errorf("told %q", h.notices)
	}
	if n := far.graphs[4].Inputs[0].Files[0]; n.Generation != 2 || n.Size != 4 {
		t.Errorf("the last statement reads %v", n)
	}
}

func TestRemoteRefusesThisMachine(t *testing.T) {
	e, far := client(t)
	check(t, os.WriteFile("x.csv", []byte("n\n1\n"), 0o600))
	check(t, os.WriteFile("it's one.csv", []byte("n\n1\n"), 0o600))
	for script, want := range map[string]string{
		"FROM './x.csv'":                                 `"./x.csv" is a local file, but the query runs on a cluster|upload it first: rainsql fs put ./x.csv x.csv`,
		"DESCRIBE './x.csv'":                             `"./x.csv" is a local file, but the query runs on a cluster`,
		"SUMMARIZE '~/x.csv'":                            `"~/x.csv" is a local file, but the query runs on a cluster|upload it first: rainsql fs put ~/x.csv x.csv`,
		"EXPLAIN FROM 'file:///tmp/x.csv'":               `"file:///tmp/x.csv" is a local file, but the query runs on a cluster|upload it first: rainsql fs put /tmp/x.csv x.csv`,
		"FROM './it''s one.csv'":                         `upload it first: rainsql fs put './it'\''s one.csv' 'it'\''s one.csv'`,
		"FROM './*.csv'":                                 `upload each file first: rainsql fs put FILE NAME`,
		"FROM '/dev/stdin' (format='csv')":               `rainsql fs put /dev/stdin stdin`,
		"FROM 'x.csv'":                                   `file "x.csv" does not exist in the file store|a local file with this name exists; upload it first: rainsql fs put ./x.csv x.csv`,
		"FROM 'b.csv'":                                   `file "b.csv" does not exist in the file store|did you mean 'a.csv'?`,
		"FROM 'nothing.like.it.csv'":                     `file "nothing.like.it.csv" does not exist in the file store|use SHOW FILES to list the stored files`,
		"FROM 'mysql://b/t'":                             `mysql:// is not a supported URL scheme|available names: https, http, s3`,
		"FROM 'a.csv' TEE INTO './y.csv' FILTER n > 1":   `a query on a cluster can return only one result to this machine, but this query has 2: './y.csv' is a local file|TEE INTO a file in the file store instead, then download it: rainsql fs get NAME y.csv`,
		"FROM 'a.csv' TEE INTO './y.csv' INTO './z.csv'": `this query has 2`,
	} {
		h := &recorder{}
		err := e.NewSession(nil).Run(t.Context(), "test", script+"; FROM 'a.csv' INTO 'never.csv'", h)
		if err == nil {
			t.Errorf("%s: no error", script)
			continue
		}
		for _, part := range strings.Split(want, "|") {
			if !strings.Contains(err.Error(), part) {
				t.Errorf("%s:\n%v\nwant %s", script, err, want)
			}
		}
	}
	if len(far.graphs) > 0 || content(t, far.files, "never.csv") != "" {
		t.Error("something has run")
	}
}

// INTO './x' writes to the client's disk. Other paths are in the store.
func TestRemoteIntoThisMachine(t *testing.T) {
	e, far := client(t)
	check(t, os.WriteFile("old.csv", []byte("n\n0\n"), 0o600))
	h := &recorder{}
	script := `FROM 'a.csv' SORT n DESC TRANSFORM n INTO './x.csv'; FROM 'a.csv' FILTER n = 3 TRANSFORM n INTO './old.csv' (mode = 'append');
		FROM 'a.csv' TEE INTO './t.jsonl' FILTER n < 3 INTO 'b.csv'; EXPLAIN ANALYZE FROM 'a.csv' INTO './e.csv'`
	s := e.NewSession(nil)
	check(t, s.Set("row_limit", "1")) // the row limit does not apply to files
	if err := s.Run(t.Context(), "test", script, h); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"x.csv": "n\n3\n2\n1\n", "old.csv": "n\n0\n3\n", "e.csv": "n,s\n1,x\n2,y\n3,z\n",
		"t.jsonl": `{"n":1,"s":"x"}` + "\n" + `{"n":2,"s":"y"}` + "\n" + `{"n":3,"s":"z"}` + "\n",
	} {
		if b, err := os.ReadFile(name); string(b) != want {
			t.Errorf("%s: %q, %v", name, b, err)
		}
	}
	if got := content(t, far.files, "b.csv"); got != "n,s\n1,x\n2,y\n" {
		t.Errorf("b.csv: %q", got)
	}
	if want := []string{
		"wrote 3 rows to ./x.csv", "wrote 1 row to ./old.csv",
		"wrote 2 rows to b.csv in the file store; run 'rainsql fs get b.csv .' to download it",
		"wrote 3 rows to ./t.jsonl", "wrote 3 rows to ./e.csv",
	}; !slices.Equal(h.notices, want) {
		t.Errorf("told %q", h.notices)
	}
	if rows := h.rows(); !slices.Equal(rows, []int64{3, 1, 5, 3}) {
		t.Errorf("rows %v", rows)
	}
	if text := h.String(); !strings.Contains(text, "sink './e.csv'") && !strings.Contains(text, "./e.csv") {
		t.Errorf("the plan does not show the file:\n%s", text)
	}
	for _, g := range far.graphs {
		if len(g.Schema) == 0 {
			t.Errorf("a graph without a result:\n%s", g)
		}
	}
}

// A failed query leaves no files behind, either locally or in the store.
func TestRemoteIntoFails(t *testing.T) {
	e, far := client(t)
	put(t, far.files, "bad.csv", "n\n"+strings.Repeat("1\n", 100_000)+"x\n", sdfs.Replace)
	for _, tc := range []struct{ query, want string }{
		{"FROM 'bad.csv' TEE INTO 'there.csv' TRANSFORM n + 1 AS m INTO './x.csv'",
			"bad.csv:100002: column \"n\": value 'x' is not a valid INT"},
		{"FROM 'a.csv' TRANSFORM n INTO './none/x.csv'", "parent directory does not exist"},
		{"FROM 'a.csv' TRANSFORM n INTO './old.csv' (mode = 'error')", "already exists"},
	} {
		check(t, os.WriteFile("old.csv", []byte("n\n0\n"), 0o600))
		h := &recorder{}
		err := e.NewSession(nil).Run(t.Context(), "test", tc.query, h)
		if err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: %v, want %s", tc.query, err, tc.want)
		}
		files, err := os.ReadDir(".")
		if err != nil || len(files) != 1 || content(t, far.files, "there.csv") != "" || len(h.notices) > 0 {
			t.Errorf("%s: left %v, told %q (%v)", tc.query, files, h.notices, err)
		}
	}
	far.before = func(*dag.Graph) error { return errors.New("the cluster is out of order") }
	if err := e.NewSession(nil).Run(t.Context(), "test", "FROM 'a.csv' INTO './old.csv'", &recorder{}); err == nil ||
		err.Error() != "the cluster is out of order" {
		t.Error(err)
	}
	if b, _ := os.ReadFile("old.csv"); string(b) != "n\n0\n" {
		t.Errorf("old.csv: %q", b)
	}
	h := &recorder{}
	s := e.NewSession(nil)
	check(t, s.Set("row_limit", "2"))
	far.before = nil
	if err := s.Run(t.Context(), "test", "FROM 'a.csv'", h); err == nil ||
		!strings.Contains(err.Error(), "row_limit = 2") {
		t.Error(err)
	}
}

// The servers, not the client, decide whether programs may run.
func TestRemotePrograms(t *testing.T) {
	e, far := client(t)
	const query = "FROM 'a.csv' TRANSFORM n TRANSFORM USING EXEC '/bin/cat' SORT n"
	h := &recorder{}
	if err := e.NewSession(nil).Run(t.Context(), "test", query, h); err == nil ||
		!strings.Contains(err.Error(), "external programs are disabled") {
		t.Error(err)
	}
	far.programs = true
	if err := e.NewSession(nil).Run(t.Context(), "test", query, h); err != nil || h.String() != "n\n1\n2\n3\n" {
		t.Errorf("%q, %v", h, err)
	}
	if err := e.NewSession(nil).Run(t.Context(), "test", "FROM 'a.csv' TRANSFORM USING EXEC '/no/such/program'",
		h); err == nil || len(far.graphs) != 3 {
		t.Errorf("%v after %d graphs", err, len(far.graphs))
	}
}

// A worker can access only the files listed in the graph.
func TestOpenerRefuses(t *testing.T) {
	_, far := client(t)
	check(t, os.WriteFile("x.csv", []byte("n\n1\n"), 0o600))
	info, err := far.files.Stat(t.Context(), "a.csv")
	check(t, err)
	g := &dag.Graph{
		Inputs: []dag.Input{
			{Path: "a.csv", Files: []dag.InputFile{
				{Name: "a.csv", ID: info.ID, Generation: info.Generation, Size: info.Size},
			}},
		},
	}
	o := places.NewWorkerOpener(far.files, g, false)
	for path, want := range map[string]string{
		"./x.csv":            "a query on a cluster cannot access local files",
		"/etc/passwd":        "a query on a cluster cannot access local files",
		"file:///etc/passwd": "a query on a cluster cannot access local files",
		"~/x":                "a query on a cluster cannot access local files",
		"l/1.csv":            "the query plan lists no files for this path",
		"l/*.csv":            "the query plan lists no files for this path",
		"s3://b/x":           "these servers cannot read from external storage",
	} {
		if src, err := o.OpenSource(t.Context(), path, connect.Options{Format: "csv"}); err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, %v", path, src, err)
		}
	}
	schema := types.Schema{{Name: "n", Type: types.INT}}
	if _, err := o.NewSink(t.Context(), "./y.csv", schema, connect.Options{}); err == nil ||
		!strings.Contains(err.Error(), "a query on a cluster cannot access local files") {
		t.Error(err)
	}
	if _, err := os.Stat("y.csv"); !errors.Is(err, fs.ErrNotExist) {
		t.Error("it was written")
	}
	if _, err := o.StartProgram(t.Context(), &connect.Program{Path: "/bin/cat"}, memory.DefaultAllocator); err == nil ||
		!strings.Contains(err.Error(), "external programs are disabled") {
		t.Error(err)
	}
	src, err := o.OpenSource(t.Context(), "a.csv", connect.Options{Format: "csv"})
	check(t, err)
	check(t, src.Close())
}

// Files committed by sinks stay pending until TakeWriters is called, and Abort discards them.
// Appending works even if the file is not an input of the graph.
func TestOpenerWriters(t *testing.T) {
	_, far := client(t)
	schema := types.Schema{{Name: "n", Type: types.INT}}
	for _, abort := range []bool{true, false} {
		o := places.NewWorkerOpener(far.files, &dag.Graph{}, false)
		for _, name := range []string{"out.csv", "l/1.csv"} {
			mode := map[string]string{"l/1.csv": "append"}[name]
			sink, err := o.NewSink(t.Context(), name, schema, connect.Options{Format: "csv", Mode: mode})
			check(t, err)
			check(t, sink.Commit())
			check(t, sink.Abort())
		}
		check(t, o.Commit(t.Context()))
		if got := content(t, far.files, "out.csv"); got != "" {
			t.Fatalf("out.csv is there already: %q", got)
		}
		if abort {
			check(t, o.Abort())
		}
		writers := o.TakeWriters()
		names := each(writers, (*sdfs.Writer).Name)
		if abort != (len(names) == 0) || !abort && !slices.Equal(names, []string{"out.csv", "l/1.csv"}) {
			t.Errorf("handed over %q", names)
		}
		check(t, o.Abort())
		check(t, far.files.Commit(t.Context(), writers...))
	}
	if a, b := content(t, far.files, "out.csv"), content(t, far.files, "l/1.csv"); a != "n\n" || b != "n\n10\n" {
		t.Errorf("%q, %q", a, b)
	}
}

// hanging is a store backend whose calls block until they are canceled.
type hanging struct {
	sdfs.Backend
	asked chan struct{}
}

func (b hanging) List(ctx context.Context, _, _ string) ([]sdfs.FileInfo, error) {
	return nil, b.wait(ctx)
}
func (b hanging) Stat(ctx context.Context, _ string) (sdfs.FileInfo, error) {
	return sdfs.FileInfo{}, b.wait(ctx)
}
func (b hanging) Open(ctx context.Context, _ string) (sdfs.Content, error) {
	return sdfs.Content{}, b.wait(ctx)
}
func (hanging) Close() error { return nil }

func (b hanging) wait(ctx context.Context) error {
	select {
	case b.asked <- struct{}{}:
	default:
	}
	<-ctx.Done()
	return fmt.Errorf("the cluster not responding: %w", ctx.Err())
}

// unreadable is a backend whose reads block.
type unreadable struct{ hanging }

func (unreadable) Open(context.Context, string) (sdfs.Content, error) {
	f := &namespace.File{ID: 1, Generation: 1, Blocks: namespace.Blocks{}.Append(namespace.Block{Length: 100})}
	return sdfs.Content{File: f, Release: func() {}}, nil
}

func (b unreadable) Read(ctx context.Context, _ namespace.Block, _ int64, _ []byte, _ bool) error {
	return b.wait(ctx)
}

// halfReadable is a backend whose files contain only rows with the value 1. A read that goes beyond
// the first 2 MB blocks.
type halfReadable struct{ hanging }

func (halfReadable) Open(context.Context, string) (sdfs.Content, error) {
	f := &namespace.File{ID: 1, Generation: 1, Blocks: namespace.Blocks{}.Append(namespace.Block{Length: 8 << 20})}
	return sdfs.Content{File: f, Release: func() {}}, nil
}

func (b halfReadable) Read(ctx context.Context, _ namespace.Block, off int64, p []byte, _ bool) error {
	if off+int64(len(p)) > 2<<20 {
		return b.wait(ctx)
	}
	for i := range p {
		p[i] = "1\n"[(off+int64(i))%2]
	}
	return nil
}

// A worker that is blocked on a read stops when its part of the query ends.
func TestOpenerIsCancelled(t *testing.T) {
	b := hanging{asked: make(chan struct{}, 1)}
	s := sdfs.NewStore(halfReadable{b}, sdfs.BlockSizes{Block: 1 << 20, Small: 1 << 10})
	defer s.Close()
	g := &dag.Graph{
		Inputs: []dag.Input{
			{Path: "a.csv", Files: []dag.InputFile{{Name: "a.csv", ID: 1, Generation: 1, Size: 8 << 20}}},
		},
	}
	ctx, cancel := context.WithCancel(t.Context())
	src, err := places.NewWorkerOpener(s, g, false).OpenSource(ctx, "a.csv", connect.Options{Format: "csv"})
	check(t, err)
	splits, err := src.Splits(1 << 20)
	check(t, err)
	r, err := src.Open(ctx, splits[0], connect.Scan{Alloc: memory.DefaultAllocator})
	check(t, err)
	if batch, err := r.Next(); err != nil || batch.Rows == 0 {
		t.Fatal(batch, err)
	}
	late, err := src.Open(ctx, splits[4], connect.Scan{Alloc: memory.DefaultAllocator})
	check(t, err)
	go func() {
		<-b.asked
		cancel()
	}()
	if batch, err := late.Next(); !errors.Is(err, context.Canceled) {
		t.Errorf("%v, %v", batch, err)
	}
	check(t, errors.Join(r.Close(), late.Close(), src.Close()))
}

// Both queries and tab completion stop waiting for the store when their context is canceled.
func TestRemoteIsCancelled(t *testing.T) {
	b := hanging{asked: make(chan struct{}, 1)}
	s := sdfs.NewStore(b, sdfs.BlockSizes{Block: 1 << 20, Small: 1 << 10})
	defer s.Close()
	e := engine.New(engine.Config{Files: s, Remote: true})
	defer e.Close()
	stop := errors.New("enough")
	for _, query := range []string{"FROM 'a.csv'", "FROM 'l/*.csv'", "SHOW FILES", "FROM 'noformat'"} {
		ctx, cancel := context.WithCancelCause(t.Context())
		go func() {
			<-b.asked
			cancel(stop)
		}()
		if err := e.NewSession(nil).Run(ctx, "test", query, &recorder{}); !errors.Is(err, stop) {
			t.Errorf("%s: %v", query, err)
		}
		cancel(nil)
	}
	began := time.Now()
	stuck := sdfs.NewStore(unreadable{b}, sdfs.BlockSizes{Block: 1 << 20, Small: 1 << 10})
	defer stuck.Close()
	half := engine.New(engine.Config{Files: stuck, Remote: true})
	defer half.Close()
	half.NewSession(nil).Complete(t.Context(), "FROM 'a.csv' FILTER ", 20)
	ctx, cancel := context.WithTimeoutCause(t.Context(), 50*time.Millisecond, stop)
	defer cancel()
	if err := half.NewSession(nil).Run(ctx, "test", "FROM 'a.csv'", &recorder{}); !errors.Is(err, stop) {
		t.Errorf("cannot read of what is there, but: %v", err)
	}
	e.NewSession(nil).Complete(t.Context(), "FROM 'a", 7)
	e.NewSession(nil).Complete(t.Context(), "FROM 'a.csv' FILTER ", 20)
	if took := time.Since(began); took > 10*time.Second {
		t.Errorf("completion took %s", took)
	}
}

// Store errors can be distinguished from query errors.
func TestRemoteFaults(t *testing.T) {
	b := hanging{asked: make(chan struct{}, 1)}
	s := sdfs.NewStore(broken{b}, sdfs.BlockSizes{Block: 1 << 20, Small: 1 << 10})
	defer s.Close()
	e := engine.New(engine.Config{Files: s, Remote: true})
	defer e.Close()
	for _, query := range []string{"FROM 'a.csv'", "FROM 'l/*.csv'", "SHOW FILES", "DESCRIBE 'a.csv'"} {
		if err := e.NewSession(nil).Run(t.Context(), "test", query, &recorder{}); !errors.Is(err, errBroken) {
			t.Errorf("%s: %v", query, err)
		}
	}
}

var errBroken = errors.New("it is broken")

type broken struct{ hanging }

func (broken) List(context.Context, string, string) ([]sdfs.FileInfo, error) { return nil, errBroken }
func (broken) Stat(context.Context, string) (sdfs.FileInfo, error)           { return sdfs.FileInfo{}, errBroken }
func (broken) Open(context.Context, string) (sdfs.Content, error)            { return sdfs.Content{}, errBroken }

// If committing the local file fails, the error still says that the other files were written.
func TestOnlyTheLocalFileFails(t *testing.T) {
	e, far := client(t)
	far.before = func(*dag.Graph) error { return os.WriteFile("x.csv", []byte("mine"), 0o600) }
	h := &recorder{}
	err := e.NewSession(nil).Run(t.Context(), "test", "FROM 'a.csv' TEE INTO './x.csv' (mode = 'error') FILTER n > 1 INTO 'b.csv'", h)
	if err == nil || err.Error() != "b.csv was written, but the local file was not: ./x.csv: was modified concurrently by another process; run the query again" {
		t.Error(err)
	}
	if got := content(t, far.files, "b.csv"); got != "n,s\n2,y\n3,z\n" {
		t.Errorf("b.csv has %q", got)
	}
	if got, _ := os.ReadFile("x.csv"); string(got) != "mine" || !slices.Equal(h.notices, []string{
		"wrote 2 rows to b.csv in the file store; run 'rainsql fs get b.csv .' to download it",
	}) {
		t.Errorf("x.csv has %q, told %q", got, h.notices)
	}
	if left, err := os.ReadDir("."); err != nil || len(left) != 1 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

// appendingHandler is a result handler. When it is notified that the query is waiting for rows, it
// appends the first rows to the source.
type appendingHandler struct {
	*recorder
	add func()
}

func (h appendingHandler) Notice(text string) {
	if strings.Contains(text, "no rows yet") {
		h.add()
	}
	h.recorder.Notice(text)
}

func TestRemoteFollowsEmptyFile(t *testing.T) {
	e, far := client(t)
	put(t, far.files, "e.jsonl", "", sdfs.Replace)
	h := appendingHandler{&recorder{}, func() { put(t, far.files, "e.jsonl", "{\"a\": 7}\n", sdfs.Append) }}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	if err := e.NewSession(nil).Run(ctx, "test", "FROM 'e.jsonl' FOLLOW LIMIT 1", h); err != nil {
		t.Fatal(err)
	}
	if h.String() != "a\n7\n" {
		t.Errorf("got %s", h)
	}
}

// If a query writes only a local file, the error does not mention other files.
func TestLocalFileFailsAlone(t *testing.T) {
	e, far := client(t)
	far.after = func() error { return os.WriteFile("out.csv", nil, 0o600) }
	if _, err := ask(t, e, "FROM 'a.csv' INTO './out.csv' (mode = 'error')"); !errors.Is(err, fs.ErrExist) ||
		isError(err, "was written") {
		t.Error(err)
	}
}
