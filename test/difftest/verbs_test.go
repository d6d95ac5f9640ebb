package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/test/difftest/both"
	"github.com/rainsql/rainsql/test/difftest/val"
)

// verbs lists pairs of equivalent rainsql and DuckDB queries for the verbs that the generator does
// not support.
var verbs = [][2]string{
	{"FROM './a.csv' SORT t, id LIMIT 2 OFFSET 1 BY k", "SELECT * FROM a QUALIFY row_number() OVER (PARTITION BY k ORDER BY t NULLS LAST, id) BETWEEN 2 AND 3"},
	{"FROM './a.csv' UNPIVOT v FOR n IN (t, x)", "UNPIVOT a ON t, x INTO NAME n VALUE v"},
	{"FROM './a.csv' TRANSFORM t, k, x PIVOT max(x) FOR k", "PIVOT (SELECT t, k, x FROM a) ON k USING max(x)"},
	{"FROM './a.csv' TRANSFORM t, k, x PIVOT count(*), min(x) AS low FOR k IN ('a', 'c')",
		`SELECT t, count(*) FILTER (k = 'a') AS "a_count(*)", min(x) FILTER (k = 'a') AS a_low, count(*) FILTER (k = 'c') AS "c_count(*)", min(x) FILTER (k = 'c') AS c_low FROM a GROUP BY t`},
	{
		"FROM './a.csv' TRANSFORM id, first_value(x IGNORE NULLS) OVER w, last_value(x IGNORE NULLS) OVER w, lag(x IGNORE NULLS) OVER w, lead(x, 1, -1 IGNORE NULLS) OVER w",
		"SELECT id, first_value(x IGNORE NULLS) OVER w, last_value(x IGNORE NULLS) OVER w, lag(x IGNORE NULLS) OVER w, lead(x, 1, -1 IGNORE NULLS) OVER w FROM a",
	},
	{"FROM './a.csv' PARSE k WITH '(?P<early>[ab])|(?P<late>c)' TRANSFORM id, early, late",
		"SELECT id, nullif(regexp_extract(k, '[ab]'), ''), nullif(regexp_extract(k, 'c'), '') FROM a"},
	{"FROM './a.csv' TRANSFORM id, {k: k, t: t} AS s TRANSFORM id, s.*",
		"SELECT id, s.* FROM (SELECT id, {k: k, t: t} AS s FROM a)"},
	{"FROM './a.csv' AS a JOIN './b.csv' AS b ON a.t BETWEEN b.t AND b.t + 2 TRANSFORM id, y",
		"SELECT id, y FROM a JOIN b ON a.t BETWEEN b.t AND b.t + 2"},
	{"FROM './a.csv' AS a LEFT JOIN './b.csv' AS b ON a.k = b.k AND a.t > b.t AND a.t < b.y TRANSFORM id, y",
		"SELECT id, y FROM a LEFT JOIN b ON a.k = b.k AND a.t > b.t AND a.t < b.y"},
	{"FROM generate_series(2, 20, 3) AS s LEFT JOIN './a.csv' AS a ON s.s = a.t TRANSFORM s.s AS value, id",
		"SELECT value, id FROM generate_series(2, 20, 3) AS s(value) LEFT JOIN a ON value = a.t"},
	{"FROM './a.csv' SAMPLE 100 PERCENT SEED 3", "SELECT * FROM a"},
	{"FROM './a.csv' SAMPLE 7 SEED 3 AGGREGATE count(*) AS n", "SELECT least(count(*), 7) FROM a"},
	{
		"FROM './a.csv' AS a ASOF JOIN './b.csv' AS b ON a.t NEAREST b.t TRANSFORM id, abs(a.t - b.t) AS d",
		"SELECT id, min(abs(a.t - b.t)) AS d FROM a, b WHERE a.t IS NOT NULL AND b.t IS NOT NULL GROUP BY id",
	},
}

