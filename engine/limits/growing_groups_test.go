package limits_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// All groups are created in the first batch, and their state then grows to several times the memory
// limit.
const growingRows, growingGroups, growingLimit = 300_000, 61, 4_000_000

var growingInput = fmt.Sprintf("FROM range(%d) EXTEND value %% %d AS g, value * 7919 %% 200003 AS x ",
	growingRows, growingGroups)

func runWithLimit(t *testing.T, limit int64, query string) string {
	t.Helper()
	got, err := enginetest.Run(t, engine.Config{Parallelism: 2, MemoryLimit: limit}, nil, "test", query)
	if err != nil {
		t.Fatal(err)
	}
	return got
}

func TestGrowingGroupsKeepRowOrder(t *testing.T) {
	values := make([][]string, growingGroups)
	for i := range growingRows {
		values[i%growingGroups] = append(values[i%growingGroups], strconv.Itoa(i*7919%200003))
	}
	var want strings.Builder
	want.WriteString("g,s,f,l,n\n")
	for g, v := range values {
		fmt.Fprintf(&want, "%d,%s,%s,%s,%d\n", g, strings.Join(v, "-"), v[0], v[len(v)-1], len(v))
	}
	query := growingInput + "AGGREGATE string_agg(x::STRING, '-') AS s, first(x) AS f, last(x) AS l, count(*) AS n BY g SORT g"
	if got := runWithLimit(t, growingLimit, query); got != want.String() {
		t.Errorf("got %.200s, want %.200s", got, want.String())
	}
}

func TestGrowingGroupsMatchUnlimitedRun(t *testing.T) {
	for _, aggregate := range []string{
		"list(x) AS a, list(nullif(x % 3, 0)) FILTER (WHERE x % 5 > 0) AS b BY g",
		"list(x ORDER BY x % 100 DESC) AS a BY g",
		"list(DISTINCT x) AS a, count(DISTINCT x % 1000) AS b, sum(DISTINCT x) AS c BY g",
		"median(x) AS a, quantile_disc(x, 0.3) AS b, avg(x) AS c, approx_count_distinct(x) AS d BY g",
		"mode(x % 1000) AS a, arg_max(x::STRING, x % 10) AS b, any_value(x) AS c, approx_quantile(x, 0.9) AS d BY g",
		"list([x, g]) AS a BY nullif(g, 7)::FLOAT AS g",
		"list(x) AS a, list(g) AS b BY 'a long key of group ' || g::STRING AS g, [g % 2] AS h",
	} {
		t.Run(aggregate, func(t *testing.T) {
			query := growingInput + "AGGREGATE " + aggregate + " SORT g"
			if got, want := runWithLimit(t, growingLimit, query), runWithLimit(t, 1<<30, query); got != want {
				t.Errorf("got %.200s, want %.200s", got, want)
			}
		})
	}
}

func TestGrowingKeptValues(t *testing.T) {
	// There are 50,000 groups, and the value of each group grows from 0 to 280 bytes.
	const query = "FROM range(400000) AGGREGATE arg_max(repeat('x', value // 50000 * 40), value) AS s BY value % 50000 AS g " +
		"AGGREGATE count(*) AS n, min(length(s)) AS l"
	if got := runWithLimit(t, 12_000_000, query); got != "n,l\n50000,280\n" {
		t.Error(got)
	}
}

func TestSingleGroupMustFit(t *testing.T) {
	const query = "FROM range(2000000) AGGREGATE list(value) AS l BY value % 2 AS g"
	_, err := enginetest.Run(t, engine.Config{Parallelism: 2, MemoryLimit: growingLimit}, nil, "test", query)
	if err == nil || !strings.Contains(err.Error(), "needs more than memory_limit") {
		t.Errorf("got %v, want a memory error", err)
	}
}
