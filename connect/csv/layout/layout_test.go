package layout

import (
	"bytes"
	"encoding/csv"
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/rainsql/rainsql/connect"
)

func detect(t *testing.T, text string, g GivenLayout) Layout {
	t.Helper()
	if g.Usual == 0 {
		g.Usual = ','
	}
	l, ok := Detect([]byte(text), true, g)
	if !ok {
		t.Fatalf("%q has no first row", text)
	}
	return l
}

func TestDetect(t *testing.T) {
	for name, tc := range map[string]struct {
		text      string
		delimiter byte
		skip      int
		names     []string // nil if there is no header
		width     int
	}{
		"plain":                      {"a,b\n1,2\n", ',', 0, []string{"a", "b"}, 2},
		"semicolons, commas in text": {"id;what\n1;a,b,c\n2;d,e,f\n", ';', 0, []string{"id", "what"}, 2},
		"decimal commas":             {"1,5;2,5;3,5\n1,6;2,6;3,6\n", ';', 0, nil, 3},
		"pipes":                      {"a|b, c|d\n1|2, 3|4\n", '|', 0, []string{"a", "b, c", "d"}, 3},
		"one column":                 {"x|y\n0\n", None, 0, []string{"x|y"}, 1},
		"one column, some commas":    {"name\nSmith\nJones\nMiller, Anna\n", None, 0, []string{"name"}, 1},
		"titles":                     {"Report\n\nfor all\na,b,c\n1,2,3\n", ',', 3, []string{"a", "b", "c"}, 3},
		"a ragged row is no table":   {"a,b\n1,2\n3,4,5\n", ',', 0, []string{"a", "b"}, 2},
		"no names":                   {"x,1\ny,2\n", ',', 0, nil, 2},
		"names above text":           {"x,y\na,b\n", ',', 0, []string{"x", "y"}, 2},
		"names, a last delimiter":    {"name;city;\nAnna;Ulm;\n", ';', 0, []string{"name", "city", ""}, 3},
		"years":                      {"land,2024,2025\nDE,83.5,83.6\n", ',', 0, []string{"land", "2024", "2025"}, 3},
		"years below":                {"DE,2024\nFR,2025\n", ',', 0, nil, 2},
		"a header alone":             {"id,name\n", ',', 0, []string{"id", "name"}, 2},
		"row names":                  {"a,b\n1,x,10\n2,y,20\n", ',', 0, []string{"", "a", "b"}, 3},
		"sep":                        {"sep=|\r\na|b\r\n1|2\r\n", '|', 1, []string{"a", "b"}, 2},
		"single quotes":              {"'a','b'\n'1,5','x'\n", ',', 0, []string{"a", "b"}, 2},
	} {
		l := detect(t, tc.text, GivenLayout{Skip: -1})
		if l.Delimiter != tc.delimiter || l.Skip != tc.skip || l.Header != (tc.names != nil) ||
			!slices.Equal(l.Names, tc.names) || l.Width != tc.width {
			t.Errorf("%s: %c, skip %d, header %t %q, width %d", name, l.Delimiter, l.Skip, l.Header, l.Names, l.Width)
		}
	}
}

