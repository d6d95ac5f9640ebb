package task

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/expr/types"
)

// A wrapped source returns the same nested fields as the original.
func TestWithParts(t *testing.T) {
	file := filepath.Join(t.TempDir(), "t.jsonl")
	rows := `{"a":{"l":[{"x":1,"y":"b"},{"x":2}],"n":5},"c":1}` + "\n" + `{"a":null}` + "\n" + `{"a":{"l":[]}}` + "\n" +
		`{"a":{"l":[null,{"y":"d"}],"n":7}}`
	if err := os.WriteFile(file, []byte(rows), 0o600); err != nil {
		t.Fatal(err)
	}
	part := types.StructOf(types.Field{
		Name: "l", Type: types.ListOf(types.StructOf(types.Field{Name: "y", Type: types.STRING})),
	})
	asked := []connect.Column{{Index: 1}, {Index: 0, Type: &part}, {Index: -1, Pseudo: connect.PseudoLine}}
	alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer alloc.AssertSize(t, 0)
	var columns [2][]string
	for i := range columns {
		src, err := formats.OpenSource(t.Context(), formats.Local{}, file, file, connect.Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer src.Close()
		if i == 1 {
			src = withPartColumns(struct{ connect.Source }{src}, asked)
		}
		splits, err := src.Splits(0)
		if err != nil {
			t.Fatal(err)
		}
		r, err := src.Open(t.Context(), splits[0], connect.Scan{Columns: asked, Alloc: alloc})
		if err != nil {
			t.Fatal(err)
		}
		b, err := r.Next()
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range b.Columns {
			columns[i] = append(columns[i], c.String()+c.DataType().String())
		}
		b.Release()
		r.Close()
	}
	for i := range asked {
		if columns[0][i] != columns[1][i] {
			t.Errorf("%s, not %s", columns[1][i], columns[0][i])
		}
	}
}

// A source that supports only whole columns must reject a request for a nested field or for a
// different type. It must not return the whole column instead.
func TestPartsThatAreNotMade(t *testing.T) {
	for _, c := range []connect.Column{{Path: []string{"a"}}, {Type: &types.STRING}} {
		asked := []connect.Column{c}
		_, err := withPartColumns(&numbers{}, asked).Open(t.Context(), connect.Split{}, connect.Scan{Columns: asked})
		if err == nil || !strings.Contains(err.Error(), "cannot read fields of column 0") {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
