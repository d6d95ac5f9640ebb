package engine_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/sdfs"
)

// events writes rows whose timestamps are out of order by less than five seconds.
func events(t *testing.T, rnd *rand.Rand, rows int) (size int64) {
	t.Helper()
	var b strings.Builder
	b.WriteString("ts,k,n,text\n")
	at := time.Date(2026, 1, 1, 10, 0, 0, 0, time.UTC)
	for range rows {
		at = at.Add(time.Duration(rnd.IntN(3000)) * time.Millisecond)
		ts := at.Add(-time.Duration(rnd.IntN(4999)) * time.Millisecond).Format("2006-01-02 15:04:05.000")
		if rnd.IntN(20) == 0 {
			ts = ""
		}
		fmt.Fprintf(&b, "%s,%c,%d,\"a\n%d\"\n", ts, 'a'+rune(rnd.IntN(4)), rnd.IntN(10), rnd.IntN(3))
	}
	if err := os.WriteFile("ev.csv", []byte(b.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	return int64(b.Len())
}

// sorted sorts the rows of a CSV result, keeping the header first.
func sorted(csv string) string {
	lines := strings.SplitAfter(csv, "\n")
	slices.Sort(lines[1:])
	return strings.Join(lines, "")
}

// appended lists append-only queries. A stream of such a query emits each row once.
var appended = []string{
	"FILTER n > 3 TRANSFORM ts, k, text, _line, _offset",
	"LEFT JOIN './t.csv' AS t USING (k) TRANSFORM k, n, name",
	"TRANSFORM k, n UNION ALL (FROM './ev.csv' %s FILTER n = 1 TRANSFORM k, n)",
	`PARSE text WITH '(?P<letter>[a-z])\n(?P<digit:INT>[12])' TRANSFORM k, letter, digit`,
	"TRANSFORM ts, n, n + 1 AS m UNPIVOT v FOR name IN (n, m)",
	"AS ev LEFT ASOF JOIN './u.csv' AS u ON ev.k = u.k AND ev.n >= u.n TRANSFORM ev.k, ev.n, name",
	"AS ev ASOF JOIN './u.csv' AS u ON ev.n NEAREST u.n WITHIN 1 TRANSFORM ev.n, abs(ev.n - u.n) AS d",
	"AS ev JOIN './u.csv' AS u ON ev.n BETWEEN u.n AND u.n + 2 TRANSFORM ev.k, ev.n, name",
	"TRANSFORM k, {'a': n, 'b': text} AS s TRANSFORM k, s.*",
	"AGGREGATE count(*) AS c BY tumble(ts, 10s), k SORT window_end, c DESC, k LIMIT 1 BY window_end",
	"AS ev ASOF JOIN './u.csv' AS u ON ev.n >= u.n AGGREGATE count(*) AS c, max(u.n) AS m BY tumble(ts, 10s), name",
	"AGGREGATE count(*) AS c BY tumble(ts, 10s), k AS g ASOF JOIN './u.csv' AS u ON c >= u.n TRANSFORM DISTINCT window_end, name",
	"AGGREGATE count(*) AS c, max(n) AS m BY tumble(ts, 10s), k PIVOT sum(c), max(m) AS most FOR k IN ('a', 'c')",
	"TRANSFORM k, n SAMPLE 100 PERCENT",
	"AGGREGATE count(*) AS n, sum(n) AS s, avg(n) AS a, min(text) AS t, approx_count_distinct(n) AS d BY tumble(ts, 10s), k",
	"AGGREGATE count(DISTINCT n) AS d, list(n) AS l, string_agg(text, '|' ORDER BY n, text) AS t, first(n) AS f, median(n) AS m BY tumble(ts, 7s)",
	"AGGREGATE count(*) AS c, max(n) AS m BY hop(ts, 10s, 3s), k",
	"AGGREGATE count(*) AS c, last(text) AS t BY cumulate(ts, 20s, 5s)",
	"AGGREGATE count(*) AS c BY tumble(ts, 10s), k EXTEND row_number() OVER (PARTITION BY window_end ORDER BY c DESC, k) AS r FILTER r <= 2",
	"AGGREGATE count(*) AS c BY tumble(ts, 10s), k DISTINCT AGGREGATE sum(c) AS c, count(*) AS k BY window_end",
	"FILTER k <> 'b' AGGREGATE count(*) AS c BY tumble(ts, 10s), k JOIN './t.csv' AS t USING (k) TRANSFORM window_start, name, c SORT window_start, c, name",
}

// Once its input has ended, a stream must have produced the same rows as the equivalent bounded
// query, regardless of epoch boundaries.
func TestStreamIsBounded(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("t.csv", []byte("k,name\na,Anna\nb,Bert\nc,Carl\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile("u.csv", []byte("k,n,name\na,1,low\na,5,high\nb,3,mid\nc,8,top\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	rnd := rand.New(rand.NewPCG(1, 2))
	for round := range 6 {
		size := events(t, rnd, 10+round*60)
		cuts := make([]int64, rnd.IntN(12))
		for i := range cuts {
			cuts[i] = rnd.Int64N(size)
		}
		slices.Sort(cuts)
		cuts = append(cuts, size)
		for n, q := range appended {
			if testing.Short() && (n+round)%2 != 0 {
				continue
			}
			for i, cfg := range []engine.Config{
				{Parallelism: 1}, {Parallelism: 3, SplitBytes: 300}, {Parallelism: 2},
			}[:2+round%2] {
				run := func(follow string) string {
					src := "SET checkpoint_interval = 0s; FROM './ev.csv' " + follow + " " +
						strings.ReplaceAll(q, "%s", follow)
					if i == 2 { // also test the case in which the state is kept in the store
						cfg.Store = sdfs.Config{Dir: t.TempDir()}
						src += " INTO 'out.csv'; FROM 'out.csv' (format = 'text')"
					}
					got, err := enginetest.Run(t,
						engine.WithCuts(cfg, func(string) []int64 { return slices.Clone(cuts) }), nil, "test", src)
					if err != nil {
						t.Fatalf("%s: %v", src, err)
					}
					return sorted(got)
				}
				if got, want := run("FOLLOW EVENT TIME ts WATERMARK 5s"), run(""); got != want {
					t.Fatalf("%s, cut at %v\n--- stream\n%s--- whole\n%s", q, cuts, got, want)
				}
			}
		}
	}
}

// keptTables lists queries for which a stream maintains an updating result.
var keptTables = []string{
	"AGGREGATE count(*) AS c, sum(n) AS s BY k SORT c DESC, k LIMIT 3",
	"AGGREGATE count(*) AS c, count(DISTINCT text) AS d, median(n) AS m, list(n) AS l",
	"TRANSFORM k, n DISTINCT SORT k, n",
	"AGGREGATE count(*) AS c BY k, n SORT c DESC, k, n LIMIT 2 BY k",
	"AGGREGATE max(n) AS m BY k AS g LEFT ASOF JOIN './t.csv' AS t ON g >= t.k TRANSFORM g, m, name SORT g",
	"AGGREGATE count(*) AS c BY k, n PIVOT sum(c) FOR k IN ('a', 'b') SORT n",
	"AGGREGATE max(n) AS m BY k JOIN './t.csv' AS t USING (k) EXTEND rank() OVER (ORDER BY m DESC) AS r SORT r, k",
	"AGGREGATE count(*) AS c BY tumble(ts, 10s), k AGGREGATE sum(c) AS c, max(c) AS most BY k SORT k",
}

// The final version of an updating result equals the result of the bounded query.
func TestStreamIsKept(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("t.csv", []byte("k,name\na,Anna\nb,Bert\nc,Carl\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	rnd := rand.New(rand.NewPCG(3, 4))
	for round := range 4 {
		size := events(t, rnd, 20+round*100)
		cuts := []int64{rnd.Int64N(size), size, size}
		slices.Sort(cuts)
		for _, q := range keptTables {
			for _, cfg := range []engine.Config{{Parallelism: 1}, {Parallelism: 3, SplitBytes: 300}} {
				run := func(follow string) string {
					src := "SET checkpoint_interval = 0s; FROM './ev.csv' " + follow + " " + q +
						" INTO './out.jsonl'; FROM './out.jsonl'"
					got, err := enginetest.Run(t,
						engine.WithCuts(cfg, func(string) []int64 { return slices.Clone(cuts) }), nil, "test", src)
					if err != nil {
						t.Fatalf("%s: %v", src, err)
					}
					return got
				}
				if got, want := run("FOLLOW EVENT TIME ts WATERMARK 5s"), run(""); got != want {
					t.Fatalf("%s, cut at %v\n--- stream\n%s--- whole\n%s", q, cuts, got, want)
				}
			}
		}
	}
}

// LIMIT counts the query's output rows, not the rows written by TEE.
func TestStreamLimit(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("n.csv", []byte("n\n1\n2\n3\n4\n5\n6\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg := engine.WithCuts(engine.Config{Parallelism: 1}, func(string) []int64 { return []int64{4, 6, 8, 10, 12, 14} })
	got, err := enginetest.Run(t, cfg, nil, "test", "SET checkpoint_interval = 0s; FROM './n.csv' FOLLOW TEE INTO './all.csv' FILTER n % 2 = 0 LIMIT 2")
	if want := "n\n2\n4\n"; err != nil || got != want {
		t.Errorf("%q, not %q: %v", got, want, err)
	}
}

// A resumed query keeps its original schema, regardless of the data that arrived later.
func TestStreamKeepsTypes(t *testing.T) {
	t.Chdir(t.TempDir())
	follow := func(text string) error {
		if err := os.WriteFile("n.jsonl", []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		cfg := engine.WithCuts(engine.Config{Store: sdfs.Config{Dir: "store"}}, func(string) []int64 {
			return []int64{int64(len(text))}
		})
		_, err := enginetest.Run(t, cfg, nil, "test", "FROM './n.jsonl' FOLLOW INTO 'out.csv'")
		return err
	}
	text := "{\"n\":1}\n"
	if err := follow(text); err != nil {
		t.Fatal(err)
	}
	text += "{\"n\":2,\"new\":true}\n"
	if err := follow(text); err != nil {
		t.Error(err)
	}
	if err := follow(text + "{\"n\":2.5}\n"); err == nil ||
		!strings.Contains(err.Error(), "value '2.5' is not a valid INT") {
		t.Errorf("2.5 among numbers of type INT: %v", err)
	}
	got, err := enginetest.Run(t, engine.Config{Store: sdfs.Config{Dir: "store"}}, nil, "test", "FROM 'out.csv'")
	if want := "n\n1\n2\n"; err != nil || got != want {
		t.Errorf("%q, not %q: %v", got, want, err)
	}
}

// A resumed query reports counts since it resumed, whereas a job reports counts since it was
// created.
func TestStreamCounts(t *testing.T) {
	t.Chdir(t.TempDir())
	text := "n\n1\n2\n"
	var h *recorder
	var last engine.JobStatus
	for _, more := range []string{"3\nbad\n", "4\n", "worse\n5\n"} {
		text += more
		if err := os.WriteFile("n.csv", []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		cfg := engine.WithCuts(engine.Config{Store: sdfs.Config{Dir: "store"}}, func(string) []int64 {
			return []int64{int64(len(text))}
		})
		e := engine.New(cfg)
		h = &recorder{}
		const query = "FROM './n.csv' (columns = (n INT), on_error = 'skip') FOLLOW FILTER n > 1 INTO "
		err := e.NewSession(nil).Run(t.Context(), "test", query+"'out.csv'", h)
		job := engine.Job{
			Text: query + "'job.csv'", Folder: "system/jobs/1/", Report: func(s engine.JobStatus) { last = s },
		}
		if err = errors.Join(err, e.RunJob(t.Context(), job), e.Close()); err != nil {
			t.Fatal(err)
		}
	}
	if want := "read 2 rows, 1 skipped (on_error = 'skip')"; !slices.Contains(h.notices, want) {
		t.Errorf("%q, without %q", h.notices, want)
	}
	if last.Read != 7 || last.Used != 4 || last.Filtered != 1 || last.Skipped != 2 {
		t.Errorf("the job tells %+v", last)
	}
}

// The final notice of a stream includes all counters.
func TestNulledCounts(t *testing.T) {
	t.Chdir(t.TempDir())
	text := "n,m\n1,1\n2,x\ny,z\n3,3\n"
	check(t, os.WriteFile("n.csv", []byte(text), 0o600))
	for mode, want := range map[string]string{
		"null": "read 4 rows, 2 with values replaced by NULL (on_error = 'null')",
		"skip": "read 4 rows, 2 skipped (on_error = 'skip')",
	} {
		h := &recorder{}
		e := engine.New(engine.WithCuts(engine.Config{}, func(string) []int64 { return []int64{8, int64(len(text))} }))
		check(t, e.NewSession(nil).Run(t.Context(), "test", "FROM './n.csv' (columns = (n INT, m INT), on_error = '"+
			mode+"') FOLLOW AGGREGATE count(*) AS c, sum(n + m) AS s", h))
		check(t, e.Close())
		if got := h.notices[len(h.notices)-1]; got != want {
			t.Errorf("%s: %q, not %q", mode, got, want)
		}
	}
}

// absentTable is a handler that briefly removes a table once the handler has received the first
// rows.
type absentTable struct {
	*recorder
	once sync.Once
}

func (h *absentTable) Rows(s types.Schema) (connect.Sink, error) {
	sink, err := h.recorder.Rows(s)
	return &absentTableSink{sink, h}, err
}

type absentTableSink struct {
	connect.Sink
	h *absentTable
}

func (s *absentTableSink) Write(cols []arrow.Array, rows int) error {
	var err error
	s.h.once.Do(func() {
		err = os.Rename("t.csv", "away.csv")
		time.AfterFunc(20*time.Millisecond, func() { _ = os.Rename("away.csv", "t.csv") })
	})
	return errors.Join(err, s.Sink.Write(cols, rows))
}

// A stream keeps running if a joined table disappears briefly, for example while it is being
// rewritten.
func TestAbsentTable(t *testing.T) {
	t.Chdir(t.TempDir())
	check(t, errors.Join(os.WriteFile("n.csv", []byte("k,n\na,1\nb,2\na,3\n"), 0o600),
		os.WriteFile("t.csv", []byte("k,name\na,Anna\nb,Bert\n"), 0o600)))
	h := &absentTable{recorder: &recorder{}}
	e := engine.New(engine.WithCuts(engine.Config{Parallelism: 1}, func(string) []int64 {
		return append([]int64{8}, slices.Repeat([]int64{16}, 100)...)
	}))
	check(t, e.NewSession(nil).Run(t.Context(), "test",
		"SET checkpoint_interval = 0s; FROM './n.csv' FOLLOW JOIN './t.csv' AS t USING (k) TRANSFORM n, name", h))
	check(t, e.Close())
	if want := "n,name\n1,Anna\n2,Bert\n3,Anna\n"; h.String() != want {
		t.Errorf("%q, not %q", h, want)
	}
	if _, err := os.Stat("t.csv"); err != nil {
		t.Error("the table was not away:", err)
	}
}

func TestNulledCountsOfEpochs(t *testing.T) {
	t.Chdir(t.TempDir())
	check(t, os.WriteFile("n.csv", []byte("n\nx\ny\nz\n"), 0o600))
	h := &recorder{}
	e := engine.New(engine.WithCuts(engine.Config{}, func(string) []int64 { return []int64{6, 8} }))
	check(t,
		e.NewSession(nil).Run(t.Context(), "test", "FROM './n.csv' (columns = (n INT), on_error = 'null') FOLLOW", h))
	if want := "read 3 rows, 3 with values replaced by NULL (on_error = 'null')"; !slices.Contains(h.notices, want) {
		t.Errorf("%q, without %q", h.notices, want)
	}
}
