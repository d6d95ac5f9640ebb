package engine_test

import (
	"cmp"
	"fmt"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// in is a test helper. It runs a script on two cores and returns the rows without the header. Each
// % in the script is replaced by dir.
func in(t *testing.T, dir, text string) string {
	t.Helper()
	out, err := enginetest.Run(t, engine.Config{Parallelism: 2}, nil, "test.rql",
		strings.ReplaceAll(text, "%", filepath.ToSlash(dir)))
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	_, rows, _ := strings.Cut(out, "\n")
	return rows
}

// row is a row of the table that the sample helper writes.
type row struct {
	n, v int64  // the values of v are shuffled and have duplicates
	null bool   // if set, column v and the columns derived from it are NULL
	nan  bool   // if set, column f is NaN
	text string // the value of v as a decimal string, which is also the suffix of column s
}

func (r row) f() float64 {
	if r.nan {
		return math.NaN()
	}
	return float64(r.v)/8 - 500
}

func (r row) group() int64 { return r.n * 31 % 1009 }

const sampled = 300_000

// sample writes a test table to %/t.parquet and returns its rows. The columns are n, v, f, s (a
// string derived from v), g, t (a string derived from n) and the DECIMAL d.
func sample(t *testing.T, dir string) []row {
	t.Helper()
	in(t, dir, fmt.Sprintf(`FROM range(%d) TRANSFORM value AS n, value * 7919 - value * 7919 // 50021 * 50021 AS v
		EXTEND n - n // 97 * 97 = 0 AS none, n - n // 1013 * 1013 = 5 AS odd, n * 31 - n * 31 // 1009 * 1009 AS g
		TRANSFORM n, IF(none, NULL, v) AS v, CASE WHEN none THEN NULL WHEN odd THEN 'nan'::FLOAT ELSE v / 8 - 500 END AS f,
			IF(none, NULL, 'text of ' || v) AS s, g, 't' || n AS t, IF(none, NULL, (v * 7 - 99995) * 0.01) AS d
		INTO '%%/t.parquet'`, sampled))
	rows := make([]row, sampled)
	for n := range rows {
		v := int64(n) * 7919 % 50021
		rows[n] = row{n: int64(n), v: v, null: n%97 == 0, nan: n%1013 == 5, text: strconv.FormatInt(v, 10)}
	}
	return rows
}

// keys maps column names to comparison functions.
var keys = map[string]func(a, b row) int{
	"v": func(a, b row) int { return cmp.Compare(a.v, b.v) },
	"s": func(a, b row) int { return cmp.Compare(a.text, b.text) },
	"f": func(a, b row) int {
		if a.nan || b.nan { // NaN is greater than all numbers
			return cmp.Compare(strconv.FormatBool(a.nan), strconv.FormatBool(b.nan))
		}
		return cmp.Compare(a.f(), b.f())
	},
}

// inOrder returns the rows stably sorted by a column, with NULLs last.
func inOrder(rows []row, key string, desc bool) []row {
	out, compare := slices.Clone(rows), keys[key]
	slices.SortFunc(out, func(a, b row) int {
		order := 0
		switch {
		case a.null && !b.null:
			return 1
		case b.null && !a.null:
			return -1
		case a.null:
		case desc:
			order = compare(b, a)
		default:
			order = compare(a, b)
		}
		return cmp.Or(order, cmp.Compare(a.n, b.n))
	})
	return out
}

// A DECIMAL column can be compared with constants of a smaller or larger scale.
func TestDecimalFilters(t *testing.T) {
	dir := t.TempDir()
	rows := sample(t, dir)
	cents := func(r row) int64 { return r.v*7 - 99_995 }
	for text, thousandths := range map[string]int64{
		"0": 0, "-5": -5000, "12.3": 12_300, "17.01": 17_010, "17.014": 17_014, "-0.07": -70,
		"99999999999999999999999999999.5": math.MaxInt64,
	} {
		for op, holds := range map[string]func(c int) bool{
			"=": func(c int) bool { return c == 0 }, "<>": func(c int) bool { return c != 0 },
			"<":  func(c int) bool { return c < 0 },
			"<=": func(c int) bool { return c <= 0 }, ">": func(c int) bool { return c > 0 },
			">=": func(c int) bool { return c >= 0 },
		} {
			want := 0
			for _, r := range rows {
				if !r.null && r.group() < 900 && holds(cmp.Compare(cents(r)*10, thousandths)) {
					want++
				}
			}
			query := fmt.Sprintf("FROM '%%/t.parquet' FILTER g < 900 AND d %s %s AGGREGATE count(*)", op, text)
			if got := strings.TrimSpace(in(t, dir, query)); got != strconv.Itoa(want) {
				t.Errorf("d %s %s: %s rows, want %d", op, text, got, want)
			}
		}
	}
}

// The result of top-k matches a full sort, even though the scan skips rows. The cases cover NULL,
// NaN, ties, an offset, and a filter or expression between the scan and the top-k operator.
func TestFirstRows(t *testing.T) {
	dir := t.TempDir()
	rows := sample(t, dir)
	for key := range keys {
		for _, desc := range []bool{false, true} {
			sorted := inOrder(rows, key, desc)
			order := key + map[bool]string{true: " DESC"}[desc] + " NULLS LAST"
			all := strings.Fields(in(t, dir, "FROM '%/t.parquet' SORT "+order+" TRANSFORM n"))
			for i, r := range sorted {
				if i >= len(all) || all[i] != strconv.FormatInt(r.n, 10) {
					t.Errorf("SORT %s: row %d of %d is not row %d of the file", order, i, len(all), r.n)
					break
				}
			}
			for _, c := range []struct {
				query string
				of    func(r row) bool
			}{
				{"SORT " + order, func(row) bool { return true }},
				{"FILTER g < 500 SORT " + order, func(r row) bool { return r.group() < 500 }},
				{"FILTER 1000 // ifnull(g + 1, 0) >= 0 SORT " + order, func(row) bool { return true }},
				{"EXTEND 1000 // (g + 1) AS x SORT " + order, func(row) bool { return true }},
			} {
				var want strings.Builder
				left := 13
				for _, r := range sorted {
					if c.of(r) && left > 0 {
						if left--; left < 10 {
							fmt.Fprintf(&want, "%d,t%d,%d\n", r.n, r.n, r.group())
						}
					}
				}
				if got := in(t, dir,
					"FROM '%/t.parquet' "+c.query+" LIMIT 10 OFFSET 3 TRANSFORM n, t, g"); got != want.String() {
					t.Errorf("%s:\n%s\nwant\n%s", c.query, got, &want)
				}
			}
		}
	}
	plan := in(t, dir, "EXPLAIN ANALYZE FROM '%/t.parquet' SORT n LIMIT 10")
	if out := regexp.MustCompile(`([\d,]+) +[\d.]+[KM]?B +└─ scan`).FindStringSubmatch(plan); out == nil ||
		out[1] == "300,000" {
		t.Errorf("all rows came out of the scan:\n%s", plan)
	}
}

// The result of per-group top-k matches a sort within each group. If rows tie, the first one in the
// file is kept, except that the rank function keeps all of them.
func TestFirstRowsOfGroups(t *testing.T) {
	dir := t.TempDir()
	rows := sample(t, dir)
	groups := map[int64][]row{}
	for _, r := range rows {
		r.v %= 7 // create many ties
		groups[r.group()] = append(groups[r.group()], r)
	}
	var byPlace, byRank []string
	for g, of := range groups {
		slices.SortStableFunc(of, func(a, b row) int {
			if a.null || b.null {
				return cmp.Compare(strconv.FormatBool(a.null), strconv.FormatBool(b.null))
			}
			return cmp.Compare(b.v, a.v)
		})
		for i, r := range of {
			line := fmt.Sprintf("%d,%d", g, r.n)
			if i < 2 {
				byPlace = append(byPlace, line)
			}
			if r.v == of[0].v && r.null == of[0].null {
				byRank = append(byRank, line)
			}
		}
	}
	slices.Sort(byPlace)
	slices.Sort(byRank)
	const from = "FROM '%/t.parquet' EXTEND v - v // 7 * 7 AS w "
	for query, want := range map[string][]string{
		"SORT w DESC NULLS LAST LIMIT 2 BY g": byPlace,
		"SORT w DESC NULLS LAST, n EXTEND row_number() OVER (PARTITION BY g ORDER BY w DESC NULLS LAST, n) AS r FILTER r <= 2": byPlace,
		"EXTEND rank() OVER (PARTITION BY g ORDER BY w DESC NULLS LAST) AS r FILTER r <= 1":                                    byRank,
	} {
		got := strings.Fields(in(t, dir, from+query+" TRANSFORM g, n"))
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("%s: %d rows, want %d", query, len(got), len(want))
		}
	}
}

