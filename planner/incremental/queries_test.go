package incremental_test

import (
	"hash/fnv"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/test/streamtest"
)

// smallTables have few distinct values, so that keys collide and sort keys tie. Sums of column f
// are exact.
var smallTables = []streamtest.TableSpec{
	{Name: "a", Rows: `FROM range(40) TRANSFORM value AS id, nullif(value % 5, 4) AS k, nullif(value * 7 % 6, 0) AS x,
		nullif(value % 9, 8) / 4 AS f, ['p', 'q', NULL, ''][value // 3 % 4 + 1] AS s`},
	{Name: "b", Rows: `FROM range(12) TRANSFORM value AS id, nullif(value % 7, 3) AS k, nullif(value * 3 % 8, 7) AS y`},
	{Name: "odd", Rows: `FROM range(36) TRANSFORM value AS id,
		['0.0', '-0.0', 'NaN', 'Infinity', NULL, '1.5'][value % 6 + 1]::FLOAT AS f,
		[INTERVAL '1 month', INTERVAL '30 days', INTERVAL '720 hours', INTERVAL '-1 day', NULL][value % 5 + 1] AS i,
		['{"a":1,"b":2}', '{"b":2,"a":1}', '1', '1.0', 'null', NULL, '[1]'][value % 7 + 1]::JSON AS j,
		[[1, NULL], [], NULL, [1], [1, 2]][value // 2 % 5 + 1] AS l,
		if(value % 4 = 0, NULL, {n: nullif(value % 3, 0), t: [chr(value % 2)]}) AS r,
		[1e16, 1.0, -1e16, 0.1][value % 4 + 1] AS big`},
}

// orderedQueries have a defined result order, regardless of the order of their sources.
var orderedQueries = []string{
	// top-n, ties and OFFSET
	"FROM a SORT x DESC NULLS FIRST, id",
	"FROM a SORT x, id LIMIT 5",
	"FROM a SORT s DESC, id LIMIT 4 OFFSET 7",
	"FROM a SORT x, id LIMIT 0",
	"FROM a TRANSFORM x, k SORT x, k LIMIT 9 OFFSET 2",
	"SELECT id FROM a ORDER BY x, id OFFSET 30",
	"FROM a SORT x, id LIMIT 10 FILTER k > 0 SORT id DESC LIMIT 3",
	"FROM a AGGREGATE sum(x) AS n BY k SORT n DESC, k LIMIT 2",
	"FROM odd SORT f DESC, i, j, l, r, id TRANSFORM id",
}

