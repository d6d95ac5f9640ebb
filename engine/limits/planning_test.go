package limits_test

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/parser/format"
	"github.com/rainsql/rainsql/sdfs"
)

// repeated joins n copies of a pattern. In copy i, starting at 1, # is replaced by i and @ by i-1.
func repeated(n int, pattern, separator string) string {
	parts := make([]string, n)
	for i := range parts {
		parts[i] = strings.ReplaceAll(strings.ReplaceAll(pattern, "#", fmt.Sprint(i+1)), "@", fmt.Sprint(i))
	}
	return strings.Join(parts, separator)
}

// expand replaces each «pattern|separator» in a template with n copies of the pattern, and each ¶
// with n.
func expand(template string, n int) string {
	parts := strings.Split(strings.ReplaceAll(template, "¶", fmt.Sprint(n)), "«")
	for i, part := range parts[1:] {
		list, rest, _ := strings.Cut(part, "»")
		pattern, separator, _ := strings.Cut(list, "|")
		parts[i+1] = repeated(n, pattern, separator) + rest
	}
	return strings.Join(parts, "")
}

var growingQueries = []struct {
	name     string
	n        int
	template string
	fails    bool
}{
	{"in", 1000, "SELECT count(*) FROM range(9) WHERE value IN («#|,»)", false},
	{"row-in", 200, "SELECT count(*) FROM range(9) WHERE (value, value) IN («(#, @)|,»)", false},
	{"values", 1000, "SELECT count(a) FROM (VALUES «(#, 's#', #.5, DATE '2026-01-01')|,») v(a, b, c, d)", false},
	{"values-volatile", 400, "SELECT count(a) FROM (VALUES «(#, random()), (#, 1)|,») v(a, b)", false},
	{"insert", 1000, "CREATE OR REPLACE TABLE t (a INT, b STRING); INSERT INTO t VALUES «(#, 's#')|,»", false},
	{"union-all", 500, "«SELECT # AS a| UNION ALL »", false},
	{"union", 500, "«SELECT # AS a| UNION »", false},
	{"union-tables", 200, "«SELECT value + # AS a FROM range(2)| UNION ALL »", false},
	{"union-mixed", 100, "SELECT 0 «UNION SELECT # UNION ALL SELECT @| »", false},
	{"union-filtered", 200, "SELECT * FROM («SELECT * FROM range(2)| UNION ALL ») WHERE value IN («#|,»)", false},
	{"except", 100, "SELECT 0 «EXCEPT SELECT #| »", false},
	{"ctes", 300, "WITH «c# AS (SELECT # AS a)|,» SELECT * FROM c1", false},
	{"cte-chain", 200, "WITH c0 AS (SELECT 1 AS a), «c# AS (SELECT a + 1 AS a FROM c@)|,» SELECT * FROM c¶", false},
	{"cte-filters", 200, "WITH c0 AS (FROM range(3)), «c# AS (SELECT * FROM c@ WHERE value <> -#)|,» SELECT * FROM c¶", false},
	{"cte-twice", 100, "WITH c0 AS (SELECT value AS a FROM range(3)), «c# AS (SELECT x.a FROM c@ x JOIN c@ y USING (a))|,» FROM c¶", false},
	{"cte-star-wide", 100, "WITH c0 AS (SELECT «# AS a#|,»), " + repeated(20, "c# AS (SELECT * FROM c@)", ",") +
		" FROM c20", false},
	{"lets", 400, "«LET x# = (FROM range(1));|» SELECT 1", false},
	{"let-chain", 100, "LET x0 = (FROM range(1)); «LET x# = (FROM x@ SELECT value + 1 AS value);|» FROM x¶", false},
	{"let-twice", 30, "LET x0 = (FROM range(1)); «LET x# = (FROM x@ UNION ALL (FROM x@) LIMIT 1);|» FROM x¶", false},
	{"functions", 400, "«CREATE FUNCTION f#(x INT) = x + #;|» SELECT f1(1)", false},
	{"statements", 100, "«SELECT #;|»", false},
	{"aggregates", 300, "SELECT «sum(value + #)|,» FROM range(3)", false},
	{"aggregates-verb", 300, "FROM range(3) AGGREGATE «sum(value + #) AS s#|,» BY value", false},
	{"aggregates-distinct", 100, "SELECT «count(DISTINCT value + #)|,» FROM range(3)", false},
	{"columns", 500, "SELECT «A#|,» FROM (SELECT «value + # AS a#|,» FROM range(3))", false},
	{"aliases", 300, "SELECT «value + # AS a#, a# + 1|,» FROM range(3)", false},
	{"sets", 200, "FROM range(3) «SET value = value + #| »", false},
	{"joins-comma", 20, "SELECT count(*) FROM range(3) t0 «, range(3) t#| » WHERE «t#.value = t@.value| AND »", false},
	{"joins-star", 100, "SELECT * FROM range(3) t0 «JOIN range(3) t# ON t#.value = t0.value| »", false},
	{"joins-full-using", 40, "SELECT count(*) FROM range(3) t0 «FULL JOIN range(3) t# USING (value)| »", false},
	{"joins-natural", 200, "WITH w AS (SELECT «value + # AS a#|,» FROM range(3)) SELECT count(*) FROM w x NATURAL FULL JOIN w y", false},
	{"subqueries-in", 100, "SELECT count(*) FROM range(3) WHERE «value IN (SELECT # - value FROM range(9))| AND »", false},
	{"subqueries", 100, "SELECT «(SELECT #)|,»", false},
	{"extends", 300, "FROM range(3) «EXTEND value + # AS a#| »", false},
	{"aggregates-case", 300, "SELECT «sum(CASE WHEN value = # THEN 1 END)|,» FROM range(3)", false},
	{"filters", 300, "FROM range(3) «FILTER value <> -#| »", false},
	{"joins", 20, "SELECT count(*) FROM range(3) t0 «JOIN range(3) t# ON t#.value = t@.value| »", false},
	{"joins-few", 9, "SELECT count(*) FROM range(3) t0 «JOIN range(3) t# ON t#.value = t@.value| »", false},
	{"case", 500, "SELECT CASE «WHEN value = # THEN @| » END FROM range(3)", false},
	{"or", 1000, "FROM range(3) WHERE «value = #| OR »", false},
	{"and", 500, "FROM range(3) WHERE «value <> -#| AND »", false},
	{"list", 1000, "SELECT [«#|,»]", false},
	{"struct", 300, "SELECT {«a#: #|,»}", false},
	{"windows", 100, "SELECT «sum(value + #) OVER (ORDER BY value)|,» FROM range(3)", false},
	{"group-by", 200, "SELECT «value + #|,» FROM range(3) GROUP BY «value + #|,»", false},
	{"order-by", 200, "SELECT value FROM range(3) ORDER BY «value + #|,»", false},
	{"distinct-order-by", 200, "SELECT DISTINCT «value + #|,» FROM range(3) ORDER BY «value + #|,»", false},
	{"explain", 200, "EXPLAIN FROM range(3) «SET value = value + #| »", false},
	{"sort", 200, "FROM range(3) SORT «value + #|,»", false},
	{"grouping-sets", 30, "SELECT count(*) FROM range(3) GROUP BY GROUPING SETS («(value % 2, value % 3)|,»)", false},
	{"pivot", 200, "FROM range(3) PIVOT count(*) FOR value IN («#|,»)", false},
	{"syntax-errors", 500, "«SELECT # +;|»", true},
	{"verb-errors", 500, "FROM range(1)\n«FILTER # +|\n»", true},
	{"stray-characters", 500, "«SELECT ^ #;|\n»", true},
	{"unknown-columns", 300, "SELECT «b#|,» FROM (SELECT «# AS a#|,»)", true},
	{"unknown-tables", 300, "«LET x# = (FROM range(1)); FROM y#;|»", true},
}

