package parquet

import (
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/internal/damage"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/expr/types"
)

// TestErrorsWithinLists checks that an error about a list element reports the row that contains the
// list.
func TestErrorsWithinLists(t *testing.T) {
	mem := checked(t)
	for _, tt := range []struct {
		lists []string // comma-separated elements; "-" is NULL
		want  string
	}{
		{[]string{"\xff"}, "f:1: "},
		{[]string{"a,b", "c,\xff"}, "f:2: "},
		{[]string{"a", "-", "b,-,c", "", "d,e,\xff,f", "g"}, "f:5: "},
		{[]string{"", "-", "\xff", "\xff"}, "f:3: "},
		{[]string{"-,-", "-,\xff"}, "f:2: "},
		{[]string{"a", "", "é"}, ""},
	} {
		list := array.NewListBuilder(mem, arrow.BinaryTypes.String)
		for _, elements := range tt.lists {
			if elements == "-" {
				list.AppendNull()
				continue
			}
			list.Append(true)
			for e := range strings.SplitSeq(elements, ",") {
				if texts := list.ValueBuilder().(*array.StringBuilder); e == "-" {
					texts.AppendNull()
				} else if elements != "" {
					texts.Append(e)
				}
			}
		}
		col := list.NewArray()
		data := writeTable(t, types.Schema{{Name: "l", Type: types.ListOf(types.STRING)}}, []arrow.Array{col},
			len(tt.lists), 0)
		list.Release()
		col.Release()
		src, err := Open(t.Context(), conntest.File{Data: data}, "f", connect.Options{})
		if err != nil {
			t.Fatal(err)
		}
		res, err := conntest.Read(src, 0, mem, []connect.Column{{Index: 0}}, 0)
		if tt.want == "" && (err != nil || len(res.Rows) != len(tt.lists)) ||
			tt.want != "" && (err == nil || !strings.HasPrefix(err.Error(), tt.want)) {
			t.Errorf("%q: %v, %v, want %q", tt.lists, res.Rows, err, tt.want)
		}
	}
}

// TestErrorInLaterPage checks that the row number in an error includes the rows of all earlier
// pages.
func TestErrorInLaterPage(t *testing.T) {
	page := func(text string) string {
		return pageV1(1, meta.Plain, levelRuns(0)+levelRuns(1)+plainInt32s(int32(len(text)))+text)
	}
	chunk := assembledChunk{4, page("a") + page("b") + page("c") + page("\xff"), meta.Statistics{}}
	data := assembleFile(1, []meta.Element{value("l", meta.Repeated, meta.ByteArray, meta.String)}, nil,
		assembledGroup{4, []assembledChunk{chunk}})
	if rows, err := damage.Read(t, Open, data); err == nil || !strings.HasPrefix(err.Error(), "broken:4: ") {
		t.Errorf("%q, %v", rows, err)
	}
}
