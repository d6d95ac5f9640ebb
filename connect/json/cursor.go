package json

import (
	"unicode/utf8"

	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/expr/text"
)

// cursor finds the ends of JSON values. Its text must start outside a string, and the bit masks in
// its marks field must cover the text.
type cursor struct {
	marks  marks
	padded []byte     // the text, followed by at least blockBytes of padding
	end    int        // end offset of the value being scanned
	ends   *tokenEnds // if not nil, checkValue records token ends here
}

// begin sets the text, which must have at least blockBytes of spare capacity.
func (c *cursor) begin(data []byte) {
	c.padded = data[:len(data)+blockBytes]
	c.marks.begin(data)
}

// skipValue returns the end of the value that starts at p, or -1 if it is not valid JSON. Inside a
// nested value, only strings and brackets are examined.
func (c *cursor) skipValue(p int) int {
	var end int
	switch c.padded[p] {
	case '"':
		end, _ = c.marks.stringEnd(p + 1)
		if c.padded[end] != '"' {
			return -1
		}
	case '{', '[':
		end = c.marks.closingBracket(p)
	default:
		return c.scalarEnd(p)
	}
	if end >= c.end {
		return -1
	}
	return end + 1
}

// checkValue fully validates the value at p and returns its end, or -1 if it is not valid JSON.
func (c *cursor) checkValue(p, depth int) (end int) {
	switch c.padded[p] {
	case '"':
		end, _ = c.stringEnd(p)
	case '{', '[':
		end = c.checkNested(p, depth)
	default:
		end = c.scalarEnd(p)
	}
	c.ends.record(p, end)
	return end
}

func (c *cursor) checkNested(p, depth int) int {
	// in ASCII, the code of each closing bracket is that of its opening bracket plus 2
	object, close := c.padded[p] == '{', c.padded[p]+2
	if depth == maxDepth {
		return -1
	}
	if p = c.skipWhitespace(p + 1); c.padded[p] == close && p < c.end {
		return p + 1
	}
	for {
		if object {
			end := -1
			if c.padded[p] == '"' {
				end, _ = c.stringEnd(p)
			}
			if end < 0 {
				return -1
			}
			c.ends.record(p, end)
			if p = c.skipWhitespace(end); c.padded[p] != ':' {
				return -1
			}
			p = c.skipWhitespace(p + 1)
		}
		if p = c.checkValue(p, depth+1); p < 0 {
			return -1
		}
		p = c.skipWhitespace(p)
		switch {
		case p >= c.end:
			return -1
		case c.padded[p] == close:
			return p + 1
		case c.padded[p] != ',':
			return -1
		}
		p = c.skipWhitespace(p + 1)
	}
}

// skipWhitespace returns the offset of the next non-whitespace byte.
func (c *cursor) skipWhitespace(p int) int {
	if c.padded[p] <= ' ' {
		return skipSpace(c.padded[:c.end], p)
	}
	return p
}

// stringEnd returns the end of the string that starts at p, or -1 if the string is invalid. It also
// reports whether the string contains escapes.
func (c *cursor) stringEnd(p int) (end int, escaped bool) {
	end, escaped = c.marks.stringEnd(p + 1)
	if end >= c.end || c.padded[end] != '"' {
		return -1, false
	}
	if !escaped {
		return end + 1, false
	}
	if _, err := scanString(c.padded[:c.end], p); err != nil {
		return -1, true
	}
	return end + 1, true
}

// scalarEnd returns the end of the number or literal at p, or -1 if there is none.
func (c *cursor) scalarEnd(p int) int {
	if first := c.padded[p]; first-'0' <= 9 { // fast path for numbers without a sign or an exponent
		end := digits(c.padded, p)
		fits := first != '0' || end == p+1
		if c.padded[end] == '.' {
			from := end + 1
			end = digits(c.padded, from)
			fits = fits && end > from
		}
		if next := c.padded[end]; fits && (next == ',' || next == '}' || next == ']') && end < c.end {
			return end
		}
	}
	if t, err := scanValue(c.padded[:c.end], p, 0); err == nil {
		return t.end
	}
	return -1
}

// textValue returns the value at p as a string span, along with its end. For a JSON string, the
// span excludes the quotes. Any other value is returned verbatim.
func (c *cursor) textValue(p int) (s column.Span, end int) {
	if c.padded[p] == '"' {
		end, escaped := c.stringEnd(p)
		switch {
		case end < 0:
			return s, -1
		case escaped:
			return column.NewSpan(p+1, end-1, column.Escaped), end
		}
		return column.NewSpan(p+1, end-1, column.Quoted), end
	}
	if end = c.checkValue(p, 0); end < 0 || c.padded[p] == 'n' {
		return column.Missing, end
	}
	return column.NewSpan(p, end, column.Plain), end
}

// jsonValue returns the span of the value at p for a JSON column, along with its end.
func (c *cursor) jsonValue(p int, null bool) (s column.Span, end int) {
	if end = c.checkValue(p, 0); end < 0 || c.padded[p] == 'n' && !null {
		return column.Missing, end
	}
	kind := column.Plain
	if !text.IsHeldJSON(c.padded[p:end]) {
		kind = column.Escaped
	}
	return column.NewSpan(p, end, kind), end
}

// isUTF8 reports whether the text from the given offset to c.end is valid UTF-8.
func (c *cursor) isUTF8(at int) bool {
	for at = c.marks.nextHigh(at, c.end); at < c.end; at = c.marks.nextHigh(at, c.end) {
		for at < c.end && c.padded[at] >= utf8.RuneSelf {
			r, n := utf8.DecodeRune(c.padded[at:c.end])
			if r == utf8.RuneError && n == 1 {
				return false
			}
			at += n
		}
	}
	return true
}
