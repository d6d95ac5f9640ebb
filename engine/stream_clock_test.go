package engine_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/sdfs"
)

// A timedStep appends rows to n.csv, and resumes a query at the given time of day on 2026-01-01.
type timedStep struct{ at, rows, want string }

// runTimedSteps checks the contents of out.csv after each step.
func runTimedSteps(t *testing.T, query string, steps []timedStep) {
	t.Helper()
	t.Chdir(t.TempDir())
	g := &growing{t: t}
	for _, s := range steps {
		cfg := g.add(s.rows)
		cfg.Now = func() time.Time { return timeOfDay(t, s.at) }
		if _, err := enginetest.Run(t, cfg, nil, "test", query+" INTO 'out.csv'"); err != nil {
			t.Fatal(err)
		}
		g.has("out.csv", s.want)
	}
}

// A condition on now() also applies to the earlier rows of an updating result, regardless of where
// the condition appears in the query.
func TestConditionsOnNow(t *testing.T) {
	const (
		from   = "FROM './n.csv' FOLLOW "
		recent = "ts > now() - INTERVAL '5 minutes'"
		keys   = "(FROM range(3) TRANSFORM value AS k, INTERVAL '5 minutes' AS age) AS t"
	)
	for _, query := range []string{
		from + "FILTER " + recent + " AGGREGATE count(*) AS n",
		from + "AGGREGATE count(*) FILTER (WHERE " + recent + ") AS n",
		from + "AGGREGATE sum(CASE WHEN " + recent + " THEN 1 ELSE 0 END) AS n",
		from + "EXTEND " + recent + " AS fresh AGGREGATE count_if(fresh) AS n",
		from + "FILTER ts > (SELECT now() - INTERVAL '5 minutes') AGGREGATE count(*) AS n",
		from + "JOIN " + keys + " ON n.k = t.k AND ts > now() - age AGGREGATE count(*) AS n",
		from + "LEFT JOIN " + keys + " ON n.k = t.k AND ts > now() - age AGGREGATE count(age) AS n",
		from + "FILTER EXISTS (FROM " + keys + " FILTER t.k = n.k AND ts > now() - age) AGGREGATE count(*) AS n",
	} {
		t.Run(query, func(t *testing.T) {
			runTimedSteps(t, query, []timedStep{
				{"10:01:00", "k,ts\n1,2026-01-01 10:00:00\n2,2026-01-01 10:01:00\n", "n\n2\n"},
				{"10:05:30", "1,2026-01-01 10:05:00\n", "n\n2\n"},
				{"10:20:00", "2,2026-01-01 10:19:00\n", "n\n1\n"},
			})
		})
	}
}

// A row of a keyed source keeps its proc_time() until the row changes.
func TestArrivalTimeOfKeyedRows(t *testing.T) {
	const from = "FROM './n.csv' (key = k) FOLLOW "
	for _, query := range []string{
		from + "TRANSFORM k, v, minute(proc_time()) AS m SORT k",
		from + "AGGREGATE max(minute(proc_time())) AS m BY k, v SORT k",
	} {
		runTimedSteps(t, query, []timedStep{
			{"10:01:00", "k,v\n1,a\n2,b\n", "k,v,m\n1,a,1\n2,b,1\n"},
			{"10:02:00", "3,c\n", "k,v,m\n1,a,1\n2,b,1\n3,c,2\n"},
			{"10:03:00", "1,d\n", "k,v,m\n1,d,3\n2,b,1\n3,c,2\n"},
		})
	}
}

// EMIT EVERY also shows the open windows, and it changes the result only when an interval has
// ended.
func TestEmitEvery(t *testing.T) {
	const from = "'./n.csv' FOLLOW EVENT TIME ts "
	for _, query := range []string{
		"FROM " + from + "AGGREGATE count(*) AS n BY tumble(ts, 1m) EMIT EVERY 10s TRANSFORM minute(window_start) AS m, n",
		"SELECT minute(window_start) AS m, count(*) AS n FROM " + from + "GROUP BY tumble(ts, 1m) EMIT EVERY 10s",
	} {
		got := runClockedEpochs(t, query+" EMIT CHANGES", []timedStep{
			{at: "10:00:01", rows: "ts\n2026-01-01 10:00:01\n"},
			{at: "10:00:05", rows: "2026-01-01 10:00:05\n"},
			{at: "10:00:12", rows: "2026-01-01 10:00:12\n"},
			{at: "10:01:03", rows: "2026-01-01 10:01:03\n"},
			{at: "10:01:04", rows: "2026-01-01 10:00:59\n"}, // this row is late
			{at: "10:01:11", rows: "2026-01-01 10:01:11\n"},
		})
		want := []string{"", "", "insert,0,2", "delete,0,2 insert,0,3", "", "insert,1,1", "delete,1,1 insert,1,2"}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", query, got, want)
		}
	}
}

