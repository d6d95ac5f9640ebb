package engine_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
)

// growing is a file that grows between runs. Each run reads to the current end of the file.
type growing struct {
	t    *testing.T
	text string
}

func (g *growing) add(more string) engine.Config {
	g.text += more
	if err := os.WriteFile("n.csv", []byte(g.text), 0o600); err != nil {
		g.t.Fatal(err)
	}
	return engine.WithCuts(engine.Config{Store: sdfs.Config{Dir: "store"}}, func(string) []int64 {
		return []int64{int64(len(g.text))}
	})
}

func (g *growing) has(name, want string) {
	g.t.Helper()
	got, err := enginetest.Run(g.t, engine.Config{Store: sdfs.Config{Dir: "store"}}, nil, "test", "FROM '"+name+"'")
	if err != nil || got != want {
		g.t.Errorf("%s has %q, not %q: %v", name, got, want, err)
	}
}

// A query that failed on a bad value can resume with different options, and its columns keep their
// types.
func TestGoesOnWithOtherOptions(t *testing.T) {
	t.Chdir(t.TempDir())
	g := &growing{t: t}
	run := func(more, options string) error {
		_, err := enginetest.Run(t, g.add(more), nil, "test", "LET others = (FROM './n.csv'); FROM './n.csv' "+options+
			" FOLLOW AGGREGATE sum(n) AS s BY k INTO 'out.csv'")
		return err
	}
	if err := run("k,n\na,1\nb,2\n", ""); err != nil {
		t.Fatal(err)
	}
	for range 2 { // run twice, because the second run could infer the types from the whole file
		if err := run("a,x\n", ""); err == nil || !strings.Contains(err.Error(), "value 'x' is not a valid INT") {
			t.Errorf("x among numbers: %v", err)
		}
	}
	if err := run("b,5\n", "/* go on */ (on_error = 'skip')"); err != nil {
		t.Fatal(err)
	}
	g.has("out.csv", "k,s\na,1\nb,7\n")
}

// A job can resume with a new query that has the same grouping, without rereading its input.
func TestJobGoesOn(t *testing.T) {
	t.Chdir(t.TempDir())
	g := &growing{t: t}
	var last engine.JobStatus
	run := func(more, text string) error {
		e := engine.New(g.add(more))
		err := e.RunJob(t.Context(), engine.Job{
			Text: text, Folder: "system/jobs/1/", Report: func(s engine.JobStatus) { last = s },
		})
		return errors.Join(err, e.Close())
	}
	const query = "FROM './n.csv' FOLLOW AGGREGATE count(*) AS c, sum(n) AS s BY k INTO 'out.csv'"
	for _, step := range []struct{ more, text, refused string }{
		{more: "k,n\na,1\nb,2\n", text: query},
		{more: "a,3\nb,x\n", text: query, refused: "value 'x' is not a valid INT"},
		{text: strings.Replace(query, "sum(n)", "max(n)", 1),
			refused: "the checkpoint has count(*), sum(n) BY k, but the query has count(*), max(n) BY k"},
		{text: strings.Replace(query, "'./n.csv'", "'./n.csv' (columns = (n FLOAT))", 1),
			refused: "with types INT, INT, INT, STRING, but the query has INT, FLOAT, FLOAT, STRING"},
		{text: strings.Replace(query, " AGGREGATE", " FILTER n < 5 AGGREGATE", 1),
			refused: "value 'x' is not a valid INT"},
		{text: "FROM './n.csv' (on_error = 'skip') FOLLOW EVENT TIME t FILTER n < 5 INTO 'out.csv'", refused: `column "t" does not exist`},
		{text: "FROM './n.csv' FOLLOW INTO 'out.csv'",
			refused: "the checkpoint has count(*), sum(n) BY k, but the query does not"},
		{
			text:    "FROM './n.csv' (on_error = 'skip') FOLLOW AGGREGATE count(*) AS c, sum(n) AS s BY k DROP s INTO 'out.csv'",
			refused: "for count(*), sum(n) BY k, the checkpoint stores count(*), sum(n), but the query uses count(*); to start over, add (mode = 'replace') after the INTO target, or DROP and CREATE the job",
		},
		{text: "FROM './n.csv' (on_error = 'skip') FOLLOW FILTER n < 5 AGGREGATE count(*) AS c, sum(n) AS s BY k SORT s DESC INTO 'out.csv'"},
	} {
		err := run(step.more, step.text)
		if step.refused == "" && err != nil ||
			step.refused != "" && (err == nil || !strings.Contains(err.Error(), step.refused)) {
			t.Errorf("%s: %v, not %q", step.text, err, step.refused)
		}
	}
	g.has("out.csv", "k,c,s\na,2,4\nb,1,2\n")
	if last.Read != 4 || last.Used != 3 || last.Skipped != 1 {
		t.Errorf("it tells %+v", last)
	}
}

