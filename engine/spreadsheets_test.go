package engine_test

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/terminal/render"
)

// csvAndNotices collects the output of a script.
type csvAndNotices struct {
	noProgressHandler
	rows, notices strings.Builder
}

func (h *csvAndNotices) Rows(schema types.Schema) (connect.Sink, error) {
	return render.New(&h.rows, "csv", schema, render.Options{})
}
func (h *csvAndNotices) Notice(text string) { h.notices.WriteString(text + "\n") }

// runOnFiles runs a script in a new working directory that contains the given files.
func runOnFiles(t *testing.T, files map[string]string, script string) (rows, notices string, err error) {
	t.Helper()
	t.Chdir(t.TempDir())
	for name, content := range files {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	e := engine.New(engine.Config{Store: sdfs.Config{Dir: t.TempDir()}})
	defer e.Close() //nolint:errcheck // the directory is removed
	var h csvAndNotices
	err = e.NewSession(nil).Run(t.Context(), "q", script, &h)
	return h.rows.String(), h.notices.String(), err
}

// zipArchive builds an archive from alternating names and contents.
func zipArchive(t *testing.T, members ...string) string {
	t.Helper()
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for i := 0; i < len(members); i += 2 {
		w, err := z.Create(members[i])
		if err == nil {
			_, err = io.WriteString(w, members[i+1])
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func gzipText(t *testing.T, text string) string {
	t.Helper()
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	if _, err := io.WriteString(z, text); err != nil || z.Close() != nil {
		t.Fatal(err)
	}
	return b.String()
}

// oneCellWorkbook returns a workbook whose column v has one cell with the given attributes and
// content.
func oneCellWorkbook(t *testing.T, cell string) string {
	return zipArchive(t,
		"_rels/.rels", `<Relationships><Relationship Type="x/officeDocument" Target="/book/main.xml"/></Relationships>`,
		"book/main.xml", `<workbook xmlns:r="http://schemas.openxmlformats.org/officeDocument/2006/relationships">`+
			`<sheets><sheet name="One" r:id="r"/></sheets></workbook>`,
		"book/_rels/main.xml.rels", `<Relationships><Relationship Id="r" Target="..\data\sheet%201.xml"/>`+
			`<Relationship Id="s" Type="x/sharedStrings" Target="strings.xml"/></Relationships>`,
		"book/strings.xml", `<sst><si><t>v</t></si></sst>`,
		"data/sheet 1.xml", `<worksheet><sheetData><row><c t="s"><v>0</v></c></row><row><c `+cell+
			`</c></row></sheetData></worksheet>`)
}

func TestSpreadsheetFiles(t *testing.T) {
	type files = map[string]string
	padded := gzipText(t, "a, b\n"+strings.Repeat("1, 2\n", 100_000))
	number, text := oneCellWorkbook(t, `><v>2.5</v>`), oneCellWorkbook(t, `t="str"><v>1.10</v>`)
	for name, tt := range map[string]struct {
		files                     files
		script, want, notice, err string
	}{
		"fixed-width CSV": {
			files:  files{"t.csv": "id ,name ,day\n1  ,Ann  ,2026-01-05 \n22 ,Bert ,           \n"},
			script: "FROM './t.csv' EXTEND id + 1 AS n, typeof(day) AS t",
			want:   "id,name,day,n,t\n1,Ann,2026-01-05,2,DATE\n22,Bert,,23,DATE\n",
		},
		"one padded number leaves text alone": {
			files:  files{"t.csv": "n,s\n1,a \n2 ,b \n3,c\nNA ,d\n5,e\n"},
			script: "FROM './t.csv' (null = 'NA') SET n = n + 1", want: "n,s\n2,a \n3,b \n4,c\n,d\n6,e\n",
		},
		"a padded column of numbers leaves text alone": {
			files:  files{"t.csv": "n,s\n1 ,a \n2 , b\n3 ,c\n"},
			script: "FROM './t.csv' SET n = n + 1", want: "n,s\n2,a \n3, b\n4,c\n",
		},
		"right-aligned numbers leave text alone": {
			files:  files{"t.csv": "s,n\nabc ,  1\nb, 22\n"},
			script: "FROM './t.csv' SET n = n + 1", want: "s,n\nabc ,2\nb,23\n",
		},
		"aligned text below a header without padding": {
			files: files{"t.csv": "s,n\nAnn  ,  1\nBert , 22\n"}, script: "FROM './t.csv'",
			want: "s,n\nAnn,1\nBert,22\n",
		},
		"a header with one name above text": {
			files:  files{"t.csv": "Full name,,\nAnn Lee,Bonn,Sales\nBo Li,Paris,Legal\nCy Fox,Rome,Audit\n"},
			script: "FROM './t.csv' AGGREGATE count(*) AS n", want: "n\n3\n", notice: "skip = 1",
		},
		"a title above text": {
			files:  files{"t.csv": "Staff list,,\nName,City,Team\nBo Li,Paris,Legal\nCy Fox,Rome,Audit\n"},
			script: "FROM './t.csv' LIMIT 0", want: "Name,City,Team\n",
		},
		"a header with two names above a row without numbers": {
			files:  files{"t.csv": "code,name,,\nA,Ann,open,unknown\nB,Bo,1,2\nC,Cy,3,4\n"},
			script: "FROM './t.csv' TRANSFORM code", want: "code\nA\nB\nC\n", notice: "skip = 1",
		},
		"a UTC offset after a space": {
			files:  files{"t.csv": "t\n2015-03-15 15:02:37 +0800\n"},
			script: "FROM './t.csv'", want: "t\n2015-03-15T07:02:37Z\n", notice: "UTC offsets",
		},
		"a padded number after the sample": {
			files:  files{"t.csv": "n\n" + strings.Repeat("1\n", 30_000) + " 5\t\n"},
			script: "FROM './t.csv' AGGREGATE sum(n) AS n", want: "n\n30005\n",
		},
		"rows with more delimiters than the header": {
			files:  files{"t.csv": "Bank;\n\nday;amount\n2026-01-05;1;;\n2026-01-06;2;;\n"},
			script: "FROM './t.csv' TRANSFORM day, amount", want: "day,amount\n2026-01-05,1\n2026-01-06,2\n",
			notice: "skip = 2",
		},
		"such a header with a comment mark": {
			files:  files{"t.csv": "# Bank\n#day;#amount\n2026-01-05;1;\n2026-01-06;2;\n"},
			script: "FROM './t.csv'", want: "#day,#amount,column2\n2026-01-05,1,\n2026-01-06,2,\n",
		},
		"a first line that looks like the rows": {
			files: files{"t.csv": "AB-x1\nAB-y2\nAB-zz\nAB-33\n"}, script: "FROM './t.csv' LIMIT 0", want: "AB-x1\n",
			notice: "header = false",
		},
		"a delimiter that only ends lines": {
			files: files{"t.csv": "1, I;\n2, L;\n3, I;\n"}, script: "FROM './t.csv' LIMIT 0", want: "column0,column1\n",
			notice: "delimiter = ','",
		},
		"truncated gzip with padding": {
			files:  files{"t.csv.gz": padded[:len(padded)-100]},
			script: "FROM './t.csv.gz' (on_error = 'skip') AGGREGATE count(*)", err: "is truncated",
		},
		"the chosen member is named": {
			files:  files{"t.zip": zipArchive(t, "data.txt", "id\n1\n", "codes.csv", "code\nA\n")},
			script: "FROM './t.zip'", want: "code\nA\n",
			notice: "read codes.csv from the archive; add (member = 'data.txt')",
		},
		"a glob of archives": {
			files:  files{"a.zip": zipArchive(t, "a.csv", "id\n1\n"), "b.zip": zipArchive(t, "b.csv", "id\n2\n")},
			script: "FROM './*.zip' SORT id", want: "id\n1\n2\n",
		},
		"a glob of gzip files": {
			files:  files{"a.gz": gzipText(t, `{"id": 1}`), "b.gz": gzipText(t, ""), "c.gz": gzipText(t, `{"id": 2}`)},
			script: "FROM './*.gz' SORT id", want: "id\n1\n2\n",
		},
		"archives of different formats": {
			files:  files{"a.zip": zipArchive(t, "a.csv", "id\n1\n"), "b.zip": zipArchive(t, "b.json", "{}")},
			script: "FROM './*.zip'", err: "must have the same format",
		},
		"a workbook in an archive": {files: files{"a.zip": zipArchive(t, "a.xlsx", number)}, script: "FROM './a.zip'",
			want: "v\n2.5\n"},
		"text in a later workbook": {files: files{"a.xlsx": number, "b.xlsx": text}, script: "FROM './*.xlsx' SORT v",
			want: "v\n1.10\n2.5\n"},
		"a workbook is read back": {
			files: files{"t.csv": "n,t,d\n9007199254740993,2026-01-31T10:00:00.123456Z,1850-01-01\n,,\n" +
				"-1,2300-01-01T00:00:00.000001Z,2026-01-31\n,,\n"},
			script: "FROM './t.csv' INTO './t.xlsx'; FROM './t.xlsx' SET n = n + 0",
			want: "n,t,d\n9007199254740993,2026-01-31T10:00:00.123456Z,1850-01-01\n,,\n" +
				"-1,2300-01-01T00:00:00.000001Z,2026-01-31\n,,\n",
		},
		"no upsert into a workbook": {script: "TRANSFORM 1 AS id INTO './t.xlsx' (key = id)",
			err: "the key option cannot update a workbook"},
		"no macros": {script: "TRANSFORM 1 AS id INTO './t.xlsm'", err: "with macros"},
		"escape_formulas": {
			files:  files{"t.csv": "=a,n\n=1,-1\n+x,2\n-x,3\n@x,4\n\" =x\",5\n\"\tx\",6\nx=1,7\nx;=1,8\n\"\",9\n"},
			script: "FROM './t.csv' INTO './o.txt' (format = 'csv', escape_formulas = true); FROM './o.txt' SET line = replace(line, '\"', '~')",
			want:   "line\n\"~'=a~,n\"\n\"~'=1~,-1\"\n\"~'+x~,2\"\n\"~'-x~,3\"\n\"~'@x~,4\"\n\"~' =x~,5\"\n\"~'\tx~,6\"\n\"x=1,7\"\n\"~x;=1~,8\"\n\"~~,9\"\n",
		},
		"no escaped keys": {script: "TRANSFORM 1 AS id INTO './t.csv' (key = id, escape_formulas = true)",
			err: "cannot be combined"},
	} {
		t.Run(name, func(t *testing.T) {
			rows, notices, err := runOnFiles(t, tt.files, tt.script)
			if tt.err != "" {
				if err == nil || !strings.Contains(err.Error(), tt.err) {
					t.Errorf("got %v, want an error with %q", err, tt.err)
				}
			} else if err != nil || rows != tt.want || !strings.Contains(notices, tt.notice) {
				t.Errorf("got  %q, %v\nwant %q\nnotices: %s", rows, err, tt.want, notices)
			}
		})
	}
}

// The expected serial numbers are the ones that openpyxl converts back to these dates.
func TestWrittenCells(t *testing.T) {
	_, _, err := runOnFiles(t, nil, "TRANSFORM '=1+1' AS a, 12 AS b, 1234567890123456 AS c, 1.50 AS d, TRUE AS e, "+
		"DATE '2026-01-31' AS f, TIMESTAMP '2026-01-31 18:00:00' AS g, NULL AS h INTO './t.xlsx'")
	if err != nil {
		t.Fatal(err)
	}
	book, err := zip.OpenReader("t.xlsx")
	if err != nil {
		t.Fatal(err)
	}
	defer book.Close()
	sheet, err := fs.ReadFile(book, "xl/worksheets/sheet1.xml")
	const want = `<row r="2"><c r="A2" s="2" t="inlineStr"><is><t xml:space="preserve">=1+1</t></is></c>` +
		`<c r="B2" s="5" t="n"><v>12</v></c>` +
		`<c r="C2" s="0" t="inlineStr"><is><t xml:space="preserve">1234567890123456</t></is></c>` +
		`<c r="D2" s="7" t="n"><v>1.50</v></c><c r="E2" s="0" t="b"><v>1</v></c>` +
		`<c r="F2" s="3" t="n"><v>46053</v></c><c r="G2" s="4" t="n"><v>46053.75</v></c></row>`
	if err != nil || !strings.Contains(string(sheet), want) {
		t.Errorf("%s, %v", sheet, err)
	}
}

func TestFailedWorkbookKeepsTheOldFile(t *testing.T) {
	_, _, err := runOnFiles(t, map[string]string{"t.xlsx": "old"}, "TRANSFORM repeat('x', 32768) AS s INTO './t.xlsx'")
	if old, _ := os.ReadFile("t.xlsx"); err == nil || !strings.Contains(err.Error(), "32767 characters") ||
		string(old) != "old" {
		t.Errorf("%v; the file has %.20q", err, old)
	}
}

// TestSharedSpreadsheetCases runs the bug reproductions that have a query and expected rows.
func TestSharedSpreadsheetCases(t *testing.T) {
	queries, _ := filepath.Glob("../../shared/faults/spreadsheets/*/query.rql")
	if len(queries) == 0 {
		t.Skip("../shared/faults/spreadsheets is absent")
	}
	for _, query := range queries {
		dir := filepath.Dir(query)
		t.Run(filepath.Base(dir), func(t *testing.T) {
			paths, _ := filepath.Glob(filepath.Join(dir, "*"))
			files := map[string]string{}
			for _, path := range paths {
				content, err := os.ReadFile(path)
				if err != nil {
					t.Fatal(err)
				}
				files[filepath.Base(path)] = string(content)
			}
			if rows, _, err := runOnFiles(t, files, files["query.rql"]); err != nil || rows != files["expected.csv"] {
				t.Errorf("got %q, %v, want %q", rows, err, files["expected.csv"])
			}
		})
	}
}
