package layout

import (
	"bytes"
	"fmt"
	"io"
	"testing"
)

// TestRewrittenTexts checks the detected layout and the rewritten output for small inputs with
// various options. ␟ represents the field separator.
func TestRewrittenTexts(t *testing.T) {
	yes, none, percent, backslash := true, byte(0), byte('%'), byte('\\')
	for _, tt := range []struct {
		text  string
		given GivenLayout
		want  string
	}{
		{"\na\n'x'\n\n'y'\n", GivenLayout{Skip: -1}, `delimiter none, 1 wide; names ["a"]; quote '\''; 1 lines above; below 3; odd false, in its rows false: "\n\n\"x\"␟\n␟\n\"y\"␟\n"`},
		{"x\n5\" pipe\n\nz\n", GivenLayout{Skip: -1}, `delimiter none, 1 wide; names ["x"]; 0 lines above; below 2; odd true, in its rows true: "\n\"5\"\" pipe\"␟\n␟\nz␟\n"`},
		{"5\" pipes\na,b\n1,2\n3,4\n5,6\n", GivenLayout{Skip: -1},
			`delimiter none, 1 wide; names ["5\" pipes"]; notice: the file was read as a single column whose values contain ','; use delimiter = ',' to split them; notice: the first line was used as the header; use header = false to read it as a row; 0 lines above; below 9; odd true, in its rows true: "\na,b␟\n1,2␟\n3,4␟\n5,6␟\n"`},
		{"a;b;c\n1;\"2\" ;3\n4;5;6\n", GivenLayout{Skip: -1},
			`delimiter ';', 3 wide; names ["a" "b" "c"]; 0 lines above; below 6; odd true, in its rows true: "\n1␟\"2\"␟3\n4␟5␟6\n"`},
		{"a\tb\n\"1\"\t2\n", GivenLayout{Skip: -1}, `delimiter '\t', 2 wide; names ["a" "b"]; 0 lines above; below 4; odd false, in its rows false: "\n\"1\"␟2\n"`},
		{"a, \"b\"\n1, \"2\"\n", GivenLayout{Skip: -1}, `delimiter ',', 2 wide; names ["a" "b"]; blanks; 0 lines above; below 7; odd true, in its rows true: "\n1␟\"2\"\n"`},
		{"#x|y|z\na|b\n1|2\n", GivenLayout{Skip: -1}, `delimiter '|', 2 wide; skip 1; names ["a" "b"]; notice: skipped 1 line above the table; specify skip = 1 to confirm, or skip = 0 to keep them; 1 lines above; below 11; odd false, in its rows false: "\n\n1␟2\n"`},
		{"# made by x\n\na\n", GivenLayout{Skip: -1}, `delimiter none, 1 wide; names ["# made by x"]; notice: the first line was used as the header; use skip = 1 to skip it, or header = false to read it as a row; 0 lines above; below 12; odd false, in its rows false: "\n␟\na␟\n"`},
		{"# a\n", GivenLayout{Skip: -1}, `delimiter ',', 1 wide; names ["# a"]; 0 lines above; below 4; odd false, in its rows false: "\n"`},
		{"one line\nanother", GivenLayout{Skip: 2}, `delimiter ',', 0 wide; skip 2; 0 lines above; below 16; odd false, in its rows false: "\n\n"`},
		{"one line\nanother", GivenLayout{Skip: 3}, `delimiter ',', 0 wide; skip 3; 0 lines above; below 16; odd false, in its rows false: "\n\n"`},
		{"\"a b\nc\n", GivenLayout{Skip: -1}, `delimiter none, 1 wide; names ["\"a b"]; 0 lines above; below 5; odd true, in its rows true: "", and then unterminated quoted field; add the closing quote, or use quote = '' to disable quoting`},
		{"x,\"a b\nc\n", GivenLayout{Skip: -1}, `delimiter ',', 2 wide; names ["x" "\"a b"]; 0 lines above; below 7; odd true, in its rows true: "", and then unterminated quoted field; add the closing quote, or use quote = '' to disable quoting`},
		{"a,b\r1,2\r", GivenLayout{Skip: -1}, `delimiter ',', 2 wide; names ["a" "b"]; 0 lines above; below 4; odd false, in its rows false: "\n1␟2\n"`},
		{"a,b\r1,\"2\r3\"\r4,5", GivenLayout{Skip: -1}, `delimiter ',', 2 wide; names ["a" "b"]; 0 lines above; below 4; odd false, in its rows false: "\n1␟\"2\r3\"\n4␟5\n"`},
		{"sep=;\na;b\n", GivenLayout{Skip: 0}, `delimiter ';', 2 wide; names ["sep=" ""]; 0 lines above; below 6; odd false, in its rows false: "\na␟b\n"`},
		{"sep=;\n", GivenLayout{Skip: -1}, `delimiter ';', 0 wide; skip 1; 0 lines above; below 6; odd false, in its rows false: "\n"`},
		{"sep=|\n# made by x\na|b\n1|2\n", GivenLayout{Skip: -1},
			`delimiter '|', 2 wide; skip 2; names ["a" "b"]; 2 lines above; below 22; odd false, in its rows false: "\n\n\n1␟2\n"`},
		{"Report;2025\n# draft\na;b;c;d\n1;2;3;4\n5;6;7;8\n", GivenLayout{Skip: -1},
			`delimiter ';', 4 wide; skip 2; names ["a" "b" "c" "d"]; notice: skipped 2 lines above the table; specify skip = 2 to confirm, or skip = 0 to keep them; 2 lines above; below 28; odd false, in its rows false: "\n\n\n1␟2␟3␟4\n5␟6␟7␟8\n"`},
		{"a, 'b', c\n1, '2', 3\n", GivenLayout{Skip: -1}, `delimiter ',', 3 wide; names ["a" "'b'" "c"]; blanks; 0 lines above; below 10; odd false, in its rows false: "\n1␟'2'␟3\n"`},
		{"a,b\n%1,2\n3,4\n", GivenLayout{Skip: -1, Comment: &percent},
			`delimiter ',', 2 wide; names ["a" "b"]; comments '%'; 0 lines above; below 4; odd true, in its rows true: "\n\n3␟4\n"`},
		{"a,b\n1,2\n%1,2\n", GivenLayout{Skip: -1}, `delimiter ',', 2 wide; names ["a" "b"]; 0 lines above; below 4; odd false, in its rows false: "\n1␟2\n%1␟2\n"`},
		{"a\x00,b\x00\n1\x00\x00,2\n", GivenLayout{Skip: -1, Padded: true},
			`delimiter ',', 2 wide; names ["a" "b"]; 0 lines above; below 6; odd true, in its rows false: "\n1␟2\n"`},
		{"a,b\n1,2\n# x\n3,4\n", GivenLayout{Skip: -1}, `delimiter ',', 2 wide; names ["a" "b"]; comments '#'; 0 lines above; below 4; odd true, in its rows true: "\n1␟2\n\n3␟4\n"`},
		{"a,b\n1,2\n#x\n3,4\n#5,6\n", GivenLayout{Skip: -1},
			`delimiter ',', 2 wide; names ["a" "b"]; 0 lines above; below 4; odd false, in its rows false: "\n1␟2\n#x\n3␟4\n#5␟6\n"`},
		{"a,b\n\"1\n2\",3\n\"q\" x,4\n", GivenLayout{Skip: -1},
			`delimiter ',', 2 wide; names ["a" "b"]; 0 lines above; below 4; odd true, in its rows true: "\n\"1\n2\"␟3\n\"\"\"q\"\" x\"␟4\n"`},
		{"a,b\n\"x\\\"\",\"\\\\\"\n", GivenLayout{Skip: -1, Escape: &backslash},
			`delimiter ',', 2 wide; names ["a" "b"]; escape '\\'; 0 lines above; below 4; odd true, in its rows true: "\n\"x\"\"\"␟\"\\\"\n"`},
		{"'a','b'\n'it''s','\"x\"'\n", GivenLayout{Skip: -1},
			`delimiter ',', 2 wide; names ["a" "b"]; quote '\''; 0 lines above; below 8; odd false, in its rows false: "\n\"it's\"␟\"\"\"x\"\"\"\n"`},
		{"a,b\n\"1\",2\n", GivenLayout{Skip: -1, Quote: &none},
			`delimiter ',', 2 wide; names ["a" "b"]; quote '\x00'; 0 lines above; below 4; odd false, in its rows false: "\n\"\"\"1\"\"\"␟2\n"`},
		{"1,2\n3,4\n", GivenLayout{Skip: -1, Header: &yes},
			`delimiter ',', 2 wide; names ["1" "2"]; 0 lines above; below 4; odd false, in its rows false: "\n3␟4\n"`},
	} {
		text, returns := Text([]byte(tt.text), UTF8, true)
		tt.given.Usual = ','
		l, ok := Detect(text, true, tt.given)
		l.Returns = returns
		out, err := io.ReadAll(NewRewriter(bytes.NewReader([]byte(tt.text)), l))
		got := fmt.Sprintf("%s; %d lines above; below %d; odd %t, in its rows %t: %q",
			describe(l), l.Above, l.Below, l.Odd, l.Within, bytes.ReplaceAll(out, []byte{Separator}, []byte("␟")))
		if err != nil {
			got += fmt.Sprintf(", and then %v", err)
		}
		if !ok || got != tt.want {
			t.Errorf("%q:\n%s\nwant\n%s", tt.text, got, tt.want)
		}
	}
}