// rowCounter is a handler that counts and discards rows.
type rowCounter struct{ rows int }

func (c *rowCounter) Rows(types.Schema) (connect.Sink, error) { return c, nil }
func (c *rowCounter) Write(_ []arrow.Array, rows int) error   { c.rows += rows; return nil }
func (*rowCounter) Commit() error                             { return nil }
func (*rowCounter) Abort() error                              { return nil }
func (*rowCounter) Bytes() int64                              { return 0 }
func (*rowCounter) Text(string) error                         { return nil }
func (*rowCounter) Notice(string)                             {}
func (*rowCounter) Done(engine.Summary)                       {}

func runScript(ctx context.Context, s *engine.Session, text string) (rows int, err error) {
	var c rowCounter
	err = s.Run(ctx, "q", text, &c)
	return c.rows, err
}

func newSession(t *testing.T, cfg engine.Config) *engine.Session {
	cfg.Parallelism, cfg.Store = 2, sdfs.Config{Dir: t.TempDir()}
	e := engine.New(cfg)
	t.Cleanup(func() {
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	})
	return e.NewSession(nil)
}

func allocatedBy(f func()) float64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return float64(after.TotalAlloc - before.TotalAlloc)
}

// If a script is ten times as long, planning it may allocate at most fifteen times as much memory.
func TestPlanningGrowsLinearly(t *testing.T) {
	for _, q := range growingQueries {
		t.Run(q.name, func(t *testing.T) {
			for name, use := range map[string]func(*engine.Session, string) error{
				"run": func(s *engine.Session, text string) error {
					_, err := runScript(t.Context(), s, text)
					return err
				},
				"format": func(_ *engine.Session, text string) error { _, err := format.Source("q", text); return err },
				"complete": func(s *engine.Session, text string) error {
					s.Complete(t.Context(), text+" ", len(text)+1)
					return nil
				},
			} {
				if name != "run" && testing.Short() &&
					!slices.Contains([]string{"in", "lets", "union", "verb-errors"}, q.name) {
					continue
				}
				measure := func(n int) float64 {
					s, text := newSession(t, engine.Config{}), expand(q.template, n)
					return allocatedBy(func() {
						if err := use(s, text); name == "run" && (err != nil) != q.fails {
							t.Fatalf("size %d: %.300v", n, err)
						}
					})
				}
				measure(1) // warm up, to build the grammar
				small, large := measure(q.n), measure(10*q.n)
				if large > 15*small {
					t.Errorf("%s: size %d allocates %.0f bytes, and ten times the size %.1f times as many",
						name, q.n, small, large/small)
				}
			}
		})
	}
}