// Medians and quantiles treat NaN as the greatest value and ignore NULL.
func TestQuantilesOfGroups(t *testing.T) {
	dir := t.TempDir()
	groups := map[int64][]float64{}
	for _, r := range sample(t, dir) {
		if !r.null {
			groups[r.group()] = append(groups[r.group()], r.f())
		}
	}
	var want []string
	for g, of := range groups {
		slices.SortFunc(of, func(a, b float64) int { return -cmp.Compare(-a, -b) }) // sort NaN last
		slices.SortStableFunc(of, func(a, b float64) int {
			return cmp.Compare(strconv.FormatBool(a != a), strconv.FormatBool(b != b))
		})
		middle := (of[(len(of)-1)/2] + of[len(of)/2]) / 2
		tenth := of[int(math.Ceil(0.1*float64(len(of))))-1]
		want = append(want, fmt.Sprintf("%d,%v,%v,%v",
			g, middle, tenth, slices.ContainsFunc(of, func(f float64) bool { return f != f })))
	}
	slices.Sort(want)
	got := strings.Fields(in(t, dir, "FROM '%/t.parquet' AGGREGATE median(f) AS a, quantile_disc(f, 0.1) AS b, quantile_cont(f, 1.0) = 'nan'::FLOAT AS c BY g"))
	for i, line := range got {
		got[i] = strings.ReplaceAll(line, ".0,", ",")
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("%d groups, want %d: %.3q, want %.3q", len(got), len(want), got, want)
	}
}