// Verbs after an AGGREGATE affect the output but not the state. If the job's query is replaced, the
// new query therefore sees all groups.
func TestJobKeepsAllGroups(t *testing.T) {
	for _, behind := range []string{
		"FILTER k = 'a'", "JOIN (FROM range(1) TRANSFORM 'a' AS k) USING (k)",
		"FILTER k IN (FROM range(1) TRANSFORM 'a')", "FILTER s > 100", "LIMIT 1",
	} {
		t.Run(behind, func(t *testing.T) {
			t.Chdir(t.TempDir())
			g := &growing{t: t}
			run := func(more, behind string) {
				t.Helper()
				e := engine.New(g.add(more))
				text := "FROM './n.csv' FOLLOW AGGREGATE count(*) AS c, sum(n) AS s BY k " + behind +
					" INTO 'out.csv' (mode = 'replace')"
				err := e.RunJob(t.Context(), engine.Job{
					Text: text, Folder: "system/jobs/1/", Report: func(engine.JobStatus) {},
				})
				if err := errors.Join(err, e.Close()); err != nil {
					t.Fatal(err)
				}
			}
			run("k,n\na,1\nb,2\nb,3\n", behind)
			run("b,4\n", "SORT k")
			g.has("out.csv", "k,c,s\na,1,1\nb,3,9\n")
		})
	}
}

// A job cannot resume with windows of a different size, kind or time column. A different way of
// writing the same windows is accepted.
func TestJobKeepsWindows(t *testing.T) {
	t.Chdir(t.TempDir())
	g := &growing{t: t}
	run := func(more, text string) error {
		e := engine.New(g.add(more))
		err := e.RunJob(t.Context(), engine.Job{
			Text: text, Folder: "system/jobs/1/", Report: func(engine.JobStatus) {},
		})
		return errors.Join(err, e.Close())
	}
	const source, groups = "FROM './n.csv' FOLLOW EVENT TIME at ",
		"AGGREGATE count(*) AS c BY tumble(at, 1m) INTO 'out.csv'"
	const kept = "the checkpoint has count(*) BY window_start, window_end with windows of tumble(at, 1m), but the query has "
	for _, step := range []struct{ text, refused string }{
		{text: source + groups},
		{text: source + strings.Replace(groups, "1m", "10m", 1), refused: kept + "tumble(at, 10m)"},
		{text: source + strings.Replace(groups, "tumble(at, 1m)", "hop(at, 1m, 30s)", 1),
			refused: kept + "hop(at, 1m, 30s)"},
		{text: source + strings.Replace(groups, "tumble(at, 1m)", "cumulate(at, 1m, 30s)", 1),
			refused: kept + "cumulate(at, 1m, 30s)"},
		{text: strings.ReplaceAll(source+groups, "at", "b"), refused: kept + "tumble(b, 1m)"},
		{text: source + strings.Replace(groups, "at,", "proc_time(),", 1), refused: kept + "tumble(proc_time(), 1m)"},
		{text: source + "WATERMARK 5s FILTER b IS NOT NULL RENAME at AS t " +
			strings.Replace(groups, "at, 1m", "t, 60s", 1)},
	} {
		more := ""
		if step.refused == "" {
			more = "at,b\n2026-01-01 10:00:00,2026-01-01 10:00:00\n"[len(g.text):]
		}
		err := run(more, step.text)
		if step.refused == "" && err != nil ||
			step.refused != "" && (err == nil || !strings.Contains(err.Error(), step.refused)) {
			t.Errorf("%s: %v, not %q", step.text, err, step.refused)
		}
	}
	g.has("out.csv", "window_start,window_end,c\n2026-01-01T10:00:00Z,2026-01-01T10:01:00Z,1\n")
}