// Queries that cannot be planned in linear space are rejected with a message that states the limit.
func TestPlanningLimits(t *testing.T) {
	const columns, nodes = "more than 2000000 columns", "more than 1000000 expression nodes"
	for text, want := range map[string]string{
		expand("SELECT «(SELECT #)|,»", 5000):                                                      columns,
		expand("SELECT 1 FROM range(1) «, range(1)|»", 5000):                                       columns,
		expand("SELECT value AS a0, «a@ + a@ AS a#|,» FROM range(1)", 40):                          nodes,
		expand("SELECT «CASE |»value« WHEN 1 THEN 2 WHEN 2 THEN 3 END|» FROM range(1)", 40):        nodes,
		expand("CREATE FUNCTION f0(x INT) = x; «CREATE FUNCTION f#(x INT) = f@(x) + f@(x);|»", 40): "more than 50000 expression nodes",
		expand("FROM range(1) «SELECT {x: value, y: value} AS value| »", 40):                       "more than 100000 nested fields",
		expand("SELECT 1 FROM range(1) GROUP BY ROLLUP («value + #|,»)", 5000):                     "more than 4096 grouping sets",
		expand("«FROM range(1)| UNION ALL SELECT * »", 20_001):                                     "more than 20000 sources",
	} {
		if _, err := runScript(t.Context(), newSession(t, engine.Config{}), text); err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("%.80s: got %.300v, want %q", text, err, want)
		}
	}
}

// Long lists take different paths through the planner than short lists, but must produce the same
// rows.
func TestLongListsKeepTheirRows(t *testing.T) {
	rows := []string{
		"1, 'a', 1.5, DATE '2026-01-01', TIMESTAMP '2026-01-01 10:00:00', [1], {x: 1}",
		"NULL, NULL, NULL, NULL, NULL, NULL, NULL",
		"-2 + 1, 'it''s', 100.125, '2026-02-03'::DATE, TIMESTAMP '2026-07-01 10:00:00Z', [1.5, NULL], {x: 2.5}",
		"(SELECT 7), '', 3, now()::DATE, now(), [], {x: NULL}",
	}
	for _, zone := range []string{"UTC", "Asia/Tokyo"} {
		run := func(text string) string {
			out, err := enginetest.Run(t, engine.Config{Parallelism: 2}, nil, "q", "SET timezone = '"+zone+"';"+text)
			if err != nil {
				t.Fatalf("%.300v", err)
			}
			_, out, _ = strings.Cut(out, "\n")
			return out
		}
		for _, rows := range [][]string{rows[:3], rows} {
			values, union := "("+strings.Join(rows, "), (")+")", "SELECT "+strings.Join(rows, " UNION ALL SELECT ")
			if got, want := run("VALUES "+repeated(100, values, ",")), strings.Repeat(run("VALUES "+values),
				100); got != want {
				t.Errorf("VALUES in %s: got\n%.500s\nwant\n%.500s", zone, got, want)
			}
			if got, want := run(repeated(100, union, " UNION ALL ")), strings.Repeat(run(union), 100); got != want {
				t.Errorf("UNION ALL in %s: got\n%.500s\nwant\n%.500s", zone, got, want)
			}
		}
	}
}

// Consecutive EXTENDs share a projection, unless one of them reads a column defined by another.
func TestLongRunOfExtends(t *testing.T) {
	text := expand("FROM range(2) EXTEND 0 AS b0 «EXTEND value + # AS a# EXTEND a# AS c# EXTEND b@ + a# AS b#, (SELECT #) AS d#| » "+
		"«EXTEND value * # AS e#| » SELECT a¶, b¶, c¶, d¶, e1, e¶", 100)
	got, err := enginetest.Run(t, engine.Config{}, nil, "q", text)
	if want := "a100,b100,c100,d100,e1,e100\n100,5050,100,100,0,0\n101,5150,101,100,1,100\n"; err != nil || got != want {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

// Comparing every row with every element would far exceed the memory limit.
func TestAnyOfLongArrayIsLookup(t *testing.T) {
	text := expand("SET memory_limit = 16MB; SELECT count(*) AS n, count(value <> ALL('{1,NULL}'::INT[])) AS known "+
		"FROM range(8000) WHERE value = ANY('{«#|,»}'::INT[])", 5000)
	got, err := enginetest.Run(t, engine.Config{}, nil, "q", text)
	if want := "n,known\n5000,1\n"; err != nil || got != want {
		t.Errorf("got %q, %.200v; want %q", got, err, want)
	}
}
