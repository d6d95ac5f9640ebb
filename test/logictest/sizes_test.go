package logictest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
)

// edgeSizes lists row counts at and around the sizes of batches, blocks, bit masks and sorted runs.
var edgeSizes = []int{
	0, 1, 2, 23, 24, 25, 31, 32, 33, 63, 64, 65, 511, 512, 513, 1023, 1024, 1025, 8191, 8192, 8193, 16384, 16385,
	65535, 65536, 65537,
}

// A sizedRow is row n of a test table. Column r is a permutation of n, g has seven distinct values,
// and z is NULL in every fifth row.
type sizedRow struct {
	n, r, g int
	hasZ    bool
}

func sizedRows(size int) []sizedRow {
	rows := make([]sizedRow, size)
	for n := range rows {
		rows[n] = sizedRow{n, n * 7919 % size, n % 7, n%5 > 0} // 7919 is prime and does not divide any of the sizes
	}
	return rows
}

// sizedAnswers maps each query over the table ./t to a function that computes its single result
// row.
var sizedAnswers = map[string]func(rows []sizedRow) []int{
	"AGGREGATE count(*), count(z), coalesce(sum(r), 0), coalesce(max(r), 0)": func(rows []sizedRow) []int {
		out := []int{len(rows), 0, 0, max(0, len(rows)-1)}
		for _, r := range rows {
			out[1], out[2] = out[1]+oneIf(r.hasZ), out[2]+r.r
		}
		return out
	},
	"FILTER z IS NULL AND r % 2 = 1 AGGREGATE count(*), coalesce(sum(n), 0)": func(rows []sizedRow) []int {
		out := []int{0, 0}
		for _, r := range rows {
			if !r.hasZ && r.r%2 == 1 {
				out[0], out[1] = out[0]+1, out[1]+r.n
			}
		}
		return out
	},
	"AGGREGATE count(*) AS c, max(r) AS m BY g AGGREGATE count(*), coalesce(sum(c * g), 0), coalesce(sum(m), 0)": func(rows []sizedRow) []int {
		var most [7]int
		out := []int{min(7, len(rows)), 0, 0}
		for _, r := range rows {
			out[1], most[r.g] = out[1]+r.g, max(most[r.g], r.r)
		}
		for _, m := range most {
			out[2] += m
		}
		return out
	},
	"AGGREGATE count(*) AS c BY r AGGREGATE count(*), coalesce(max(c), 0)": func(rows []sizedRow) []int {
		return []int{len(rows), min(1, len(rows))}
	},
	"EXTEND row_number() OVER (ORDER BY r) - 1 - r AS k AGGREGATE coalesce(sum(k * k), 0), count(*)": func(rows []sizedRow) []int {
		return []int{0, len(rows)}
	},
	"SORT r DESC LIMIT 30 AGGREGATE count(*), coalesce(min(r), 0)": func(rows []sizedRow) []int {
		return []int{min(30, len(rows)), max(0, len(rows)-30)}
	},
	"EXTEND sum(r) OVER (ORDER BY n ROWS BETWEEN 33 PRECEDING AND 1 FOLLOWING) AS near, lag(r, 2, 0) OVER (ORDER BY n) AS l AGGREGATE coalesce(sum(near), 0), coalesce(sum(l), 0)": func(rows []sizedRow) []int {
		out := []int{0, 0}
		for i, r := range rows {
			out[0] += r.r * (min(len(rows)-1, i+33) - max(0, i-1) + 1) // the number of frames that contain this row
			out[1] += r.r * oneIf(i+2 < len(rows))
		}
		return out
	},
	"AS a JOIN './t' AS b ON a.n = b.r AND b.g < 3 AGGREGATE count(*), coalesce(sum(a.n), 0)": func(rows []sizedRow) []int {
		out := []int{0, 0}
		for _, r := range rows {
			out[0], out[1] = out[0]+oneIf(r.g < 3), out[1]+r.r*oneIf(r.g < 3)
		}
		return out
	},
	"AS a FULL JOIN './t' AS b ON a.n = b.n + 10 AGGREGATE count(*), count(a.n), count(b.n)": func(rows []sizedRow) []int {
		return []int{len(rows) + min(10, len(rows)), len(rows), len(rows)}
	},
	"TRANSFORM r EXCEPT (FROM './t' FILTER n % 3 = 0 TRANSFORM n) AGGREGATE count(*)": func(rows []sizedRow) []int {
		return []int{len(rows) - (len(rows)+2)/3}
	},
	"TRANSFORM n UNION ALL (FROM './t' TRANSFORM r) DISTINCT AGGREGATE count(*)": func(rows []sizedRow) []int {
		return []int{len(rows)}
	},
	"UNNEST [n, r, NULL] AS x AGGREGATE count(*), count(x), coalesce(sum(x), 0)": func(rows []sizedRow) []int {
		return []int{3 * len(rows), 2 * len(rows), len(rows) * (len(rows) - 1)}
	},
	"AGGREGATE coalesce(length(string_agg(s, '' ORDER BY r)), 0), coalesce(len(list(z)), 0), count(DISTINCT s)": func(rows []sizedRow) []int {
		out := []int{0, len(rows), len(rows)}
		for _, r := range rows {
			out[0] += len(fmt.Sprint("row ", r.n))
		}
		return out
	},
}