// unorderedQueries do not depend on the order of their sources.
var unorderedQueries = []string{
	// joins, with NULL keys and residuals
	"FROM a JOIN b USING (k) TRANSFORM a.id, y",
	"FROM a LEFT JOIN b ON a.k = b.k TRANSFORM x, y",
	"FROM a RIGHT JOIN b ON a.k = b.k TRANSFORM x, y",
	"FROM a FULL JOIN b ON a.k = b.k TRANSFORM x, y",
	"FROM a JOIN b ON a.k = b.k AND x < y TRANSFORM x, y",
	"FROM a LEFT JOIN b ON a.k = b.k AND x < y TRANSFORM x, y",
	"FROM a RIGHT JOIN b ON a.k = b.k AND x < y TRANSFORM x, y",
	"FROM a FULL JOIN b ON a.k = b.k AND x < y TRANSFORM x, y",
	"FROM a FULL JOIN b ON a.k IS NOT DISTINCT FROM b.k AND x = y TRANSFORM a.id, y",
	"FROM a FULL JOIN b ON x > y + 3 TRANSFORM x, y",
	"FROM a SEMI JOIN b ON a.k = b.k",
	"FROM a SEMI JOIN b ON a.k = b.k AND x <> y",
	"FROM a ANTI JOIN b ON a.k = b.k",
	"FROM a ANTI JOIN b ON a.k = b.k AND x <> y",
	"FROM a CROSS JOIN b AGGREGATE count(*) AS n",
	"FROM a JOIN a AS c ON a.k = c.x LEFT JOIN b ON b.y = c.k TRANSFORM a.id, y",
	"FROM a JOIN b ON a.k = b.k AND x < y + (now() > TIMESTAMP '2000-01-01')::INT TRANSFORM x, y",
	"FROM a LEFT JOIN b ON a.k = b.k AND x < y + (random() < 2)::INT TRANSFORM x, y",
	"FROM a ASOF JOIN b ON a.k = b.k AND a.id >= b.id TRANSFORM a.id, y",
	"FROM a LEFT ASOF JOIN b ON a.k = b.k AND a.id < b.id TRANSFORM a.id, y",
	"FROM a LEFT ASOF JOIN b ON a.id NEAREST b.id * 3 WITHIN 1 TRANSFORM a.id, y",

	// subqueries
	"FROM a FILTER k IN (FROM b TRANSFORM y)",
	"FROM a FILTER k NOT IN (FROM b TRANSFORM y)",
	"FROM a TRANSFORM id, x IN (FROM b FILTER b.k = a.k TRANSFORM y) AS found",
	"FROM a TRANSFORM id, x NOT IN (FROM b FILTER b.id > a.k + 7 TRANSFORM y) AS missing",
	"SELECT id, (k, x) IN (SELECT k, y FROM b) AS found FROM a",
	"SELECT id FROM a WHERE x > ALL (SELECT y FROM b WHERE b.k = a.k)",
	"FROM a FILTER EXISTS (FROM b FILTER b.k = a.k) OR x = 1",
	"FROM a FILTER NOT EXISTS (FROM b FILTER b.k = a.k AND y > x)",
	"FROM a TRANSFORM id, (FROM b FILTER b.id = a.x TRANSFORM y) AS y",
	"FROM a TRANSFORM id, (FROM b FILTER b.k = a.k AGGREGATE count(*)) AS n",
	"FROM a TRANSFORM id, (FROM b FILTER y < x AGGREGATE max(y)) AS m",
	"FROM a FILTER x > (FROM a AGGREGATE avg(x))",
	"SELECT a.id, t.y FROM a, LATERAL (SELECT y FROM b WHERE b.k <= a.k ORDER BY y, id LIMIT 2) t",
	"SELECT a.id, t.n FROM a LEFT JOIN LATERAL (SELECT sum(y) AS n FROM b WHERE y > x GROUP BY k) t ON TRUE",

	// aggregates
	"FROM a AGGREGATE count(*) AS n, count(x) AS c, sum(x) AS t, avg(x) AS m",
	"FROM a AGGREGATE sum(x) FILTER (WHERE s = 'p') AS t, count_if(x > 2) AS c, avg(x::DECIMAL(9,2)) AS m BY k",
	"FROM a AGGREGATE min(x) AS lo, max(s) AS hi, sum(f) AS t, bool_or(x = 1) AS one BY k",
	"FROM a FILTER id = 3 AGGREGATE min(x) AS lo, sum(f) AS t, count(*) AS n",
	"FROM a AGGREGATE max(10 // (x - 1)) FILTER (WHERE x <> 1) AS m BY k",
	"FROM a AGGREGATE median(x) AS m, list(x ORDER BY id) AS l, arg_max(s, id) AS latest BY k",
	"FROM a AGGREGATE count(DISTINCT x) AS n, sum(DISTINCT x) FILTER (WHERE f > 0) AS t, count(DISTINCT s) AS c, " +
		"max(f) AS m BY k",
	"FROM a AGGREGATE string_agg(DISTINCT s, ',' ORDER BY s) AS l",
	"FROM a AGGREGATE count(*) AS n BY k AGGREGATE count(*) AS groups, max(k) AS m BY n",
	"FROM a AGGREGATE count(*) AS n, sum(x) AS t BY k TRANSFORM k, t // n AS m",
	"SELECT k, s, count(*) AS n, min(x) AS m FROM a GROUP BY ROLLUP (k, s)",
	"SELECT k, s, count(DISTINCT x) AS n FROM a GROUP BY CUBE (k, s)",
	"FROM a AGGREGATE count(DISTINCT x) FILTER (WHERE id % 2 = 0) AS even, sum(DISTINCT x) FILTER (WHERE id % 3 = 0) AS t, " +
		"count(DISTINCT x) FILTER (WHERE f > 0) AS n, count(DISTINCT s) AS c, count(DISTINCT s) FILTER (WHERE x > 2) AS d",
	"FROM a AGGREGATE count(DISTINCT k) AS one, count(DISTINCT 1) FILTER (WHERE x > 3) AS some, count(DISTINCT f) AS fs, " +
		"count(DISTINCT f) FILTER (WHERE id % 5 = 0) AS fifth BY k",
	"SELECT k, s, sum(f) AS t FROM a WHERE id < 2 GROUP BY GROUPING SETS ((k), (k), (s), ())",
	"FROM a TRANSFORM k, s DISTINCT",
	"FROM a SORT x DESC, id DISTINCT ON (k)",
	"FROM a SORT x, id LIMIT 2 BY k",

	// row patterns
	"FROM a MATCH_RECOGNIZE (PARTITION BY k ORDER BY id MEASURES match_number() AS n, sum(f) AS t PATTERN (p q+) " +
		"DEFINE q AS x > PREV(x))",
	"FROM a MATCH_RECOGNIZE (ORDER BY x, id MEASURES p.id AS first ALL ROWS PER MATCH PATTERN (p q{2}) " +
		"DEFINE q AS k <> p.k) TRANSFORM id, first",

	// window functions
	"FROM a EXTEND row_number() OVER (PARTITION BY k ORDER BY x, id) AS n FILTER n <= 2",
	"FROM a EXTEND rank() OVER (PARTITION BY k ORDER BY x) AS n FILTER n < 3",
	"FROM a EXTEND rank() OVER (ORDER BY x DESC) AS n FILTER n = 1",
	"FROM a EXTEND dense_rank() OVER (PARTITION BY s ORDER BY x) AS n FILTER n <= 2",
	"FROM a EXTEND lag(x) OVER (PARTITION BY k ORDER BY id) AS p, lead(s, 2) OVER (ORDER BY id) AS q",
	"FROM a EXTEND sum(f) OVER (PARTITION BY k ORDER BY id ROWS BETWEEN 2 PRECEDING AND 1 FOLLOWING) AS t",
	"FROM a EXTEND count(*) OVER (ORDER BY x RANGE BETWEEN 1 PRECEDING AND CURRENT ROW) AS n, max(x) OVER () AS m",

	// set operations
	"SELECT k FROM a UNION SELECT y FROM b",
	"SELECT k FROM a UNION ALL SELECT max(y) FROM b UNION ALL SELECT 7",
	"SELECT k FROM a INTERSECT SELECT y FROM b",
	"SELECT k FROM a INTERSECT ALL SELECT y FROM b",
	"SELECT y FROM b EXCEPT SELECT x FROM a",
	"SELECT k, x FROM a EXCEPT ALL SELECT k, y FROM b",

	// Nested types, and keys that are equal without being identical. Any of the equal values may
	// represent a group, so the queries do not return them.
	"FROM odd AGGREGATE count(*) AS n, min(id) AS m BY l, r",
	"FROM odd UNNEST l AS e AGGREGATE list(r ORDER BY id) AS rs BY e",
	"FROM odd AGGREGATE count(*) AS n, sum(id) AS t BY f DROP f",
	"FROM odd AGGREGATE max(id) AS m BY i DROP i",
	"FROM odd AGGREGATE median(id) AS m BY j DROP j",
	"FROM odd AGGREGATE count(DISTINCT f) AS fs, count(DISTINCT i) AS spans, count(DISTINCT j) AS js",
	"FROM odd JOIN odd AS o ON odd.f = o.f AND odd.i = o.i TRANSFORM odd.f, o.i",
	"FROM odd LEFT JOIN odd AS o ON odd.j = o.j AND odd.l = o.l TRANSFORM odd.id, o.j",
	"FROM odd EXTEND rank() OVER (PARTITION BY j ORDER BY f) AS n FILTER n <= 2",
	"FROM odd SORT id DISTINCT ON (f, i)",
	"SELECT l, r FROM odd EXCEPT ALL SELECT l, r FROM odd WHERE id % 3 = 0",
	// Deleting a large value must leave no rounding error behind.
	"FROM odd FILTER id < 2 AGGREGATE sum(big) AS t",

	// queries that use the clock or volatile functions
	"FROM a FILTER now() > TIMESTAMP '2000-01-01' + x * INTERVAL '20 years' AGGREGATE count(*) AS n BY k",
	"FROM a FILTER now() < TIMESTAMP '2000-01-01' + x * INTERVAL '90 years' - INTERVAL '100 years' " +
		"AGGREGATE count(*) AS n BY k",
	"FROM a AGGREGATE count(*) AS n BY k EXTEND random() < 2 AS sure",

	// Regression: rows with the same timestamp were assigned to different sessions.
	"FROM a EXTEND TIMESTAMP '2026-01-01' + x * INTERVAL '1 day' AS ts AGGREGATE count(*) AS n BY session(ts, 90m)",
	// Regression: EMIT CHANGES failed if the optimizer had removed all streams.
	"FROM a FILTER FALSE",
	// Regression: a DISTINCT aggregate of a constant saw a value even though its input was empty.
	"FROM a FILTER id < 0 AGGREGATE avg(DISTINCT 1.5) AS m, count(DISTINCT 1) AS n",
}

