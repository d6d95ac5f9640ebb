package logictest

import (
	"os"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
)

// constants holds a literal of each type, keyed by the name of the column that has the same value.
var constants = map[string]string{
	"t": "TIMESTAMP '2024-03-10 06:30:00'", "d": "DATE '2024-03-10'", "i": "42", "f": "2.5e0",
	"x": "12.34::DECIMAL(9,2)", "s": "'2024-03-10 01:30'", "b": "true", "l": "[3, 1, 2]", "o": "{a: 1, b: 'x'}",
	"n": "0.5::DECIMAL(1,1)", "m": "TIMESTAMP '2024-03-10 03:30:00Z'",
}

// expressionsOfConstants lists expression templates. Each name in braces is replaced by a constant
// or a column.
var expressionsOfConstants = []string{
	"{m}::DATE", "{m}::STRING", "{m}::DATETIME", "{t}::DATE", "{t}::STRING", "{t}::DATETIME", "{d}::TIMESTAMP",
	"{s}::TIMESTAMP", "{s}::DATETIME", "{s}::DATE", "TRY_CAST({s} AS INT)", "{i}::STRING || {f}::STRING || {x}::STRING",
	"{i}::FLOAT / 4", "{x}::INT", "{f}::INT",
	"{b}::INT + {i}", "{n}::BOOL", "{b}::DECIMAL(5,2)", "{l}::STRING", "{o}::STRING", "{o}.a + {i}", "{l}[2]",
	"{l}::LIST<FLOAT>", "{o}::STRUCT<a FLOAT, b STRING>", "to_json({o})",
	"date_trunc('day', {t})", "date_trunc('month', {d})", "date_part('hour', {t})", "date_part('day', {t})",
	"strftime({t}, '%Y-%m-%d %H:%M %Z')", "{t} + INTERVAL '1 day'", "{t} - INTERVAL '1 month'", "{d} + 1", "{t} > {d}",
	"{t} = '2024-03-10 01:30'::TIMESTAMP", "date_diff('hour', {d}, {t})", "age({t}, {d})",
	"{t} BETWEEN {d} AND {d} + 1", "make_timestamp(2024, 3, 10, 1, 30, {f})", "time_bucket(INTERVAL '1 day', {t})",
	"{i} + {x}", "{i} * {f}", "{x} * {x}", "{i} // 5", "{i} % 5", "{x} / 3", "round({x}, 1)", "-{i}", "{i} IN (41, 42)",
	"{x} IN (12.34, 1)", "CASE {i} WHEN 42 THEN {s} END", "coalesce(NULL, {i}, {f})", "greatest({i}, {f}, {x})",
	"upper({s})", "length({s})", "{s} LIKE '2024%'", "{s} ~ '^2024'", "substr({s}, 1, 4)::INT",
	"replace({s}, '-', '/')", "split({s}, ' ')", "concat({i}, {s}, {b})", "{i} IS NULL OR {b}", "NOT {b} AND {i} > 1",
	"list_sort({l})", "list_transform({l}, x -> x + {i})", "list_sum({l})", "len({l})", "{l} || [{i}]", "{n} = 0.5",
	"{n} + {x}", "typeof({n} * {x})", "typeof({t} - {t})", "hash({i})", "md5({s})",
}

// TestConstantsAreAsColumns checks that constant folding produces the same results as evaluating
// the expression on columns, in several time zones.
func TestConstantsAreAsColumns(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("const.jsonl", []byte(`{"one":1}`+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	run := func(zone, text string) string {
		got, err := execute(t, engine.Config{Parallelism: 1}, "SET timezone = '"+zone+"'; "+text)
		if err != nil {
			_, reason, _ := strings.Cut(err.Error(), ": ")
			return "error: " + reason
		}
		return got
	}
	for _, zone := range []string{"UTC", "America/New_York", "Asia/Kolkata"} {
		items := make([]string, 0, len(constants))
		for name, value := range constants {
			items = append(items, value+" AS "+name)
		}
		if got := run(zone, "FROM './const.jsonl' TRANSFORM "+strings.Join(items, ", ")+
			" INTO './columns.parquet' (mode = 'replace')"); got != "" {
			t.Fatal(got)
		}
		for _, e := range expressionsOfConstants {
			folded, computed := e, e
			for name, value := range constants {
				folded, computed = strings.ReplaceAll(folded, "{"+name+"}", "("+value+")"), strings.ReplaceAll(computed,
					"{"+name+"}", name)
			}
			want, got := run(zone, "FROM './columns.parquet' TRANSFORM "+computed+" AS result"),
				run(zone, "FROM './const.jsonl' TRANSFORM "+folded+" AS result")
			if want != got || strings.HasPrefix(got, "error") {
				t.Errorf("%s: %s gives\n%s, and over columns\n%s", zone, folded, got, want)
			}
		}
	}
}
