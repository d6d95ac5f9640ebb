package json_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/json"
)

// TestRandomArrays reads rows that are arrays of random lengths, with whitespace wherever JSON
// allows it, as both JSONL and JSON.
func TestRandomArrays(t *testing.T) {
	r := rand.New(rand.NewPCG(51, 52))
	blank := func() string { return []string{"", "", " ", "\t", "  "}[r.IntN(5)] }
	for n := range 300 {
		format, between := "jsonl", blank()+"\n"
		if n%3 == 0 {
			format, between = "json", blank()+",\n"+blank()
		}
		width := 1 + r.IntN(4)
		kinds := make([]int, width)
		for i := range kinds {
			kinds[i] = r.IntN(3 + min(i, 1)) // a line that starts with [[ would be read as several rows
		}
		var lines []string
		var want [][]string
		for at := range 2 + r.IntN(6) {
			length := width
			if at > 0 {
				length = r.IntN(width + 1)
			}
			row, cells := slices.Repeat([]string{conntest.Null}, width), make([]string, length)
			for i := range cells {
				written := strconv.Itoa(r.IntN(100))
				row[i] = written
				switch {
				case at > 0 && r.IntN(5) == 0:
					written, row[i] = "null", conntest.Null
				case kinds[i] == 1:
					row[i] = "a, \"b\"]" + written
					written = strconv.Quote(row[i])
				case kinds[i] == 2:
					written, row[i] = "true", "true"
				case kinds[i] == 3:
					written = `[1, ` + written + `]`
					row[i] = strings.ReplaceAll(written, " ", "")
				}
				cells[i] = blank() + written + blank()
			}
			lines, want = append(lines, blank()+"["+strings.Join(cells, ",")+strings.Repeat(blank(), 1-min(length, 1))+
				"]"), append(want, row)
		}
		text := strings.Join(lines, between)
		if format == "json" {
			text = "[" + text + "]"
		}
		src, err := json.Open(t.Context(), conntest.File{Data: []byte(text)}, "t", format, connect.Options{})
		if err != nil {
			t.Errorf("%d: %v\n%s", n, err, text)
			continue
		}
		alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
		got, err := conntest.Read(src, int64(r.IntN(3)*11), alloc, conntest.Columns(src), 1+r.IntN(3))
		if err != nil || !slices.EqualFunc(got.Rows, want, slices.Equal) {
			t.Errorf("%d: %q, %v\n%s", n, got.Rows, err, text)
		}
		for i, f := range src.Schema() {
			if f.Name != fmt.Sprint("column", i) {
				t.Errorf("%d: column %s", n, f.Name)
			}
		}
		if err := src.Close(); err != nil {
			t.Error(err)
		}
		alloc.AssertSize(t, 0)
	}
}