// arrivalQueries depend on the order of their sources, so they do not run over followed tables.
var arrivalQueries = []string{
	"FROM a MATCH_RECOGNIZE (PARTITION BY k ORDER BY s MEASURES list(id) AS ids PATTERN (p q)) SORT ids",
	"FROM a", // regression: a materialized view lost the arrival order
	"FROM a SORT x LIMIT 6 OFFSET 3",
	"FROM a LIMIT 5 OFFSET 3",
	"FROM a LIMIT 30",
	"FROM a DISTINCT ON (k) SORT id",
	"FROM a LIMIT 2 BY k SORT id",
	"FROM a AGGREGATE first(x) AS p, last(x) AS q, list(s) AS l BY k SORT k",
	"FROM a EXTEND row_number() OVER (PARTITION BY k) AS n",
	"FROM a EXTEND lag(x) OVER (PARTITION BY k) AS p",
	// Regression: subqueries lost the order of the outer rows.
	"FROM a EXTEND (FROM b AGGREGATE max(y)) AS m LIMIT 3",
	"FROM a EXTEND x NOT IN (FROM b TRANSFORM y) AS missing",
	"FROM a FILTER k IN (FROM b TRANSFORM y) AGGREGATE list(id) AS l",
	// Regression: correlated subqueries lost the order of their own rows.
	"FROM b TRANSFORM id, (FROM a FILTER a.k = b.k LIMIT 1 TRANSFORM x) AS x",
	"FROM b TRANSFORM id, (FROM a FILTER a.id <> y LIMIT 1 OFFSET 1 TRANSFORM x) AS x",
}