// TestVerbs compares the query pairs on random tables that contain NULLs and duplicate rows, both
// locally and on three servers.
func TestVerbs(t *testing.T) {
	t.Chdir(t.TempDir())
	servers, err := both.StartCluster(t.TempDir(), 3)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := servers.Close(); err != nil {
			t.Error(err)
		}
	}()
	duck, err := both.OpenDuck()
	if err != nil {
		t.Fatal(err)
	}
	defer duck.Close() //nolint:errcheck // in-memory database
	pairs := verbs
	for _, op := range []string{">=", ">", "<=", "<"} {
		for _, kind := range []string{"", "LEFT "} {
			pairs = append(pairs, [2]string{
				fmt.Sprintf("FROM './a.csv' AS a %sASOF JOIN './b.csv' AS b ON a.k = b.k AND a.t %s b.t TRANSFORM id, y", kind, op),
				fmt.Sprintf("SELECT id, y FROM a ASOF %sJOIN b ON a.k = b.k AND a.t %s b.t", kind, op),
			})
		}
	}
	for seed := range 6 {
		for _, stmt := range tables(seed) {
			if err := duck.Exec(stmt); err != nil {
				t.Fatal(err)
			}
		}
		for _, name := range []string{"a.csv", "b.csv"} {
			if err := servers.Put(name); err != nil {
				t.Fatal(err)
			}
		}
		for _, pair := range pairs {
			rql, sql := inWindow(pair[0]), inWindow(pair[1])
			want := duck.Query(sql, false)
			for _, setup := range []both.Setup{
				{Parallelism: 1}, {Parallelism: 3}, {Parallelism: 3, SplitBytes: 64, On: servers},
			} {
				got := both.Rain(setup, rql)
				if got.Err != nil || want.Err != nil {
					t.Fatalf("%s\n%v\n%s\n%v", rql, got.Err, sql, want.Err)
				}
				if ours, theirs := shown(got.Rows), shown(want.Rows); !slices.Equal(ours, theirs) {
					t.Errorf("seed %d, %s: %s\nours   %q\ntheirs %q", seed, setup, rql, ours, theirs)
				}
			}
		}
	}
}

func inWindow(text string) string {
	return strings.ReplaceAll(text, "OVER w", "OVER (PARTITION BY k ORDER BY id)")
}

// shown formats rows as strings and sorts them.
func shown(rows [][]any) []string {
	list := make([]string, len(rows))
	for i, r := range rows {
		list[i] = val.ShowRow(r)
	}
	slices.Sort(list)
	return list
}

// tables returns statements that create the tables a and b in DuckDB and as files. The pair (k, t)
// is unique in b, because ties would make the latest row ambiguous.
func tables(seed int) []string {
	rnd := rand.New(rand.NewPCG(uint64(seed), 0))
	some := func(most int, none float64) string {
		if rnd.Float64() < none {
			return "NULL"
		}
		return fmt.Sprint(rnd.IntN(most))
	}
	key := func() string { return []string{"'a'", "'b'", "'c'", "'d'", "NULL"}[rnd.IntN(5)] }
	a, b, seen := []string{}, []string{}, map[string]bool{}
	for i := range 1 + rnd.IntN(60) {
		a = append(a, fmt.Sprintf("(%d, %s, %s, %s)", i, key(), some(20, 0.1), some(9, 0.3)))
		if k, at := key(), some(20, 0.1); !seen[k+at] {
			seen[k+at] = true
			b = append(b, fmt.Sprintf("(%s, %s, %d)", k, at, i))
		}
	}
	return []string{
		"CREATE OR REPLACE TABLE a (id BIGINT, k VARCHAR, t BIGINT, x BIGINT)",
		"INSERT INTO a VALUES " + strings.Join(a, ", "), "COPY a TO 'a.csv'",
		"CREATE OR REPLACE TABLE b (k VARCHAR, t BIGINT, y BIGINT)", "INSERT INTO b VALUES " + strings.Join(b, ", "),
		"COPY b TO 'b.csv'",
	}
}
