package engine_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/sdfs"
)

// randomMatch returns a MATCH_RECOGNIZE over timedColumns whose result is append-only.
func randomMatch(rng *rand.Rand) string {
	oneOf := func(choices ...string) string { return choices[rng.IntN(len(choices))] }
	condition := func() string {
		return oneOf("x > 0", "s <> 'p'", "x >= PREV(x)", "PREV(s, 3) <> s", "NEXT(s) <> s", "x <= p.x + 1",
			"count(q.*) < 3", "sum(x) < 9", "x IS DISTINCT FROM FIRST(x, 1)", "match_number() % 3 <> x", "true")
	}
	return fmt.Sprintf("MATCH_RECOGNIZE (%s ORDER BY %s MEASURES FIRST(id) AS first, count(q.*) AS n, %s AS m %s "+
		"AFTER MATCH SKIP %s PATTERN (%s) %s DEFINE p AS %s, q AS %s, r AS %s)",
		oneOf("PARTITION BY k", "PARTITION BY k", "PARTITION BY k, s", ""), oneOf("ts", "ts", "ts, x DESC"),
		oneOf("match_number()", "PREV(FIRST(id), 2)", "NEXT(id, 2)", "list(classifier())", "FINAL LAST(r.ts)", "1"),
		oneOf("", "", "ALL ROWS PER MATCH", "ALL ROWS PER MATCH WITH UNMATCHED ROWS"),
		oneOf("PAST LAST ROW", "TO NEXT ROW"),
		oneOf("p q+ r", "p q* r?", "p q*? r", "(p | q){2,} r*", "p* q? r?", "^ p | q r+",
			"p (q $ | r)", "PERMUTE(p, q, r)"),
		oneOf("", "WITHIN 4s", "WITHIN INTERVAL '15' SECOND"), condition(), condition(), condition())
}

// TestMatchOnStreams runs random patterns as jobs with random epoch boundaries and crashes. Their
// appended output must equal the bounded result.
func TestMatchOnStreams(t *testing.T) {
	queries := []string{
		// The timestamp column of a match has a watermark, so these windows close and their results
		// can be appended.
		"FROM a MATCH_RECOGNIZE (PARTITION BY k ORDER BY ts MEASURES match_rowtime() AS at PATTERN (p (q+ r)?) " +
			"WITHIN 20s DEFINE r AS x = 0) AGGREGATE count(*) AS n BY tumble(at, 5s) EMIT ON CLOSE",
		"FROM a MATCH_RECOGNIZE (PARTITION BY k ORDER BY ts MEASURES FIRST(ts) AS at PATTERN (p+) WITHIN 20s) " +
			"AGGREGATE count(*) AS n BY tumble(at, 1s) EMIT ON CLOSE",
		"FROM a MATCH_RECOGNIZE (PARTITION BY k ORDER BY ts ALL ROWS PER MATCH PATTERN (p q+) WITHIN 9s " +
			"DEFINE p AS x > 1) AGGREGATE sum(x) AS t BY tumble(ts, 2s) EMIT ON CLOSE",

		"FROM a MATCH_RECOGNIZE (PARTITION BY k ORDER BY ts MEASURES list(id) AS ids AFTER MATCH SKIP TO LAST q " +
			"PATTERN (p q+ r) DEFINE q AS x > 1)",
		"FROM a MATCH_RECOGNIZE (PARTITION BY k, time_bucket(30s, ts) ORDER BY x " +
			"MEASURES list(id) AS ids PATTERN (p{2}))",
		"FROM a AGGREGATE count(*) AS n BY k, tumble(ts, 10s) MATCH_RECOGNIZE (PARTITION BY k ORDER BY window_start " +
			"MEASURES list(n) AS counts PATTERN (p q+) WITHIN 30s DEFINE q AS n >= PREV(n))",
		"FROM a AGGREGATE count(*) AS n BY k, tumble(ts, 20s) MATCH_RECOGNIZE (PARTITION BY window_start ORDER BY k " +
			"MEASURES list(n) AS counts PATTERN (p q+) DEFINE q AS n >= PREV(n))",
	}
	random := 60
	if testing.Short() {
		random = 12
	}
	for i := range random {
		queries = append(queries, "FROM a "+randomMatch(rand.New(rand.NewPCG(uint64(i), *watermarkSeed))))
	}
	for i, query := range queries {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Chdir(t.TempDir())
			rng := rand.New(rand.NewPCG(uint64(i), *watermarkSeed))
			cuts := evenCuts(rng, writeTimedRows(t, rng, 200), 4+rng.Int64N(25))
			bounded := strings.ReplaceAll(timedSources, " FOLLOW", "")
			want, err := enginetest.Run(t, engine.Config{}, nil, "test", bounded+
				query+" INTO './want.jsonl'; FROM './want.jsonl' (format = 'text')")
			check(t, err)
			runCrashingJob(t, rng, cuts, i%4 == 0, timedSources+query+" INTO 'out.jsonl' (mode = 'append')")
			got, err := enginetest.Run(t, engine.Config{Store: sdfs.Config{Dir: "store"}}, nil, "test",
				"FROM 'out.jsonl' (format = 'text')")
			if check(t, err); sorted(got) != sorted(want) {
				t.Fatalf("%s\ngot:\n%.1500s\nwant:\n%.1500s", query, sorted(got), sorted(want))
			}
		})
	}
}

// TestMatchIsOutputWhenDecided feeds one row per epoch, and checks which epoch outputs the match.
func TestMatchIsOutputWhenDecided(t *testing.T) {
	var steps []timedStep
	for i, row := range []string{"00,1,5", "01,1,5", "02,2,0", "11,2,0", "21,1,0", "22,2,0", "23,2,0"} {
		steps = append(steps, timedStep{at: fmt.Sprintf("10:01:%02d", i), rows: "2026-01-01 10:00:" + row + "\n"})
	}
	steps[0].rows = "ts,k,x\n" + steps[0].rows
	for clauses, epoch := range map[string]int{
		// The second row is complete once the third has advanced the watermark, which takes
		// effect in the next epoch.
		"PATTERN (p{2})": 3,
		// A greedy quantifier waits for a row that ends the repetition, or for the watermark to
		// pass the WITHIN limit.
		"PATTERN (p{2,})":            6,
		"PATTERN (p{2,}) WITHIN 10s": 4,
		"PATTERN (p{2,}) WITHIN 11s": 5,
	} {
		got := runClockedEpochs(t, "FROM './n.csv' FOLLOW EVENT TIME ts WATERMARK 0s MATCH_RECOGNIZE (PARTITION BY k "+
			"ORDER BY ts MEASURES count(*) AS n "+clauses+" DEFINE p AS x > 0)", steps)
		if at := slices.Index(got, "1,2"); at != epoch || strings.Join(got, "") != "1,2" {
			t.Errorf("%s: got %q, want the match in epoch %d", clauses, got, epoch)
		}
	}
}