// TestQueries runs each query as a stream over each kind of source, and compares it with the
// bounded query.
func TestQueries(t *testing.T) {
	tables := newTables(t, smallTables, 6)
	const static, appended, keyed, followed = streamtest.Static, streamtest.Appended, streamtest.Keyed,
		streamtest.Followed
	ordered := [][]streamtest.Mode{{appended, appended}, {keyed, keyed}, {appended, keyed}, {keyed, static},
		{static, appended}, {appended, static}}
	all := append(slices.Clip(ordered), []streamtest.Mode{followed, followed}, []streamtest.Mode{followed, appended})
	check := func(queries []string, modes [][]streamtest.Mode, inOrder bool) {
		for _, query := range queries {
			t.Run(query, func(t *testing.T) {
				tried := map[string]bool{}
				for i, pair := range modes {
					if testing.Short() && i > 1 && (i+len(query))%3 != 0 {
						continue
					}
					c := newCase(query, tables, pair, inOrder)
					if name := describe(c); !tried[name] && strings.Count(name, "static") < len(c.Sources) {
						tried[name] = true
						c.Seed, c.Spill = c.Seed+uint64(i), i == 1
						for output := range streamtest.Output(3) {
							if c.Output = output; !testing.Short() || c.Seed%3 == uint64(output) {
								run(t, c)
							}
						}
					}
				}
			})
		}
	}
	check(orderedQueries, all, true)
	check(unorderedQueries, all, false)
	check(arrivalQueries, ordered, true)
}

// TestUpserts writes results whose keys appear, change and disappear.
func TestUpserts(t *testing.T) {
	tables := newTables(t, smallTables, 6)
	for _, test := range []struct{ key, query string }{
		{"id", "FROM a FILTER x > 1"},
		{"id", "FROM a LEFT JOIN b ON b.id = x TRANSFORM a.id, y"},
		{"id", "FROM a SORT x, id LIMIT 3"},
		{"x", "FROM a AGGREGATE count(*) AS n, max(s) AS m BY coalesce(x, 0) AS x FILTER n % 2 = 0"},
	} {
		t.Run(test.query, func(t *testing.T) {
			for _, mode := range []streamtest.Mode{streamtest.Appended, streamtest.Keyed, streamtest.Followed} {
				c := newCase(test.query, tables, []streamtest.Mode{mode, mode}, false)
				c.Output, c.Key = streamtest.Upsert, test.key
				run(t, c)
			}
		})
	}
}

