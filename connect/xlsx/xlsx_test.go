package xlsx_test

import (
	"archive/zip"
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/xlsx"
)

// book builds an ISO/IEC 29500 workbook around the cells of a sheet. The changes argument lists
// pairs of old and new strings to replace in its parts.
func book(t testing.TB, sheet, settings string, changes ...string) []byte {
	t.Helper()
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for _, part := range [][2]string{
		{
			"xl/workbook.xml",
			`<workbook xmlns:r="http://schemas.openxmlformats.org/officeDocument/2006/relationships"><workbookPr ` +
				settings + `/><sheets><sheet name="Chart" r:id="c"/><sheet name="One" r:id="r1"/><sheet name="Two" r:id="r2"/></sheets></workbook>`,
		},
		{"xl/_rels/workbook.xml.rels", `<Relationships><Relationship Id="c" Target="chartsheets/1.xml"/><Relationship Id="r1" Target="worksheets/sheet1.xml"/><Relationship Id="r2" Target="/xl/worksheets/sheet2.xml"/></Relationships>`},
		{"xl/styles.xml", `<styleSheet><numFmts><numFmt numFmtId="164" formatCode="yyyy\-mm\-dd hh:mm"/><numFmt numFmtId="165" formatCode="&quot;days&quot; 0.0 [Red]"/></numFmts>` +
			`<cellXfs><xf numFmtId="0"/><xf numFmtId="14"/><xf numFmtId="164"/><xf numFmtId="21"/><xf numFmtId="165"/><xf numFmtId="46"/></cellXfs></styleSheet>`},
		{"xl/sharedStrings.xml", `<sst><si><t>plain</t></si><si><r><t>rich </t></r><r><t xml:space="preserve">"text"</t></r><rPh><t>no</t></rPh></si><si><t>a_x000A_b</t></si></sst>`},
		{"xl/worksheets/sheet1.xml", `<worksheet><sheetViews><sheetView/></sheetViews><sheetData>` + sheet +
			`</sheetData></worksheet>`},
		{"xl/worksheets/sheet2.xml", `<worksheet><sheetData><row><c><v>2</v></c></row></sheetData></worksheet>`},
	} {
		w, err := z.Create(part[0])
		if err == nil {
			_, err = strings.NewReplacer(changes...).WriteString(w, part[1])
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func read(data []byte, sheet string) (string, error) {
	in, _, err := xlsx.Open(conntest.File{Data: data}, sheet, "a.xlsx")
	if err != nil {
		return "", err
	}
	defer in.Close()
	var text []byte
	for part := make([]byte, 1000); ; {
		n, err := in.ReadAt(part, int64(len(text)))
		text = append(text, part[:n]...)
		if err == io.EOF { //nolint:errorlint // a wrapped EOF is an error
			return string(text), nil
		} else if err != nil {
			return string(text), err
		}
	}
}

func TestCells(t *testing.T) {
	for _, tt := range []struct{ cells, settings, want string }{
		{
			`<row r="1"><c r="A1" t="s"><v>0</v></c><c r="C1" t="s"><v>1</v></c></row><row r="9"><c r="B9" t="s"><v>2</v></c><c r="D9" s="3"/></row>`,
			"", "\"plain\",,\"rich \"\"text\"\"\"\n,\"a\nb\",\n",
		},
		{`<row><c><v>1.5</v></c><c t="b"><v>1</v></c><c t="e"><v>#N/A</v></c><c t="str"><f>A1</f><v>x</v></c><c t="inlineStr"><is><t>in</t></is></c></row>`, "", "1.5,true,,\"x\",\"in\"\n"},
		// Day 1 is 1900-01-01, day 60 is the nonexistent leap day, day 61 is 1900-03-01, and day
		// 46023 is 2026-01-01.
		{`<row><c s="1"><v>1</v></c><c s="1"><v>59</v></c><c s="1"><v>61</v></c><c s="1"><v>46023</v></c><c s="2"><v>46023.75</v></c><c s="3"><v>0.5</v></c><c s="4"><v>46023</v></c><c s="5"><v>1.25</v></c></row>`, "",
			"1900-01-01,1900-02-28,1900-03-01,2026-01-01,2026-01-01 18:00:00,12:00:00,46023,30:00:00\n"},
		{`<row><c s="1"><v>0</v></c><c t="d"><v>2026-01-01T00:00:00</v></c></row>`, `date1904="1"`, "1904-01-01,2026-01-01\n"},
		{`<row><c s="1"><v>0</v></c></row>`, `date1904="true"`, "1904-01-01\n"},
		{`<row><c s="1"><v>0</v></c></row>`, `date1904="0"`, "1899-12-31\n"},
		{`<row/><row><c s="1"/></row>`, "", ""},
		{`<row><c t="inlineStr"><is><rPh><t>no</t><t>no</t></rPh><t>yes</t></is></c></row>`, "", "\"yes\"\n"},
		{`<row><c><v>1</v></c></row><row><c><v>2</v></c><c><v>3</v></c></row>`, "", "1,\n2,3\n"},
		{`<row><c t="s"><v>0</v></c></row><row><c><v>1</v></c><c><v>2</v></c><c><v>3</v></c></row><row><c><v>4</v></c></row>`, "", "\"plain\",,\n1,2,3\n4,,\n"},
	} {
		if got, err := read(book(t, tt.cells, tt.settings), ""); got != tt.want || err != nil {
			t.Errorf("%s: %q, %v, want %q", tt.cells, got, err, tt.want)
		}
	}
	for changed, tt := range map[string]struct{ to, cells, want string }{
		// The first style applies to cells that do not specify one.
		`<xf numFmtId="0"/>`:    {`<xf numFmtId="14"/>`, `<row><c><v>46023</v></c></row>`, "2026-01-01\n"},
		"/officeDocument/2006/": {"/officeDocument/", `<row><c><v>1</v></c></row>`, ""},
		// This is the namespace of the format's strict variant.
		"http://schemas.openxmlformats.org/officeDocument/2006/relationships": {
			"http://purl.oclc.org/ooxml/officeDocument/relationships", `<row><c><v>1</v></c></row>`, "1\n",
		},
	} {
		got, err := read(book(t, tt.cells, "", changed, tt.to), "")
		if got != tt.want || (err == nil) != (tt.want != "") {
			t.Errorf("%s instead of %s: %q, %v, want %q", tt.to, changed, got, err, tt.want)
		}
	}
	for name, want := range map[string]string{"": "Two", "one": "Two", "TWO": "One"} {
		in, others, err := xlsx.Open(conntest.File{Data: book(t, "", "")}, name, "a.xlsx")
		if err != nil || strings.Join(others, " ") != want {
			t.Errorf("beside sheet %q there are %q, %v", name, others, err)
		} else if err := in.Close(); err != nil {
			t.Error(err)
		}
	}
	if got, err := read(book(t, "", ""), "two"); got != "2\n" || err != nil {
		t.Errorf("%q, %v", got, err)
	}
}

// TestDamage checks that a damaged workbook causes an error and never silently loses rows.
func TestDamage(t *testing.T) {
	for cells, want := range map[string]string{
		`<row><c t="s"><v>3</v></c></row>`:                   `shared string "3" does not exist`,
		`<row><c t="s"><v>-1</v></c></row>`:                  `shared string "-1" does not exist`,
		`<row><c r="ZZZZ1"><v>9</v></c></row>`:               "invalid cell reference",
		`<row><c r="A1"><v>9</v></c><c r="A1"><v>9</v></c>`:  "duplicate cell",
		`<row><c><v>1</v></c></row><row><c><v>2</v></c></ro`: "damaged",
		`<row><c><v>1</c></row>`:                             "damaged",
	} {
		if got, err := read(book(t, cells, ""), ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %q, %v", cells, got, err)
		}
	}
	for changed, to := range map[string]string{
		"<sst>": "<sst></si>", "<si><t>plain</t>": "<si><t>plain", "<cellXfs>": "<cellXfs></numFmts>",
		"<workbook ": "<workbook <",
	} {
		if got, err := read(book(t, `<row><c><v>1</v></c></row>`, "", changed, to), ""); err == nil ||
			!strings.HasPrefix(err.Error(), "a.xlsx: the workbook is damaged: XML syntax error") {
			t.Errorf("%s instead of %s: %q, %v", to, changed, got, err)
		}
	}
	for sheet, want := range map[string]string{
		"Three": `a.xlsx: sheet "Three" does not exist`, "On": `a.xlsx: sheet "On" does not exist; did you mean "One"?`,
	} {
		if _, err := read(book(t, "", ""), sheet); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%v, not %s", err, want)
		}
	}
	if _, err := read([]byte("a,b"), ""); err == nil ||
		!strings.HasPrefix(err.Error(), "a.xlsx: not an Excel workbook: zip: not a valid zip file; specify its actual format") {
		t.Error(err)
	}
	whole := book(t, `<row><c><v>1</v></c></row>`, "")
	for n := range len(whole) {
		if got, err := read(whole[:n], ""); err == nil {
			t.Fatalf("%d of %d bytes: %q", n, len(whole), got)
		}
	}
}

func FuzzSheet(f *testing.F) {
	f.Add(`<row r="1"><c r="A1" t="s"><v>0</v></c></row>`)
	f.Add(`<row><c s="2"><v>46023.75</v></c><c t="inlineStr"><is><t>_x0041_</t></is></c></row>`)
	f.Fuzz(func(t *testing.T, cells string) {
		_, _ = read(book(t, cells, ""), "")
	})
}