func oneIf(b bool) int {
	if b {
		return 1
	}
	return 0
}

// TestSizes compares queries with naive implementations for each table size in edgeSizes.
func TestSizes(t *testing.T) {
	t.Chdir(t.TempDir())
	for at, size := range edgeSizes {
		name := fmt.Sprint("t", size, ".", []string{"parquet", "csv", "arrow"}[at%3])
		rows := sizedRows(size)
		make := fmt.Sprintf("FROM range(%d) TRANSFORM value AS n, value * 7919 %% %d AS r, value %% 7 AS g, CASE WHEN value %% 5 > 0 THEN value END AS z, 'row ' || value AS s INTO './%s'", size, max(1, size), name)
		if _, err := execute(t, engine.Config{}, make); err != nil {
			t.Fatal(err)
		}
		source := "'./" + name + "' (columns = (n INT, r INT, g INT, z INT, s STRING))"
		for query, answer := range sizedAnswers {
			got, err := execute(t, engine.Config{Parallelism: 1 + at%2},
				"FROM "+source+" "+strings.ReplaceAll(query, "'./t'", source))
			_, got, _ = strings.Cut(strings.TrimSpace(got), "\n")
			if want := strings.Trim(strings.ReplaceAll(fmt.Sprint(answer(rows)), " ", ","),
				"[]"); err != nil || got != want {
				t.Errorf("%d rows: %s\n%s, not %s: %v", size, query, got, want, err)
			}
		}
		var sorted strings.Builder
		sorted.WriteString("n\n")
		for n := range size {
			sorted.WriteString(strconv.Itoa(n) + "\n")
		}
		if got, err := execute(t, engine.Config{Parallelism: 2},
			"FROM "+source+" SORT r TRANSFORM r AS n"); err != nil || got != sorted.String() {
			t.Errorf("%d rows are not in order: %v", size, err)
		}
		for _, n := range []int{size - 1, size, size + 1} {
			got, err := execute(t, engine.Config{},
				fmt.Sprintf("FROM %s SORT r LIMIT %d AGGREGATE count(*); FROM %[1]s LIMIT 5 OFFSET %[2]d AGGREGATE count(*)", source, max(0, n)))
			want := []string{fmt.Sprint(min(size, max(0, n))), fmt.Sprint(min(5, size-min(size, max(0, n))))}
			if lines := strings.Fields(got); err != nil || len(lines) != 4 ||
				!slices.Equal([]string{lines[1], lines[3]}, want) {
				t.Errorf("%d rows, limit %d: %q, not %q: %v", size, n, got, want, err)
			}
		}
	}
}