// Integer keys are stored in an array, a bitmap or a hash table, depending on how dense the values
// are.
func TestIntegerKeys(t *testing.T) {
	const n, far = 100_000, 1 << 40
	for _, step := range []int64{1, 50, far} {
		dir := t.TempDir()
		key := fmt.Sprintf("(value - 40000) * %d", step)
		if step == far {
			key = "CASE value WHEN 70000 THEN -9223372036854775807 - 1 WHEN 70001 THEN 9223372036854775807 ELSE " + key + " END"
		}
		in(t, dir, fmt.Sprintf(`FROM range(%d) TRANSFORM IF(value = 7 OR value = 50029, NULL, %s) AS k, value AS n INTO '%%/all.parquet'`, n, key))
		in(t, dir, "FROM '%/all.parquet' FILTER n - n // 3 * 3 = 0 OR n > 69999 AND n < 70002 INTO '%/some.parquet'")
		kept := 0
		for i := range n {
			if i%3 == 0 || i == 70000 || i == 70001 {
				kept++
			}
		}
		for query, want := range map[string]int{
			"FROM '%/all.parquet' AS a JOIN '%/some.parquet' AS b ON a.k = b.k AGGREGATE count_if(a.n = b.n)":              kept,
			"FROM '%/all.parquet' AS a LEFT JOIN '%/some.parquet' AS b ON a.k = b.k FILTER b.n IS NULL AGGREGATE count(*)": n - kept,
			"FROM '%/all.parquet' FILTER k IN (FROM '%/some.parquet' TRANSFORM k) AGGREGATE count(*)":                      kept,
			"FROM '%/all.parquet' AGGREGATE count(*) AS c, min(n) AS n BY k FILTER c = 1 AGGREGATE count(*)":               n - 2,
			"FROM '%/all.parquet' EXTEND IF(n < 50000, k, -1 - k) AS j AGGREGATE count(*) BY j AGGREGATE count(*)":         apart(n, step, step == far),
		} {
			if got := strings.TrimSpace(in(t, dir, query)); got != strconv.Itoa(want) {
				t.Errorf("step %d: %s: %s, want %d", step, query, got, want)
			}
		}
	}
}