// Spreadsheets pad title rows with delimiters. Such rows are skipped if the header below them is
// unambiguous. Otherwise the first line remains the header, and a notice suggests the other
// interpretation.
func TestPaddedTitles(t *testing.T) {
	for text, want := range map[string]struct{ skipped, suggested int }{
		"Report,,\nid,name,kg\n1,Ann,5\n2,Bob,6\n":            {1, 0},
		"Report,,\n,,\n\nid,name,kg\n1,Ann,5\n2,Bob,6\n":      {3, 0},
		"Person,,Size,\nid,name,kg,cm\n1,Ann,5,7\n2,Bob,,8\n": {1, 0},
		"Report,,\n,,\nname,city,land\nAnna,Ulm,DE\n":         {2, 0},
		"Our staff,,\nname,city,land\nAnna,Ulm,DE\n":          {1, 0},
		"for 2025\nReport,,\nid,name,kg\n1,Ann,5\n2,Bob,6\n":  {2, 0},
		"Report,,,\nid,name,,\n1,Ann,,\n2,Bob,,\n":            {1, 0},
		",Report,,\n,id,name,kg\n,1,Ann,5\n":                  {1, 0},
		"Report,\nid,kg\n1,5\n2,6\n":                          {1, 0},
		",,\nid,name,kg\n1,Ann,5\n":                           {1, 0},
		"Shop,North,\n,,\nid,name,kg\n1,Ann,5\n":              {2, 0},
		"Report,,\nland,2024,2025\nDE,5,6\nFR,7,8\n":          {1, 0},
		"a,b,\n1,2,\n3,4,\n,,\nid,name,kg\n1,Ann,5\n":         {0, 4},
		"control,,fire,\nX,Y,X,Y\n1,2,3,4\n":                  {0, 1},
		"name,,\nAnn,Ulm,n/a\nBob,Bonn,5\nCy,Jena,6\n":        {0, 1},
		"name,,\nAnna,Ulm,DE\nBert,Bonn,DE\n":                 {0, 0},
		",,x\n1,2,3\n4,5,6\n":                                 {0, 0},
	} {
		l := detect(t, text, GivenLayout{Skip: -1})
		notices := strings.Join(l.Notices, "\n")
		suggestion := "skip = " + strconv.Itoa(want.suggested) + " to skip the lines above it"
		if l.Skip != want.skipped || strings.Contains(notices, "above the table") != (want.skipped > 0) ||
			strings.Contains(notices, suggestion) != (want.suggested > 0) {
			t.Errorf("%q: skipped %d lines, want %+v: %s", text, l.Skip, want, notices)
		}
		if l = detect(t, text, GivenLayout{Skip: -1, Header: new(false)}); l.Skip > 0 &&
			!strings.HasPrefix(text, "for") {
			t.Errorf("%q: header = false skipped %d lines", text, l.Skip)
		}
	}
}

func TestIsComment(t *testing.T) {
	for text, want := range map[string]bool{
		"#": true, "# x": true, "##": true, "#!": true, "#x": false, "#Z": false, "#a": false, "#0": false, "#9": false,
		"#{": true, "#ä": false, "#\x80": false,
	} {
		if got := (&row{fields: [][]byte{[]byte(text)}}).isComment(); got != want {
			t.Errorf("%q: %t", text, got)
		}
	}
}

// TestSameLayoutAgain checks that ties between layouts are broken deterministically, so that two
// reads of a file agree.
func TestSameLayoutAgain(t *testing.T) {
	for _, text := range []string{
		"2024, b, 2025\n2026-01-02 03:04,true,5 €,false\n's',true,NULL,8 %\n8 %,\"q\",NULL,[1,2]\n\n's',\"q\",NULL,8 %",
		"a,b,c\n1,2\n1,2\n1,2\n1,2\n1,2,3,4,5\n", // the 2-field rows tie with the 5-field row
	} {
		first := describe(detect(t, text, GivenLayout{Skip: -1}))
		for range 100 {
			if again := describe(detect(t, text, GivenLayout{Skip: -1})); again != first {
				t.Fatalf("%q:\n%s\nor\n%s", text, first, again)
			}
		}
	}
}

