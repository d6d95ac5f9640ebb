package expr

import (
	"strings"
	"testing"
)

// TestRefusedWire decodes invalid expressions that the planner never produces and checks each error
// message.
func TestRefusedWire(t *testing.T) {
	const one, text, yes, list = `{"lit":1,"t":"INT"}`, `{"lit":"a","t":"STRING"}`, `{"lit":true,"t":"BOOL"}`, `{"lit":[1],"t":"LIST<INT>"}`
	deep := strings.Repeat(`{"fn":"not","args":[`, 2500) + yes + strings.Repeat(`],"t":"BOOL"}`, 2500)
	for src, want := range map[string]string{
		`{`:       "the expression is not JSON",
		one + one: "unexpected data after the expression",
		`[]`:      "expected an object, not []interface {}",
		`{}`:      "unknown kind of expression",
		deep:      "nested deeper than 2000",

		`{"col":-1,"name":"x","t":"INT"}`:         "-1 is no whole number from 0 to 2147483647",
		`{"col":2147483648,"name":"x","t":"INT"}`: "2147483648 is no whole number",
		`{"col":1.5,"name":"x","t":"INT"}`:        "1.5 is no whole number",
		`{"col":"1","name":"x","t":"INT"}`:        "expected a whole number, not string",
		`{"col":1,"name":7,"t":"INT"}`:            "expected a text",
		`{"col":1,"name":{"b64":"?"},"t":"INT"}`:  "illegal base64",
		`{"col":1,"name":"x"}`:                    "the type is missing",
		`{"col":1,"name":"x","t":"INTS"}`:         `"INTS"`,
		`{"col":1,"name":"x","t":"INT","x":1}`:    `unknown field "x"`,

		`{"lit":1,"t":"INT","x":1}`:                  `unknown field "x"`,
		`{"lit":1}`:                                  "the type is missing",
		`{"lit":1,"t":"BOOL"}`:                       "a constant is no BOOL",
		`{"lit":128,"t":"INT8"}`:                     "128 is no whole number from -128 to 127",
		`{"lit":-129,"t":"INT8"}`:                    "-129 is no whole number",
		`{"lit":-32769,"t":"INT16"}`:                 "from -32768 to 32767",
		`{"lit":2147483648,"t":"DATE"}`:              "from -2147483648 to 2147483647",
		`{"lit":9223372036854775808,"t":"INT"}`:      "to 9223372036854775807",
		`{"lit":1.5,"t":"FLOAT"}`:                    "a constant is no FLOAT",
		`{"lit":"x","t":"FLOAT"}`:                    `"x" is no FLOAT`,
		`{"lit":"0.1","t":"FLOAT32"}`:                `"0.1" is no FLOAT32`,
		`{"lit":1,"t":"DECIMAL(2,0)"}`:               "a constant is no DECIMAL(2,0)",
		`{"lit":"100","t":"DECIMAL(2,0)"}`:           "a constant is no DECIMAL(2,0)",
		`{"lit":"1.5","t":"DECIMAL(2,0)"}`:           "a constant is no DECIMAL(2,0)",
		`{"lit":1,"t":"BYTES"}`:                      "a constant is no BYTES",
		`{"lit":"?","t":"BYTES"}`:                    "illegal base64",
		`{"lit":1,"t":"STRING"}`:                     "expected a text",
		`{"lit":[1,2],"t":"INTERVAL"}`:               "an INTERVAL must be encoded as three numbers",
		`{"lit":[1,2147483648,3],"t":"INTERVAL"}`:    "2147483648 is no whole number",
		`{"lit":1,"t":"LIST<INT>"}`:                  "a constant is no LIST<INT>",
		`{"lit":["x"],"t":"LIST<INT>"}`:              "expected a whole number",
		`{"lit":[1],"t":"STRUCT<a INT, b INT>"}`:     "a constant is no STRUCT<a INT, b INT>",
		`{"lit":[1,"x"],"t":"STRUCT<a INT, b INT>"}`: "expected a whole number",

		`{"fn":7,"args":[],"t":"INT"}`:                                                      "function name is missing",
		`{"fn":"lower","t":"STRING"}`:                                                       "expected a list of expressions",
		`{"fn":"lower","args":[7],"t":"STRING"}`:                                            "expected an object",
		`{"fn":"lower","args":[` + text + `]}`:                                              "the type is missing",
		`{"fn":"lower","args":[` + text + `],"t":"STRING","x":1}`:                           `unknown field "x"`,
		`{"fn":"rm","args":[],"t":"INT"}`:                                                   `no function "rm"`,
		`{"fn":"lcase","args":[` + text + `],"t":"STRING"}`:                                 `no function "lcase"`,
		`{"fn":"lower","args":[],"t":"STRING"}`:                                             "lower does not take ()",
		`{"fn":"lower","args":[` + text + `],"t":"INT"}`:                                    "lower does not give INT here",
		`{"fn":"sqrt","args":[` + one + `],"t":"FLOAT"}`:                                    "argument 1 of sqrt lacks a conversion to FLOAT",
		`{"fn":"hour","args":[{"lit":1,"t":"TIMESTAMP"}],"t":"INT","zone":1}`:               "time zone must be a string",
		`{"fn":"hour","args":[{"lit":1,"t":"TIMESTAMP"}],"t":"INT","zone":"Mars/Base"}`:     "there is no time zone 'Mars/Base'",
		`{"fn":"regexp_matches","args":[` + text + `,{"lit":"(","t":"STRING"}],"t":"BOOL"}`: "missing closing )",

		`{"cast":` + one + `,"t":"FLOAT","x":1}`:                             `unknown field "x"`,
		`{"cast":1,"t":"FLOAT"}`:                                             "expected an object",
		`{"cast":` + one + `}`:                                               "the type is missing",
		`{"cast":` + one + `,"t":"FLOAT","try":1}`:                           `"try" is not true or false`,
		`{"cast":` + one + `,"t":"FLOAT","zone":1}`:                          "time zone must be a string",
		`{"cast":{"lit":0,"t":"DATE"},"t":"BOOL"}`:                           "DATE",
		`{"case":[],"t":"INT"}`:                                              "CASE has no branches",
		`{"case":[[` + yes + `,` + one + `]]}`:                               "the type is missing",
		`{"case":[[` + yes + `,` + one + `]],"t":"INT","x":1}`:               `unknown field "x"`,
		`{"case":[7],"t":"INT"}`:                                             "expected a list of expressions",
		`{"case":[[` + yes + `]],"t":"INT"}`:                                 "a branch of CASE is not a condition and a INT",
		`{"case":[[` + one + `,` + one + `]],"t":"INT"}`:                     "a branch of CASE is not a condition and a INT",
		`{"case":[[` + yes + `,` + text + `]],"t":"INT"}`:                    "a branch of CASE is not a condition and a INT",
		`{"case":[[` + yes + `,` + one + `]],"else":1,"t":"INT"}`:            "expected an object",
		`{"case":[[` + yes + `,` + one + `]],"else":` + text + `,"t":"INT"}`: "the ELSE of CASE is not INT",

		`{"and":1}`:                                            "expected a list of expressions",
		`{"and":[` + yes + `]}`:                                "and needs two conditions",
		`{"or":[` + yes + `,` + one + `]}`:                     "or takes conditions, not INT",
		`{"or":[` + yes + `,` + yes + `],"x":1}`:               `unknown field "x"`,
		`{"in":` + one + `,"list":[]}`:                         "IN list is empty",
		`{"in":1,"list":[]}`:                                   "expected an object",
		`{"in":` + one + `,"list":1}`:                          "expected a list of expressions",
		`{"in":` + one + `,"list":[` + one + `],"x":1}`:        `unknown field "x"`,
		`{"in":` + one + `,"list":[` + one + `],"not":1}`:      `"not" is not true or false`,
		`{"in":` + one + `,"list":[` + one + `,` + text + `]}`: "IN compares INT with STRING",

		`{"lambda":"lower","names":["x"],"list":` + list + `,"body":` + one + `,"t":"LIST<INT>"}`:                  `a lambda of 1 parameters for "lower"`,
		`{"lambda":"list_transform","names":[],"list":` + list + `,"body":` + one + `,"t":"LIST<INT>"}`:            `a lambda of 0 parameters for "list_transform"`,
		`{"lambda":"list_transform","names":["x","y","z"],"list":` + list + `,"body":` + one + `,"t":"LIST<INT>"}`: `a lambda of 3 parameters`,
		`{"lambda":"list_transform","names":[1],"list":` + list + `,"body":` + one + `,"t":"LIST<INT>"}`:           "expected a text",
		`{"lambda":"list_transform","names":["x"],"list":1,"body":` + one + `,"t":"LIST<INT>"}`:                    "expected an object",
		`{"lambda":"list_transform","names":["x"],"list":` + list + `,"body":1,"t":"LIST<INT>"}`:                   "expected an object",
		`{"lambda":"list_transform","names":["x"],"list":` + list + `,"body":` + one + `}`:                         "the type is missing",
		`{"lambda":"list_transform","names":["x"],"list":` + list + `,"body":` + one + `,"t":"LIST<BOOL>"}`:        "list_transform does not give LIST<BOOL> here",
		`{"lambda":"list_transform","names":["x"],"list":` + list + `,"body":` + one + `,"t":"LIST<INT>","x":1}`:   `unknown field "x"`,
		`{"lambda":"list_filter","names":["x"],"list":` + one + `,"body":` + yes + `,"t":"LIST<INT>"}`:             "INT",
		`{"element":2001,"name":"x","t":"INT"}`:                                                                    "2001 is no whole number from 0 to 2000",
		`{"element":0,"name":1,"t":"INT"}`:                                                                         "expected a text",
		`{"element":0,"name":"x","place":1,"t":"INT"}`:                                                             `"place" is not true or false`,
		`{"element":0,"name":"x"}`:                 "the type is missing",
		`{"element":0,"name":"x","t":"INT","x":1}`: `unknown field "x"`,
	} {
		if e, err := UnmarshalExpr([]byte(src)); err == nil {
			t.Errorf("%.200s: was read as %s", src, String(e))
		} else if !strings.Contains(err.Error(), want) {
			t.Errorf("%.200s: %v, want %q", src, err, want)
		}
	}
	for src, want := range map[string]string{
		`{`:  "the expression is not JSON",
		`[]`: "expected an object",
		`{"agg":"sum","args":[` + one + `],"t":"INT","x":1}`:                                                `unknown field "x"`,
		`{"agg":7,"args":[` + one + `],"t":"INT"}`:                                                          "aggregate name is missing",
		`{"agg":"sum","args":1,"t":"INT"}`:                                                                  "expected a list of expressions",
		`{"agg":"sum","args":[` + one + `],"distinct":1,"t":"INT"}`:                                         `"distinct" is not true or false`,
		`{"agg":"sum","args":[` + one + `],"filter":1,"t":"INT"}`:                                           "expected an object",
		`{"agg":"sum","args":[` + one + `],"filter":` + one + `,"t":"INT"}`:                                 "INT",
		`{"agg":"sum","args":[` + one + `],"order":1,"t":"INT"}`:                                            "expected a list of sort keys",
		`{"agg":"sum","args":[` + one + `],"order":[1],"t":"INT"}`:                                          "expected an object",
		`{"agg":"list","args":[` + one + `],"order":[{"key":` + one + `,"x":1}],"t":"LIST<INT>"}`:           `unknown field "x"`,
		`{"agg":"list","args":[` + one + `],"order":[{"key":1}],"t":"LIST<INT>"}`:                           "expected an object",
		`{"agg":"list","args":[` + one + `],"order":[{"key":` + one + `,"desc":1}],"t":"LIST<INT>"}`:        `"desc" is not true or false`,
		`{"agg":"list","args":[` + one + `],"order":[{"key":` + one + `,"nulls_first":1}],"t":"LIST<INT>"}`: `"nulls_first" is not true or false`,
		`{"agg":"sum","args":[` + one + `]}`:                                                                "the type is missing",
		`{"agg":"summe","args":[` + one + `],"t":"INT"}`:                                                    `"summe"`,
		`{"agg":"sum","args":[` + one + `],"t":"FLOAT"}`:                                                    "sum does not give FLOAT here",
		`{"agg":"SUM","args":[` + one + `],"t":"INT"}`:                                                      "SUM does not give INT here",
		`{"agg":"stddev_pop","args":[` + one + `],"t":"FLOAT"}`:                                             "argument 1 of stddev_pop lacks a conversion to FLOAT",
	} {
		if c, err := UnmarshalAgg([]byte(src)); err == nil {
			t.Errorf("%s: was read as %s", src, AggString(c))
		} else if !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", src, err, want)
		}
	}
}
