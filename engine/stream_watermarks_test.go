package engine_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/sdfs"
)

// finalQueries lists queries whose results become final as the watermark advances. Their states
// either expire or have one entry per key.
var finalQueries = []string{
	// interval joins
	"FROM a JOIN b ON a.k = b.k AND b.ts BETWEEN a.ts AND a.ts + 20s TRANSFORM a.id, b.id AS other",
	"FROM a JOIN b ON b.ts > a.ts - 3s AND b.ts - a.ts < 2s TRANSFORM a.id, b.id AS other",
	"FROM a JOIN b ON a.k = b.k AND b.ts BETWEEN a.ts AND a.ts + a.x * 3s TRANSFORM a.id, b.x",
	"FROM a LEFT JOIN b ON a.k = b.k AND b.ts BETWEEN a.ts AND a.ts + 20s TRANSFORM a.x, b.x AS y",
	"FROM a LEFT JOIN b ON a.k = b.k AND b.ts BETWEEN a.ts - 30s AND a.ts + 30s AND a.x < b.x TRANSFORM a.k, b.x",
	"FROM a RIGHT JOIN b ON a.k = b.k AND b.ts BETWEEN a.ts - 15s AND a.ts - 2s TRANSFORM a.x, b.k",
	"FROM a FULL JOIN b ON a.k = b.k AND b.ts BETWEEN a.ts - 8s AND a.ts + 12s TRANSFORM a.x, b.x AS y",
	"FROM a ANTI JOIN b ON a.k = b.k AND b.ts BETWEEN a.ts AND a.ts + 20s TRANSFORM k",
	"SELECT id FROM a WHERE NOT EXISTS (SELECT 1 FROM b WHERE b.k = a.k AND b.ts BETWEEN a.ts AND a.ts + 20s)",
	"FROM a LEFT JOIN a AS c ON a.k = c.k AND c.ts > a.ts AND c.ts <= a.ts + 9s TRANSFORM a.id, c.x",
	"FROM a FULL JOIN b ON a.k = b.k AND time_bucket(30s, a.ts) = time_bucket(30s, b.ts) TRANSFORM a.x, b.x AS y",

	// operators after a join
	"SELECT window_start, count(*) AS n FROM a JOIN b ON a.k = b.k AND b.ts BETWEEN a.ts AND a.ts + 20s " +
		"GROUP BY tumble(a.ts, 1m)",
	"SELECT window_end, count(b.id) AS n FROM a LEFT JOIN b ON a.k = b.k AND b.ts BETWEEN a.ts - 5s AND a.ts + 9s " +
		"GROUP BY hop(a.ts, 1m, 20s) EMIT ON CLOSE",
	"FROM a JOIN b ON a.k = b.k AND b.ts BETWEEN a.ts AND a.ts + 9s JOIN a AS c ON c.k = b.x AND " +
		"c.ts BETWEEN b.ts AND b.ts + 9s TRANSFORM a.id, c.id AS last",
	"FROM a JOIN b ON a.k = b.k AND time_bucket(30s, a.ts) = time_bucket(30s, b.ts) " +
		"TRANSFORM a.k, time_bucket(30s, a.ts) AS at DISTINCT ON (k, at)",

	// overlapping windows, and windows with gaps
	"FROM a AGGREGATE count(*) AS n, sum(x * 2) FILTER (WHERE s = 'p') AS t, min(s) AS m BY k % 2, hop(ts, 50s, 20s)",
	"FROM a AGGREGATE count(*) AS n, avg(x) AS m BY hop(ts, 7s, 20s)",
	"FROM a AGGREGATE max(x) AS m BY k, cumulate(ts, 1m, 15s)",

	// joins of windows, and windows of windows
	"FROM (FROM a AGGREGATE sum(x) AS s BY k, tumble(ts, 30s)) AS l LEFT JOIN " +
		"(FROM b AGGREGATE count(*) AS n BY k, tumble(ts, 30s)) AS r USING (k, window_start) TRANSFORM k, s, n",
	"FROM a AGGREGATE count(*) AS n BY tumble(ts, 10s) AGGREGATE max(n) AS peak BY tumble(window_start, 1m)",
	"FROM a AGGREGATE count(*) AS n BY k, hop(ts, 20s, 10s) AGGREGATE sum(n) AS s BY k, cumulate(window_end, 1m, 20s)",
	"FROM a AGGREGATE count(*) AS n BY k, tumble(ts, 10s) AGGREGATE sum(n) AS s BY k, hop(window_start, 1m, 30s) " +
		"EXTEND rank() OVER (PARTITION BY window_start ORDER BY s DESC) AS r FILTER r = 1",
	"FROM a AGGREGATE count(*) AS n BY k, tumble(ts, 20s) " +
		"EXTEND n - lag(n) OVER (PARTITION BY k ORDER BY window_start) AS change",

	// window functions
	"FROM a EXTEND lag(x) OVER (PARTITION BY k ORDER BY ts) AS p, lag(s, 3, '-') OVER (PARTITION BY k ORDER BY ts) AS q",
	"SELECT id, sum(x) OVER w AS s, avg(x) OVER w AS m, count(x) OVER w AS c, min(s) OVER w AS lo, max(x) OVER w AS hi, " +
		"rank() OVER w AS r, bool_and(x > 0) OVER w AS pos FROM a WINDOW w AS (PARTITION BY k ORDER BY ts)",
	"SELECT id, row_number() OVER w AS r, first_value(x) OVER w AS f, last_value(x IGNORE NULLS) OVER w AS l, " +
		"sum(x / 4) FILTER (WHERE s = 'p') OVER w AS t FROM a WINDOW w AS (ORDER BY ts, k ROWS UNBOUNDED PRECEDING)",
	"SELECT id, max(x) OVER (PARTITION BY k ORDER BY ts ROWS BETWEEN UNBOUNDED PRECEDING AND 2 PRECEDING) AS m, " +
		"lag(x IGNORE NULLS) OVER (PARTITION BY k ORDER BY ts) AS p FROM a",
	"SELECT id, median(x) OVER (PARTITION BY k ORDER BY ts ROWS 4 PRECEDING) AS m FROM a",
	"SELECT id, count(*) OVER (PARTITION BY k ORDER BY ts RANGE 30s PRECEDING) AS n FROM a",
	"SELECT id, sum(x) OVER (PARTITION BY k ORDER BY ts RANGE BETWEEN 40s PRECEDING AND 10s PRECEDING) AS s, " +
		"lag(x) OVER (PARTITION BY k ORDER BY ts) AS p, count(*) OVER (PARTITION BY s ORDER BY ts RANGE 9s PRECEDING) " +
		"AS n FROM a",
	"FROM a EXTEND max(x) OVER (PARTITION BY time_bucket(20s, ts)) AS top FILTER x = top",
	"FROM a EXTEND lead(x) OVER (PARTITION BY k, date_trunc('minute', ts) ORDER BY x DESC) AS next",
	"SELECT id FROM a QUALIFY row_number() OVER (PARTITION BY k, time_bucket(30s, ts) ORDER BY x DESC) <= 2",
	"SELECT id FROM a QUALIFY row_number() OVER (PARTITION BY k, x ORDER BY ts) = 1",
	"FROM a DISTINCT ON (k, time_bucket(30s, ts))",
	"FROM a LIMIT 2 BY k, time_bucket(30s, ts)",
	"FROM a SORT ts, x DESC",
	"FROM a UNION ALL (FROM b) EXTEND sum(x) OVER (PARTITION BY k ORDER BY ts) AS total",

	// ASOF joins
	"FROM a ASOF JOIN (FROM b DISTINCT ON (k, ts)) AS b ON a.k = b.k AND a.ts >= b.ts TRANSFORM a.id, b.id AS other",
	"FROM a LEFT ASOF JOIN b ON a.k = b.k AND a.ts > b.ts WITHIN 20s TRANSFORM a.id, b.ts",

	// top-k groups within each window
	"FROM a AGGREGATE count(*) AS n BY k, hop(ts, 20s, 5s) " +
		"EXTEND max(n) OVER (PARTITION BY window_start) AS m FILTER n = m",
	"FROM a AGGREGATE sum(x) AS t BY k, tumble(ts, 20s) " +
		"EXTEND rank() OVER (PARTITION BY window_end ORDER BY t) AS r FILTER r <= 2",
	"FROM a AGGREGATE count(*) AS n BY k, tumble(ts, 20s) " +
		"EXTEND row_number() OVER (PARTITION BY window_end ORDER BY n, k) AS r FILTER r = 1",

	// session windows
	"FROM a AGGREGATE min(ts) AS first, max(s) AS m, avg(x + 1) FILTER (WHERE id > 9) AS t BY k % 2, session(ts, 2s)",
	"FROM a AGGREGATE count(*) AS n, sum(x) AS t BY k, session(ts, 10s) FILTER window_end - window_start > 10s",
	"SELECT window_start, window_end, list(id) AS ids, first(s) AS f, median(x) AS m, count(DISTINCT x) AS d " +
		"FROM a GROUP BY session(ts, 3s)",
	"FROM a AGGREGATE count(*) AS n BY k, session(ts, 8s) AGGREGATE max(n) AS m BY tumble(window_end, 1m)",
}