// TestHotKeys uses keys that have more rows than the operators process in one chunk. It also sets a
// memory limit that makes the operators spill.
func TestHotKeys(t *testing.T) {
	tables := newTables(t, []streamtest.TableSpec{
		{Name: "a", Gentle: true, Rows: `FROM range(14000) TRANSFORM value AS id, (value % 50 = 0)::INT AS k,
			value * 7 % 9973 AS x, repeat('x', 100) || value AS s`},
		{Name: "b", Rows: "FROM range(4) TRANSFORM value AS id, value % 3 AS k, value * 3000 AS y"},
	}, 3)
	spilled := 0
	for i, query := range []string{
		"FROM a FULL JOIN b ON a.k = b.k AND x < y AGGREGATE count(*) AS n, sum(x) AS t, sum(length(s)) AS l BY y",
		"FROM b LEFT JOIN a ON a.k = b.k AGGREGATE count(*) AS n, sum(x) AS t, sum(length(s)) AS l BY y",
		"FROM b FILTER y NOT IN (FROM a FILTER a.k = b.k TRANSFORM x)",
		"FROM a SEMI JOIN b ON a.k = b.k AND x < y AGGREGATE count(*) AS n, max(s) AS m",
		"FROM a AGGREGATE median(x) AS m, count(DISTINCT s) AS n BY k",
		"FROM a EXTEND sum(x) OVER (PARTITION BY k ORDER BY s) AS t AGGREGATE sum(t) AS total BY id % 7 AS m",
		"FROM a SORT x, s LIMIT 3 OFFSET 9000",
		"SELECT k FROM a EXCEPT ALL SELECT k FROM b",
	} {
		t.Run(query, func(t *testing.T) {
			for k, mode := range []streamtest.Mode{streamtest.Appended, streamtest.Keyed} {
				if c := newCase(query, tables, []streamtest.Mode{mode, mode}, false); !testing.Short() || i%2 != k {
					c.Output, c.MemoryLimit = streamtest.Output(i%3), "16MB"
					spilled += run(t, c).Spilled
				}
			}
		})
	}
	if spilled == 0 {
		t.Error("no epoch has spilled")
	}
}

// TestWideJoinRows joins on a single key whose right-side rows do not all fit in memory.
func TestWideJoinRows(t *testing.T) {
	tables := newTables(t, []streamtest.TableSpec{
		{Name: "a", Rows: "FROM range(2) TRANSFORM value AS id, 0 AS k"},
		{Name: "b", Gentle: true, Rows: "FROM range(8000) TRANSFORM value AS id, 0 AS k"},
	}, 1)
	c := newCase("FROM a JOIN (FROM b TRANSFORM k, repeat('x', 3000) || id AS s) AS wide USING (k) "+
		"AGGREGATE sum(length(s) + id) AS n", tables,
		[]streamtest.Mode{streamtest.Appended, streamtest.Appended}, false)
	c.MemoryLimit = "24MB"
	run(t, c)
}

func newTables(t *testing.T, specs []streamtest.TableSpec, steps int) (tables []*streamtest.Table) {
	t.Helper()
	rng := rand.New(rand.NewPCG(1, 2))
	for _, spec := range specs {
		spec.Fixed, spec.Steps = []string{"id"}, steps
		table, err := streamtest.NewTable(rng, spec)
		if err != nil {
			t.Fatal(err)
		}
		tables = append(tables, table)
	}
	return tables
}

// newCase returns a test case for a query. The query's tables are read in the given modes.
func newCase(query string, tables []*streamtest.Table, modes []streamtest.Mode, ordered bool) streamtest.Case {
	seed := fnv.New32()
	seed.Write([]byte(query))
	c := streamtest.Case{Query: query, Seed: uint64(seed.Sum32()), Ordered: ordered}
	for _, table := range tables {
		if regexp.MustCompile(`(FROM|JOIN) ` + table.Name + `\b`).MatchString(query) {
			c.Sources = append(c.Sources, streamtest.Source{Table: table, Mode: modes[len(c.Sources)]})
		}
	}
	return c
}

func describe(c streamtest.Case) (text string) {
	for _, s := range c.Sources {
		text += s.Name + " " + s.Mode.String() + ", "
	}
	return text
}

func run(t *testing.T, c streamtest.Case) streamtest.Stats {
	t.Helper()
	stats, err := c.Run()
	if err != nil || stats.Failed {
		t.Fatalf("%soutput to %s, both fail: %t: %v", describe(c), c.Output, stats.Failed, err)
	}
	return stats
}
