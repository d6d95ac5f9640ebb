package expr

import (
	"strings"
	"testing"
)

// TestRefusedWire decodes invalid expressions that the planner never produces and checks each error
// message.
func TestRefusedWire(t *testing.T) {
	const one, text, yes, list = `{"lit":1,"t":"INT"}`, `{"lit":"a","t":"STRING"}`, `{"lit":true,"t":"BOOL"}`,
		`{"lit":[1],"t":"LIST<INT>"}`
	deep := strings.Repeat(`{"fn":"not","args":[`, 2500) + yes + strings.Repeat(`],"t":"BOOL"}`, 2500)
	for src, want := range map[string]string{
		`{`:       "expression is not valid JSON",
		one + one: "unexpected data after the expression",
		`[]`:      "expected an object, not []interface {}",
		`{}`:      "unknown kind of expression",
		deep:      "nested more than 2000",

		`{"col":-1,"name":"x","t":"INT"}`:         "-1 is not an integer between 0 and 2147483647",
		`{"col":2147483648,"name":"x","t":"INT"}`: "2147483648 is not an integer",
		`{"col":1.5,"name":"x","t":"INT"}`:        "1.5 is not an integer",
		`{"col":"1","name":"x","t":"INT"}`:        "expected an integer, not string",
		`{"col":1,"name":7,"t":"INT"}`:            "expected a string",
		`{"col":1,"name":{"b64":"?"},"t":"INT"}`:  "illegal base64",
		`{"col":1,"name":"x"}`:                    "the type is missing",
		`{"col":1,"name":"x","t":"INTS"}`:         `"INTS"`,
		`{"col":1,"name":"x","t":"INT","x":1}`:    `unknown field "x"`,

		`{"lit":1,"t":"INT","x":1}`:                  `unknown field "x"`,
		`{"lit":1}`:                                  "the type is missing",
		`{"lit":1,"t":"BOOL"}`:                       "constant is not a valid BOOL",
		`{"lit":128,"t":"INT8"}`:                     "128 is not an integer between -128 and 127",
		`{"lit":-129,"t":"INT8"}`:                    "-129 is not an integer",
		`{"lit":-32769,"t":"INT16"}`:                 "between -32768 and 32767",
		`{"lit":2147483648,"t":"DATE"}`:              "between -2147483648 and 2147483647",
		`{"lit":9223372036854775808,"t":"INT"}`:      "and 9223372036854775807",
		`{"lit":1.5,"t":"FLOAT"}`:                    "constant is not a valid FLOAT",
		`{"lit":"x","t":"FLOAT"}`:                    `"x" is not a valid FLOAT`,
		`{"lit":"0.1","t":"FLOAT32"}`:                `"0.1" is not a valid FLOAT32`,
		`{"lit":1,"t":"DECIMAL(2,0)"}`:               "constant is not a valid DECIMAL(2,0)",
		`{"lit":"100","t":"DECIMAL(2,0)"}`:           "constant is not a valid DECIMAL(2,0)",
		`{"lit":"1.5","t":"DECIMAL(2,0)"}`:           "constant is not a valid DECIMAL(2,0)",
		`{"lit":1,"t":"BYTES"}`:                      "constant is not a valid BYTES",
		`{"lit":"?","t":"BYTES"}`:                    "illegal base64",
		`{"lit":1,"t":"STRING"}`:                     "expected a string",
		`{"lit":[1,2],"t":"INTERVAL"}`:               "an INTERVAL must be encoded as three numbers",
		`{"lit":[1,2147483648,3],"t":"INTERVAL"}`:    "2147483648 is not an integer",
		`{"lit":1,"t":"LIST<INT>"}`:                  "constant is not a valid LIST<INT>",
		`{"lit":["x"],"t":"LIST<INT>"}`:              "expected an integer",
		`{"lit":[1],"t":"STRUCT<a INT, b INT>"}`:     "constant is not a valid STRUCT<a INT, b INT>",
		`{"lit":[1,"x"],"t":"STRUCT<a INT, b INT>"}`: "expected an integer",

		`{"fn":7,"args":[],"t":"INT"}`:                                                      "function name is missing",
		`{"fn":"lower","t":"STRING"}`:                                                       "expected a list of expressions",
		`{"fn":"lower","args":[7],"t":"STRING"}`:                                            "expected an object",
		`{"fn":"lower","args":[` + text + `]}`:                                              "the type is missing",
		`{"fn":"lower","args":[` + text + `],"t":"STRING","x":1}`:                           `unknown field "x"`,
		`{"fn":"rm","args":[],"t":"INT"}`:                                                   `function "rm" does not exist`,
		`{"fn":"lcase","args":[` + text + `],"t":"STRING"}`:                                 `function "lcase" does not exist`,
		`{"fn":"lower","args":[],"t":"STRING"}`:                                             "lower does not accept ()",
		`{"fn":"lower","args":[` + text + `],"t":"INT"}`:                                    "lower does not return INT for these arguments",
		`{"fn":"sqrt","args":[` + one + `],"t":"FLOAT"}`:                                    "argument 1 of sqrt is missing a cast to FLOAT",
		`{"fn":"hour","args":[{"lit":1,"t":"TIMESTAMP"}],"t":"INT","zone":1}`:               "time zone must be a string",
		`{"fn":"hour","args":[{"lit":1,"t":"TIMESTAMP"}],"t":"INT","zone":"Mars/Base"}`:     "unknown time zone 'Mars/Base'",
		`{"fn":"regexp_matches","args":[` + text + `,{"lit":"(","t":"STRING"}],"t":"BOOL"}`: "missing closing )",

		`{"cast":` + one + `,"t":"FLOAT","x":1}`:                             `unknown field "x"`,
		`{"cast":1,"t":"FLOAT"}`:                                             "expected an object",
		`{"cast":` + one + `}`:                                               "the type is missing",
		`{"cast":` + one + `,"t":"FLOAT","try":1}`:                           `"try" must be true or false`,
		`{"cast":` + one + `,"t":"FLOAT","zone":1}`:                          "time zone must be a string",
		`{"cast":{"lit":0,"t":"DATE"},"t":"BOOL"}`:                           "DATE",
		`{"case":[],"t":"INT"}`:                                              "CASE has no branches",
		`{"case":[[` + yes + `,` + one + `]]}`:                               "the type is missing",
		`{"case":[[` + yes + `,` + one + `]],"t":"INT","x":1}`:               `unknown field "x"`,
		`{"case":[7],"t":"INT"}`:                                             "expected a list of expressions",
		`{"case":[[` + yes + `]],"t":"INT"}`:                                 "a CASE branch must consist of a condition and a result of type INT",
		`{"case":[[` + one + `,` + one + `]],"t":"INT"}`:                     "a CASE branch must consist of a condition and a result of type INT",
		`{"case":[[` + yes + `,` + text + `]],"t":"INT"}`:                    "a CASE branch must consist of a condition and a result of type INT",
		`{"case":[[` + yes + `,` + one + `]],"else":1,"t":"INT"}`:            "expected an object",
		`{"case":[[` + yes + `,` + one + `]],"else":` + text + `,"t":"INT"}`: "the ELSE branch of CASE must have type INT",

		`{"and":1}`:                                            "expected a list of expressions",
		`{"and":[` + yes + `]}`:                                "and requires at least two conditions",
		`{"or":[` + yes + `,` + one + `]}`:                     "or requires BOOL arguments, not INT",
		`{"or":[` + yes + `,` + yes + `],"x":1}`:               `unknown field "x"`,
		`{"in":` + one + `,"list":[]}`:                         "IN list is empty",
		`{"in":1,"list":[]}`:                                   "expected an object",
		`{"in":` + one + `,"list":1}`:                          "expected a list of expressions",
		`{"in":` + one + `,"list":[` + one + `],"x":1}`:        `unknown field "x"`,
		`{"in":` + one + `,"list":[` + one + `],"not":1}`:      `"not" must be true or false`,
		`{"in":` + one + `,"list":[` + one + `,` + text + `]}`: "IN cannot compare INT with STRING",

		`{"lambda":"lower","names":["x"],"list":` + list + `,"body":` + one + `,"t":"LIST<INT>"}`:                  `invalid lambda with 1 parameters for function "lower"`,
		`{"lambda":"list_transform","names":[],"list":` + list + `,"body":` + one + `,"t":"LIST<INT>"}`:            `invalid lambda with 0 parameters for function "list_transform"`,
		`{"lambda":"list_transform","names":["x","y","z"],"list":` + list + `,"body":` + one + `,"t":"LIST<INT>"}`: `lambda with 3 parameters`,
		`{"lambda":"list_transform","names":[1],"list":` + list + `,"body":` + one + `,"t":"LIST<INT>"}`:           "expected a string",
		`{"lambda":"list_transform","names":["x"],"list":1,"body":` + one + `,"t":"LIST<INT>"}`:                    "expected an object",
		`{"lambda":"list_transform","names":["x"],"list":` + list + `,"body":1,"t":"LIST<INT>"}`:                   "expected an object",
		`{"lambda":"list_transform","names":["x"],"list":` + list + `,"body":` + one + `}`:                         "the type is missing",
		`{"lambda":"list_transform","names":["x"],"list":` + list + `,"body":` + one + `,"t":"LIST<BOOL>"}`:        "list_transform does not return LIST<BOOL> for these arguments",
		`{"lambda":"list_transform","names":["x"],"list":` + list + `,"body":` + one + `,"t":"LIST<INT>","x":1}`:   `unknown field "x"`,
		`{"lambda":"list_filter","names":["x"],"list":` + one + `,"body":` + yes + `,"t":"LIST<INT>"}`:             "INT",
		`{"element":2001,"name":"x","t":"INT"}`:                                                                    "2001 is not an integer between 0 and 2000",
		`{"element":0,"name":1,"t":"INT"}`:                                                                         "expected a string",
		`{"element":0,"name":"x","place":1,"t":"INT"}`:                                                             `"place" must be true or false`,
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
		`{`:  "expression is not valid JSON",
		`[]`: "expected an object",
		`{"agg":"sum","args":[` + one + `],"t":"INT","x":1}`:                                                `unknown field "x"`,
		`{"agg":7,"args":[` + one + `],"t":"INT"}`:                                                          "aggregate name is missing",
		`{"agg":"sum","args":1,"t":"INT"}`:                                                                  "expected a list of expressions",
		`{"agg":"sum","args":[` + one + `],"distinct":1,"t":"INT"}`:                                         `"distinct" must be true or false`,
		`{"agg":"sum","args":[` + one + `],"filter":1,"t":"INT"}`:                                           "expected an object",
		`{"agg":"sum","args":[` + one + `],"filter":` + one + `,"t":"INT"}`:                                 "INT",
		`{"agg":"sum","args":[` + one + `],"order":1,"t":"INT"}`:                                            "expected a list of sort keys",
		`{"agg":"sum","args":[` + one + `],"order":[1],"t":"INT"}`:                                          "expected an object",
		`{"agg":"list","args":[` + one + `],"order":[{"key":` + one + `,"x":1}],"t":"LIST<INT>"}`:           `unknown field "x"`,
		`{"agg":"list","args":[` + one + `],"order":[{"key":1}],"t":"LIST<INT>"}`:                           "expected an object",
		`{"agg":"list","args":[` + one + `],"order":[{"key":` + one + `,"desc":1}],"t":"LIST<INT>"}`:        `"desc" must be true or false`,
		`{"agg":"list","args":[` + one + `],"order":[{"key":` + one + `,"nulls_first":1}],"t":"LIST<INT>"}`: `"nulls_first" must be true or false`,
		`{"agg":"sum","args":[` + one + `]}`:                                                                "the type is missing",
		`{"agg":"summe","args":[` + one + `],"t":"INT"}`:                                                    `"summe"`,
		`{"agg":"sum","args":[` + one + `],"t":"FLOAT"}`:                                                    "sum does not return FLOAT for these arguments",
		`{"agg":"SUM","args":[` + one + `],"t":"INT"}`:                                                      "SUM does not return INT for these arguments",
		`{"agg":"stddev_pop","args":[` + one + `],"t":"FLOAT"}`:                                             "argument 1 of stddev_pop is missing a cast to FLOAT",
	} {
		if c, err := UnmarshalAgg([]byte(src)); err == nil {
			t.Errorf("%s: was read as %s", src, AggString(c))
		} else if !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", src, err, want)
		}
	}
}