// growingFinalQueries lists queries that have append-only results but must keep some rows forever.
var growingFinalQueries = []string{
	"SELECT id FROM a WHERE EXISTS (SELECT 1 FROM b WHERE b.k = a.k AND b.ts BETWEEN a.ts - 9s AND a.ts + 9s)",
	"FROM a LEFT JOIN b ON a.k = b.k AND a.x = b.x AND b.ts <= a.ts TRANSFORM a.id, b.id AS other",
	"SELECT id, median(x) OVER w AS m, dense_rank() OVER w AS r FROM a WINDOW w AS (PARTITION BY k ORDER BY ts)",
}

const timedSources = "LET a = (FROM './a.csv' (columns = (" + timedColumns + ")) FOLLOW EVENT TIME ts WATERMARK 6s);" +
	"LET b = (FROM './b.csv' (columns = (" + timedColumns + ")) FOLLOW EVENT TIME ts WATERMARK 6s);"

const timedColumns = "id INT, ts TIMESTAMP, k INT, x INT, s STRING"

// writeTimedRows writes a.csv and b.csv, which cover the given number of seconds. Their rows are up
// to 6 seconds out of order, and have ties and NULL values. It returns the sizes of the files.
func writeTimedRows(t *testing.T, rng *rand.Rand, seconds int) map[string]int64 {
	sizes := map[string]int64{}
	orNull := func(n int) string { return strings.TrimPrefix(fmt.Sprint(rng.IntN(n+1)-1), "-1") }
	for _, name := range []string{"./a.csv", "./b.csv"} {
		text := []byte("id,ts,k,x,s\n")
		for id, second := 0, 0; second < seconds; id, second = id+1, second+rng.IntN(3)+rng.IntN(30)/29*20 {
			ts := time.Date(2026, 1, 1, 0, 0, second-rng.IntN(7), 0, time.UTC).Format(time.DateTime)
			text = fmt.Appendf(text, "%d,%s,%s,%s,%c\n", id, ts, orNull(4), orNull(5), 'p'+rng.IntN(3))
		}
		check(t, os.WriteFile(name, text, 0o600))
		sizes[name] = int64(len(text))
	}
	return sizes
}

