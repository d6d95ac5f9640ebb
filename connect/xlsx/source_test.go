package xlsx_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/xlsx"
	"github.com/rainsql/rainsql/expr/types"
)

// grid returns the XML of a sheet with one row for each line. Cells are separated by |. The first
// character of a cell selects its kind: ' for text, # for an error, and = for a formula without a
// value. Any other cell is a number.
func grid(lines ...string) string {
	var b strings.Builder
	for i, line := range lines {
		fmt.Fprintf(&b, `<row r="%d">`, i+1)
		for value := range strings.SplitSeq(line, "|") {
			switch {
			case value == "":
				b.WriteString(`<c/>`)
			case value[0] == '\'':
				b.WriteString(`<c t="inlineStr"><is><t>` + value[1:] + `</t></is></c>`)
			case value[0] == '#':
				b.WriteString(`<c t="e"><v>` + value + `</v></c>`)
			case value[0] == '=':
				b.WriteString(`<c><f>` + value[1:] + `</f><v/></c>`)
			default:
				b.WriteString(`<c><v>` + value + `</v></c>`)
			}
		}
		b.WriteString("</row>")
	}
	return b.String()
}

// readTable returns the columns, the rows with their line numbers, and the notices.
func readTable(t *testing.T, data []byte, o connect.Options) (table, notices string) {
	t.Helper()
	src, err := xlsx.OpenSource(t.Context(), conntest.File{Data: data}, "a.xlsx", o)
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()
	got, err := conntest.Read(src, 0, memory.DefaultAllocator, conntest.Columns(src), 100)
	if err != nil {
		t.Fatal(err)
	}
	var columns []string
	for _, f := range src.Schema() {
		columns = append(columns, f.Name+" "+f.Type.String())
	}
	table = strings.Join(columns, ", ")
	for i, row := range got.Rows {
		table += fmt.Sprintf("; %d: %s", got.Lines[i], strings.Join(row, "|"))
	}
	return table, strings.Join(src.UserNotices(), "\n")
}

func TestTables(t *testing.T) {
	for name, tt := range map[string]struct {
		cells        string
		options      connect.Options
		want, notice string
	}{
		"text that a number would change": {
			cells:  grid("'a|'b|'c|'d|'e", "'1.10|'3E5|'TRUE|'2|' 5", "'1.1|'12|'FALSE|'2.5|'6"),
			notice: "numbers stored as text, so it is read as text: a::FLOAT",
			want:   "a STRING, b STRING, c STRING, d STRING, e STRING; 2: 1.10|3E5|TRUE|2| 5; 3: 1.1|12|FALSE|2.5|6",
		},
		"text that prints the same": {
			cells: grid("'a|'b|'c", "'12|1.5|'2026-01-05", "13|'2|'2026-01-06"),
			want:  "a INT, b FLOAT, c DATE; 2: 12|1.5|2026-01-05; 3: 13|2.0|2026-01-06",
		},
		"a declared type converts text": {
			cells: grid("'a", "'1.10"), options: connect.Options{Columns: types.Schema{{Name: "a", Type: types.FLOAT}}},
			want: "a FLOAT; 2: 1.1",
		},
		"numbers in a column of text": {
			cells: grid("'size", "1.1000000000000001", "'XL", "7.0000000000000007E-2", "38.0"),
			want:  "size STRING; 2: 1.1; 3: XL; 4: 0.07; 5: 38",
		},
		"numbers beside decimal commas": {
			cells: grid("'price|'kg", "'1,50|1.125", "'2,75|2.125"),
			want:  "price STRING, kg FLOAT; 2: 1,50|1.125; 3: 2,75|2.125",
		},
		"errors": {cells: grid("'v", "1", "#DIV/0!", "3"), want: "v INT; 2: 1; 3: ∅; 4: 3",
			notice: "read as NULL: cell A3"},
		"formulas without a value": {
			cells: grid("'a|'b", "1|=A2", "|=A3"), want: "a INT, b STRING; 2: 1|∅; 3: ∅|∅",
			notice: "no stored value are read as NULL: 2 cells, starting at B2",
		},
		"inline text with a value": {
			cells: grid("'a") + `<row><c t="inlineStr"><v>1.0</v><is><t>1.</t></is></c></row>`, want: "a STRING; 2: 1.",
		},
		"a title and an offset": {
			cells: grid("", "|'Orders", "", "|'id|'item|'paid", "|1|'pen|10"),
			want:  "id INT, item STRING, paid INT; 5: 1|pen|10", notice: "skip = 3",
		},
		"a centered title": {
			cells: grid("|'Orders", "'id|'item|'paid", "1|'pen|10"), want: "id INT, item STRING, paid INT; 3: 1|pen|10",
			notice: "skip = 1",
		},
		"a title above two columns": {cells: grid("'Orders", "'id|'paid", "1|10"), want: "id INT, paid INT; 3: 1|10",
			notice: "skip = 1"},
		"skip counts blank rows": {
			cells: grid("'Report|'a|'b|'c", "", "", "|'id|'paid", "|1|10"), options: connect.Options{Skip: new(3)},
			want: "id INT, paid INT; 5: 1|10",
		},
		"rows of errors are not titles": {
			cells:   grid("'a|'b", "#N/A|#N/A", "", "'x|'y|'z", "1|2|3"),
			want:    "a STRING, b STRING, column2 STRING; 2: ∅|∅|∅; 4: x|y|z; 5: 1|2|3",
			options: connect.Options{Header: new(true)},
		},
		"newlines in cells": {
			cells: grid("'a\nb|'n", "'x\n\"y\"\n|1", "", "'z|2"), want: "a\nb STRING, n INT; 2: x\n\"y\"\n|1; 4: z|2",
		},
		"names that look like numbers": {cells: grid("'1|'2", "5|6"), want: "1 INT, 2 INT; 2: 5|6"},
		"no header":                    {cells: grid("1|2", "5|6"), want: "column0 INT, column1 INT; 1: 1|2; 2: 5|6"},
		"the option null": {cells: grid("'a", "1", "'NA"), options: connect.Options{Null: new("NA")},
			want: "a INT; 2: 1; 3: ∅"},
	} {
		t.Run(name, func(t *testing.T) {
			if got, notices := readTable(t, book(t, tt.cells, ""), tt.options); got != tt.want ||
				!strings.Contains(notices, tt.notice) {
				t.Errorf("got  %q\nwant %q\nnotices: %s", got, tt.want, notices)
			}
		})
	}
}

func TestTypesComeFromAllRows(t *testing.T) {
	got, _ := readTable(t, book(t, grid("'v")+strings.Repeat("<row><c><v>1.5</v></c></row>", 21_000)+grid("'1.10"), ""),
		connect.Options{})
	if !strings.HasPrefix(got, "v STRING; 2: 1.5") || !strings.HasSuffix(got, "21002: 1.10") {
		t.Errorf("%.30s … %s", got, got[len(got)-30:])
	}
}

func TestHiddenSheets(t *testing.T) {
	data := book(t, grid("1"), "", `name="One"`, `name="One" state="hidden"`)
	if got, notices := readTable(t, data, connect.Options{}); got != "column0 INT; 1: 2" ||
		!strings.Contains(notices, "One (hidden)") {
		t.Errorf("%s: %s", got, notices)
	}
	if got, _ := readTable(t, data, connect.Options{Sheet: "One"}); got != "column0 INT; 1: 1" {
		t.Error(got)
	}
}
