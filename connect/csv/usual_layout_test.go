package csv_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/csv"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/expr/types"
)

// TestUsualLayout reads text without layout detection. It covers the ways in which the first row
// can end or be malformed.
func TestUsualLayout(t *testing.T) {
	two := types.Schema{{Name: "a", Type: types.STRING}, {Name: "b", Type: types.STRING}}
	no := false
	for _, c := range []struct {
		text   string
		header *bool
		want   string // the names and rows, or a prefix of the error
	}{
		{"a,b", nil, "a b []"}, {"a,b\r", nil, "a b []"}, {"a,b\r\n", nil, "a b []"}, {"\"a\",\"b\"\r", nil, "a b []"},
		{"\"a\",b\n1,2\r\n", nil, "a b [[1 2]]"}, {"\uFEFFa,b\n1,2", nil, "a b [[1 2]]"},
		{"a,\"b\"\r\n1,\"\"\r\n", nil, "a b [[1 ]]"},
		{"\"a\"\"\",\"x\ny\"\n1,2\n", nil, "a\" x\ny [[1 2]]"}, {"a\rb,c\n1,2\n", nil, "a\rb c [[1 2]]"},
		{"1,2\n3,4", &no, "a b [[1 2] [3 4]]"}, {"", &no, "a b []"},
		{"", nil, "t: the file is empty, so it has no header"}, {"a,\"b\n1,2\n", nil, "t:1: unterminated quoted field"},
		{"\"a\nb\",c\"\n", nil, "t:2: unexpected quote in the middle of a field"},
		{"a,\"b\"c\n", nil, "t:1: unexpected text after a closing quote"},
		{"a,b\r1,2\r", nil, "t:1: lines end in CR without LF"}, {"\ra,b", nil, "t:1: lines end in CR without LF"},
		{"a,b\n\x00\x01", nil, "t:2: "},
	} {
		o := connect.Options{Header: c.header, PlanningNotes: connect.PlanningNotes{UsualLayout: true}}
		if c.header != nil {
			o.Columns = two
		}
		got := ""
		src, err := csv.Open(t.Context(), conntest.File{Data: []byte(c.text)}, "t", "csv", o)
		if err == nil {
			var rows conntest.Result
			rows, err = conntest.Read(src, 0, memory.DefaultAllocator, conntest.Columns(src), 0)
			got = strings.Join(src.Schema().Names(), " ") + " " + fmt.Sprint(rows.Rows)
			_ = src.Close()
		}
		if err != nil {
			got = err.Error()
		}
		if err == nil && got != c.want || !strings.HasPrefix(got, c.want) {
			t.Errorf("%q: %s, want %s", c.text, got, c.want)
		}
	}
}

// TestUsualLayoutBelowLongLines skips lines that are longer than the initial read.
func TestUsualLayoutBelowLongLines(t *testing.T) {
	text := "title\n" + strings.Repeat("x", 100_000) + "\na,b\n1,2\n"
	notes := connect.PlanningNotes{
		UsualLayout: true, Reading: &connect.Reading{
			Written: &connect.TextLayout{Delimiter: ",", Header: true, Skip: 2},
		},
	}
	if got := show(t, text, connect.Options{PlanningNotes: notes}); got != "a|b\n1|2" {
		t.Errorf("%.100s", got)
	}
}
