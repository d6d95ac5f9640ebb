package analyze

import (
	"regexp"
	"strings"
	"testing"
)

// statementsOverColumns are valid statements that use the columns "k", "n", "at" and "l" of 't.csv'
// in every position where an expression or name can appear. Those four names always refer to these
// columns.
var statementsOverColumns = []string{
	"FROM 't.csv' FILTER n > 1 AND (k = 'a' OR NOT n IN (1, n, 2)) AND k LIKE 'a%' AND n BETWEEN n AND n + 1 AND n IS NOT NULL AND (n > 1) IS TRUE",
	"FROM 't.csv' TRANSFORM n + 1 AS a, -n AS b, +n AS c, CASE WHEN n > 1 THEN n ELSE n + 2 END AS d, CASE n WHEN n THEN k ELSE k END AS e, CAST(n AS STRING) AS f, n::FLOAT AS g, TRY_CAST(k AS INT) AS h",
	"FROM 't.csv' TRANSFORM l[n] AS a, [n, 1] AS b, {x: n, y: k} AS c, {x: n}.x AS d, at AT TIME ZONE 'UTC' AS e, extract(year FROM at) AS f, coalesce(n, n) AS g, k || k AS h, k ~ k AS i, n IS DISTINCT FROM n AS j",
	"FROM 't.csv' TRANSFORM list_transform(l, x -> x + n) AS a, list_filter(l, (x, i) -> x > n AND i < n) AS b, (n, n) = (n, 1) AS c, (n, k) IN ((n, k), (1, 'a')) AS d, n = ANY (l) AS e, n < ALL ([n, 2]) AS f",
	"FROM 't.csv' EXTEND n * 2 AS m FILTER m > n SET m = n SORT n DESC, k LIMIT 5 BY k DROP l RENAME k AS q",
	"FROM 't.csv' DISTINCT ON (k, n) TRANSFORM n",
	"FROM 't.csv' AGGREGATE count(n) AS a, sum(n + 1) FILTER (WHERE n > 1) AS b, list(k ORDER BY n, at DESC) AS c, arg_max(k, n) AS d BY k, n % 2 AS e",
	"FROM 't.csv' AGGREGATE count(*) AS a BY tumble(at, 1m), k",
	"FROM 't.csv' AGGREGATE count(*) AS a BY session(at, 1m), n + 1 AS b",
	"FROM 't.csv' EXTEND sum(n) OVER (PARTITION BY k, n + 1 ORDER BY at, n ROWS 2 PRECEDING) AS a, lag(n, 1, n) OVER (ORDER BY n) AS b, sum(n) OVER (ORDER BY n RANGE 2 PRECEDING) AS c",
	"FROM 't.csv' UNNEST l AS x EXTEND x + n AS y",
	"FROM 't.csv' DROP l, at PIVOT (sum(n) FOR k IN ('a', 'b'))",
	"FROM 't.csv' UNPIVOT (v FOR w IN (n))",
	"FROM 't.csv' PARSE k WITH '(?P<x>a)' TRANSFORM x",
	"FROM 't.csv' ASSERT n > 1, 'few'",
	"FROM 't.csv' AS a JOIN 'u.csv' AS b ON a.n = b.n AND a.k < b.k TRANSFORM a.n, b.k",
	"FROM 't.csv' AS a LEFT JOIN 'u.csv' AS b USING (n, k) TRANSFORM n",
	"FROM 't.csv' AS a FULL JOIN 'u.csv' AS b USING (n) TRANSFORM n",
	"FROM 't.csv' AS a SEMI JOIN 'u.csv' AS b ON a.n = b.n FILTER a.n > 1",
	"FROM 't.csv' AS a ASOF JOIN 'u.csv' AS b ON a.k = b.k AND a.at >= b.at TRANSFORM a.n",
	"FROM 't.csv' TRANSFORM n UNION ALL (FROM 'u.csv' TRANSFORM n) EXCEPT (FROM 'u.csv' TRANSFORM n)",
	"FROM 't.csv' FILTER n IN (FROM 'u.csv' TRANSFORM n) AND EXISTS (FROM 'u.csv' AS u FILTER u.n > 1)",
	"FROM 't.csv' EXTEND (FROM 'u.csv' AGGREGATE max(n)) AS a, n > ANY (SELECT n FROM 'u.csv') AS b, (n, k) IN (SELECT n, k FROM 'u.csv') AS c, ARRAY(SELECT n FROM 'u.csv') AS d",
	"FROM 't.csv' TEE INTO 'a.csv' FILTER n > 1 INTO 'b.csv' (key = (k, n), delete = n > 3)",
	"FROM 't.csv' FOLLOW EVENT TIME at WATERMARK 5s AGGREGATE count(*) AS a BY hop(at, 1h, 1m), k INTO 'a.csv'",
	"LET m = (FROM 't.csv' FILTER n > 1); FROM m TRANSFORM n",
	"LET m = (FROM 't.csv' FILTER n > 1); FROM m AS a JOIN m AS b ON a.n = b.n TRANSFORM a.k",
	"SELECT k, sum(n) AS s, grouping(k) AS g FROM 't.csv' WHERE n > 1 GROUP BY k HAVING max(n) > 2 ORDER BY k, sum(n)",
	"SELECT k, n + 1 AS m, count(*) FROM 't.csv' GROUP BY ROLLUP (k, n + 1) ORDER BY k",
	"SELECT k, count(*) FROM 't.csv' GROUP BY GROUPING SETS ((k), (k, n), ())",
	"SELECT DISTINCT ON (k) k, n FROM 't.csv' ORDER BY k, n DESC",
	"SELECT n, rank() OVER w AS r FROM 't.csv' WHERE n > 0 WINDOW w AS (PARTITION BY k ORDER BY n) QUALIFY row_number() OVER w < n",
	"SELECT t.n, u.* FROM 't.csv' AS t CROSS JOIN (SELECT n AS m FROM 'u.csv') AS u",
	"SELECT t.n, u.m FROM 't.csv' AS t, LATERAL (SELECT max(u.n) AS m FROM 'u.csv' AS u WHERE u.k = t.k) AS u",
	"SELECT x.a FROM 't.csv' AS t, LATERAL (VALUES (t.n), (t.n + 1)) AS x(a)",
	"SELECT * REPLACE (n + 1 AS n) FROM 't.csv'",
	"WITH m AS (SELECT n AS b FROM 't.csv') SELECT b FROM m WHERE b > 1 UNION SELECT n FROM 't.csv' ORDER BY 1",
	"CREATE FUNCTION f(a INT) = a + 1; FROM 't.csv' TRANSFORM f(n) AS b, f(n + 1) AS c",
	"SELECT format('%s', k), to_char(at, 'YYYY') FROM 't.csv'",
}

