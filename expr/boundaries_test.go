package expr

import (
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestBoundariesOfNumbers checks numeric functions at the limits of their positive and negative
// ranges.
func TestBoundariesOfNumbers(t *testing.T) {
	checkConstants(t, []struct{ src, want string }{
		{"gcd(9223372036854775807, 0)", "9223372036854775807"},
		{"7 % NULL::INT", "NULL"},
		{"round(1.5e0, 22)", "1.5"}, {"round(1.5e0, 23)", "1.5"},
		{"round(1.25, 2)", "1.25"}, {"round(1.25, 2 + 2)", "1.25"}, {"round(1.25, 4)", "1.25"},
		{"format_bytes(-1)", "-1 byte"}, {"format_bytes(1023)", "1023 bytes"}, {"format_bytes(1024)", "1.0 KiB"},
		{"format_fixed(2.5e0, 0)", "2"}, {"format_fixed(0.5e0, 30)", "0.500000000000000000000000000000"},
		{"ceil(0.0e0, 30)", "0.0"},
	})
}

// TestBoundariesOfTexts checks string functions with the first and last letters of the alphabet,
// invalid UTF-8, and the Unicode replacement character.
func TestBoundariesOfTexts(t *testing.T) {
	const replacement = "\uFFFD"
	many := strings.Repeat("0123456789", 7) // long enough to keep the trim function from using a linear search
	checkConstants(t, []struct{ src, want string }{
		{"'a_z' ilike 'A_Z'", "true"}, {"'A-Z' ilike 'a_z'", "true"}, {"'éa' ilike 'ÉA'", "true"},
		{"'éz' ilike 'ÉZ'", "true"}, {"'É@' ilike 'é`'", "false"},
		{"'x" + replacement + "' like '_" + replacement + "'", "true"},
		{"'x\xef' like '_" + replacement + "'", "false"}, {"'x" + replacement + "' like '_\xef'", "false"},
		{"'x\x80' like '_\x80'", "true"}, {"'x\u0080' like '_\x80'", "false"},
		{"lower('A" + replacement + "B')", "a" + replacement + "b"},
		{"upper('a" + replacement + "b')", "A" + replacement + "B"},
		{"trim('1a2', '" + many + "')", "a"},
		{"lpad('a', 40000000, 'éé')", "ERROR: 64"},
		{`regexp_replace('a', '(a)', '\9')`, "ERROR: the regular expression has no group 9"},
		{`regexp_replace('abcdefghi', '(a)(b)(c)(d)(e)(f)(g)(h)(i)', '\9\1')`, "ia"},
		{"message_kind('from 10.0.0. on')", "from <n>. on"},
	})
}

// TestBoundariesOfTimes checks date functions at calendar boundaries and at the limits of
// TIMESTAMP.
func TestBoundariesOfTimes(t *testing.T) {
	const first, last = "make_timestamp(-9223372036854775807)", "make_timestamp(9223372036854775806)"
	checkConstants(t, []struct{ src, want string }{
		{"date_sub('yearweek', TIMESTAMP '2026-01-01', TIMESTAMP '2026-01-21')", "2"},
		{"yearweek(DATE '0001-01-01' - 200)", "-24"}, // week 24 of year 0, as in DuckDB
		{"date_part('ys', DATE '2026-01-01')", "ERROR: unknown date part 'ys'"},
		{"date_part('mss', DATE '2026-01-01')", "ERROR: unknown date part 'mss'"},
		{"date_trunc('day', INTERVAL '1 month 2 days 30 hours')", "1 month 2 days"},
		{"age(" + first + ", " + last + ") < INTERVAL '0 days'", "true"},
		{"time_bucket(INTERVAL '1 day', " + first + ", INTERVAL '0 hours')", "ERROR: range"},
		{"time_bucket(INTERVAL '106751991 days 20 hours', TIMESTAMP '2026-01-01', TIMESTAMP '2000-01-01')", "ERROR: the bucket width must be positive"},
		{"TIMESTAMP '2026-01-01 10:00:00+01:59'", "2026-01-01 08:01:00"},
		{"TIMESTAMP '2026-01-01 10:00:00+01:60'", "ERROR: cannot read"},
		{"INTERVAL '2562047:47:16'", "2562047:47:16"}, {"INTERVAL '2562047:47:17'", "ERROR: cannot read"},
		{"'2026-01-01 10:00:00 IST'::INT", "ERROR: as INT; use TRY_CAST to return NULL instead"},
		{"'01/02/03 04:05:06'::TIMESTAMP", "ERROR: cannot read"},
	})
}

// TestBoundariesOfJSON checks empty keys and values that can be converted only partially.
func TestBoundariesOfJSON(t *testing.T) {
	checkConstants(t, []struct{ src, want string }{
		{`json_value('{"a":{"b":1}}', '$.a')`, "NULL"},
		{`json_extract('{"":{"a":1}}', '$."".a')`, "1"},
		{`json_extract('{"a":[1]}', '$.a.[0]')`, "ERROR: invalid JSON path"},
		{`json_extract('{}', concat('$', '.'))`, "ERROR: invalid JSON path '$.'"},
		{`json_keys('{}', concat('$', '.'))`, "ERROR: invalid JSON path '$.'"},
		{`json_exists('{}', concat('$', '.'))`, "ERROR: invalid JSON path '$.'"},
		{`json_contains('[1.5]', '1e999')`, "false"},
		{"parse_json('" + strings.Repeat("x", 60) + "')", "ERROR: " + strings.Repeat("x", 60) + "'"},
		{"case when parse_json('true') then 1 else 2 end", "1"}, {"not parse_json('false')", "true"},
		{"list_contains([1, 2], parse_json('2'))", "true"},
		{`struct_extract([{a: parse_json('1')}, {a: parse_json('"x"')}], 'a')`, `[1,"x"]`},
	})
}

// TestBoundariesOfLists checks key-value pairs with their fields in any order, NULL as the second
// list, and flag arguments set to false.
func TestBoundariesOfLists(t *testing.T) {
	checkConstants(t, []struct{ src, want string }{
		{"list_intersect([1], case when false then [1] end)", "NULL"},
		{"len(list_zip([1, 2], [3], false))", "2"}, {"len(list_zip([1, 2], [3], true))", "1"},
		{"list_zip(true)", "ERROR: list_zip requires lists"},
		{"list_extract([{value: 7, key: 'a'}], 'a')", "7"},
		{"list_extract([{v: 7, value: 8, key: 'a'}], 'a')", "ERROR"},
		{"list_extract([{key: 'a', other: 8}], 'a')", "ERROR"},
		{"list_extract([{key: 1, value: 8}], 'a')", "ERROR: cannot read 'a' as INT"},
		{"list_transform(['a', 'b'], x -> list_extract([{key: 'a', value: 1}, {key: 'b', value: 2}], x))", "[1,2]"},
		{"list_transform([['a'], ['b']], x -> list_transform([1], y -> list_extract([{key: 'a', value: 1}, {key: 'b', value: 2}], list_extract(x, y))))", "[[1],[2]]"},
		{"list_extract([{key: 'a', value: 1}, {key: 'b', value: 2}], list_extract(list_transform(['B'], x -> lower(x)), 1))", "2"},
		{"len(list_distinct(list_transform(range(50), x -> random())))", "50"},
		{"list_transform([[1, 2]], l -> len(list_distinct(list_transform(range(50), x -> random() + len(l)))))", "[50]"},
		{"list_sum([INTERVAL '-2562047 hours', INTERVAL '-2562047 hours'])", "-213503 days -22:00:00"},
		{"list_sum([INTERVAL '2147483647 days', INTERVAL '2562047 hours'])", "ERROR: out of range for INTERVAL"},
		{"list_sum([{a: 1}])", "ERROR"},
		{"generate_series(TIMESTAMP '2026-01-01', TIMESTAMP '2026-01-02', INTERVAL '0 days')", "[]"},
		{"coalesce({a: 1, b: 2}, {a: 1})", "ERROR: coalesce does not accept"},
		{"struct_pack(1, 2)", "ERROR: a struct field name must be a string constant"},
		{"list_avg([INTERVAL '-2562047 hours'])", "-106751 days -23:00:00"},
		{"1 between [1] and 2", "ERROR: cannot compare"}, {"1 between 0 and [1]", "ERROR: cannot compare"},
	})
}

// TestNullsWithinDictionaries filters rows whose dictionary code is valid but refers to a NULL
// value. Arrow files may contain such dictionaries.
func TestNullsWithinDictionaries(t *testing.T) {
	mem := checked(t)
	values, nulls := makeColumn(t, mem, types.STRING, "a", "NULL"), vec.NewNulls(mem, 4)
	defer values.Release()
	in := Input{Rows: 4, Cols: []arrow.Array{vec.NewDictionary(mem, []int32{0, 1, 1, 0}, values, &nulls)}}
	defer vec.ReleaseAll(in.Cols)
	for src, want := range map[string]string{
		"contains(k, '')": "true NULL NULL true", "k like '%'": "true NULL NULL true",
		"starts_with('abc', k)": "true NULL NULL true", "k <> 'b'": "true NULL NULL true",
	} {
		e := parse(t, src, types.Field{Name: "k", Type: types.STRING})
		got, err := show(t, mem, e, in, nil)
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s: %v, %v, want %s", src, got, err, want)
		}
		checkFilter(t, mem, e, in, nil, strings.Fields(want))
	}
}

