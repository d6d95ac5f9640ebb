package json

import (
	"bytes"
	stdjson "encoding/json"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

// FuzzRows checks that the walker agrees with the strict scanner and with encoding/json on which
// lines are rows and where their values are.
func FuzzRows(f *testing.F) {
	for _, s := range []string{
		`{"a":"x\"y","b":{"c":[1,{"d":null}]}}` + "\n" + `{"b":{"c":[]},"a":7}`,
		`{"a":"` + "\n" + `{"a":"é","b":[]}` + "\n\n" + `{"b":{"c":[{"d":"\\"}]}}`,
		`{"a":tru}` + "\n" + ` { "b" : { "c" : null , "c" : [ { "d" : 1.5e3 } ] } } `, `{"a":{"a":"]}"},"z":[[[]]]}`,
		"{\"a\":\"\x01\"}", "{\"a\":\"\xff\"}", `{"a":01}`, `{"b":5}`, `{"b":{"c":[7]}}`,
	} {
		f.Add(s)
	}
	inner := types.StructOf(types.Field{
		Name: "c", Type: types.ListOf(types.StructOf(types.Field{Name: "d", Type: types.STRING})),
	})
	schema := types.Schema{{Name: "a", Type: types.JSON}, {Name: "b", Type: inner}}
	wanted := []scan.WantedColumn{
		{From: connect.Column{Index: 0, AsWritten: true}, Field: schema[0]},
		{From: connect.Column{Index: 1}, Field: schema[1]},
	}
	f.Fuzz(func(t *testing.T, text string) {
		if len(text) > 1<<16 {
			return
		}
		for _, policy := range []connect.OnError{connect.SkipRows, connect.Fail} {
			var valid [][]byte
			strict := true // false if the walker is expected to stop at an invalid row
			for _, line := range bytes.Split([]byte(text), []byte{'\n'}) {
				if skipSpace(line, 0) == len(line) {
					continue
				}
				if scanRow(line, nil) == nil && utf8.Valid(line) {
					valid = append(valid, line)
				} else if policy == connect.Fail {
					strict = false
					break
				}
			}
			data := append([]byte(text), make([]byte, column.Padding)...)[:len(text)]
			w := newWalker(lineFinder{}, layout{}, policy, schema, wanted, false)
			n := w.Column(1, memory.DefaultAllocator).(*column.Nested)
			out := column.NewSpans(2)
			w.Begin(scan.Chunk{Data: data, Last: true})
			more, err := w.Rows(out, column.BlockRows, len(data))
			if more || len(valid) >= column.BlockRows {
				return
			}
			if policy == connect.SkipRows && err != nil || strict && err != nil {
				t.Fatalf("%q: %v", text, err)
			}
			if out.Rows < len(valid) || policy == connect.SkipRows && out.Rows != len(valid) {
				t.Fatalf("%q: %d rows, not %d", text, out.Rows, len(valid))
			}
			if n.Len != out.Rows {
				t.Fatalf("%q: %d nested values in %d rows", text, n.Len, out.Rows)
			}
			for i, line := range valid {
				if strings.Contains(string(line), "NaN") || strings.Contains(string(line), "Infinity") {
					continue // encoding/json does not support this input
				}
				var want map[string]stdjson.RawMessage
				if err := stdjson.Unmarshal(line, &want); err != nil {
					t.Fatalf("%q: %v", line, err)
				}
				if got := out.Cols[0][i]; string(got.Bytes(data)) != string(want["a"]) && len(want["a"]) > 0 ||
					len(want["a"]) == 0 && got.Kind() != column.Null {
					t.Fatalf("%q: a is %q", line, got.Bytes(data))
				}
			}
		}
	})
}
