package xlsx_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/xlsx"
	"github.com/rainsql/rainsql/expr/vec"
)

func TestLimits(t *testing.T) {
	const oneCell = `<row><c><v>1</v></c></row>`
	megabyte := strings.Repeat("x", 1<<20)
	for name, tt := range map[string]struct {
		cells   string
		changes []string
		want    string
	}{
		"a repeated shared string": {"<row>" + strings.Repeat(`<c t="s"><v>0</v></c>`, 16000) + "</row>",
			[]string{"plain", megabyte}, "a row is longer than 16 MB"},
		"a long cell": {"<row><c><v>" + strings.Repeat(megabyte, 17), nil, "text is longer than 16 MB"},
		"a cell of many runs": {"<row><c>" + strings.Repeat("<t>"+megabyte+"</t>", 17), nil,
			"text is longer than 16 MB"},
		"a long attribute": {`<row> <c t="` + megabyte + megabyte, nil, "longer than 1 MB"},
		"many attributes":  {"<row" + strings.Repeat(` a=""`, 300_000), nil, "longer than 1 MB"},
		"nested namespaces": {strings.Repeat(`<a xmlns:a="`+megabyte[:10_000]+`">`, 200), nil,
			"longer than 1 MB"},
		"nesting": {strings.Repeat("<a>", 2000), nil, "more than 1000 levels"},
		"nesting in styles": {oneCell, []string{"<cellXfs>", strings.Repeat("<a>", 2000)},
			"more than 1000 levels"},
		"many styles": {oneCell, []string{"<cellXfs>", "<cellXfs>" + strings.Repeat("<xf/>", 300_000)},
			"xl/styles.xml take more than 8 MB"},
		"many columns": {"<row>" + strings.Repeat("<c/>", 100_000) + "<c><v>1</v></c>", nil,
			"exceeds the limit of 100000 columns"},
	} {
		_, err := read(book(t, tt.cells, "", tt.changes...), "")
		if err == nil || !strings.HasPrefix(err.Error(), "a.xlsx: ") || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got %.200v, want %q", name, err, tt.want)
		}
	}
}

func TestTextMayBeLongerThanATag(t *testing.T) {
	long := strings.Repeat("x", 2<<20)
	got, err := read(book(t, "<row><c><v>"+long+"</v></c><c><v><![CDATA[<a"+long+"]]></v></c></row>", ""), "")
	if err != nil || got != fmt.Sprintf("%q,%q\n", long, "<a"+long) {
		t.Errorf("%d bytes, %v", len(got), err)
	}
}

func TestSharedStringsOnDisk(t *testing.T) {
	const count = 1000
	// Some of these strings are empty.
	text := func(i int) string { return strings.Repeat(fmt.Sprint(i, " "), i%3*3000) }
	var shared, cells, want strings.Builder
	for i := range count {
		fmt.Fprintf(&shared, "<si><t>%s</t></si>", text(i))
		fmt.Fprintf(&cells, `<row><c t="s"><v>%d</v></c></row>`, count-1-i)
		fmt.Fprintf(&want, "%q\n", text(count-1-i))
	}
	data := book(t, cells.String(), "", "<sst>", "<sst>"+shared.String())
	if got, err := read(data, ""); err != nil || got != want.String() {
		t.Errorf("%d bytes, want %d: %v", len(got), want.Len(), err)
	}
	sheet, err := xlsx.OpenSource(t.Context(), conntest.File{Data: data}, "a.xlsx", connect.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer sheet.Close()
	if held := sheet.HeldBytes; held < 7<<20 || held > 9<<20 || shared.Len() < 10<<20 {
		t.Errorf("%d of %d bytes are in memory, want 8 MB", held, shared.Len())
	}
}

var errNoMemory = errors.New("no memory")

// smallBudget rejects allocations beyond 2 MB.
type smallBudget struct{}

func (smallBudget) Hold(_ string, _, all int64) error {
	if all > 2<<20 {
		return errNoMemory
	}
	return nil
}

func TestSharedStringsCountAgainstBudget(t *testing.T) {
	for size, want := range map[int]error{1000: io.EOF, 3 << 20: errNoMemory} {
		data := book(t, `<row><c><v>1</v></c></row>`, "", "plain", strings.Repeat("x", size))
		src, err := formats.Open(t.Context(), conntest.File{Data: data}, "a.xlsx", "a.xlsx", connect.Options{})
		if err != nil {
			t.Fatal(err)
		}
		mem := &vec.Limited{Allocator: memory.DefaultAllocator, Budget: smallBudget{}}
		r, err := src.Open(t.Context(), connect.Split{Length: -1}, connect.Scan{Alloc: mem})
		if err != nil {
			t.Fatal(err)
		}
		for err == nil {
			_, err = r.Next()
		}
		if !errors.Is(err, want) {
			t.Errorf("with %d bytes of strings: got %v, want %v", size, err, want)
		}
		if err := errors.Join(r.Close(), src.Close()); err != nil {
			t.Error(err)
		}
	}
}

func TestOpeningIsCancelled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := xlsx.OpenSource(ctx, conntest.File{Data: book(t, "", "")}, "a.xlsx",
		connect.Options{}); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
