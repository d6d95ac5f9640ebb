package layout

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
)

// oddRows are rows in various nonstandard styles, including some malformed ones.
var oddRows = []string{
	"a,b\r\n1,2\r\n", "\"a\"\"b\",c\n", "\"a\\\"b\",c\\\n\"\\\\\",\\\"\n", "\"a\" ,\"b\"\t\r\n\"c\" x,d\n",
	"a, \"b\" , c \n", "\"two\nlines\",x\r\n\"\r\n\"\r\n", "\"open,b\nc\n", "x,\"open\n\"y\",z\n",
	"\"a\"b\",c\n", "\"\",\"\"\n\"\"\n\n,\n", "a\rb,\"c\"\r,d\"\n", "\"x\"\ry\n", " \"a\"\n\t\"b\"\t,\t\n",
	"\"a\"\t\"b\"\nc\t d\n", "'a','b''c'\n", "\"a \" \",b\n\"c\"  \n",
}

// TestCutRows checks that text truncated at any point yields the same rows as the full text, except
// for rows that may be incomplete.
func TestCutRows(t *testing.T) {
	for _, l := range []Layout{
		{Delimiter: ',', Quote: '"'}, {Delimiter: ',', Quote: '"', Escape: '\\'},
		{Delimiter: ',', Quote: '"', Blanks: true}, {Delimiter: '\t', Quote: '"', Blanks: true},
		{Delimiter: ',', Quote: '"', Escape: '"'}, {Delimiter: ',', Quote: '\''}, {Delimiter: ','},
		{Delimiter: ' ', Quote: '"'},
	} {
		for _, text := range oddRows {
			read := func(text string, last bool) (rows []string) {
				l.eachRow([]byte(text), last, func(r *row, at, next int) bool {
					rows = append(rows, fmt.Sprintf("%q %t %t %d %d from %d to %d",
						r.fields, r.quoted, r.odd, r.broken, r.open, at, next))
					return true
				})
				return rows
			}
			whole := read(text, true)
			for cut := range len(text) + 1 {
				if rows := read(text[:cut], false); len(rows) > len(whole) ||
					strings.Join(rows, "\n") != strings.Join(whole[:len(rows)], "\n") {
					t.Errorf("%q with %c, %c, %c, blanks %t, has %s\nbut cut at %d %s", text, l.Delimiter, l.Quote,
						l.Escape, l.Blanks, strings.Join(whole, "\n"), cut, strings.Join(rows, "\n"))
				}
			}
		}
	}
}

// TestPieces checks that rows are intact wherever a read ends, even between the CR and the LF of a
// line ending.
func TestPieces(t *testing.T) {
	for _, end := range []string{"\r\n", "\r", "\n"} {
		for before := -3; before <= 1; before++ {
			first := strings.Repeat("x", pieceBytes+before-2) + ",1"
			text := first + end + "y,\"2" + end + "3\"" + end + "z,4" + end
			out, err := io.ReadAll(NewRewriter(strings.NewReader(text), Layout{
				Encoding: UTF8, Delimiter: ',', Quote: '"', Width: 2, Returns: true,
			}))
			want := strings.ReplaceAll(first+"\ny,\"2"+end+"3\"\nz,4\n", ",", string(rune(Separator)))
			if err != nil || !bytes.Equal(out, []byte(want)) {
				t.Errorf("%q ends at %d of a piece: %q, %v", end, before, out[min(len(out), len(first)-3):], err)
			}
		}
	}
}