// verbsOverItems are verbs that use the columns "a", "b", "c" and "d", which the test derives from
// "k", "n", "at" and "l".
var verbsOverItems = []string{
	"SORT 1, b DISTINCT ON (a, b)", "SORT b LIMIT 3 BY a", "UNNEST d AS x FILTER x > 1 AND b > 1",
	"SET b = b + 1, a = a || 'x' FILTER b > 1", "RENAME b AS x, a AS y FILTER x > 1 AND y = 'a'",
	"DROP a, b FILTER c > c",
	"TRANSFORM * REPLACE (b + 1 AS b) FILTER b > 1", "TRANSFORM * EXCEPT (a, b)",
	"TRANSFORM {x: a, y: b} AS s TRANSFORM s.*, s.x, s.y",
	"TRANSFORM a, b UNION ALL (FROM 'u.csv' TRANSFORM k, n) FILTER b > 1",
	"AGGREGATE count(*) AS x, max(b) AS y BY a FILTER y > 1 AND a = 'a'", "AGGREGATE max(b) + 1 AS y, b BY b, c",
	"AGGREGATE count(*) AS x BY tumble(c, 1h), a FILTER a = 'a' AND window_end > window_start", "AGGREGATE count(*) AS x BY session(c, 1h), a",
	"AS t JOIN 'u.csv' AS u ON t.a = u.k AND u.n > t.b FILTER t.b > u.n",
	"AS t JOIN (FROM 'u.csv' TRANSFORM k AS a, n AS b) AS u USING (a, b) FILTER b > 1",
	"AS t NATURAL JOIN (FROM 'u.csv' TRANSFORM k AS a, n AS b) AS u FILTER b > 1",
	"AS t ASOF JOIN 'u.csv' AS u ON t.a = u.k AND t.c >= u.at FILTER u.n > t.b",
	"AS t EXTEND (FROM 'u.csv' AS u FILTER u.k = t.a AGGREGATE max(u.n + t.b)) AS x FILTER x > 1",
	"AS t FILTER EXISTS (FROM 'u.csv' AS u FILTER u.k = t.a) AND b IN (FROM 'u.csv' TRANSFORM n)",
	"EXTEND rank() OVER (PARTITION BY a ORDER BY b) AS r, lag(b, 1, b) OVER (ORDER BY c RANGE 1h PRECEDING) AS s FILTER r > s",
	"PIVOT max(b) FOR a IN ('x', 'y')", "DROP d, c UNPIVOT v FOR w IN (b) FILTER v > 1",
	"PARSE a WITH '(?P<x>.)' FILTER x = a",
	"ASSERT b > 1 SAMPLE 5 FILTER b > 1", "INTO 'missing.csv' (key = (a, b), delete = b > 1)", "INTO 'by/{a}/x.csv'",
	"TEE INTO 'new.csv' TRANSFORM a, b", "TRANSFORM DISTINCT a, b SORT a",
	"TRANSFORM CASE WHEN b > 1 THEN 1 ELSE b END AS x, coalesce(b, 1) AS y, (a, b) = ('x', 1) AS z FILTER x > y AND z",
	"TRANSFORM list_transform(d, x -> x + b) AS x FILTER x[1] > 1",
	"DISTINCT EXCEPT (FROM 'u.csv' TRANSFORM k, n, at, l)",
	"TRANSFORM USING EXEC './p' (columns = (x INT)) FILTER x > 1",
	"EVENT TIME c AGGREGATE count(*) AS x BY tumble(c, 1h)",
}

