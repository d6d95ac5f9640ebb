package json_test

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/json"
)

// TestCutRows truncates a file at each byte of its last row. The row must always cause an error and
// never be read as a shorter row.
func TestCutRows(t *testing.T) {
	for _, row := range []string{`{"a":[1, 2],"b":{"c":[]},"d":{}}`, `[1, "x", [], 2]`} {
		whole, _, err := read(t, row, 0, connect.Options{})
		if err != nil {
			t.Fatal(err)
		}
		for cut := 1; cut < len(row); cut++ {
			o := connect.Options{PlanningNotes: connect.PlanningNotes{KnownColumns: whole}}
			_, got, err := read(t, row+"\n"+row[:cut], 0, o)
			if err == nil || !strings.HasPrefix(err.Error(), "t.jsonl:2:") || strings.Contains(err.Error(), "bug") {
				t.Errorf("%s: %q, %v", row[:cut], got.Rows, err)
			}
		}
	}
}

// TestLastWholeValueEnd checks that an incomplete value is left for a later read. However, text
// that can never become valid JSON must be passed to the reader, so that the error is reported.
func TestLastWholeValueEnd(t *testing.T) {
	for data, want := range map[string]string{
		`[{"a":1},{"a":`:    `[{"a":1}`,
		`[{"a":1},{"a":2}`:  `[{"a":1},{"a":2}`,
		`[{"a":1} {"a":2},`: `[{"a":1} {"a":2},`,
	} {
		to, err := json.LastWholeValueEnd(t.Context(), conntest.File{Data: []byte(data)}, 0, 0, "t")
		if err != nil || data[:to] != want {
			t.Errorf("%s: %s, %v", data, data[:to], err)
		}
	}
}
