package csv_test

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
)

// show reads CSV data and returns its header and rows, one per line with fields separated by "|",
// or the error message.
func show(t *testing.T, data string, o connect.Options) string {
	t.Helper()
	schema, got, err := read(t, data, 0, o)
	if err != nil {
		return err.Error()
	}
	lines := []string{strings.Join(schema.Names(), "|")}
	for _, row := range got.Rows {
		lines = append(lines, strings.Join(row, "|"))
	}
	return strings.Join(lines, "\n")
}

// TestRowsKept checks that detecting comments and titles never drops rows or column names. In
// ambiguous cases, the error must mention the relevant options.
func TestRowsKept(t *testing.T) {
	none, comma, mark, one := ptr(""), ptr(","), ptr("#"), ptr(1)
	many := strings.Repeat("4,5\n", 30000)
	for _, tc := range []struct {
		data, want string // if an error is expected, the field named want holds a substring of its message
		o          connect.Options
	}{
		{"colour\n#ff0000\nred\n", "colour\n#ff0000\nred", connect.Options{}},
		{"n\n1001\n#1002\n", "n\n1001\n#1002", connect.Options{}},
		{"post\nhello\n# so\n", "post\nhello", connect.Options{Comment: mark}},
		{"id,v\n#1,2\n#2,3\n", "id|v\n#1|2\n#2|3", connect.Options{}},
		{"# station 5\nlevel\n1\n2\n", "level\n1\n2", connect.Options{}},
		{"# a, b\nid,v\n1,2\n2,3\n", "id|v\n1|2\n2|3", connect.Options{}},
		{"id,v\n1,2\n# why\n2,3\n", "id|v\n1|2\n2|3", connect.Options{}},
		{"id,v\n1,2\n# why\n2,3\n", "row has 1 field, expected 2", connect.Options{Comment: none}},
		{"id,v\n1,x\n#2,x, y\n", "row has 3 fields, expected 2", connect.Options{}},
		{"id,v\n1,2\n# why\n" + many + "#7,8\n", "comment = '#' to skip it too", connect.Options{}},
		{"##a\n#id\tv\n1\t2\n2\t3\n", "#id|v\n1|2\n2|3", connect.Options{}},

		{"what\nGreat, thanks\nGood, but slow\n", "what\nGreat, thanks\nGood, but slow", connect.Options{}},
		{"what\nWell, yes\nGood, but, well, slow\nNo\n", "what\nWell, yes\nGood, but, well, slow\nNo",
			connect.Options{}},
		{"price\n2,5\n3,75\n", "price\n2,5\n3,75", connect.Options{}},
		{"Report\nname,city\nanna,ulm\n", "use skip = 1 to skip it, or delimiter = '' to read one column",
			connect.Options{}},
		{"Report\nname,city\nanna,ulm\n", "name|city\nanna|ulm", connect.Options{Skip: one}},
		{"Report\nname,city\nanna,ulm\n", "name|city\nanna|ulm", connect.Options{Delimiter: comma}},
		{"Report\nname,city\nanna,ulm\n", "Report\nname,city\nanna,ulm", connect.Options{Delimiter: none}},
		{"Report\nid,v\n1,2\n2,3\n", "id|v\n1|2\n2|3", connect.Options{}},
		{"id,name\n1,anna,5,x\n2,bert,6,y\n", "an incomplete header; use skip = 1 to skip it", connect.Options{}},
	} {
		got := show(t, tc.data, tc.o)
		if got != tc.want && (!strings.HasPrefix(got, "t.csv") || !strings.Contains(got, tc.want)) {
			t.Errorf("%.40q: %.200s\nwant %s", tc.data, got, tc.want)
		}
	}
}

// TestIndexColumns reads the unnamed columns that pandas and R write for row numbers and row names.
func TestIndexColumns(t *testing.T) {
	const people = "column0|name|city\n0|anna|ulm\n1|bert|bonn"
	for data, want := range map[string]string{
		",name,city\n0,anna,ulm\n1,bert,bonn\n":                                people,
		"name,city\n0,anna,ulm\n1,bert,bonn\n":                                 people,
		"\"name\" \"city\"\n\"0\" \"anna\" \"ulm\"\n\"1\" \"bert\" \"bonn\"\n": people,
		",name\nr1,anna\nr2,bert\n":                                            "column0|name\nr1|anna\nr2|bert",
		",,name\n0,a,anna\n0,b,bert\n":                                         "column0|column1|name\n0|a|anna\n0|b|bert",
		",5,6\n1,5,6\n2,7,8\n":                                                 "column0|column1|column2\n∅|5|6\n1|5|6\n2|7|8",
		",anna\n2,bert\n2,carl\n":                                              "column0|column1\n∅|anna\n2|bert\n2|carl",
	} {
		if got := show(t, data, connect.Options{}); got != want {
			t.Errorf("%q: %s", data, got)
		}
	}
}