// evenCuts returns a function for engine.WithCuts that divides each file into about n epochs.
func evenCuts(rng *rand.Rand, sizes map[string]int64, n int64) func(string) []int64 {
	cuts := map[string][]int64{}
	for _, name := range []string{"./a.csv", "./b.csv"} {
		step := sizes[name] / n
		for i := range n - 1 {
			cuts[name] = append(cuts[name], 50+i*step+rng.Int64N(step))
		}
		cuts[name] = append(cuts[name], sizes[name])
	}
	return func(path string) []int64 { return cuts[path] }
}

// TestWatermarks runs each query as a job that crashes at random and resumes with a different
// parallelism. Its appended output must equal the bounded result.
func TestWatermarks(t *testing.T) {
	for i, query := range slices.Concat(finalQueries, growingFinalQueries) {
		t.Run(query, func(t *testing.T) {
			for _, previews := range []bool{false, true} {
				t.Chdir(t.TempDir())
				rng := rand.New(rand.NewPCG(uint64(i), *watermarkSeed))
				cuts := evenCuts(rng, writeTimedRows(t, rng, 300), 12)
				want, err := enginetest.Run(t, engine.Config{}, nil, "test",
					strings.ReplaceAll(timedSources, " FOLLOW", "")+query+
						" INTO './want.jsonl'; FROM './want.jsonl' (format = 'text')")
				check(t, err)
				status := runCrashingJob(t, rng, cuts, previews,
					timedSources+query+" INTO 'out.jsonl' (mode = 'append')")
				got, err := enginetest.Run(t, engine.Config{Store: sdfs.Config{Dir: "store"}}, nil, "test",
					"FROM 'out.jsonl' (format = 'text')")
				check(t, err)
				if sorted(got) != sorted(want) || strings.Count(want, "\n") < 4 || status.Late > 0 {
					t.Fatalf("previews: %t, late rows: %d\ngot:\n%.1500s\nwant:\n%.1500s",
						previews, status.Late, sorted(got), sorted(want))
				}
			}
		})
	}
}