// TestPatternOfEachBatch checks that a constant pattern can change between batches. A CASE yields a
// constant when all rows of a batch take the same branch.
func TestPatternOfEachBatch(t *testing.T) {
	mem := checked(t)
	in := Input{
		Rows: 2, Cols: []arrow.Array{
			makeColumn(t, mem, types.STRING, "ab", "ab"), makeColumn(t, mem, types.BOOL, "true", "false"),
		},
	}
	defer vec.ReleaseAll(in.Cols)
	ev, err := NewEvaluator(parse(t, "s like case when b then 'a%' else 'b%' end",
		types.Field{Name: "s", Type: types.STRING}, types.Field{Name: "b", Type: types.BOOL}), mem, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer ev.Close()
	for _, batch := range []struct {
		sel  []int32
		want string
	}{{[]int32{0}, "true"}, {[]int32{1}, "false"}, {nil, "true false"}, {[]int32{0}, "true"}} {
		a, err := ev.Eval(in, batch.sel)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(printed(mem, a), " "); got != batch.want {
			t.Errorf("rows %v: %s, want %s", batch.sel, got, batch.want)
		}
		a.Release()
	}
}

// TestColumnInErrors checks that a cast error names the column only if the value depends on exactly
// one column.
func TestColumnInErrors(t *testing.T) {
	mem := checked(t)
	in := testInput(t, mem)
	defer vec.ReleaseAll(in.Cols)
	for src, isNamed := range map[string]bool{"s::INT": true, "concat(s, s)::INT": true, "concat(k, s)::INT": false} {
		_, err := show(t, mem, parse(t, src, testCols...), in, nil)
		if err == nil || strings.Contains(err.Error(), `"s"`) != isNamed {
			t.Errorf("%s: %v", src, err)
		}
	}
}

// TestRefusedCastOfField checks that a STRUCT cast is rejected if one of its fields cannot be cast.
func TestRefusedCastOfField(t *testing.T) {
	of := func(field types.Type) types.Type { return types.StructOf(types.Field{Name: "a", Type: field}) }
	if _, err := NewCast(&Column{Name: "s", T: of(types.DATE)}, of(types.BOOL), false); err == nil ||
		!strings.Contains(err.Error(), "DATE") {
		t.Errorf("got %v", err)
	}
}
