package json_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/json"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/logline"
)

// TestSifted checks that the line filter never skips a row that contains the search string, for any
// split size.
func TestSifted(t *testing.T) {
	rnd := rand.New(rand.NewPCG(4, 5))
	pieces := []string{"ab", "a", "b", "ä", `"`, `\`, "\n", " ", "\x7f"}
	text := func(n int) string {
		var b strings.Builder
		for range rnd.IntN(n) {
			b.WriteString(pieces[rnd.IntN(len(pieces))])
		}
		return b.String()
	}
	passed := 0
	for range 300 {
		var file []byte
		var all []string
		for i := range rnd.IntN(40) {
			m := text(12)
			all = append(all, m)
			file = fmt.Appendf(file, `{"n":%d,"m":`, i)
			file = append(logline.AppendText(file, m), '}', '\n')
		}
		if rnd.IntN(2) == 0 {
			file = file[:max(0, len(file)-1)]
		}
		sought := text(5)
		oneOf := []string{text(6), text(6), text(6)} // some of these occur in the file
		fits := func(m string) bool { return strings.Contains(m, sought) }
		scan := connect.Scan{Columns: []connect.Column{{Index: 0}}, Alloc: memory.DefaultAllocator}
		if rnd.IntN(2) == 0 {
			fits = func(m string) bool { return slices.Contains(oneOf, m) }
			scan.OneOf = []connect.OneOf{{Values: oneOf}}
		} else {
			scan.Where = []connect.Condition{{Op: connect.Contains, Value: sought}}
		}
		var want []string
		for _, m := range all {
			if fits(m) {
				want = append(want, m)
			}
		}
		src, err := json.Open(t.Context(), conntest.File{Data: file}, "t.jsonl", "jsonl",
			connect.Options{
				Columns: types.Schema{{Name: "m", Type: types.STRING}}, PlanningNotes: connect.PlanningNotes{
					Canonical: true, KnownColumns: types.Schema{{Name: "m", Type: types.STRING}},
				},
			})
		if err != nil {
			t.Fatal(err)
		}
		found, err := conntest.Scan(src, int64(rnd.IntN(200)), scan)
		if err != nil {
			t.Fatal(err)
		}
		passed += len(all) - len(found.Rows)
		var got []string
		for _, row := range found.Rows {
			if fits(row[0]) {
				got = append(got, row[0])
			}
		}
		if !slices.Equal(got, want) {
			t.Fatalf("%q or one of %q in %q: %q, not %q", sought, oneOf, file, got, want)
		}
	}
	if passed < 1000 {
		t.Errorf("only %d rows were skipped", passed)
	}
}

// TestSiftedLongRows checks that the line filter skips rows that are longer than a chunk and still
// finds the rows after them.
func TestSiftedLongRows(t *testing.T) {
	var file []byte
	var want []string
	for i, length := range []int{3_000_000, 5, 700_000, 1 << 20, 0, 2_500_000, 9} {
		m := strings.Repeat("a", length)
		if i%2 == 1 {
			m += "sought"
			want = append(want, m)
		}
		file = fmt.Appendf(file, `{"n":%d,"m":"%s"}`+"\n", i, m)
	}
	src, err := json.Open(t.Context(), conntest.File{Data: file}, "t.jsonl", "jsonl",
		connect.Options{
			Columns: types.Schema{{Name: "m", Type: types.STRING}}, PlanningNotes: connect.PlanningNotes{
				Canonical: true, KnownColumns: types.Schema{{Name: "m", Type: types.STRING}},
			},
		})
	if err != nil {
		t.Fatal(err)
	}
	for _, split := range []int64{0, 100_000, 1 << 19} {
		found, err := conntest.Scan(src, split, connect.Scan{
			Columns: []connect.Column{{Index: 0}}, Alloc: memory.DefaultAllocator,
			Where: []connect.Condition{{Op: connect.Contains, Value: "sought"}},
		})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, row := range found.Rows {
			if strings.Contains(row[0], "sought") {
				got = append(got, row[0])
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("splits of %d bytes: %d rows, not %d", split, len(got), len(want))
		}
	}
}

// TestSiftedScalars checks that a row that consists only of the search string is found, even at the
// start of a chunk.
func TestSiftedScalars(t *testing.T) {
	o := connect.Options{PlanningNotes: connect.PlanningNotes{Canonical: true}}
	for format, data := range map[string]string{
		"jsonl": "\"a\"\n\"a\"\n\"b\"\n\"a\"\n", "json": "[\"a\",\n\"a\", \"b\",\n\"a\"]",
	} {
		src, err := json.Open(t.Context(), conntest.File{Data: []byte(data)}, "t", format, o)
		if err != nil {
			t.Fatal(err)
		}
		found, err := conntest.Scan(src, 0, connect.Scan{
			Columns: conntest.Columns(src), OneOf: []connect.OneOf{{Values: []string{"a"}}},
			Alloc: memory.DefaultAllocator,
		})
		if err != nil || strings.Count(fmt.Sprint(found.Rows), "[a]") != 3 {
			t.Errorf("%s: %q, %v", format, found.Rows, err)
		}
	}
}