// TestGiven checks that options override detection.
func TestGiven(t *testing.T) {
	no, none := false, byte(0)
	if l := detect(t, "a;b\n1;2\n", GivenLayout{Delimiter: ',', Skip: -1}); l.Width != 1 {
		t.Errorf("delimiter: %+v", l)
	}
	if l := detect(t, "a,b\n1,2\n", GivenLayout{Header: &no, Skip: -1}); l.Header || l.Names != nil {
		t.Errorf("header: %+v", l)
	}
	if l := detect(t, "1,2\n3,4\n", GivenLayout{Names: 2, Skip: -1}); l.Header || len(l.Notices) > 0 {
		t.Errorf("names of all columns: %+v", l)
	}
	if l := detect(t, "1,2\n3,4\n", GivenLayout{Names: 3, Skip: -1}); l.Header || len(l.Notices) == 0 {
		t.Errorf("names of other columns: %+v", l)
	}
	for delimiter, skip := range map[byte]int{';': 1, ',': 0} {
		if l := detect(t, "sep=;\na;b\n1;2\n", GivenLayout{Delimiter: delimiter, Skip: -1}); l.Skip != skip ||
			l.Delimiter != delimiter {
			t.Errorf("delimiter %c below sep=; %+v", delimiter, l)
		}
	}
	for _, usual := range []byte{',', ';'} { // either delimiter splits the rows into two fields
		if l := detect(t, "a,b;c\nx,y;z\nu,v;w\n", GivenLayout{Usual: usual, Skip: -1}); l.Delimiter != usual ||
			l.Width != 2 {
			t.Errorf("usually %c: %+v", usual, l)
		}
	}
	if l := detect(t, "title\na,b\n1,2\n", GivenLayout{Skip: 0}); l.Width != 1 || l.Skip != 0 {
		t.Errorf("skip: %+v", l)
	}
	if l := detect(t, "a,b\n\"1,2\n", GivenLayout{Quote: &none, Skip: -1}); l.Quote != 0 || l.Width != 2 {
		t.Errorf("quote: %+v", l)
	}
}

func TestEncodings(t *testing.T) {
	const want = "Köln, 5 €, 😀"
	for name, tc := range map[string]struct {
		bytes, want string
		encoding    Encoding
	}{
		"UTF-8":           {want, want, UTF8},
		"UTF-8 marked":    {"\xEF\xBB\xBF" + want, want, UTF8},
		"UTF-16LE marked": {"\xFF\xFEK\x00\xF6\x00=\xD8\x00\xDE", "Kö😀", UTF16LE},
		"UTF-16BE marked": {"\xFE\xFF\x00K\x00\xF6\xD8=\xDE\x00", "Kö😀", UTF16BE},
		"UTF-16LE":        {"a\x00,\x00b\x00\n\x00", "a,b\n", UTF16LE},
		"Windows-1252":    {"K\xF6ln, 5 \x80", "Köln, 5 €", Windows1252},
		"both":            {"K\xF6ln, Köln, \uFFFD", "Köln, Köln, \uFFFD", Windows1252},
	} {
		e, mark := EncodingOf([]byte(tc.bytes), true)
		text, _ := Text([]byte(tc.bytes)[mark:], e, true)
		if e != tc.encoding || string(text) != tc.want {
			t.Errorf("%s: %d, %q", name, e, text)
		}
	}
	if e, _ := EncodingOf([]byte("K\xC3"), false); e != UTF8 {
		t.Errorf("a character that is cut: %d", e)
	}
}

// TestNamedEncodings decodes text in explicitly named encodings, splitting the reads at every byte.
// The inputs were produced by Python's codecs.
func TestNamedEncodings(t *testing.T) {
	known := map[string][2]string{
		"windows-1250": {"\xA3\xF3\x64\x9F", "Łódź"},
		"windows-1251": {"\xD2\xF3\xEB\xE0", "Тула"},
		"windows-1253": {"\xC1\xE8\xDE\xED\xE1", "Αθήνα"},
		"windows-1254": {"\x49\xF0\x64\xFD\x72", "Iğdır"},
		"gbk":          {"\xB1\xB1\xBE\xA9", "北京"},
		"big5":         {"\xA5\x78\xA5\x5F", "台北"},
		"shift_jis":    {"\x93\x8C\x8B\x9E\x20\xB6\xC5", "東京 ｶﾅ"},
		"euc-kr":       {"\xBC\xAD\xBF\xEF", "서울"},
	}
	for _, name := range connect.Encodings() {
		if EncodingNamed(name) == Unknown {
			t.Errorf("%s is not known here", name)
		}
	}
	for _, name := range connect.Encodings() {
		want := map[string]string{
			"latin1": "windows-1252", "gb18030": "gbk", "utf-8": "", "utf-16": "", "utf-16le": "", "utf-16be": "",
		}
		legacy, other := want[name]
		if !other {
			legacy = name
		}
		if got := EncodingNamed(name).Legacy(); got != legacy {
			t.Errorf("%s is called %q, not %q", name, got, legacy)
		}
	}
	for name, tc := range known {
		want := [][]string{{tc[1], "x"}, {"y", tc[1]}}
		text := tc[0] + ",x\ny," + tc[0] + "\n"
		rows, _ := rewrite(t, iotest.OneByteReader(strings.NewReader(text)), Layout{
			Encoding: EncodingNamed(name), Delimiter: ',', Quote: '"', Width: 2,
		})
		if !slices.EqualFunc(rows, want, slices.Equal) {
			t.Errorf("%s: %q", name, rows)
		}
	}
}

