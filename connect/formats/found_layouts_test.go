package formats_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
)

// layoutOfFile is a CSV layout that the reader must detect.
type layoutOfFile struct {
	delimiter, newline string
	titles             int // lines above the table
	blank              bool
	comments           bool
	header             bool
	encoding           string
}

// encoded converts text to the given encoding.
func encoded(text, encoding string) []byte {
	var out []byte
	switch encoding {
	case "utf-8 with mark":
		return append([]byte("\xEF\xBB\xBF"), text...)
	case "windows-1252":
		for _, r := range text {
			out = append(out, byte(r))
		}
		return out
	case "utf-16le", "utf-16be":
		for _, u := range append([]uint16{0xFEFF}, utf16.Encode([]rune(text))...) {
			if encoding == "utf-16le" {
				out = append(out, byte(u), byte(u>>8))
			} else {
				out = append(out, byte(u>>8), byte(u))
			}
		}
		return out
	}
	return []byte(text)
}

// TestFoundLayouts writes a table in every layout that can be detected without options and reads it
// back. It also reads the table as a stream, which reuses the detected layout.
func TestFoundLayouts(t *testing.T) {
	r := rand.New(rand.NewPCG(11, 12))
	words := []string{"Anna", "Köln", "rain", "two words", "Ulm", "été", "x", "A-7"}
	for n := range 400 {
		l := layoutOfFile{
			delimiter: pick(r, ",", ";", "\t", "|"), newline: pick(r, "\n", "\r\n"), titles: max(0, r.IntN(6)-3),
			blank: r.IntN(2) == 0, comments: r.IntN(4) == 0,
			header:   r.IntN(4) > 0,
			encoding: pick(r, "utf-8", "utf-8", "utf-8 with mark", "windows-1252", "utf-16le", "utf-16be"),
		}
		width := 3 + r.IntN(4)
		var text strings.Builder
		for i := range l.titles {
			fmt.Fprintf(&text, "Report %d of the office%s", i+1, l.newline)
		}
		if l.titles > 0 && l.blank {
			text.WriteString(l.newline)
		}
		var names []string
		for i := range width {
			names = append(names, fmt.Sprintf("%s%d", pick(r, "name", "größe", "id", "a b"), i))
		}
		if l.header {
			text.WriteString(strings.Join(names, l.delimiter) + l.newline)
		}
		var want [][]string
		for i := range 4 + r.IntN(30) {
			if l.comments && r.IntN(5) == 0 {
				text.WriteString("# a remark" + l.newline)
			}
			var row, cells []string
			for c := range width {
				v := fmt.Sprint(100*i + c)
				if c%2 == 1 {
					v = words[r.IntN(len(words))]
				}
				cell := v
				if c%2 == 1 && r.IntN(6) == 0 {
					v += pick(r, l.delimiter, `"`, l.newline) + "more"
					cell = `"` + strings.ReplaceAll(v, `"`, `""`) + `"`
				}
				row, cells = append(row, v), append(cells, cell)
			}
			want = append(want, row)
			text.WriteString(strings.Join(cells, l.delimiter) + l.newline)
		}
		alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
		src, err := formats.Open(t.Context(), conntest.File{Data: encoded(text.String(), l.encoding)}, "t.csv", "t.csv",
			connect.Options{})
		if err != nil {
			t.Errorf("%d, %+v: %v\n%s", n, l, err, text.String())
			continue
		}
		got, err := conntest.Read(src, []int64{0, 50, 1000}[n%3], alloc, conntest.Columns(src), 3)
		if err != nil || !slices.EqualFunc(got.Rows, want, slices.Equal) {
			t.Errorf("%d, %+v: %q, %v\n%s", n, l, got.Rows[:min(3, len(got.Rows))], err, text.String())
		}
		for i, f := range src.Schema() {
			if l.header && f.Name != names[i] {
				t.Errorf("%d, %+v: column %q, want %q", n, l, f.Name, names[i])
			}
		}
		how, refused := src.(interface {
			Written() (*connect.TextLayout, error)
		}).Written()
		o := connect.Options{
			Format: "csv", PlanningNotes: connect.PlanningNotes{
				FixedColumns: true, KnownColumns: src.Schema(), Reading: &connect.Reading{Written: how},
			},
		}
		if err := src.Close(); err != nil {
			t.Error(err)
		}
		alloc.AssertSize(t, 0)
		if isUTF8 := strings.HasPrefix(l.encoding, "utf-8"); refused != nil || how.Foreign {
			if isUTF8 {
				t.Errorf("%d, %+v: cannot be followed: %v", n, l, refused)
			}
			continue
		}
		if src, err = formats.Open(t.Context(), conntest.File{Data: encoded(text.String(), l.encoding)}, "t.csv",
			"t.csv", o); err != nil {
			t.Errorf("%d, %+v is followed: %v\n%s", n, l, err, text.String())
			continue
		}
		got, err = conntest.Read(src, 0, alloc, conntest.Columns(src), 0)
		if err = errors.Join(err, src.Close()); err != nil || !slices.EqualFunc(got.Rows, want, slices.Equal) {
			t.Errorf("%d, %+v is followed: %q, %v\n%s", n, l, got.Rows[:min(3, len(got.Rows))], err, text.String())
		}
	}
}
