package layout

import (
	"fmt"
	"strings"
	"testing"
)

// describe formats everything in a detected layout except the encoding.
func describe(l Layout) string {
	delimiter := fmt.Sprintf("%q", l.Delimiter)
	if l.Delimiter == None {
		delimiter = "none"
	}
	out := []string{fmt.Sprintf("delimiter %s, %d wide", delimiter, l.Width)}
	add := func(is bool, format string, args ...any) {
		if is {
			out = append(out, fmt.Sprintf(format, args...))
		}
	}
	add(l.Skip > 0, "skip %d", l.Skip)
	add(l.Header, "names %q", l.Names)
	add(l.Quote != '"', "quote %q", l.Quote)
	add(l.Escape != 0, "escape %q", l.Escape)
	add(l.Comment != 0, "comments %q", l.Comment)
	add(l.Blanks, "blanks")
	add(l.Fault != nil, "fault: %v", l.Fault)
	for _, n := range l.Notices {
		add(true, "notice: %s", n)
	}
	return strings.Join(out, "; ")
}

// TestWholeLayouts checks the complete detected layout of small, realistic files.
func TestWholeLayouts(t *testing.T) {
	for text, want := range map[string]string{
		"# made by x\na,b\n1,2\n":                            "delimiter ',', 2 wide; skip 1; names [\"a\" \"b\"]",
		"#a,b\n1,2\n3,4\n":                                   "delimiter ',', 2 wide; names [\"#a\" \"b\"]",
		"# a,b\n1,2\n3,4\n":                                  `delimiter ',', 2 wide; names ["# a" "b"]; notice: the first line was used as the header; use skip = 1 to skip it, or header = false to read it as a row`,
		"a,b\n1,2\n#3\n4,5\n":                                `delimiter ',', 2 wide; names ["a" "b"]; comments '#'; notice: skipped lines that start with #, such as line 3; specify comment = '#' to confirm, or (comment = '', on_error = 'null') to read them as rows`,
		"a,b\n1,2\n#3,4\n5,6\n":                              "delimiter ',', 2 wide; names [\"a\" \"b\"]",
		"a,b\n1,2\n# see below\n5,6\n":                       "delimiter ',', 2 wide; names [\"a\" \"b\"]; comments '#'",
		"a,b,c\nx,y,z\n# one, two\nu,v,w\n":                  "delimiter ',', 3 wide; names [\"a\" \"b\" \"c\"]; comments '#'",
		"#tag\n#x\n#y\n":                                     `delimiter none, 1 wide; names ["#tag"]; notice: the first line was used as the header; use skip = 1 to skip it, or header = false to read it as a row`,
		"# first, second\n# third\na,b\n1,2\n":               "delimiter ',', 2 wide; skip 2; names [\"a\" \"b\"]",
		"#1\n#2\na,b\nx,y\n":                                 `delimiter ',', 2 wide; skip 2; names ["a" "b"]; notice: skipped 2 lines above the table; specify skip = 2 to confirm, or skip = 0 to keep them`,
		"\"#a\",b\n1,2\n":                                    "delimiter ',', 2 wide; names [\"#a\" \"b\"]",
		"a,b\n1,2\n\"# in quotes\"\n5,6\n":                   "delimiter ',', 2 wide; names [\"a\" \"b\"]",
		"#id\n1\n2\n":                                        `delimiter none, 1 wide; names ["#id"]; notice: the first line was used as the header; use skip = 1 to skip it, or header = false to read it as a row`,
		"Report\na,b\nx,y\nu,v\n":                            `delimiter ',', 2 wide; skip 1; names ["a" "b"]; fault: a line with one field comes before rows with two fields, so it could be a title or the header of a single column; use skip = 1 to skip it, or delimiter = '' to read one column; notice: skipped 1 line above the table; specify skip = 1 to confirm, or skip = 0 to keep them`,
		"Report, 2025\na,b,c\n1,y,z\n2,v,w\n":                `delimiter ',', 3 wide; skip 1; names ["a" "b" "c"]; notice: skipped 1 line above the table; specify skip = 1 to confirm, or skip = 0 to keep them`,
		"one,two\na,b,c\nx,y,z\nu,v,w\nr,s,t\n":              `delimiter ',', 3 wide; names ["" "one" "two"]; notice: the header has one field fewer than the rows, so the first column is unnamed`,
		"one,one\na,b,c\nx,y,z\nu,v,w\nr,s,t\n":              `delimiter ',', 3 wide; skip 1; names ["a" "b" "c"]; notice: skipped 1 line above the table; specify skip = 1 to confirm, or skip = 0 to keep them`,
		"Title\n\na,b\nx,y\nu,v\n":                           `delimiter ',', 2 wide; skip 2; names ["a" "b"]; notice: skipped 2 lines above the table; specify skip = 2 to confirm, or skip = 0 to keep them`,
		"Title\na;b\nx;y\nu;v\nr;s\n":                        `delimiter ';', 2 wide; skip 1; names ["a" "b"]; fault: a line with one field comes before rows with two fields, so it could be a title or the header of a single column; use skip = 1 to skip it, or delimiter = '' to read one column; notice: skipped 1 line above the table; specify skip = 1 to confirm, or skip = 0 to keep them`,
		"a,b\n1,2\nx\n3,4\n":                                 "delimiter ',', 2 wide; names [\"a\" \"b\"]",
		"x,y\n2020,1\n2021,2\n":                              "delimiter ',', 2 wide; names [\"x\" \"y\"]",
		"2020,2021\n1,2\n3,4\n":                              "delimiter ',', 2 wide; names [\"2020\" \"2021\"]",
		"2020,2021\n2019,2\n2018,4\n":                        "delimiter ',', 2 wide; notice: the first line looks like data, so the columns are named column0, column1, …; use header = true to read it as the header",
		"1799,x\n1,y\n2,z\n":                                 "delimiter ',', 2 wide; notice: the first line looks like data, so the columns are named column0, column1, …; use header = true to read it as the header",
		"land,1800,2100\nDE,1,2\n":                           "delimiter ',', 3 wide; names [\"land\" \"1800\" \"2100\"]",
		"land,1800,2101\nDE,1,2\n":                           "delimiter ',', 3 wide; notice: the first line looks like data, so the columns are named column0, column1, …; use header = true to read it as the header",
		"a,,c\n1,,3\n4,,6\n":                                 "delimiter ',', 3 wide; names [\"a\" \"\" \"c\"]",
		"a,,\nx,,\ny,,\n":                                    `delimiter ',', 3 wide; names ["a" "" ""]; notice: the first line names only one of the 3 columns; if it is a title, use skip = 1 to skip it`,
		",b,c\n0,x,y\n1,u,v\n":                               "delimiter ',', 3 wide; names [\"\" \"b\" \"c\"]",
		",b,c\n1,x,y\n2,u,v\n":                               "delimiter ',', 3 wide; names [\"\" \"b\" \"c\"]",
		",b,c\n2,x,y\n3,u,v\n":                               `delimiter ',', 3 wide; names ["" "b" "c"]; notice: the first line was used as the header; use header = false to read it as a row`,
		",b,c\n0,x,y\n2,u,v\n":                               `delimiter ',', 3 wide; names ["" "b" "c"]; notice: the first line was used as the header; use header = false to read it as a row`,
		",b,c\n0,x,y\n0,u,v\n":                               "delimiter ',', 3 wide; notice: the first line looks like data, so the columns are named column0, column1, …; use header = true to read it as the header",
		",,c\n0,x,y\n0,z,v\n":                                `delimiter ',', 3 wide; names ["" "" "c"]; notice: the first line names only one of the 3 columns; if it is a title, use skip = 1 to skip it`,
		",b,b\n0,x,y\n1,u,v\n":                               "delimiter ',', 3 wide; notice: the first line looks like data, so the columns are named column0, column1, …; use header = true to read it as the header",
		"Anna,Ulm\nBert,Ulm\nAnna,Bonn\n":                    `delimiter ',', 2 wide; names ["Anna" "Ulm"]; notice: the first line was used as the header; use header = false to read it as a row`,
		"name,city\nAnna,Ulm\nname,city\nBert,Bonn\n":        "delimiter ',', 2 wide; names [\"name\" \"city\"]",
		"name,12 kg\nAnna,13 kg\nBert,14 kg\n":               `delimiter ',', 2 wide; names ["name" "12 kg"]; notice: the first line was used as the header; use header = false to read it as a row`,
		"x\n1,5\n2,5\n3,5\n":                                 `delimiter none, 1 wide; names ["x"]; notice: the file was read as a single column whose values contain ','; use delimiter = ',' to split them`,
		"x\n1,5\n2\n3\n":                                     "delimiter none, 1 wide; names [\"x\"]",
		"text\none, two\nthree, four\n":                      `delimiter none, 1 wide; names ["text"]; notice: the file was read as a single column whose values contain ','; use delimiter = ',' to split them`,
		"text\none,two\nthree,four\n":                        `delimiter ',', 2 wide; skip 1; names ["one" "two"]; fault: a line with one field comes before rows with two fields, so it could be a title or the header of a single column; use skip = 1 to skip it, or delimiter = '' to read one column; notice: skipped 1 line above the table; specify skip = 1 to confirm, or skip = 0 to keep them`,
		"a, b\n1, 2\n3, 4\n":                                 "delimiter ',', 2 wide; names [\"a\" \"b\"]; blanks",
		"a, b\n1, x\n3,4\n5,6\n":                             "delimiter ',', 2 wide; names [\"a\" \" b\"]",
		"a,b\n1, \n2, \n":                                    "delimiter ',', 2 wide; names [\"a\" \"b\"]",
		"a, \"b, c\"\n1, \"2, 3\"\n":                         "delimiter ',', 2 wide; names [\"a\" \"b, c\"]; blanks",
		"'a','b'\n'1,2','3'\n":                               "delimiter ',', 2 wide; names [\"a\" \"b\"]; quote '\\''",
		"a,b\n'tis,2\n":                                      "delimiter ',', 2 wide; names [\"a\" \"b\"]",
		"SEP=;\na;b\n1;2\n":                                  "delimiter ';', 2 wide; skip 1; names [\"a\" \"b\"]",
		"sep=\na;b\n":                                        "delimiter none, 1 wide; names [\"sep=\"]",
		"a,b\n\"x \\\"y\\\"\",2\n\"u\",3\n":                  "delimiter ',', 2 wide; names [\"a\" \"b\"]; escape '\\\\'",
		"\"a\" \"b\"\n\"1\" 2 \"x\"\n\"2\" 3 \"y\"\n":        `delimiter ' ', 3 wide; names ["" "a" "b"]; notice: the header has one field fewer than the rows, so the first column is unnamed`,
		"a\tb\n1\t2,5\n3\t4,5\n":                             "delimiter '\\t', 2 wide; names [\"a\" \"b\"]",
		"1\n2\n3\n":                                          "delimiter none, 1 wide; notice: the first line looks like data, so the columns are named column0, column1, …; use header = true to read it as the header",
		"007,x\n008,y\n":                                     `delimiter ',', 2 wide; names ["007" "x"]; notice: the first line was used as the header; use header = false to read it as a row`,
		"a,b,c,d\n1,2,3,4\n1,2,3,4\n5,6\n":                   "delimiter ',', 4 wide; names [\"a\" \"b\" \"c\" \"d\"]",
		"a,1\n":                                              "delimiter ',', 2 wide; notice: the first line looks like data, so the columns are named column0, column1, …; use header = true to read it as the header",
		"a,b\n":                                              "delimiter ',', 2 wide; names [\"a\" \"b\"]",
		"1a,b\n":                                             "delimiter ',', 2 wide; notice: the first line looks like data, so the columns are named column0, column1, …; use header = true to read it as the header",
		"\n\na,b\n1,2\n":                                     "delimiter ',', 2 wide; names [\"a\" \"b\"]",
		"Total:,,\n,,\nname,kg,cm\nAnn,5,6\n":                `delimiter ',', 3 wide; skip 2; names ["name" "kg" "cm"]; notice: skipped 2 lines above the table; specify skip = 2 to confirm, or skip = 0 to keep them`,
		"a b,c\nx,1\n":                                       "delimiter ',', 2 wide; names [\"a b\" \"c\"]",
		"name,\nAnna,\n":                                     "delimiter ',', 2 wide; names [\"name\" \"\"]",
		"Group,,Other,\na,b,c,d\nw,x,y,z\n":                  "delimiter ',', 4 wide; names [\"Group\" \"\" \"Other\" \"\"]",
		"_a,,\nx,,\ny,,\n":                                   `delimiter ',', 3 wide; names ["_a" "" ""]; notice: the first line names only one of the 3 columns; if it is a title, use skip = 1 to skip it`,
		"ä,,\nx,,\ny,,\n":                                    `delimiter ',', 3 wide; names ["ä" "" ""]; notice: the first line names only one of the 3 columns; if it is a title, use skip = 1 to skip it`,
		"-a,b\nx,\ny,\n":                                     "delimiter ',', 2 wide; names [\"-a\" \"b\"]",
		"-a,,\nx,,\ny,,\n":                                   "delimiter ',', 3 wide; notice: the first line looks like data, so the columns are named column0, column1, …; use header = true to read it as the header",
		"Anna\nBert\nAnna\n":                                 `delimiter none, 1 wide; names ["Anna"]; notice: the first line was used as the header; use header = false to read it as a row`,
		"a,b\n\"x \\\\ \\\"y\\\"\",2\n\"u\",3\n":             "delimiter ',', 2 wide; names [\"a\" \"b\"]; escape '\\\\'",
		"text\n\"one\",\" two\"\nthree, four\nfive, six\n":   `delimiter none, 1 wide; names ["text"]; notice: the file was read as a single column whose values contain ','; use delimiter = ',' to split them`,
		"text\n\"one\",\" two\"\n\"three\",\" four\"\n":      `delimiter ',', 2 wide; skip 1; names ["one" " two"]; fault: a line with one field comes before rows with two fields, so it could be a title or the header of a single column; use skip = 1 to skip it, or delimiter = '' to read one column; notice: skipped 1 line above the table; specify skip = 1 to confirm, or skip = 0 to keep them`,
		"x\n-1,5\n-2,5\n3,25\n":                              `delimiter none, 1 wide; names ["x"]; notice: the file was read as a single column whose values contain ','; use delimiter = ',' to split them`,
		"x\na,5\n-2,5\n3,25\n":                               `delimiter ',', 2 wide; skip 1; names ["a" "5"]; fault: a line with one field comes before rows with two fields, so it could be a title or the header of a single column; use skip = 1 to skip it, or delimiter = '' to read one column; notice: skipped 1 line above the table; specify skip = 1 to confirm, or skip = 0 to keep them; notice: the first line was used as the header; use header = false to read it as a row`,
		"a;b\n1,5;2\n2,5;3\n":                                "delimiter ';', 2 wide; names [\"a\" \"b\"]",
		"a|b\n1|x, y\n2|u, v\n":                              "delimiter '|', 2 wide; names [\"a\" \"b\"]",
		"a,b\n1,2,3\n":                                       `delimiter ',', 3 wide; names ["" "a" "b"]; notice: the header has one field fewer than the rows, so the first column is unnamed`,
		"a,b\n1,2\n\n\n3,4\n":                                "delimiter ',', 2 wide; names [\"a\" \"b\"]",
		"Title one\nTitle two\na,b,c\n1,2,3\n4,5,6\n7,8,9\n": `delimiter ',', 3 wide; skip 2; names ["a" "b" "c"]; notice: skipped 2 lines above the table; specify skip = 2 to confirm, or skip = 0 to keep them`,
		"a,b,c\n1,2,3\n4,5,6\nTotal,11\n":                    "delimiter ',', 3 wide; names [\"a\" \"b\" \"c\"]",
		"a;b;c\n\"1;2\";3;4\n5;6;7\n":                        "delimiter ';', 3 wide; names [\"a\" \"b\" \"c\"]",
		"a,b\n\"1\",\"x\ny\"\n2,z\n":                         "delimiter ',', 2 wide; names [\"a\" \"b\"]",
	} {
		if got := describe(detect(t, text, GivenLayout{Skip: -1})); got != want {
			t.Errorf("%q:\n%s\nwant\n%s", text, got, want)
		}
	}
}
