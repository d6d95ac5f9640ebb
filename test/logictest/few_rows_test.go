package logictest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
)

// wideRow returns row n of the table in TestFewRowsOfMany as CSV. The columns include NULLs, low-
// and high-cardinality strings, and nested values.
func wideRow(n int) string {
	orNull := func(missing bool, text string) string {
		if missing {
			return ""
		}
		return text
	}
	list := orNull(n%11 == 0, fmt.Sprintf(`"[%d,null,%d]"`, n, n%4))
	if n%11 == 1 {
		list = "[]"
	}
	return strings.Join([]string{
		fmt.Sprint(n), orNull(n%5 == 0, fmt.Sprint("few ", n%13)),
		orNull(n%7 == 0, fmt.Sprint("one of many texts ", n)), list,
		orNull(n%6 == 0, fmt.Sprintf(`"{""x"":%d,""y"":""%d""}"`, n/2, n%9)), orNull(n%4 == 0, fmt.Sprint(n%3 == 0)),
		orNull(n%9 == 0, fmt.Sprintf("%d.25", n)),
	}, ",") + "\n"
}

// TestFewRowsOfMany selects all columns of a few widely spaced rows, which makes columnar readers
// skip the rows in between.
func TestFewRowsOfMany(t *testing.T) {
	const size = 30_000
	t.Chdir(t.TempDir())
	for _, format := range []string{"parquet", "arrow", "jsonl"} {
		for _, order := range []string{"", " SORT n % 10, n"} { // matching rows are either clustered or scattered
			if _, err := execute(t, engine.Config{}, fmt.Sprintf(`FROM range(%d) TRANSFORM value AS n, CASE WHEN value %% 5 > 0 THEN 'few ' || value %% 13 END AS few,
				CASE WHEN value %% 7 > 0 THEN 'one of many texts ' || value END AS many,
				CASE WHEN value %% 11 = 1 THEN [] WHEN value %% 11 > 0 THEN [value, NULL, value %% 4] END AS l,
				CASE WHEN value %% 6 > 0 THEN {x: value // 2, y: (value %% 9)::STRING} END AS o,
				CASE WHEN value %% 4 > 0 THEN value %% 3 = 0 END AS b, CASE WHEN value %% 9 > 0 THEN value + 0.25 END AS f%s INTO './t.%s' (mode = 'replace')`, size, order, format)); err != nil {
				t.Fatal(err)
			}
			for condition, wants := range map[string]func(n int) bool{
				"n IN (0, 1, 77, 8191, 8192, 29999)": func(n int) bool {
					return n < 2 || n == 77 || n == 8191 || n == 8192 || n == 29999
				},
				"n % 1009 = 5":                     func(n int) bool { return n%1009 == 5 },
				"n >= 12345 AND n < 12350":         func(n int) bool { return n >= 12345 && n < 12350 },
				"many = 'one of many texts 20001'": func(n int) bool { return n == 20001 },
				"few = 'few 12' AND n % 997 = 3": func(n int) bool {
					return n%5 > 0 && n%13 == 12 && n%997 == 3
				},
				"few IS NULL AND many IS NULL AND f > 29000": func(n int) bool {
					return n%35 == 0 && n%9 > 0 && n >= 29000
				},
				"b AND o.y = '8' AND n % 101 = 0": func(n int) bool {
					return n%4 > 0 && n%3 == 0 && n%6 > 0 && n%9 == 8 && n%101 == 0
				},
				"len(l) = 0 AND n > 29900": func(n int) bool { return n%11 == 1 && n > 29900 },
			} {
				var want strings.Builder
				want.WriteString("n,few,many,l,o,b,f\n")
				for n := range size {
					if wants(n) {
						want.WriteString(wideRow(n))
					}
				}
				got, err := execute(t, engine.Config{Parallelism: 2},
					"FROM './t."+format+"' FILTER "+condition+" SORT n")
				if err != nil || got != want.String() {
					t.Errorf("%s%s, %s: %v\n%.2000s--- not\n%.2000s", format, order, condition, err, got, want.String())
				}
			}
		}
	}
}

// TestTextsOfSeveralFiles reads several files that contain the same strings in different orders, so
// that their dictionary codes differ.
func TestTextsOfSeveralFiles(t *testing.T) {
	const files, each = 4, 2000
	t.Chdir(t.TempDir())
	for _, format := range []string{"parquet", "arrow"} {
		for i := range files {
			text := fmt.Sprintf("FROM range(%d) TRANSFORM ['ab', 'cd', 'ef', NULL, 'gh'][(value + %d) %% 5 + 1] AS s, value AS n INTO './t%d.%s'", each, i, i, format)
			if _, err := execute(t, engine.Config{}, text); err != nil {
				t.Fatal(err)
			}
		}
		for condition, want := range map[string]string{
			"upper(s) = 'CD'": "cd", "s LIKE 'e%'": "ef", "s ~ '^g'": "gh", "contains(s, 'b')": "ab",
			"length(s) = 2 AND substr(s, 1, 1) = 'c'": "cd", "s IS NULL": "",
		} {
			got, err := execute(t, engine.Config{Parallelism: 1},
				"FROM './t*."+format+"' FILTER "+condition+" AGGREGATE count(*) AS n, min(s) AS least, max(s) AS most")
			if answer := fmt.Sprintf("n,least,most\n%d,%s,%[2]s\n", files*each/5, want); err != nil || got != answer {
				t.Errorf("%s, %s gives\n%s, not\n%s%v", format, condition, got, answer, err)
			}
		}
	}
}
