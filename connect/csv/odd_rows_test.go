package csv_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/expr/types"
)

// TestSomeColumnsOfWideRows reads single columns of a table that is too wide for locateEvenRows.
func TestSomeColumnsOfWideRows(t *testing.T) {
	const width = 3000
	names, values := make([]string, width), make([]string, width)
	for i := range names {
		names[i], values[i] = fmt.Sprint("c", i), fmt.Sprint(i)
	}
	src, err := open(t, strings.Join(names, ",")+"\n"+strings.Join(values, ",")+"\n", connect.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()
	for _, i := range []int{0, 1, 2, 3, 4, 5, 30, 31, 1000, width - 1} {
		got, err := conntest.Read(src, 0, memory.DefaultAllocator, []connect.Column{{Index: i}}, 0)
		if err != nil || fmt.Sprint(got.Rows) != "[["+values[i]+"]]" {
			t.Errorf("column %d: %v, %v", i, got.Rows, err)
		}
	}
}

// TestManyWideRows reads a batch that has more than maxFieldEnds fields.
func TestManyWideRows(t *testing.T) {
	const rows, width = 1500, 40
	var text strings.Builder
	for i := range rows {
		text.WriteString(strconv.Itoa(i) + strings.Repeat(",", width-1) + "\n")
	}
	_, got, err := read(t, text.String(), 0, connect.Options{Header: ptr(false)})
	if err != nil || len(got.Rows) != rows {
		t.Fatal(len(got.Rows), err)
	}
	for i, row := range got.Rows {
		if row[0] != strconv.Itoa(i) {
			t.Fatalf("row %d begins with %s", i, row[0])
		}
	}
}

// TestCountOfBrokenRows checks that malformed rows cause the same errors whether a query reads no
// columns or all of them.
func TestCountOfBrokenRows(t *testing.T) {
	known := types.Schema{{Name: "a", Type: types.STRING}, {Name: "b", Type: types.STRING}}
	for row, want := range map[string]string{
		"1,2,3":      "row has 3 fields, expected 2",
		"1,x\"y\"":   "unexpected quote in the middle of a field",
		"\"1\"\rx,2": "unexpected text after a closing quote",
	} {
		o := connect.Options{
			Columns: known, PlanningNotes: connect.PlanningNotes{UsualLayout: true, KnownColumns: known},
		}
		src, err := open(t, "a,b\n1,2\n"+row+"\n3,4\n", o)
		if err != nil {
			t.Fatal(err)
		}
		for _, columns := range [][]connect.Column{nil, conntest.Columns(src)} {
			got, err := conntest.Scan(src, 0, connect.Scan{
				Columns: columns, Count: columns == nil, Alloc: memory.DefaultAllocator,
			})
			if err == nil || !strings.HasPrefix(err.Error(), "t.csv:3: "+want) {
				t.Errorf("%q, %d columns: %d rows, %v", row, len(columns), got.Count, err)
			}
		}
		src.Close()
	}
}
