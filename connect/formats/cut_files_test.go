package formats_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/expr/types"
)

// TestFilesCutAnywhere reads files that are truncated at every possible length, as by a full disk
// or a killed process. The complete rows must be correct, and a partial JSON row must never be
// returned.
func TestFilesCutAnywhere(t *testing.T) {
	schema := types.Schema{
		{Name: "n", Type: types.INT}, {Name: "s", Type: types.STRING}, {Name: "l", Type: types.ListOf(types.INT)},
		{Name: "o", Type: types.StructOf(types.Field{Name: "x", Type: types.FLOAT},
			types.Field{Name: "y", Type: types.STRING})}, {Name: "b", Type: types.BOOL}, {Name: "j", Type: types.JSON},
	}
	objects := []string{
		`{"n": 1, "s": "a \"b\" \\", "l": [1, 2], "o": {"x": 1.5, "y": "}"}, "b": true, "j": {"k": [null, false]}}`,
		`{"n":-22,"s":"é\u00e9\ud83d\ude00","l":[],"o":{"y":null},"b":false,"j":"text"}`,
		`{ "s" : null , "other" : [ { "n" : 7 } ] , "n" : 333 , "o" : null , "j" : -1.5e3 }`,
		`{"n":4}`,
	}
	lines := []string{"1,\"a,\"\"b\"\"\",x", "22,,\"line\nbreak\"", "-333,plain,é", "4,\"\",last"}
	three := types.Schema{
		{Name: "n", Type: types.INT}, {Name: "s", Type: types.STRING}, {Name: "u", Type: types.STRING},
	}
	for _, tt := range []struct {
		format, text string
		columns      types.Schema
		half         int // number of rows that the reader may return for a partial row
	}{
		{"jsonl", strings.Join(objects, "\n") + "\n", schema, 0},
		{"json", "[" + strings.Join(objects, ",\n") + "]\n", schema, 0},
		{"json", strings.Join(objects, " "), schema, 0},
		{"json", strings.ReplaceAll(strings.Join(objects, "\n"), ",", "\n  ,\t"), schema, 0},
		{"csv", "n,s,u\r\n" + strings.Join(lines, "\r\n") + "\r\n", three, 1},
		{"tsv", "n\ts\tu\n" + strings.ReplaceAll(strings.Join(lines, "\n"), ",", "\t"), three, 1},
	} {
		t.Run(tt.format, func(t *testing.T) {
			read := func(text, onError string, split int64) ([][]string, error) {
				alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
				defer alloc.AssertSize(t, 0)
				o := connect.Options{Columns: tt.columns, OnError: onError}
				if tt.half == 0 { // fix the column list, so that no other columns are inferred from the file
					o = connect.Options{
						OnError: onError, PlanningNotes: connect.PlanningNotes{KnownColumns: tt.columns},
					}
				}
				src, err := formats.Open(t.Context(), conntest.File{Data: []byte(text)}, "t."+tt.format,
					"t."+tt.format, o)
				if err != nil {
					return nil, err
				}
				defer src.Close()
				got, err := conntest.Read(src, split, alloc, conntest.Columns(src), 3)
				return got.Rows, err
			}
			whole, err := read(tt.text, "", 0)
			if err != nil || len(whole) != 4 {
				t.Fatalf("%d rows, %v", len(whole), err)
			}
			for n := range len(tt.text) {
				for i, onError := range []string{"", "skip", "null"} {
					got, err := read(tt.text[:n], onError, []int64{0, 1, 30}[(n+i)%3])
					same := 0
					for same < min(len(got), len(whole)) && slices.Equal(got[same], whole[same]) {
						same++
					}
					if onError == "null" && len(got) > same &&
						!slices.ContainsFunc(got[same], func(cell string) bool { return cell != conntest.Null }) {
						same++ // an unreadable row becomes all NULLs
					}
					if half := len(got) - same; half > tt.half || half > 0 && err != nil {
						t.Errorf("%q, on_error = %q: %q, %v", tt.text[:n], onError, got, err)
					}
					if err == nil && len(got) == 0 && n > 2*len(tt.text)/3 {
						t.Errorf("%q, on_error = %q: no rows", tt.text[:n], onError)
					}
				}
			}
		})
	}
}