// TestLineEnds checks that CR, LF and CRLF all end a line, and that they are literal characters
// inside quotes.
func TestLineEnds(t *testing.T) {
	for data, want := range map[string]string{
		"id,s\r1,\"a\nb\"\r2,c\r":          "id|s\n1|a\nb\n2|c",
		"id,s\r1,\"a\r\nb\"\r2,\"c\rd\"":   "id|s\n1|a\r\nb\n2|c\rd",
		"id,s\n1,\"a\rb\"\n2,c\rd\n":       "id|s\n1|a\rb\n2|c\rd",
		"id,s\r1,a\r2,b\n3,c\r\n4,d\r":     "id|s\n1|a\n2|b\n3|c\n4|d",
		"Title\r\rid,s\r1,\"a\nb\"\r2,c\r": "id|s\n1|a\nb\n2|c",
	} {
		if got := show(t, data, connect.Options{}); got != want {
			t.Errorf("%q: %q", data, got)
		}
	}
}

// TestBytesOfText checks that encodings are detected, even past the start of a file, and that NUL
// padding is removed from fields.
func TestBytesOfText(t *testing.T) {
	many := "id,city\n" + strings.Repeat("1,Ulm\n", 30000)
	for _, tc := range []struct{ data, want string }{
		// The file is UTF-16 without a BOM.
		{"\rTMR,\x00OO@b\n\x00q\\0u*Y\xce\x90,\x00qg\xacN\xfd\x90\n\x00", "名前|住所\n山田太郎|東京都"},
		{"\x8f\x88\x97\x9d\x8b\xe6\x95\xaa,\x8c\x8f\x90\x94\n\x93_\x8c\x9f,1\n", "処理区分|件数\n点検|1"}, // Shift-JIS
		{"M\x81ller,K\x94ln\nx,1\n", "Müller|Köln\nx|1"},                                          // code page 850
		{"id,name,n\n1,anna\x00\x00,3\n2,bert\x00,4\n", "id|name|n\n1|anna|3\n2|bert|4"},
		{"id,name\n1,an\x00na\n", "contains NUL bytes"},
		{"id,name\n1,a\x81\xfe\x90\xffb\n", "the file is neither UTF-8 nor Windows-1252"},
	} {
		if got := show(t, tc.data, connect.Options{}); got != tc.want &&
			(!strings.HasPrefix(got, "t.csv") || !strings.Contains(got, tc.want)) {
			t.Errorf("%q: %s", tc.data, got)
		}
	}
	careful := connect.Options{PlanningNotes: connect.PlanningNotes{Reading: &connect.Reading{Careful: true}}}
	for end, want := range map[string]string{
		"2,K\xf6ln\n": "2|Köln", "2,\x93_\x8c\x9f\x8c\x8f\x90\x94\n": "2|点検件数", "2,Köln\n": "2|Köln",
	} {
		if got := show(t, many+end, careful); !strings.HasSuffix(got, want) {
			t.Errorf("%q: %q", end, got[len(got)-20:])
		}
	}
}

// TestNoticesOfOutliers checks that notices suggest the null option only for short words. It also
// checks that they suggest a type only if the column's values can be parsed as that type.
func TestNoticesOfOutliers(t *testing.T) {
	for text, want := range map[string]string{
		"a\n1\n2\n3\n4\n" + strings.Repeat("x", 39) + "\n":                     "(null = 'xxx",
		"a\n1\n2\n3\n4\n" + strings.Repeat("x", 40) + "\n":                     "(columns = (a INT), on_error = 'null')",
		"a,b\n1,13.02.2026\n2,14.02.2026\n3,15.02.2026\n4,16.02.2026\nn/a,-\n": "(null = 'n/a')",
	} {
		src, err := open(t, text, connect.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if notices := strings.Join(src.UserNotices(), "\n"); !strings.Contains(notices, want) {
			t.Errorf("%q: %s", text, notices)
		}
		src.Close()
	}
}
