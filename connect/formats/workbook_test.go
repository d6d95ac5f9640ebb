package formats_test

import (
	"fmt"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
)

// TestSheets checks that the first sheet of a workbook is read by default, with a notice if there
// are other sheets, and that selecting a sheet produces no notice.
func TestSheets(t *testing.T) {
	sheet := func(text string) string {
		return `<worksheet><sheetData><row><c t="str"><v>name</v></c></row><row><c t="str"><v>` + text +
			`</v></c></row></sheetData></worksheet>`
	}
	book := zipOf(t,
		"xl/workbook.xml", `<workbook xmlns:r="http://schemas.openxmlformats.org/officeDocument/2006/relationships"><sheets><sheet name="One" r:id="r1"/><sheet name="Two" r:id="r2"/><sheet name="Three" r:id="r3"/></sheets></workbook>`,
		"xl/_rels/workbook.xml.rels", `<Relationships><Relationship Id="r1" Target="worksheets/1.xml"/><Relationship Id="r2" Target="worksheets/2.xml"/><Relationship Id="r3" Target="worksheets/3.xml"/></Relationships>`,
		"xl/worksheets/1.xml", sheet("first"), "xl/worksheets/2.xml", sheet("second"), "xl/worksheets/3.xml",
		sheet("third"))
	for name, want := range map[string]string{
		"":      "name [[first]] [using the first visible sheet, 'One'; add (sheet = 'Two') after the file name to read one of the other sheets: Two, Three]",
		"one":   "name [[first]] []",
		"Three": "name [[third]] []",
	} {
		src, err := formats.Open(t.Context(), conntest.File{Data: []byte(book)}, "t", "t",
			connect.Options{Format: "xlsx", Sheet: name})
		if err != nil {
			t.Fatal(err)
		}
		rows, err := readAll(t.Context(), src, memory.DefaultAllocator)
		if got := fmt.Sprint(rows, " ", src.(interface{ UserNotices() []string }).UserNotices()); got != want ||
			err != nil {
			t.Errorf("sheet %q: %s, %v, want %s", name, got, err, want)
		}
		if err := src.Close(); err != nil {
			t.Error(err)
		}
	}
}
