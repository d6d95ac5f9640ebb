package limits_test

import (
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/ipc"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// givenText and givenList are the arguments of the calls in the table named modest.
const (
	givenText = "repeat('Köln ', 100000)"
	givenList = "range(100000)"
)

// modest lists the functions that return a string or list whose size is either tiny or no larger
// than the input. It has one sample call for each function.
var modest = map[string]string{
	"arg_max": "list_aggregate(" + givenList + ", 'max')", "arg_min": "list_aggregate(" + givenList + ", 'min')",
	"array_pop_back": "array_pop_back(" + givenList + ")", "array_pop_front": "array_pop_front(" + givenList + ")",
	"chr": "chr(128512)", "coalesce": "coalesce(NULL, " + givenText + ")", "dayname": "dayname(DATE '2026-01-28')",
	"monthname":    "monthname(DATE '2026-09-28')",
	"decode":       "decode(encode(" + givenText + "))",
	"flatten":      "flatten([" + givenList + "])",
	"format_bytes": "format_bytes(-9223372036854775807)", "format_fixed": "format_fixed(-1e308, 30)",
	"pg_sleep": "pg_sleep(0)",
	"greatest": "greatest(" + givenText + ", 'a')", "least": "least(" + givenText + ", 'z')",
	"if": "if(true, " + givenText + ", 'a')", "nullif": "nullif(" + givenText + ", 'a')",
	"json": "json(to_json(" + givenList + "))", "json_type": "json_type(to_json(" + givenList + "))",
	"json_value":     "json_value(to_json([" + givenText + "]), '$[0]')",
	"parse_json":     "parse_json(to_json(" + givenList + "))",
	"try_parse_json": "try_parse_json(to_json(" + givenList + "))",
	"jsonb_delete":   "jsonb_delete(to_json(" + givenList + "), 0)",
	"json_order":     "json_order(parse_json(to_json(" + givenList + ")))",
	"left":           "left(" + givenText + ", 10000000)", "right": "right(" + givenText + ", 10000000)",
	"substring":    "substring(" + givenText + ", 0, 10000000)",
	"message_kind": "message_kind(" + givenText + ")", "list": givenList,
	"list_distinct": "list_distinct(" + givenList + ")", "list_extract": "list_extract([" + givenText + "], 1)",
	"list_intersect":    "list_intersect(" + givenList + ", " + givenList + ")",
	"list_reverse":      "list_reverse(" + givenList + ")",
	"list_transform":    "list_transform(" + givenList + ", x -> x)",
	"list_filter":       "list_filter(" + givenList + ", x -> x > 1)",
	"list_reverse_sort": "list_reverse_sort(" + givenList + ")",
	"list_slice":        "list_slice(" + givenList + ", -10000000, 10000000)",
	"list_sort":         "list_sort(" + givenList + ")",
	"ltrim":             "ltrim(" + givenText + ")", "rtrim": "rtrim(" + givenText + ")",
	"trim": "trim(" + givenText + ")",
	"md5":  "md5(" + givenText + ")", "sha256": "sha256(" + givenText + ")",
	"regexp_extract": "regexp_extract(" + givenText + ", '.*')", "reverse": "reverse(" + givenText + ")",
	"split_part":     "split_part(" + givenText + ", 'x', 1)",
	"struct_extract": "struct_extract({a: " + givenText + "}, 'a')",
	"struct_pack":    "struct_pack('a', " + givenText + ")", "typeof": "typeof(" + givenText + ")",
	"from_base64": "from_base64(repeat('QUJD', 100000))", "ip_subnet": "ip_subnet('::1', 128)",
	"standard_substring":    "standard_substring(" + givenText + ", 0, 10000000)",
	"url_extract_protocol":  "url_extract_protocol('a' || " + givenText + " || ':')",
	"url_extract_host":      "url_extract_host('//' || " + givenText + ")",
	"url_extract_path":      "url_extract_path(" + givenText + ")",
	"url_extract_query":     "url_extract_query('?' || " + givenText + ")",
	"url_extract_fragment":  "url_extract_fragment('#' || " + givenText + ")",
	"url_extract_parameter": "url_extract_parameter('?q=' || " + givenText + ", 'q')",
	"url_decode":            "url_decode(" + givenText + ")", "unhex": "unhex(repeat('41', 100000))",

	"list_reduce": "list_reduce(range(100), (a, x) -> a + x)", "sha1": "sha1(" + givenText + ")",
	"to_base": "to_base(1, 2, 64)", "convert_to": "decode(convert_to(" + givenText + ", 'UTF8'))",
	"regexp_substr": "regexp_substr(" + givenText + ", '.*')", "json_typeof": "json_typeof('1')",
	"json_remove":             "json_remove(to_json(" + givenList + "), '$[0]')",
	"json_strip_nulls":        "json_strip_nulls(to_json(" + givenList + "))",
	"jsonb_extract_path":      "jsonb_extract_path(to_json([" + givenText + "]), '0')",
	"jsonb_extract_path_text": "jsonb_extract_path_text(to_json([" + givenText + "]), '0')",
	"min_n":                   "list_aggregate(" + givenList + ", 'min_n', 1000000)",
	"max_n":                   "list_aggregate(" + givenList + ", 'max_n', 1000000)",
	"arg_min_n":               "list_aggregate(" + givenList + ", 'arg_min_n', 1, 1000000)",
	"arg_max_n":               "list_aggregate(" + givenList + ", 'arg_max_n', 1, 1000000)",
}

// grows reports whether function f can return a variable-size value.
func grows(f expr.Function) bool {
	for _, s := range f.Signatures {
		_, result, _ := strings.Cut(s, "-> ")
		switch result {
		case "BOOL", "INT", "FLOAT", "DECIMAL", "DATE", "TIMESTAMP", "DATETIME", "INTERVAL", "LIST<NULL>",
			"TIME", "UUID":
		default:
			return true
		}
	}
	return false
}

// A function whose result can be larger than its input reserves the memory before allocating it.
func TestGrowingFunctions(t *testing.T) {
	const most = 250 << 20 // limit on the total bytes allocated, including garbage; this also bounds the peak usage
	cfg := engine.Config{Parallelism: 1, MemoryLimit: 100_000_000}
	for _, f := range expr.Functions() {
		if !grows(f) {
			continue
		}
		t.Run(f.Name, func(t *testing.T) {
			if f.Name == "regexp_groups" && testing.Short() {
				t.Skip("takes seven seconds of a processor: make test-all has it")
			}
			call, ok := enginetest.CallsOverMemoryLimit[f.Name]
			if !ok {
				checkModest(t, cfg, f)
				return
			}
			verb := "TRANSFORM"
			if f.Aggregate {
				verb = "AGGREGATE"
			}
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err := enginetest.Run(t, cfg, nil, "test", "FROM range(1, 4) "+verb+" "+call+" AS x")
			runtime.ReadMemStats(&after)
			want := "the query needs more than memory_limit = 100MB: its " + f.Name + " holds "
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %.300v; want %s…", call, err, want)
			}
			if got := after.TotalAlloc - before.TotalAlloc; got > most {
				t.Errorf("%s allocates %d MB", call, got>>20)
			}
		})
	}
}

