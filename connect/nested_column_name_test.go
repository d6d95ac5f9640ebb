package connect

import (
	"testing"

	"github.com/rainsql/rainsql/expr/types"
)

// TestDescribe checks the names of partially read columns.
func TestDescribe(t *testing.T) {
	parse := func(text string) types.Type {
		typ, err := types.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		return typ
	}
	for _, tt := range []struct{ stored, read, want string }{
		{"INT", "INT", "c"},
		{"INT", "STRING", "c STRING"},
		{"STRUCT<a INT, b INT>", "STRUCT<a INT, b INT>", "c"},
		{"STRUCT<a INT, b INT>", "STRUCT<b INT>", "c.b"},
		{"STRUCT<a INT, b INT, d INT>", "STRUCT<a INT, d INT>", "c{a, d}"},
		{"STRUCT<a STRUCT<x INT, y INT>, b INT>", "STRUCT<a STRUCT<y INT>>", "c.a.y"},
		{"LIST<STRUCT<a INT, b INT>>", "LIST<STRUCT<b INT>>", "c.b"},
		{"JSON", "STRUCT<a INT>", "c STRUCT<a INT>"},
		{"STRUCT<a INT>", "JSON", "c JSON"},
		{"STRUCT<a INT>", "LIST<INT>", "c LIST<INT>"},
	} {
		read := parse(tt.read)
		if got := (Column{Type: &read}).Describe("c",
			types.Schema{{Name: "c", Type: parse(tt.stored)}}); got != tt.want {
			t.Errorf("%s read as %s is %q, not %q", tt.stored, tt.read, got, tt.want)
		}
	}
	if got := (Column{}).Describe("c", nil); got != "c" {
		t.Errorf("a whole column is %q", got)
	}
	for _, index := range []int{-1, 1} {
		if got := (Column{Index: index, Type: &types.INT}).Describe("c",
			types.Schema{{Name: "c", Type: types.INT}}); got != "c" {
			t.Errorf("column %d, which is not stored, is %q", index, got)
		}
	}
}
