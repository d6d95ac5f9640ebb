package layout

import "testing"

// TestReturnsAsLineEnds checks that a lone CR ends a line if the text has no LF, or if all the
// resulting lines have the same number of fields.
func TestReturnsAsLineEnds(t *testing.T) {
	for text, want := range map[string]bool{
		"":                                 false,
		"a,b\n1,2\n":                       false,
		"a,b\r\n1,2\r\n":                   false,
		"a,b\r1,2\r":                       true,
		"a,b\r1,2":                         true,
		"a,b\r":                            false, // the final CR may be the start of a CRLF
		"name\rAnna\r":                     true,
		"a,b\r1,2\n3,4\r\n5,6\n":           true,
		"a;b\r1;2\n3;4\n":                  true,
		"a\tb\r1\t2\n":                     true,
		"a|b\r\r1|2\n\n":                   true, // blank lines are ignored
		"a,b\r1,2\n3,4\r":                  true,
		"a,b\r1\n3,4\n":                    false,
		"a,one\rtwo\n1,2\n":                false,
		"a,b\rc":                           true,
		"a,b\rc\n":                         false,
		"one\rtwo\nthree\n":                false, // no delimiter, so widths cannot be compared
		"a,b\n\"x\ry\",2\n":                false,
		"\"a\rb\",c\n\"d\"\"\re\",\"f\"\n": false,
		"a,5\" pipe\r1,2\n":                true, // a quote in the middle of a field is literal
		"\r,\n":                            false,
	} {
		if got := hasReturnLineEnds([]byte(text)); got != want {
			t.Errorf("%q: %t", text, got)
		}
	}
	for text, want := range map[string]string{
		"a\rb\r\nc\r":           "a\nb\r\nc\n",
		"\"a\rb\"\rc":           "\"a\rb\"\nc",
		"\"a\"\"\rb\"\r\"c\"\r": "\"a\"\"\rb\"\n\"c\"\n",
		"a\"\rb\"\r":            "a\"\nb\"\n",
	} {
		var e lineEnds
		got := []byte(text)
		if e.convert(got, true); string(got) != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
	var e lineEnds
	// The input has a CRLF that is split across two chunks.
	for _, piece := range []struct{ text, want string }{{"a\r", "a\r"}, {"\nb\rc", "\nb\nc"}} {
		got := []byte(piece.text)
		if e.convert(got, false); string(got) != piece.want {
			t.Errorf("%q becomes %q, want %q", piece.text, got, piece.want)
		}
	}
}