// Rows that are exactly one gap apart share a session. Rows that are further apart do not, even if
// they are on opposite sides of the Unix epoch.
func TestSessionBoundaries(t *testing.T) {
	t.Chdir(t.TempDir())
	rows := "ts\n1969-12-31 23:59:44\n1969-12-31 23:59:54\n1970-01-01 00:00:06\n1970-01-01 00:00:09\n" +
		"1970-01-01 00:00:19\n1970-01-01 00:00:29.000001\n"
	check(t, os.WriteFile("a.csv", []byte(rows), 0o600))
	runCrashingJob(t, rand.New(rand.NewPCG(1, 2)), func(string) []int64 { return []int64{int64(len(rows))} }, false,
		"FROM './a.csv' (columns = (ts TIMESTAMP)) FOLLOW EVENT TIME ts AGGREGATE count(*) AS n BY session(ts, 10s) "+
			"TRANSFORM epoch_ms(window_start) AS first, epoch_ms(window_end) AS last, n "+
			"INTO 'out.csv' (mode = 'append')")
	got, err := enginetest.Run(t, engine.Config{Store: sdfs.Config{Dir: "store"}}, nil, "test", "FROM 'out.csv'")
	check(t, err)
	if want := "first,last,n\n-16000,4000,2\n6000,29000,3\n29000,39000,1\n"; got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

var watermarkSeed = flag.Uint64("watermark-seed", 1, "seed for TestWatermarks")

// runCrashingJob runs a job to the end of its sources, and cancels it after some of its epochs.
func runCrashingJob(
	t *testing.T, rng *rand.Rand, cuts func(string) []int64, previews bool, text string,
) (last engine.JobStatus) {
	t.Helper()
	for {
		ctx, crash := context.WithCancel(t.Context())
		cfg := engine.Config{Store: sdfs.Config{Dir: "store"}, Parallelism: 1 + rng.IntN(3), SplitBytes: 64}
		if previews {
			cfg = engine.WithPreviews(cfg)
		}
		e := engine.New(engine.WithCuts(cfg, cuts))
		err := e.RunJob(ctx, engine.Job{
			Text: text, Folder: "system/jobs/1/", Settings: map[string]string{"checkpoint_interval": "0s"},
			Report: func(s engine.JobStatus) {
				if last = s; rng.IntN(6) == 0 {
					crash()
				}
			},
		})
		check(t, e.Close())
		if crash(); !errors.Is(err, context.Canceled) {
			check(t, err)
			return last
		}
	}
}

// If a query's state is bounded, EXPLAIN must not describe any of its states as growing.
func TestWatermarksBoundState(t *testing.T) {
	t.Chdir(t.TempDir())
	writeTimedRows(t, rand.New(rand.NewPCG(1, 1)), 10)
	grows := regexp.MustCompile(`state: .*all (left |right )?rows.*`)
	for _, query := range slices.Concat(finalQueries, growingFinalQueries) {
		plan, err := enginetest.Run(t, engine.Config{}, nil, "test", timedSources+"EXPLAIN "+query)
		check(t, err)
		if grows.MatchString(plan) != slices.Contains(growingFinalQueries, query) {
			t.Errorf("%s:\n%s", query, strings.Join(regexp.MustCompile(`.*state: .*`).FindAllString(plan, -1), "\n"))
		}
	}
}