// runClockedEpochs runs one epoch for each step, followed by a final epoch. It returns the output
// of each epoch.
func runClockedEpochs(t *testing.T, query string, steps []timedStep) (outputs []string) {
	t.Helper()
	t.Chdir(t.TempDir())
	var text string
	var sizes []int64
	for _, s := range steps {
		text += s.rows
		sizes = append(sizes, int64(len(text)))
	}
	check(t, os.WriteFile("n.csv", []byte(text), 0o600))
	var epochs atomic.Int64
	cfg := engine.WithCuts(engine.Config{Store: sdfs.Config{Dir: "store"}}, func(string) []int64 { return sizes })
	cfg.Now = func() time.Time { return timeOfDay(t, steps[min(int(epochs.Load()), len(steps)-1)].at) }
	e := engine.New(cfg)
	defer func() { check(t, e.Close()) }()
	seen := 1 // the header line counts as already seen
	check(t, e.RunJob(t.Context(), engine.Job{
		Text: query + " INTO './out.csv'", Folder: "system/jobs/1/",
		Settings: map[string]string{"checkpoint_interval": "0s"},
		Report: func(engine.JobStatus) {
			out, _ := os.ReadFile("out.csv") // the file does not exist until it has rows
			lines := strings.Fields(string(out))
			outputs, seen = append(outputs, strings.Join(lines[min(seen, len(lines)):], " ")), max(seen, len(lines))
			epochs.Add(1)
		},
	}))
	return outputs
}

func timeOfDay(t *testing.T, clock string) time.Time {
	at, err := time.Parse(time.DateTime, "2026-01-01 "+clock)
	check(t, err)
	return at
}

// Operators that rely on the watermark output a row as soon as it is final, and drop late rows.
func TestWhenRowsBecomeFinal(t *testing.T) {
	steps := []timedStep{
		{at: "11:00:00", rows: "id,ts,k\n1,2026-01-01 10:00:00,a\n2,2026-01-01 10:00:08,a\n"},
		{at: "11:00:00", rows: "3,2026-01-01 10:00:30,b\n"},
		{at: "11:00:00", rows: "4,2026-01-01 10:00:01,a\n5,,a\n6,2026-01-01 10:00:27,b\n"}, // row 4 is late
		{at: "11:00:00", rows: "7,2026-01-01 10:01:00,a\n"},
	}
	const let = "LET s = (FROM './n.csv' FOLLOW EVENT TIME ts WATERMARK 5s); FROM s "
	// the epochs have no watermark, then 3s, 25s and 25s, and finally the end of the input
	for query, want := range map[string][]string{
		"TRANSFORM id, lag(id) OVER (PARTITION BY k ORDER BY ts) AS p": {"", "1,", "2,1", "",
			"6, 3,6 7,2"},
		"AGGREGATE string_agg(id::STRING, '+') AS ids BY k, session(ts, 10s) TRANSFORM ids": {"", "", "1+2", "", "3+6 7"},
		"AS l LEFT JOIN s AS r ON l.k = r.k AND r.ts > l.ts AND r.ts <= l.ts + 10s TRANSFORM l.id, r.id AS next": {
			"1,2", "", "6,3 2,", "", "3, 7,"},
	} {
		got := runClockedEpochs(t, let+query, steps)
		if last := len(got) - 1; strings.Contains(query, "JOIN") { // unmatched rows have no order
			got[last] = strings.Join(slices.Sorted(strings.FieldsSeq(got[last])), " ")
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", query, got, want)
		}
	}
}

