package layout

import "bytes"

// lineEnds tracks the quote state across chunks of text, to distinguish line endings from newlines
// inside quotes.
type lineEnds struct {
	last   byte // previous byte; 0 at the start of the text
	quoted bool
	closes bool // the previous byte may be a closing quote
}

// isFieldBoundary reports whether c can separate two fields.
func isFieldBoundary(c byte) bool {
	switch c {
	case 0, '\r', '\n', ',', ';', '\t', '|', ' ':
		return true
	}
	return false
}

// nextIsQuoted consumes the next byte and reports whether it is inside quotes.
func (e *lineEnds) nextIsQuoted(c byte) bool {
	last := e.last
	e.last = c
	if e.closes {
		if e.closes = false; c == '"' { // a doubled quote
			return true
		}
		e.quoted = !isFieldBoundary(c)
	}
	switch {
	case c != '"':
	case e.quoted:
		e.closes = true
	default:
		e.quoted = isFieldBoundary(last)
	}
	return e.quoted
}

// convert replaces each lone CR that ends a line with LF. A CR at the end of the text may be part
// of a CRLF, so it is replaced only if the argument named last is true.
func (e *lineEnds) convert(text []byte, last bool) {
	for i, c := range text {
		if !e.nextIsQuoted(c) && c == '\r' && (i+1 == len(text) && last || i+1 < len(text) && text[i+1] != '\n') {
			text[i] = '\n'
		}
	}
}

// hasReturnLineEnds reports whether lines end in a lone CR. If the text also has LF line endings, a
// lone CR counts as a line ending only if all the resulting lines have the same number of fields.
func hasReturnLineEnds(text []byte) bool {
	if bytes.IndexByte(text, '\r') < 0 {
		return false
	}
	var e lineEnds
	alone, others := 0, 0
	for i, c := range text {
		switch {
		case e.nextIsQuoted(c):
		case c == '\n':
			others++
		case c == '\r' && i+1 < len(text) && text[i+1] != '\n':
			alone++
		}
	}
	return alone > 0 && (others == 0 || haveEqualWidths(text))
}

// haveEqualWidths reports whether some delimiter occurs equally often in every line, when CR is
// also treated as a line ending.
func haveEqualWidths(text []byte) bool {
	for _, d := range []byte(",;\t|") {
		var e lineEnds
		n, lines, want, begin, even := 0, 0, 0, 0, true
		for i, c := range text {
			switch {
			case e.nextIsQuoted(c):
			case c == d:
				n++
			case c == '\n' || c == '\r' && i+1 < len(text) && text[i+1] != '\n':
				if blank := len(bytes.TrimSpace(text[begin:i])) == 0; !blank {
					if lines++; lines == 1 {
						want = n
					}
					even = even && n == want
				}
				n, begin = 0, i+1
			}
		}
		if even && want > 0 && lines > 1 {
			return true
		}
	}
	return false
}
