package json_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/json"
	"github.com/rainsql/rainsql/expr/types"
)

// TestKeysBehindSample reads a file whose columns are already known. An additional key must count
// as a wrong guess only if the query reads all columns.
func TestKeysBehindSample(t *testing.T) {
	for _, c := range []struct {
		known, data string
		hasNewValue bool
	}{
		{"a", `{"a":1,"b":2}`, true}, {"a", `{"a":1,"b":null}`, false}, {"column0", "[1,2]", true},
		{"column0", "[1,null]", false},
	} {
		o := connect.Options{
			PlanningNotes: connect.PlanningNotes{KnownColumns: types.Schema{{Name: c.known, Type: types.INT}}},
		}
		for _, scan := range []connect.Scan{
			{All: true}, {All: true, Columns: []connect.Column{{}}}, {Columns: []connect.Column{{}}},
		} {
			src, err := json.Open(t.Context(), conntest.File{Data: []byte(c.data)}, "t", "jsonl", o)
			if err != nil {
				t.Fatal(err)
			}
			scan.Alloc = memory.DefaultAllocator
			got, err := conntest.Scan(src, 0, scan)
			if wrong := c.hasNewValue && scan.All; wrong && !errors.Is(err, connect.ErrGuess) ||
				!wrong && (err != nil || got.Count != 1) {
				t.Errorf("%s, %d columns, all: %t: %d rows, %v", c.data, len(scan.Columns), scan.All, got.Count, err)
			}
		}
	}
}

// TestKeysOfLaterFiles checks that SampleAllRows finds the keys of all rows in a later file of a
// multi-file source.
func TestKeysOfLaterFiles(t *testing.T) {
	data := strings.Repeat(`{"a":1}`+"\n", 30_000) + `{"b":2}`
	known := types.Schema{{Name: "a", Type: types.INT}}
	o := connect.Options{
		PlanningNotes: connect.PlanningNotes{KnownColumns: known, HasOtherColumns: true, SampleAllRows: true},
	}
	src, err := json.Open(t.Context(), conntest.File{Data: []byte(data)}, "t", "jsonl", o)
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(src.Schema().Names()); got != "[a b]" {
		t.Error(got)
	}
}
