package expr

import (
	"testing"
)

// TestJSON checks JSON functions against results from DuckDB 2.0, with two intended differences:
// numbers keep their original digits, and input that violates RFC 8259 is rejected.
func TestJSON(t *testing.T) {
	checkConstants(t, []struct{ src, want string }{
		{`json_extract('{"a": {"b": [1, 2.50, "x"]}}', '$.a')`, `{"b":[1,2.50,"x"]}`},
		{`json_extract('{"a": {"b": [1, 2.50, "x"]}}', '$.a.b[#-1]')`, `"x"`},
		{`json_extract('{"a": {"b": [1, 2.50, "x"]}}', '$.a.b[-1]')`, `"x"`},
		{`json_extract('{"a": {"b": [1, 2]}}', '/a/b/1')`, "2"},
		{`json_extract('{"a/b": {"1": 7}}', '/a~1b/1')`, "7"},
		{`json_extract('{"a.b": 1}', 'a.b')`, "1"},
		{`json_extract('{"a b": 1}', '$."a b"')`, "1"},
		{`json_extract('{"a": 1, "a": 2}', '$.a')`, "1"},
		{`json_extract('{"a": "x"}', '$.A')`, "NULL"},
		{`json_extract('{"a": null}', '$.a')`, "null"},
		{`json_extract(' [ 1 , [ 2 ] ] ', '$')`, "[1,[2]]"},
		{`json_extract('[1, 2, 3]', -1)`, "3"},
		{`json_extract('[1, 2, 3]', 3)`, "NULL"},
		{`json_extract('{"a": 1}', NULL)`, "NULL"},
		{`json_extract('[[1, 2], [3, 4]]', '$[*][0]')`, `["1","3"]`},
		{`json_extract('{"a": {"x": 1}, "b": {"x": 2}}', '$.*.x')`, `["1","2"]`},
		{`json_extract('{"a": 1}', '$.b[*]')`, "[]"},
		{`json_extract('{"\u0061": 1}', '$.a')`, "1"},
		{`json_extract('{"a": 1}', '$.a.')`, "ERROR: at '.'"},
		{`json_extract('{"a": 1}', '$a')`, "ERROR: at 'a'"},
		{`json_extract('{bad', '$.a')`, "NULL"},
		{`json_extract('', '$.a')`, "NULL"},
		{"json_keys('no')", "NULL"},
		{"json_extract(to_json([1]) || ',', '$[*]')", "NULL"},
		{"json_contains('[1]', '[')", "NULL"},
		{"parse_json('{bad')", "ERROR: invalid JSON at byte 2: '{bad'"},
		{`json_extract_string('{"a": null}', '$.a')`, "NULL"},
		{`json_extract_string('{"a": "x\n\u00e4\ud83d\ude00"}', '$.a')`, "x\nä😀"},
		{`json_extract_string('["p", null, "\ud83d"]', '$[*]')`, `["p",null,"�"]`},
		{`json_value('{"a": [1]}', '$.a')`, "NULL"},
		{`json_value('{"a": "x"}', '$.a')`, `"x"`},
		{`json_value('{"a": null}', '$.a')`, "NULL"},
		{`json_value('[1]', '$[*]')`, "ERROR: wildcard"},
		{`json_exists('{"a": null}', '$.b')`, "false"},
		{`json_valid('{a: 1}')`, "false"},
		{`json_valid('[1,]')`, "false"},
		{`json_valid('1 2')`, "false"},
		{`json_valid(NULL)`, "NULL"},
		{`json_type('-1')`, "BIGINT"},
		{`json_type('18446744073709551616')`, "DOUBLE"},
		{`json_type('{"a": [1]}', '$.a')`, "ARRAY"},
		{`json_type('null')`, "NULL"},
		{`json_array_length('{"a": [1, 2, 3]}', '$.a')`, "3"},
		{`json_array_length('1')`, "0"},
		{`json_contains('"1,2"', '1')`, "false"},
		{`json_array_length('{"a": 1}', '$.b')`, "NULL"},
		{`json_keys('[1]')`, "[]"},
		{`json_keys('{"a": {"x": 1}}', '$.a')`, `["x"]`},
		{`to_json([1, NULL])`, "[1,null]"},
		{`to_json('x"y')`, `"x\"y"`},
		{`to_json(NULL)`, "NULL"},
		{`json_object('a', 1, 'b', NULL)`, `{"a":1,"b":null}`},
		{`json_object('a')`, "ERROR: alternating keys and values"},
		{`json_object(1, 2)`, "ERROR: json_object keys must be STRING"},
		{`json_object(if(false, 'a', NULL), 2)`, "ERROR: json_object keys cannot be NULL"},
		{`json_array()`, "[]"},
		{`json_contains('[1, 2, [3, 4]]', '[3]')`, "true"},
		{`json_contains('{"a": {"b": 1}}', '{"b": 1}')`, "true"},
		{`json_contains('{"a": {"b": 1}}', '1')`, "true"},
		{`json_contains('[1, 2]', '[2, 1]')`, "true"},
		{`json_contains('1', '1.0')`, "false"},
		{`json_contains('[1.50]', '1.5')`, "true"},
	})
}