// A scan skips rows whose join key is outside the range of keys on the build side, unless the join
// keeps unmatched rows.
func TestKeysBeyondTheBuildSide(t *testing.T) {
	dir := t.TempDir()
	sample(t, dir)
	in(t, dir, "FROM '%/t.parquet' FILTER n >= 250000 AND n < 250010 TRANSFORM IF(n = 250003, NULL, n) AS key, DATE '2026-01-01' + n // 1000 AS day INTO '%/few.parquet'")
	const join = "FROM '%/t.parquet' AS a %s JOIN '%/few.parquet' AS b ON a.n = b.key "
	for kind, want := range map[string]string{
		"": "9,2250042,9", "LEFT": "300000,44999850000,300000", "RIGHT": "10,2250042,9",
		"FULL": "300001,44999850000,300000",
	} {
		query := strings.Replace(join, "%s", kind, 1)
		if got := strings.TrimSpace(in(t, dir, query+"AGGREGATE count(*), sum(a.n), count(t)")); got != want {
			t.Errorf("%s JOIN: %s, want %s", kind, got, want)
		}
		plan := in(t, dir, "EXPLAIN ANALYZE "+query+"AGGREGATE count(*), sum(a.n), count(t)")
		all := regexp.MustCompile(` 300,000 +[\d.]+[KM]?B .*scan '[^']*/t.parquet'`).MatchString(plan)
		if all != (kind != "") { // RIGHT and FULL joins repartition the rows after the scan
			t.Errorf("%s JOIN: the scan gave out all rows: %v\n%s", kind, all, plan)
		}
	}
	query := "FROM range(300) TRANSFORM DATE '2026-01-01' + value AS day INTO '%/days.parquet'; FROM '%/days.parquet' AS a JOIN '%/few.parquet' AS b ON a.day = b.day AGGREGATE count(*)"
	if got := in(t, dir, query); !strings.HasSuffix(strings.TrimSpace(got), "10") {
		t.Errorf("by a date: %s, want 10", got)
	}
}

// apart counts the distinct keys in the last query of TestIntegerKeys.
func apart(n int, step int64, ends bool) int {
	keys := map[string]bool{}
	for i := range n {
		k := (int64(i) - 40000) * step
		switch {
		case i == 7 || i == 50029:
			keys["NULL"] = true
			continue
		case ends && i == 70000:
			k = math.MinInt64
		case ends && i == 70001:
			k = math.MaxInt64
		}
		if i >= 50000 {
			k = ^k
		}
		keys[strconv.FormatInt(k, 10)] = true
	}
	return len(keys)
}

// Intermediate sums may exceed 64 bits, with or without grouping.
func TestLargeSums(t *testing.T) {
	const from = "FROM range(1000) EXTEND (9223372036854775807 - value)::DECIMAL(38,0) AS d "
	for query, want := range map[string]string{ // the sum is 1000 · (2⁶³ - 1) - 499,500
		"AGGREGATE sum(d)":           "9223372036854775307500",
		"AGGREGATE sum(-d)":          "-9223372036854775307500",
		"AGGREGATE sum(d * 1000000)": "9223372036854775307500000000",
		"EXTEND value - value // 2 * 2 AS g AGGREGATE sum(IF(g = 0, d, -d)) AS s BY g SORT g AGGREGATE sum(s)": "500",
	} {
		if got := strings.TrimSpace(in(t, "", from+query)); got != want {
			t.Errorf("%s: %s, want %s", query, got, want)
		}
	}
}
