package lines

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/expr/types"
)

// TestRowsAreLines reads and counts short inputs with every split size. Each line must be returned
// exactly once, including a last line without a newline.
func TestRowsAreLines(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		var text strings.Builder
		for range 1 + r.IntN(8) {
			text.WriteString([]string{"", "", "a", "one two", "é", "\"x", "a,b"}[r.IntN(7)] +
				[]string{"\n", "\n", "\r\n"}[r.IntN(3)])
		}
		text.WriteString([]string{"", "", "end"}[r.IntN(3)])
		want := strings.Split(strings.TrimSuffix(strings.ReplaceAll(text.String(), "\r\n", "\n"), "\n"), "\n")
		for split := range int64(text.Len()) + 1 {
			src, err := Open(t.Context(), conntest.File{Data: []byte(text.String())}, "t", connect.Options{})
			if err != nil {
				t.Fatal(err)
			}
			rows, err := conntest.Read(src, split, memory.DefaultAllocator, []connect.Column{{Index: 0}}, 0)
			if err != nil || fmt.Sprint(rows.Rows) != fmt.Sprint(listOfEach(want)) {
				t.Fatalf("%q, splits of %d: %q, %v", text.String(), split, rows.Rows, err)
			}
			counted, err := conntest.Read(src, split, memory.DefaultAllocator, nil, 0)
			if err != nil || counted.Count != len(want) {
				t.Fatalf("%q, splits of %d: %d rows were counted, not %d: %v",
					text.String(), split, counted.Count, len(want), err)
			}
			src.Close()
		}
	}
}

func listOfEach(values []string) (rows [][]string) {
	for _, v := range values {
		rows = append(rows, []string{v})
	}
	return rows
}

// TestOneTextAsLines checks that the encoder accepts only a single STRING column.
func TestOneTextAsLines(t *testing.T) {
	text, number := types.Field{Name: "a", Type: types.STRING}, types.Field{Name: "b", Type: types.INT}
	for _, tc := range []struct {
		schema types.Schema
		fits   bool
	}{{types.Schema{text}, true}, {types.Schema{number}, false}, {types.Schema{text, text}, false}, {nil, false}} {
		if _, err := NewEncoder(tc.schema); (err == nil) != tc.fits ||
			err != nil && !strings.Contains(err.Error(), "exactly one STRING column, not ") {
			t.Errorf("%v: %v", tc.schema, err)
		}
	}
}

func TestTypeOfOtherColumn(t *testing.T) {
	_, err := Open(t.Context(), conntest.File{Data: []byte("a\n")}, "t",
		connect.Options{Columns: types.Schema{{Name: "lines", Type: types.BYTES}}})
	if err == nil || !strings.Contains(err.Error(), `did you mean "line"?`) {
		t.Error(err)
	}
}
