package engine_test

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

func runIn(t *testing.T, dir, query string) string {
	t.Helper()
	got, err := enginetest.Run(t, engine.Config{Parallelism: 1}, nil, "query", strings.ReplaceAll(query, "./", dir+"/"))
	if err != nil {
		t.Fatalf("%s: %v", query, err)
	}
	return strings.TrimSpace(got)
}

// TestTopPerKeyAcrossLayouts reads one file with a dictionary and another without. The top row is
// in the second file, so it must not be compared with a bound in a different representation.
func TestTopPerKeyAcrossLayouts(t *testing.T) {
	dir := t.TempDir()
	runIn(t, dir, `FROM range(5000) TRANSFORM 1 AS k, 'a' || value % 2 AS s INTO './1.parquet';
		FROM range(200000) TRANSFORM 1 AS k, 'b' || value AS s INTO './2.parquet'`)
	for _, query := range []string{
		`FROM './*.parquet' SORT s DESC DISTINCT ON (k)`,
		`SELECT * FROM './*.parquet' QUALIFY row_number() OVER (PARTITION BY k ORDER BY s DESC) = 1`,
	} {
		if got := runIn(t, dir, query); got != "k,s\n1,b99999" {
			t.Errorf("%s:\n%s", query, got)
		}
	}
}

// TestLatestPerKey asks for the last rows of an ordered input, where every row
// displaces an earlier one.
func TestLatestPerKey(t *testing.T) {
	got := runIn(t, t.TempDir(), `FROM range(600000) EXTEND value % 10000 AS k
		EXTEND rank() OVER (PARTITION BY k ORDER BY value DESC) AS n FILTER n <= 2
		AGGREGATE count(*) AS rows, min(value) AS least, sum(n) AS ranks`)
	if got != "rows,least,ranks\n20000,580000,30000" {
		t.Error(got)
	}
}

func TestExtremesFromFooters(t *testing.T) {
	dir := t.TempDir()
	runIn(t, dir, `FROM range(-100, 100) TRANSFORM value::INT8 AS tiny, nullif(value, 99) AS n, NULL::INT AS none,
			DATE '2024-01-01' + value::INT32 AS day, 's' || value AS s INTO './1.parquet';
		FROM range(3) TRANSFORM value + 500 AS n INTO './2.parquet'`)
	for query, want := range map[string]string{
		`SELECT min(tiny), max(tiny), max(n), min(day), max(day) FROM './1.parquet'`: "-100,99,98,2023-09-23,2024-04-09",
		`SELECT min(n), max(none) FROM './1.parquet'`:                                "-100,",
		`SELECT max(n), max(s) FROM './1.parquet'`:                                   "98,s99",
		`SELECT max(n), count(*) FROM './1.parquet'`:                                 "98,200",
		`SELECT max(n) FROM './1.parquet' WHERE tiny < 5`:                            "4",
		`SELECT min(abs(n)) FROM './1.parquet'`:                                      "0",
		`SELECT min(n) FILTER (WHERE n > 0) FROM './1.parquet'`:                      "1",
		`SELECT max(n), max(tiny) FROM './*.parquet'`:                                "502,99",
	} {
		if _, got, _ := strings.Cut(runIn(t, dir, query), "\n"); got != want {
			t.Errorf("%s: got %s, want %s", query, got, want)
		}
	}
}
