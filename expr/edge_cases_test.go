package expr

import (
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestDatesOfParts checks the minimum, maximum and out-of-range values of each date part.
func TestDatesOfParts(t *testing.T) {
	checkConstants(t, []struct{ src, want string }{
		{"make_date(2026, 12, 1)", "2026-12-01"}, {"make_date(2024, 2, 29)", "2024-02-29"},
		{"make_date(5000000, 1, 1)", "5000000-01-01"},
		{"make_date(5000001, 1, 2)", "ERROR: invalid date: year 5000001, month 1, day 2"},
		{"make_date(2026, 13, 1)", "ERROR: invalid date: year 2026, month 13, day 1"},
		{"make_date(2026, 0, 1)", "ERROR: invalid date"}, {"make_date(2026, 4, 0)", "ERROR: invalid date"},
		{"make_date(2026, 4, 31)", "ERROR: invalid date"},
		{"make_timestamp(2026, 1, 2, 0, 0, 0)", "2026-01-02 00:00:00"},
		{"make_timestamp(2026, 1, 2, 23, 59, 59.5)", "2026-01-02 23:59:59.5"},
		{"make_timestamp(2026, 1, 2, 24, 0, 0)", "ERROR: invalid time: hour 24, minute 0, second 0"},
		{"make_timestamp(2026, 1, 2, 3, 60, 1)", "ERROR: invalid time: hour 3, minute 60, second 1"},
		{"make_timestamp(2026, 1, 2, 3, -1, 0)", "ERROR: invalid time"},
		{"make_timestamp(2026, 1, 2, -1, 0, 0)", "ERROR: invalid time"},
		{"make_timestamp(2026, 1, 2, 3, 4, 60)", "ERROR: invalid time"},
		{"make_timestamp(2026, 1, 2, 3, 4, -1)", "ERROR: invalid time"},
		{"time_bucket(INTERVAL '1 month 1 hour', DATE '2026-01-02')",
			"ERROR: the bucket width must be positive and cannot mix months with days or smaller units"},
		{"time_bucket(INTERVAL '1 month 1 day', DATE '2026-01-02')", "ERROR: cannot mix months with days"},
		{"time_bucket(INTERVAL '-1 month', DATE '2026-01-02')", "ERROR: cannot mix months with days"},
		{"time_bucket(INTERVAL '0 days', DATE '2026-01-02')", "ERROR: the bucket width must be positive"},
		{"time_bucket(INTERVAL '-1 day', DATE '2026-01-02')", "ERROR: must be positive"},
		// week buckets start on a Monday; month buckets start at January 2000
		{"time_bucket(INTERVAL '7 days', TIMESTAMP '2026-01-07 10:00:00')", "2026-01-05 00:00:00"},
		{"time_bucket(INTERVAL '5 months', TIMESTAMP '2000-07-07')", "2000-06-01 00:00:00"},
		{"date_part('quarter', INTERVAL '4 months')", "2"}, {"date_part('quarter', INTERVAL '2 months')", "1"},
		{"date_part('quarter', INTERVAL '11 months')", "4"},
		// Week 1 starts on the first Sunday (%U) or Monday (%W) of the year. January 1, 2026 is a
		// Thursday.
		{"strftime(DATE '2026-01-03', '%U %W')", "00 00"}, {"strftime(DATE '2026-01-04', '%U %W')", "01 00"},
		{"strftime(DATE '2026-01-05', '%U %W')", "01 01"}, {"strftime(DATE '2026-01-11', '%U %W')", "02 01"},
		{"strftime(DATE '2026-01-12', '%U %W')", "02 02"},
		{"strftime(DATE '2024-01-01', '%U %W')", "00 01"}, {"strftime(DATE '2023-01-01', '%U %W')", "01 00"},
		{"strptime('1:30 px 2026-01-02', '%I:%M %p %Y-%m-%d')", "ERROR: does not match the format"},
		{"strptime('2 Jxn 2026', '%d %b %Y')", "ERROR: does not match the format"},
		{"strptime('2 MAY 2026', '%d %b %Y')", "2026-05-02 00:00:00"},
		{"strptime('2026-01-02 10:00 z', '%Y-%m-%d %H:%M %z')", "2026-01-02 10:00:00"},
		{"strptime('2026-01-02 10:00 +0230', '%Y-%m-%d %H:%M %z')", "2026-01-02 07:30:00"},
		{"strptime('2026-01-02 10:00 0230', '%Y-%m-%d %H:%M %z')", "ERROR: does not match the format"},
	})
}

// TestSpellingsOfNumbers checks the parsing of numbers with digit separators and base prefixes.
func TestSpellingsOfNumbers(t *testing.T) {
	checkConstants(t, []struct{ src, want string }{
		{"'9_000_999'::INT", "9000999"}, {"'1__0'::INT", "ERROR: cannot read"}, {"'_1'::INT", "ERROR: cannot read"},
		{"'1_'::INT", "ERROR: cannot read"}, {"'1_0.5_5'::FLOAT", "10.55"}, {"'1_x'::INT", "ERROR: cannot read"},
		{"'0x1F'::INT", "31"}, {"'0X1f'::INT", "31"}, {"'0b101'::INT", "5"}, {"'0x-1'::INT", "ERROR: cannot read"},
		{"'0x+1'::INT", "ERROR: cannot read"}, {"'1x1'::INT", "ERROR: cannot read"},
		{"'0x'::INT", "ERROR: cannot read"}, {"'0o7'::INT", "ERROR: cannot read"},
		{"'0b12'::INT", "ERROR: cannot read"},
		{"'0x80'::INT8", "ERROR: cannot read"}, {"'127'::INT8", "127"}, {"'-128'::INT8", "-128"},
		{"'128'::INT8", "ERROR: cannot read"}, {"'1.5e3'::INT", "1500"}, {"'1e30'::INT", "ERROR: cannot read"},
		{"'9223372036854775807.4'::INT", "9223372036854775807"}, {"'9223372036854775807.5'::INT", "ERROR: cannot read"},
		{`hex('\x99\xF9\x9F\xaf'::BYTES)`, "99F99FAF"}, {`'\y41'::BYTES`, `ERROR: write a backslash as \x5C`},
		{`'\x:0'::BYTES`, "ERROR: expected two hexadecimal digits"},
		{`'\xG0'::BYTES`, "ERROR: expected two hexadecimal digits"},
		{`'\x0@'::BYTES`, "ERROR: expected two hexadecimal digits"},
		{"{a: 1}::INT", "ERROR"}, {"[1]::INT", "ERROR"}, {"1::INTERVAL", "ERROR"}, {"DATE '2026-01-02'::INT", "ERROR"},
	})
}

// TestPatternsInParts checks that the literal parts of a LIKE pattern must match in order, and that
// the first and last parts are anchored.
func TestPatternsInParts(t *testing.T) {
	for pattern, texts := range map[string]map[string]bool{
		"a%b%c": {"abc": true, "axbxc": true, "xabc": false, "abcx": false, "acb": false, "ac": false},
		"%a%b":  {"ab": true, "xaxb": true, "abx": false, "b": false},
		"a%b%":  {"ab": true, "axbx": true, "xab": false, "a": false}, "aa%aa": {"aaa": false, "aaaa": true},
		"a%b":   {"ab": true, "axb": true, "abx": false, "xab": false, "a": false},
		"%%a%%": {"xax": true, "a": true, "x": false}, "%ab_": {"abc": true, "ababc": true, "ab": false, "abcd": false},
		"_%": {"": false, "a": true, "é": true}, "%_b%c": {"abc": true, "bc": false, "xxbyc": true, "xbcy": false},
	} {
		for s, want := range texts {
			for _, op := range []string{"like", "ilike"} {
				got := "false"
				if want {
					got = "true"
				}
				checkResult(t, "'"+s+"' "+op+" '"+pattern+"'", got)
			}
		}
	}
	checkConstants(t, []struct{ src, want string }{
		{"like('a!', 'a!', '!')", "true"}, {"like('a%b', 'a!%%', '!')", "true"}, {"like('axb', 'a!%%', '!')", "false"},
		{"'É' ilike 'é'", "true"}, {"'\u212A' ilike 'k'", "true"}, {"'ſ' ilike 'S'", "true"},
		{"'\u212A' ilike 's'", "false"}, {"'Z' ilike 'z'", "true"}, {"'[' ilike '{'", "false"},
		{"'@' ilike '`'", "false"},
	})
}

// TestSeriesAndJSON checks empty series and nested JSON.
func TestSeriesAndJSON(t *testing.T) {
	checkConstants(t, []struct{ src, want string }{
		{"range(1, 4)", "[1,2,3]"}, {"range(5, 1, -2)", "[5,3]"}, {"range(5, 1)", "[]"}, {"range(1, 5, -1)", "[]"},
		{"range(1, 1)", "[]"}, {"range(1, 5, 0)", "[]"}, {"generate_series(1, 1)", "[1]"},
		{"generate_series(1, 1, -1)", "[1]"}, {"generate_series(5, 1, -2)", "[5,3,1]"}, {"generate_series(2, 1)", "[]"},
		{"generate_series(1, 2, -1)", "[]"},
		{`json_contains('{"a":1,"b":[2,3]}', '{"a":1}')`, "true"}, {`json_contains('{"a":1}', '{"a":2}')`, "false"},
		{`json_contains('{"a":1}', '{"b":1}')`, "false"},
		{`json_contains('{"a":{"b":1,"c":2}}', '{"a":{"b":1}}')`, "true"},
		{`json_contains('[1,2,3]', '[3,1]')`, "true"}, {`json_contains('[1,2]', '[1,4]')`, "false"},
		{`json_contains('[1.50]', '1.5')`, "true"}, {`json_contains('[1.5]', '2.5')`, "false"},
		{`json_contains('["\u0061"]', '"a"')`, "true"}, {`json_contains('[{"a":1}]', '[]')`, "true"},
		{`json_contains('{"a":1}', '[1]')`, "false"}, {`json_contains('[[1,2]]', '[1,2]')`, "true"},
		{"is_distinct('1.0'::JSON, 1)", "false"}, {"is_distinct('2'::JSON, 1)", "true"},
		{`is_not_distinct('"x"'::JSON, 1)`, "false"},
		{"to_json(parse_json('[1]'))", "[1]"}, {"json_array(parse_json('[1]'), 2)", "[[1],2]"},
		{`json_object('a', parse_json('{"b":1}'))`, `{"a":{"b":1}}`},
		{"to_months(3000000000)", "ERROR"}, {"to_days(3000000000)", "ERROR"},
		{"to_hours(9223372036854775807)", "ERROR"}, {"to_years(2)", "2 years"}, {"to_weeks(2)", "14 days"},
		{"to_minutes(90)", "01:30:00"},
	})
}

// TestSeriesOfTimes checks ascending and descending timestamp series, with and without the end
// value.
func TestSeriesOfTimes(t *testing.T) {
	checkConstants(t, []struct{ src, want string }{
		{"range(DATE '2026-01-30', DATE '2026-02-01', INTERVAL '1 day')::STRING",
			`["2026-01-30T00:00:00Z","2026-01-31T00:00:00Z"]`},
		{
			"generate_series(TIMESTAMP '2026-01-01 10:00:00', TIMESTAMP '2026-01-01 09:00:00', INTERVAL '-30 minutes')::STRING",
			`["2026-01-01T10:00:00Z","2026-01-01T09:30:00Z","2026-01-01T09:00:00Z"]`,
		},
		{"range(TIMESTAMP '2026-01-01 10:00:00', TIMESTAMP '2026-01-01 09:00:00', INTERVAL '-30 minutes')::STRING",
			`["2026-01-01T10:00:00Z","2026-01-01T09:30:00Z"]`},
		{"generate_series(DATE '2026-01-30', DATE '2026-01-31', INTERVAL '1 day')::STRING",
			`["2026-01-30T00:00:00Z","2026-01-31T00:00:00Z"]`},
		{"range(TIMESTAMP '2026-01-01', TIMESTAMP '2026-02-01', INTERVAL '-1 day')::STRING", "[]"},
		{"range(TIMESTAMP '2026-02-01', TIMESTAMP '2026-01-01', INTERVAL '1 day')::STRING", "[]"},
		{"generate_series(TIMESTAMP '2026-03-31', TIMESTAMP '2026-01-01', INTERVAL '-1 month')::STRING",
			`["2026-03-31T00:00:00Z","2026-02-28T00:00:00Z","2026-01-28T00:00:00Z"]`},
		{"range(TIMESTAMP '2026-01-01', TIMESTAMP '2026-02-01', INTERVAL '1 day -1 hour')",
			"ERROR: cannot mix positive and negative interval components"},
		{"range(TIMESTAMP '2026-01-01', TIMESTAMP '2026-02-01', INTERVAL '-1 month 1 day')", "ERROR: cannot mix positive and negative"},
		{"range(TIMESTAMP '2026-01-01', TIMESTAMP '2026-02-01', INTERVAL '-1 day 1 hour')",
			"ERROR: cannot mix positive and negative"},
		{"range(TIMESTAMP '2026-01-01', TIMESTAMP '2026-02-01', INTERVAL '1 month -1 hour')", "ERROR: cannot mix positive and negative"},
	})
}

// TestPatternsOfRows checks that each row is matched using its own pattern and escape character,
// not those cached from a previous row or batch.
func TestPatternsOfRows(t *testing.T) {
	mem := checked(t)
	cols := []types.Field{
		{Name: "s", Type: types.STRING}, {Name: "p", Type: types.STRING}, {Name: "e", Type: types.STRING},
		{Name: "b", Type: types.BOOL},
	}
	in := Input{Rows: 6, Cols: []arrow.Array{
		makeColumn(t, mem, types.STRING, "ab", "ab", "a%", "a%", "A!x", "ab"), makeColumn(t, mem, types.STRING, "a%",
			"b%", "a!%", "a!%", "a!%", "%B"),
		makeColumn(t, mem, types.STRING, "!", "!", "!", "?", "?", "?"),
		makeColumn(t, mem, types.BOOL, "true", "false", "true", "false", "true", "false"),
	}}
	defer vec.ReleaseAll(in.Cols)
	for src, want := range map[string]string{
		"s like p": "true false false false false false", "s ilike p": "true false false false true true",
		"like(s, p, e)": "true false true false false false", "'ab' like p": "true false false false false false",
		"s like case when b then 'a%' else '%b' end": "true true true false false true",
		"s like 'a%' or s like '%x'":                 "true true true true true true",
	} {
		e := parse(t, src, cols...)
		ev, err := NewEvaluator(e, mem, nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, sel := range [][]int32{nil, {5, 0}, nil} {
			a, err := ev.Eval(in, sel)
			if err != nil {
				t.Fatal(err)
			}
			expect := strings.Split(want, " ")
			if sel != nil {
				expect = []string{expect[5], expect[0]}
			}
			if got := strings.Join(printed(mem, a), " "); got != strings.Join(expect, " ") {
				t.Errorf("%s for rows %v: %s, not %s", src, sel, got, expect)
			}
			a.Release()
		}
		ev.Close()
	}
}
