package expr

import (
	"errors"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestNestedCasts casts JSON to LIST and STRUCT. The results match DuckDB 2.0, except that DuckDB
// rejects keys that are not in the target type.
func TestNestedCasts(t *testing.T) {
	list, pair := types.ListOf(types.INT), types.StructOf(types.Field{Name: "a", Type: types.INT},
		types.Field{Name: "b", Type: types.ListOf(types.STRING)})
	for _, tt := range []struct {
		text string
		to   types.Type
		want string
		try  string // result of TRY_CAST when CAST fails
	}{
		{"[1, 2]", list, "[1,2]", ""},
		{` [1, "2", null, 1.5] `, list, "[1,2,null,2]", ""},
		{"[]", list, "[]", ""},
		{"null", list, "NULL", ""},
		{`[1, "x"]`, list, "ERROR: cannot read 'x' as INT", "[1,null]"},
		{"5", list, "ERROR: cannot read '5' as LIST<INT>", "NULL"},
		{"[1", list, "ERROR: invalid JSON at byte 3: '[1'", "NULL"},
		{`["a", {"b": 1}, null]`, types.ListOf(types.STRING), `["a","{\"b\": 1}",null]`, ""},
		{"[[1], [2, 3], null]", types.ListOf(list), "[[1],[2,3],null]", ""},
		{`["2026-01-31"]`, types.ListOf(types.DATE), `["2026-01-31"]`, ""},
		{`{"a": 1, "b": ["x", 2]}`, pair, `{"a":1,"b":["x","2"]}`, ""},
		{`{"c": 7, "a": 1, "a": 2}`, pair, `{"a":2,"b":null}`, ""},
		{`{"\u0061": 3}`, pair, `{"a":3,"b":null}`, ""},
		{`{"a": [1]}`, pair, "ERROR: cannot read '[1]' as INT", `{"a":null,"b":null}`},
		{"[1]", pair, "ERROR: cannot read '[1]' as STRUCT<", "NULL"},
		{`[{"a": 1}, {}]`, types.ListOf(pair), `[{"a":1,"b":null},{"a":null,"b":null}]`, ""},
	} {
		for _, from := range []string{"text", "JSON"} {
			for _, try := range []bool{false, true} {
				doc := Expr(Constant(tt.text))
				if from == "JSON" {
					doc = must(ParseJSON(doc, try))
				}
				want := tt.want
				if try && tt.try != "" {
					want = tt.try
				}
				got := []string{""}
				e, err := NewCast(doc, tt.to, try)
				if err == nil {
					got, err = show(t, checked(t), e, Input{Rows: 1}, nil)
				}
				if err != nil {
					got = []string{"ERROR: " + err.Error()}
				}
				if !strings.HasPrefix(got[0], want) {
					t.Errorf("%s %s as %s, try %v: %s, want %s", from, tt.text, tt.to, try, got[0], want)
				}
			}
		}
	}
}

// TestNestedCastRow checks that an error refers to the input row, however deeply the invalid value
// is nested.
func TestNestedCastRow(t *testing.T) {
	mem := checked(t)
	in := Input{Rows: 4, Cols: nil}
	in.Cols = append(in.Cols, makeColumn(t, mem, types.STRING, "[[1],[2,3]]", "NULL", "[]", `[[4,5],["x"]]`))
	defer vec.ReleaseAll(in.Cols)
	e, err := NewCast(&Column{T: types.STRING, Name: "s"}, types.ListOf(types.ListOf(types.INT)), false)
	if err != nil {
		t.Fatal(err)
	}
	_, err = show(t, mem, e, in, nil)
	var row *RowError
	if !errors.As(err, &row) || row.Row != 3 {
		t.Errorf("got %v, want an error of row 3", err)
	}
}

func TestPairs(t *testing.T) {
	otel := "[{key: 'a', value: {stringValue: 'x', intValue: NULL}}, {key: 'b', value: {stringValue: NULL, intValue: 7}}, {key: 'a', value: {stringValue: 'y', intValue: NULL}}]"
	checkConstants(t, []struct{ src, want string }{
		{"list_extract([{name: 'a', value: 1}, {name: 'b', value: 2}], 'b')", "2"},
		{"list_extract([{k: 'a', v: 1}], 'c')", "NULL"},
		{"list_extract([{Key: 'a', Value: {x: 1}}], 'a')", `{"x":1}`},
		{"list_extract([{Key: 'a', Value: 1}], 1)", `{"Key":"a","Value":1}`},
		{"list_extract([[{k: 'a', v: 1}], [], [{k: 'b', v: 3}, {k: 'a', v: 2}]], 'a')", "[1,null,2]"},
		{"list_extract(" + otel + ", 'a')", "x"},
		{"list_extract(" + otel + ", 'b')", "7"},
		{"typeof(list_extract(" + otel + ", 'b'))", "JSON"},
		{"list_extract(" + otel + ", 'b') = 7", "true"},
		{"list_extract([{key: 'a', value: {intValue: '7'}}], 'a') + 1", "8"},
		{"list_extract([{key: 'a', value: {stringValue: NULL, intValue: '7'}}], 'a') = 7", "true"},
		{"list_extract([{key: 'a', name: 'a', value: 1}], 'a')", "ERROR: "},
	})
}