func checkModest(t *testing.T, cfg engine.Config, f expr.Function) {
	call, ok := modest[f.Name]
	if !ok && strings.HasPrefix(f.Name, "list_") { // the function aggregates the list's elements
		call, ok = f.Name+"("+givenList+")", true
		if strings.HasPrefix(f.Name, "list_bool") {
			call = f.Name + "([true])"
		}
	}
	if !ok && f.Aggregate {
		call, ok = "list_aggregate("+givenList+", '"+f.Name+"')", true
		if strings.HasPrefix(f.Name, "quantile") {
			call = "list_aggregate(" + givenList + ", '" + f.Name + "', 0.5)"
		}
	}
	if !ok {
		t.Fatalf("add %s to enginetest.CallsOverMemoryLimit if its result can be larger than its input, or else to modest", f.Name)
	}
	// The largest inputs are the list, with under 6 bytes per number, and the string, with 6 ×
	// 100,000 bytes.
	got, err := enginetest.Run(t, cfg, nil, "test",
		"FROM range(1) TRANSFORM strlen(("+call+")::STRING) <= 600100 AS fits")
	if err != nil || got != "fits\ntrue\n" {
		t.Errorf("%s: %s, %v", call, got, err)
	}
}

// Many rows can share one 1 MB string. An operator that copies the string for each row must either
// reserve the memory or process one row at a time.
func TestSharedText(t *testing.T) {
	const most, source = 350 << 20, "FROM range(1000) TRANSFORM repeat('x', 1000000) AS t, value AS v "
	for src, want := range map[string]string{
		"AGGREGATE count(*) AS n BY t TRANSFORM n":                                   "n\n1000\n",
		"TRANSFORM t DISTINCT AGGREGATE count(*) AS n":                               "n\n1\n",
		"TRANSFORM {a: t} AS s DISTINCT AGGREGATE count(*) AS n":                     "n\n1\n",
		"TRANSFORM [t] AS l DISTINCT AGGREGATE count(*) AS n":                        "n\n1\n",
		"DISTINCT AGGREGATE count(*) AS n":                                           "memory_limit",
		"SORT v DESC LIMIT 500 AGGREGATE max(length(t)) AS n":                        "memory_limit",
		"AGGREGATE list(t) AS l":                                                     "memory_limit",
		"TRANSFORM [t] AS l, range(1000) AS r UNNEST r AS e AGGREGATE count(*) AS n": "n\n1000000\n",
	} {
		t.Run(src, func(t *testing.T) {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			got, err := enginetest.Run(t, engine.Config{Parallelism: 1, MemoryLimit: 100_000_000}, nil,
				"test", source+src)
			runtime.ReadMemStats(&after)
			if err != nil {
				got = err.Error()
			}
			if got != want && (err == nil || !strings.Contains(got, want) || want == "") {
				t.Errorf("%.300s; want %s", got, want)
			}
			if got := after.TotalAlloc - before.TotalAlloc; got > most {
				t.Errorf("it allocates %d MB", got>>20)
			}
		})
	}
}

// Arrow record batches copy a shared string into every row, so the batches must be short.
func TestSharedTextInArrow(t *testing.T) {
	t.Chdir(t.TempDir())
	if _, err := enginetest.Run(t, engine.Config{Parallelism: 1}, nil, "test",
		"FROM range(64) TRANSFORM repeat('x', 1000000) AS t INTO './x.arrow'"); err != nil {
		t.Fatal(err)
	}
	f, err := os.Open("x.arrow")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	r, err := ipc.NewFileReader(f)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if n := r.NumRecords(); n < 8 { // each record batch holds at most 8 MB
		t.Errorf("64 MB are in %d record batches", n)
	}
}