// TestParse parses single rows and checks their fields and any nonstandard syntax. Quoted fields
// are marked with an asterisk.
func TestParse(t *testing.T) {
	plain, escape, blanks, tabs := Layout{Delimiter: ',', Quote: '"'}, Layout{Delimiter: ',', Quote: '"', Escape: '\\'},
		Layout{Delimiter: ',', Quote: '"', Blanks: true}, Layout{Delimiter: '\t', Quote: '"', Blanks: true}
	for _, tt := range []struct {
		text   string
		layout Layout
		want   string
	}{
		{"a,b\r\n", plain, `"a" "b"`},
		{"a,b\r", plain, `"a" "b"`},
		{"a\rb,c\n", plain, `"a\rb" "c"`},
		{"\"a\"\"b\",c\n", plain, `"a\"b"* "c"`},
		{"\"a\"\r\nb", plain, `"a"*, and then "b"`},
		{"\"a\"\rb,c\n", plain, `"\"a\"\rb" "c", odd, 2 broken`},
		{"\"a\"\r", plain, `"a"*`},
		{"\"a\" ,b\n", plain, `"a"* "b", odd`},
		{"\"a\"\t\r\n", plain, `"a"*, odd`},
		{"\"a\" \n", plain, `"a"*, odd`},
		{"\"a\" ", plain, `"\"a\" ", odd, 2 broken`},
		{"\"a\"  x,b\n", plain, `"\"a\"  x" "b", odd, 2 broken`},
		{"\"a\"x\",b\n", plain, `"a\"x"* "b", odd, 1 broken`},
		{"\"a\"x\nb\",c\n", plain, `"a\"x\nb"* "c", odd, 1 broken`},
		{"\"a\nb\"x,c\"\n", plain, `"\"a", odd, 1 broken, and then "b\"x,c\"\n"`},
		{"\"a,b\nc\n", plain, `"\"a" "b", odd, 1 broken, open at 0, and then "c\n"`},
		{"x,\"a,\"b\n", plain, `"x" "\"a" "\"b", odd, 3 broken, open at 5`},
		{"\"a\"b,\"c\n", plain, `"\"a\"b" "\"c", odd, 4 broken, open at 5`},
		{"5\" pipe,b\n", plain, `"5\" pipe" "b", odd`},
		{"\"\",\n", plain, `""* ""`},
		{"\"\"\n", plain, `""*`},
		{"\n", plain, `""`},
		{" a,\tb\n", plain, `" a" "\tb"`},
		{"\"a\\\"b\\\\\",c\n", escape, `"a\"b\\"* "c", odd`},
		{"\"a\\n\",b\\,c\n", escape, `"a\\n"* "b\\" "c"`},
		{"\"a\\\"\",b\n", plain, `"\"a\\\"\"" "b", odd, 1 broken, open at 0`},
		{"\"a\"\"b\"\n", escape, `"a\"b"*`},
		{"\"a\\", escape, `"\"a\\", odd, 1 broken, open at 0`},
		{"\"a\"\"b\",c\n", Layout{Delimiter: ',', Quote: '"', Escape: '"'}, `"a\"b"* "c", odd`},
		{" a , \"b\" ,\tc\t\n", blanks, `"a" "b"* "c", odd`},
		{" \"a\" x,b\n", blanks, `"\"a\" x" "b", odd, 2 broken`},
		{"\"a\"\t\"b\" \t c\n", tabs, `"a"* "b"* "c", odd`},
		{"\"a\"\t\n", tabs, `"a"* ""`},
		{"a\"b,'c,d'\n", Layout{Delimiter: ',', Quote: '\''}, `"a\"b" "c,d"*`},
		{"\"a\",'b'\n", Layout{Delimiter: ','}, `"\"a\"" "'b'"`},
		{"\"a b\" c \"d\"\n", Layout{Delimiter: ' ', Quote: '"'}, `"a b"* "c" "d"*`},
		{"a\x00\x00,\"b\x00\"\n", Layout{Delimiter: ',', Quote: '"', Padded: true}, `"a" "b"*`},
	} {
		var r row
		next, ok := tt.layout.parse(&r, []byte(tt.text), 0, true)
		var fields []string
		for i, f := range r.fields {
			fields = append(fields, fmt.Sprintf("%q", f)+strings.Repeat("*",
				strings.Count(fmt.Sprint(r.quoted[i]), "true")))
		}
		got := strings.Join(fields, " ")
		if r.odd {
			got += ", odd"
		}
		if r.broken > 0 {
			got += fmt.Sprintf(", %d broken", r.broken)
		}
		if r.open >= 0 {
			got += fmt.Sprintf(", open at %d", r.open)
		}
		if next != len(tt.text) {
			got += fmt.Sprintf(", and then %q", tt.text[next:])
		}
		if !ok || got != tt.want {
			t.Errorf("%q:\n%s\nwant\n%s", tt.text, got, tt.want)
		}
	}
}