// A row that one operator drops as late is reported, even if another operator could have used it.
func TestLateForOneOperator(t *testing.T) {
	steps := []timedStep{
		{at: "11:00:00", rows: "ts,v\n2026-01-01 10:00:10,1\n2026-01-01 10:03:10,2\n"},
		{at: "11:00:00", rows: "2026-01-01 10:01:10,100\n"},
	}
	const rest = " LIMIT 1 BY v, ts AGGREGATE sum(v) AS s BY tumble(ts, 5m) TRANSFORM s"
	if got := runClockedEpochs(t, "FROM './n.csv' FOLLOW"+rest, steps); !slices.Equal(got, []string{"", "", "103"}) {
		t.Errorf("an inferred event time applies only to the window: got %q", got)
	}
	got := runClockedEpochs(t, "FROM './n.csv' FOLLOW EVENT TIME ts LATE INTO './late.csv'"+rest, steps)
	late, err := os.ReadFile("late.csv")
	if !slices.Equal(got, []string{"", "", "3"}) || !strings.HasSuffix(string(late), ",100\n") {
		t.Errorf("got %q and late rows %q: %v", got, late, err)
	}
}

// A subquery that is not bounded by time keeps the outer rows that have no event time.
func TestSubqueryKeepsUntimedRows(t *testing.T) {
	runTimedSteps(t, "LET s = (FROM './n.csv' FOLLOW EVENT TIME ts); SELECT v, "+
		"(SELECT count(*) FROM s AS b WHERE b.ts < a.ts OR a.ts IS NULL) AS n FROM s AS a ORDER BY v", []timedStep{
		{"11:00:00", "ts,v\n2026-01-01 10:00:10,1\n,2\n", "v,n\n1,0\n2,2\n"},
	})
}

// A source that has had no rows yet holds back the watermark until the source becomes idle. IDLE …
// ADVANCE then moves the watermark to the system clock.
func TestIdleSources(t *testing.T) {
	t.Chdir(t.TempDir())
	const orders = "ts,id\n2026-01-01 10:00:00,1\n2026-01-01 10:00:30,2\n"
	check(t, os.WriteFile("orders.csv", []byte(orders), 0o600))
	check(t, os.WriteFile("shipments.csv", []byte("ts,id\n"), 0o600))
	for advance, want := range map[string]string{"": "1", "ADVANCE": "1 2"} {
		var seconds atomic.Int64
		e := engine.New(engine.Config{
			Store: sdfs.Config{Dir: t.TempDir()},
			Now: func() time.Time {
				return timeOfDay(t, "10:00:31").Add(time.Duration(seconds.Load()) * time.Second)
			},
		})
		ctx, stop := context.WithTimeout(t.Context(), time.Minute)
		source := " (columns = (ts TIMESTAMP, id INT)) FOLLOW EVENT TIME ts IDLE 1s " + advance
		var got string
		err := e.RunJob(ctx, engine.Job{
			Text: "FROM './orders.csv'" + source + " AS o ANTI JOIN './shipments.csv'" + source + " AS s " +
				"ON s.id = o.id AND s.ts BETWEEN o.ts AND o.ts + 10s TRANSFORM id SORT id INTO './out.csv'",
			Folder: "system/jobs/1/",
			Report: func(s engine.JobStatus) {
				if seconds.Swap(60) == 0 && !s.Watermark.IsZero() {
					t.Errorf("the watermark is %v although a source is not idle yet", s.Watermark)
				}
				out, _ := os.ReadFile("out.csv")
				if got = strings.TrimPrefix(strings.Join(strings.Fields(string(out)), " "), "id "); got == want {
					stop()
				}
			},
		})
		if stop(); got != want {
			t.Errorf("IDLE 1s %s: got %q, want %q: %v", advance, got, want, err)
		}
		check(t, errors.Join(e.Close(), os.Remove("out.csv")))
	}
}

func TestEarlyAndFinalReaders(t *testing.T) {
	t.Chdir(t.TempDir())
	check(t, os.WriteFile("n.csv", []byte("ts\n2026-01-01 10:00:00\n"), 0o600))
	const windows = "LET w = (FROM './n.csv' FOLLOW EVENT TIME ts AGGREGATE count(*) AS n BY tumble(ts, 1m)); EXPLAIN "
	_, err := enginetest.Run(t, engine.Config{}, nil, "test", windows+"FROM w EMIT ON CHANGE UNION ALL (FROM w)")
	if err == nil || !strings.Contains(err.Error(), "both with and without early results") {
		t.Errorf("got %v", err)
	}
	plan, err := enginetest.Run(t, engine.Config{}, nil, "test",
		windows+"FROM w AGGREGATE max(n) BY tumble(window_end, 1h) EMIT EVERY 10s")
	if err != nil || strings.Count(plan, "until its window closes") != 2 {
		t.Errorf("both windows must close: %v\n%s", err, plan)
	}
}
