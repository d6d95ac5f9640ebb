package column

import (
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// convert parses fields as a column of one type and returns the values or the error. A field in
// quotes gets the kind Quoted, or the kind Escaped if it contains a backslash.
func convert(typ types.Type, details ColumnDetails, fields ...string) string {
	var data []byte
	spans := NewSpans(1)
	for i, f := range fields {
		kind := Plain
		if inner, quoted := strings.CutPrefix(f, `"`); quoted {
			if f, kind = strings.TrimSuffix(inner, `"`), Quoted; strings.Contains(f, `\`) {
				kind = Escaped
			}
		}
		spans.Starts[i], spans.Cols[0][i] = uint32(i), NewSpan(len(data), len(data)+len(f), kind)
		data = append(data, f...)
	}
	spans.Rows = len(fields)
	buffer := memory.NewBufferBytes(append(data, make([]byte, Padding)...))
	chunk := &ChunkText{
		Buffer: buffer, Data: buffer.Bytes()[:len(data)], High: true, Unescape: text.AppendUnescapedJSON,
		Line: func(at int) int64 { return int64(at) + 1 },
	}
	set := NewColumnSet(memory.DefaultAllocator, types.Schema{{Name: "c", Type: typ}}, []ColumnDetails{details},
		connect.Fail, nil)
	defer set.Release(chunk)
	if err := set.Append(chunk, spans); err != nil {
		return err.Error()
	}
	col := set.Finish(chunk)[0]
	defer col.Release()
	values := make([]string, col.Len())
	for i := range values {
		values[i] = conntest.Cell(col, i)
	}
	return strings.Join(values, " ")
}

// TestDetailsOfColumns checks values whose parsing depends on the column's ColumnDetails as well as
// on its type.
func TestDetailsOfColumns(t *testing.T) {
	missing, guessed := ColumnDetails{Null: []byte("NA")}, ColumnDetails{Guessed: true, Kinds: true}
	dayFirst, _ := text.DateSpellings([]byte("31.01.2026 10:00"))
	for _, c := range []struct {
		typ     types.Type
		details ColumnDetails
		fields  []string
		want    string // the values, or a substring of the error
	}{
		{types.INT, missing, []string{"1", `"NA"`, "3"}, "1 ∅ 3"},
		{types.INT, missing, []string{"1", `"other"`}, "'other' is not a valid INT"},
		{types.INT, guessed, []string{"1", `"\u0037"`}, "'7' is not a valid INT"},
		{types.INT, guessed, []string{"1.5", `"7"`}, "'1.5' is not a valid INT"},
		{types.JSON, ColumnDetails{}, []string{"1", `""`, "null"}, "1 ∅ ∅"},
		{types.JSON, ColumnDetails{}, []string{"[\"\xff\"]"}, "column \"c\""},
		{types.TIMESTAMP, ColumnDetails{Zone: "Europe/Berlin"}, []string{"1000000000"}, "2001-09-09T01:46:40Z"},
		{types.TIMESTAMP, ColumnDetails{Zone: "Europe/Berlin", Guessed: true}, []string{"1000000000"},
			"'1000000000' is not a valid TIMESTAMP"},
		{types.TIMESTAMP, ColumnDetails{Zone: "Europe/Berlin", Dates: dayFirst},
			[]string{"31.01.2026 10:00"}, "09:00:00Z"},
		{types.DATETIME, ColumnDetails{Zone: "Europe/Berlin", Dates: dayFirst},
			[]string{"31.01.2026 10:00"}, "10:00:00"},
	} {
		if got := convert(c.typ, c.details, c.fields...); !strings.Contains(got, c.want) {
			t.Errorf("%q as %s: %s, want %s", c.fields, c.typ, got, c.want)
		}
	}
}

// TestExcerpt checks that a value ends in an ellipsis only if it is truncated.
func TestExcerpt(t *testing.T) {
	for n := range 100 {
		value := strings.Repeat("x", n)
		if got := Excerpt([]byte(value)); strings.HasSuffix(got, "…") == strings.Contains(got, value) {
			t.Errorf("%d bytes: %s", n, got)
		}
	}
}
