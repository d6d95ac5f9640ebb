package json

import (
	"slices"
	"unicode/utf8"
)

// tokenEnds maps the start offset of each key and value in a row to its end offset. With this map,
// a validated row can be traversed level by level without rescanning nested text.
type tokenEnds struct{ at []uint32 }

// maxNotedEnds is the maximum length of a row for which token ends are recorded. Recording them
// takes four bytes per input byte.
const maxNotedEnds = 1 << 20

func (e *tokenEnds) record(p, end int) {
	if e != nil && end >= 0 {
		e.at[p] = uint32(end)
	}
}

func (e *tokenEnds) token(b []byte, p int) token {
	return token{start: p, end: int(e.at[p]), kind: b[p], ends: e}
}

// eachMember calls the given function for every key and value of an object. The object is given as
// token t of the text b, and must already be validated.
func (t token) eachMember(b []byte, each func(key, value token)) {
	if t.ends == nil {
		_, _ = scanObject(b, t.start, 0, each)
		return
	}
	for i := skipSpace(b, t.start+1); b[i] != '}'; {
		key := t.ends.token(b, i)
		value := t.ends.token(b, skipSpace(b, skipSpace(b, key.end)+1))
		each(key, value)
		i = nextValue(b, value.end)
	}
}

// eachElement is like eachMember, but for an array.
func (t token) eachElement(b []byte, each func(value token)) {
	if t.ends == nil {
		_, _ = scanArray(b, t.start, 0, each)
		return
	}
	for i := skipSpace(b, t.start+1); b[i] != ']'; {
		value := t.ends.token(b, i)
		each(value)
		i = nextValue(b, value.end)
	}
}

// nextValue returns the offset of the next value or of the closing bracket.
func nextValue(b []byte, i int) int {
	if i = skipSpace(b, i); b[i] == ',' {
		return skipSpace(b, i+1)
	}
	return i
}

// checker validates rows one at a time so that their keys and values can be inspected.
type checker struct {
	cursor
	noted tokenEnds
}

// checkRow validates a row and returns the token of its top-level object.
func (c *checker) checkRow(row []byte) (top token, err *syntaxError) {
	start := skipSpace(row, 0)
	if start < len(row) && row[start] == '{' && cap(row) >= len(row)+blockBytes && len(row) <= maxNotedEnds {
		c.begin(row)
		c.end = len(row)
		c.marks.markValue(start, len(row))
		c.noted.at = slices.Grow(c.noted.at[:0], len(row))[:len(row)]
		c.ends = &c.noted
		if end := c.checkValue(start, 0); end >= 0 && skipSpace(row, end) == len(row) && c.isUTF8(start) {
			return c.ends.token(row, start), nil
		}
	}
	if err := scanRow(row, nil); err != nil {
		return top, err
	}
	if !utf8.Valid(row) {
		return top, &syntaxError{0, "the text is not valid UTF-8"}
	}
	return token{start: start, end: len(row), kind: '{'}, nil
}