// A key that first appears in later JSON rows is reported once, and is read when the options
// declare it.
func TestNewKeys(t *testing.T) {
	t.Chdir(t.TempDir())
	e := engine.New(engine.Config{Store: sdfs.Config{Dir: "store"}})
	defer e.Close()
	store, err := e.Store(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	run := func(row, columns string) []string {
		h := &recorder{}
		if err := store.Append(t.Context(), "a.jsonl", []byte(row+"\n")); err != nil {
			t.Fatal(err)
		}
		err := e.NewSession(nil).Run(t.Context(), "test",
			"SET time_limit = 300ms; FROM 'a.jsonl' "+columns+" FOLLOW INTO 'out.jsonl'", h)
		if err != nil {
			t.Fatal(err)
		}
		return h.notices
	}
	run(`{"n":1}`, "")
	want := `a.jsonl has new keys, which are ignored: k, x y; add columns = (k TYPE) to start reading them`
	if got := run(`{"n":2,"x y":true,"k":"v"}`, ""); !slices.Contains(got, want) {
		t.Errorf("%q, without %q", got, want)
	}
	run(`{"n":3,"k":"w"}`, "(columns = (k STRING))")
	got, err := enginetest.Run(t, engine.Config{Files: store.Store}, nil, "test",
		"FROM 'out.jsonl' (columns = (k STRING)) TRANSFORM n, k")
	if want := "n,k\n1,\n2,\n3,w\n"; err != nil || got != want {
		t.Errorf("%q, not %q: %v", got, want, err)
	}
}

// A row older than the watermark is still late after a restart.
func TestLateAfterRestart(t *testing.T) {
	t.Chdir(t.TempDir())
	g := &growing{t: t}
	for _, more := range []string{
		"at,n\n2026-01-01 10:00:10,1\n2026-01-01 10:05:00,2\n", "2026-01-01 10:00:20,3\n2026-01-01 10:09:00,4\n",
	} {
		e := engine.New(g.add(more))
		err := e.RunJob(t.Context(), engine.Job{
			Text:   "FROM './n.csv' FOLLOW EVENT TIME at WATERMARK 0s LATE INTO 'late.csv' AGGREGATE count(*) AS c, sum(n) AS s BY tumble(at, 1m) INTO 'out.csv'",
			Folder: "system/jobs/1/", Report: func(engine.JobStatus) {},
		})
		if err := errors.Join(err, e.Close()); err != nil {
			t.Fatal(err)
		}
	}
	g.has("out.csv", "window_start,window_end,c,s\n2026-01-01T10:00:00Z,2026-01-01T10:01:00Z,1,1\n2026-01-01T10:05:00Z,2026-01-01T10:06:00Z,1,2\n2026-01-01T10:09:00Z,2026-01-01T10:10:00Z,1,4\n")
	g.has("late.csv", "at,n\n2026-01-01T10:00:20Z,3\n")
}

// A job that resumes with the same query keeps its columns, even if the current rows lack one of
// them.
func TestJobKeepsColumns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := engine.New(Store(disks.New()))
		store, err := e.Store(t.Context())
		check(t, err)
		for _, row := range []string{`{"n":1,"k":"a"}`, `{"n":2}`} {
			put(t, store.Store, "a.jsonl", row+"\n", sdfs.Replace)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			job := engine.Job{
				Text: "FROM 'a.jsonl' FOLLOW TRANSFORM n, k INTO 'out.csv'", Folder: "system/jobs/1/",
				Report: func(engine.JobStatus) {},
			}
			if err := e.RunJob(ctx, job); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("%s: %v", row, err)
			}
			cancel()
		}
		h := &recorder{}
		if err := e.NewSession(nil).Run(t.Context(), "test", "FROM 'out.csv'", h); err != nil ||
			h.String() != "n,k\n1,a\n2,\n" {
			t.Errorf("%q, %v", h, err)
		}
		check(t, e.Close())
	})
}