// TestNoErrorForWhatFollows misspells the input column of a computed item. It checks that later
// uses of the item cause no further errors.
func TestNoErrorForWhatFollows(t *testing.T) {
	for _, source := range []string{"FROM 't.csv'", "FROM 't.csv' FOLLOW"} {
		for _, verbs := range verbsOverItems {
			right := source + " TRANSFORM k AS a, n AS b, at AS c, l AS d " + verbs
			if scriptErrors(t, right) != "" {
				if !strings.Contains(source, "FOLLOW") { // some verbs are invalid on a stream
					t.Errorf("%s\n%s", right, scriptErrors(t, right))
				}
				continue
			}
			for _, item := range []string{"k AS a", "n AS b", "at AS c", "l AS d"} {
				wrong := strings.Replace(right, item, "zzz"+item[strings.Index(item, " "):], 1)
				if got := scriptErrors(t, wrong); !strings.HasPrefix(got, `zzz: column "zzz" does not exist`) ||
					strings.Contains(got, "\n") {
					t.Errorf("%s\n%s", wrong, got)
				}
			}
			if wrong := strings.Replace(right, "'t.csv'", "'missing.csv'", 1); scriptErrors(t,
				wrong) != "'missing.csv': file does not exist" {
				t.Errorf("%s\n%s", wrong, scriptErrors(t, wrong))
			}
		}
	}
}

var columnOfTable = regexp.MustCompile(`\b(k|n|at|l)\b`)

// TestOneErrorForOneMistake misspells each column reference in turn and checks that only that name
// is reported, without follow-up errors.
func TestOneErrorForOneMistake(t *testing.T) {
	for _, src := range statementsOverColumns {
		if got := scriptErrors(t, src); got != "" {
			t.Errorf("%s\n%s", src, got)
			continue
		}
		for _, at := range columnOfTable.FindAllStringIndex(src, -1) {
			wrong := src[:at[0]] + "zzz" + src[at[1]:]
			got := scriptErrors(t, wrong)
			for line := range strings.SplitSeq(got, "\n") {
				if !strings.Contains(line, "zzz: ") && !strings.Contains(line, `column "zzz" does not exist`) {
					t.Errorf("%s\n%s", wrong, got)
				}
			}
		}
	}
}