// rewrite runs the Rewriter and parses its output with encoding/csv. It returns the rows and the
// number of lines.
func rewrite(t *testing.T, in io.Reader, l Layout) (rows [][]string, lines int) {
	t.Helper()
	text, err := io.ReadAll(NewRewriter(in, l))
	if err != nil {
		t.Fatal(err)
	}
	r := csv.NewReader(bytes.NewReader(text))
	r.Comma, r.FieldsPerRecord = Separator, -1
	if rows, err = r.ReadAll(); err != nil {
		t.Fatalf("%q: %v", text, err)
	}
	return rows, bytes.Count(text, newline)
}

func TestRewriter(t *testing.T) {
	const text = "a; b; c\n# none\n1; \"x; \"\"y\"\"\nz\"; 5\" pipe\n\n2;\"say \\\"hi\\\"\";\n3;a\x1Fb;c\rd\n"
	l := Layout{
		Encoding: UTF8, Delimiter: ';', Quote: '"', Escape: '\\', Comment: '#', Blanks: true, Header: true, Width: 3,
	}
	want := [][]string{{"1", "x; \"y\"\nz", `5" pipe`}, {"2", `say "hi"`, ""}, {"3", "a\x1Fb", "c\rd"}}
	for _, in := range []io.Reader{strings.NewReader(text), iotest.OneByteReader(strings.NewReader(text))} {
		rows, lines := rewrite(t, in, l)
		if !slices.EqualFunc(rows, want, slices.Equal) || lines != strings.Count(text, "\n") {
			t.Errorf("%q in %d lines", rows, lines)
		}
	}
	_, err := io.ReadAll(NewRewriter(strings.NewReader("a;b\n1;\"x\n2;3\n"), Layout{
		Encoding: UTF8, Delimiter: ';', Quote: '"', Header: true, Width: 2,
	}))
	if err == nil || !strings.Contains(err.Error(), "unterminated quoted field") {
		t.Errorf("an open quote: %v", err)
	}
}

// FuzzLayout checks that detection terminates on any input and that rewriting preserves the number
// of lines.
func FuzzLayout(f *testing.F) {
	for _, s := range []string{
		"a,b\n1,2\n", "sep=;\na;b\n", "# x\n\na\tb\n1\t\"2\n3\"\n", "'a','b'\n'c\\'',1", "\"a\"\n\"b\"c\n\"",
		"\xff\xfea\x00", "a\rb\r",
	} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		e, mark := EncodingOf(data, true)
		text, returns := Text(data[mark:], e, true)
		l, ok := Detect(text, true, GivenLayout{Usual: ',', Skip: -1})
		if !ok || l.Width == 0 {
			return
		}
		if l.Below > len(text) || l.Header && len(l.Names) != l.Width {
			t.Fatalf("%+v of %q", l, text)
		}
		l.Encoding, l.Returns = e, returns
		out, err := io.ReadAll(NewRewriter(bytes.NewReader(data[mark:]), l))
		if have := bytes.Count(text, newline); err == nil &&
			(bytes.Count(out, newline) < have || bytes.Count(out, newline) > have+1) {
			t.Fatalf("%d lines of %d: %q", bytes.Count(out, newline), have, out)
		}
	})
}