// TestValuesOfJSON checks that field access and comparisons on JSON values behave as the language
// reference describes.
func TestValuesOfJSON(t *testing.T) {
	checkConstants(t, []struct{ src, want string }{
		{`struct_extract(parse_json('{"a": {"b": 1}}'), 'a')`, `{"b": 1}`},
		{`struct_extract(parse_json('{"a": 1, "a": 2}'), 'a')`, "2"},
		{`struct_extract(parse_json('{"\u0061": 1}'), 'a')`, "1"},
		{`struct_extract(parse_json('{"a": null}'), 'a')`, "NULL"},
		{`struct_extract(parse_json('{"a": 1}'), 'b')`, "NULL"},
		{`struct_extract(parse_json('7'), 'a')`, "NULL"},
		{`struct_extract(parse_json('[{"b": 1}, {"c": 2}, {"b": null}, 5, {"b": "x"}]'), 'b')`, `[1,"x"]`},
		{`struct_extract(parse_json('[{"c": 2}]'), 'b')`, "NULL"},
		{`struct_extract(parse_json('[]'), 'b')`, "NULL"},
		{`list_extract(parse_json('[1, null, 3]'), 1)`, "1"}, {`list_extract(parse_json('[1, null, 3]'), 2)`, "NULL"}, {`list_extract(parse_json('[1, null, 3]'), 4)`, "NULL"}, {`list_extract(parse_json('[1, null, 3]'), 0)`, "NULL"},
		{`list_extract(parse_json('[1, null, 3]'), -1)`, "3"}, {`list_extract(parse_json('[1, null, 3]'), -3)`, "1"}, {`list_extract(parse_json('[1, null, 3]'), -4)`, "NULL"}, {`list_extract(parse_json('{"a": 1}'), 1)`, "NULL"},
		{`list_reverse(parse_json('[1, null, "x"]'))`, `["x",null,1]`},
		{`parse_json('5') = 5`, "true"}, {`parse_json('"5"') = 5`, "true"}, {`parse_json('5.5') > 5`, "true"}, {`parse_json('"x"') = 5`, "false"}, {`parse_json('"x"') <> 5`, "true"}, {`parse_json('"x"') < 5`, "NULL"},
		{`parse_json('9007199254740993') = 9007199254740993`, "true"}, {`parse_json('9007199254740993') > 9007199254740992`, "true"}, {`6 > parse_json('5')`, "true"}, {`parse_json('1.5') = 1.5e0`, "true"}, {`parse_json('2') >= 2.5e0`, "false"},
		{`parse_json('"a"') = 'a'`, "true"}, {`parse_json('{"a": 1}') = '{"a": 1}'`, "true"}, {`parse_json('true') = true`, "true"}, {`parse_json('"2026-01-02"') < DATE '2026-01-03'`, "true"}, {`parse_json('null') IS NULL`, "true"},
		{`list_sort([parse_json('10'), parse_json('9'), parse_json('"a"'), parse_json('true'), parse_json('[2]'), parse_json('9.5')])`, `[true,9,9.5,10,"a",[2]]`},
		{`list_max([parse_json('10'), parse_json('9')])`, "10"}, {`list_distinct([parse_json('1'), parse_json('1'), parse_json('"1"')])`, `[1,"1"]`}, {`greatest(parse_json('10'), parse_json('9'))`, "10"},
		{`parse_json('5') + 1`, "6.0"}, {`parse_json('"7"')::INT`, "7"}, {`try_parse_json('{')`, "NULL"}, {`parse_json('{')`, "ERROR"},
	})
}
