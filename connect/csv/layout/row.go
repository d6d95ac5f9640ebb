package layout

import (
	"bytes"
	"slices"

	"github.com/rainsql/rainsql/connect/scan"
)

// row holds the fields of one row. The fields point into the input text or into copies of it.
type row struct {
	fields [][]byte
	quoted []bool // whether each field was quoted
	odd    bool   // the fast reader would parse the row differently
	broken int    // number of misplaced quotes
	open   int    // offset of an unclosed quote, or -1
}

// add appends a field. Once the row exceeds the column limit, only one extra field is kept, which
// is enough to reject the row. The kept field is empty only if all the extra fields are empty.
func (r *row) add(field []byte, quoted bool) {
	if len(r.fields) > scan.MaxColumns {
		if len(field) > 0 {
			r.fields[scan.MaxColumns], r.quoted[scan.MaxColumns] = field, quoted
		}
		return
	}
	r.fields, r.quoted = append(r.fields, field), append(r.quoted, quoted)
}

// blank reports whether the row is an empty line.
func (r *row) blank() bool { return len(r.fields) == 1 && len(r.fields[0]) == 0 && !r.quoted[0] }

func (r *row) countFilledFields() (n int) {
	for _, f := range r.fields {
		if len(f) > 0 {
			n++
		}
	}
	return n
}

// parse parses the row that starts at offset i and returns the offset of the next row. The ok
// result is false if the row may continue past the end of the text. The argument named last
// indicates that the text extends to the end of the file. Lines end in LF or CRLF.
func (l *Layout) parse(r *row, text []byte, i int, last bool) (next int, ok bool) {
	*r = row{fields: r.fields[:0], quoted: r.quoted[:0], open: -1}
	for {
		at := i
		if l.Blanks {
			i = l.skipSpaces(text, i)
		}
		var field []byte
		quoted := false
		if l.Quote != 0 && i < len(text) && text[i] == l.Quote {
			var end int
			if field, end, quoted, ok = l.quotedField(r, text, i, last); !ok {
				return 0, false
			}
			if quoted {
				r.odd = r.odd || i > at || end < len(text) && isBlank(text[end]) && text[end] != l.Delimiter
				i = l.skipSpaces(text, end) // endsField allows whitespace after a closing quote
			}
		}
		if !quoted {
			end := l.fieldEnd(text, i)
			if end == len(text) && !last {
				return 0, false
			}
			field, i = text[i:end], end
			if i == len(text) || text[i] == '\n' {
				field = bytes.TrimSuffix(field, []byte{'\r'})
			}
			if l.Blanks {
				field = bytes.TrimRight(field, " \t")
			}
			r.odd = r.odd || l.Quote != 0 && bytes.IndexByte(field, l.Quote) >= 0
		}
		if l.Padded {
			field = bytes.TrimRight(field, "\x00")
		}
		r.add(field, quoted)
		if i < len(text) && text[i] == '\r' {
			i++
		}
		switch {
		case i >= len(text):
			return len(text), last
		case text[i] == '\n':
			return i + 1, true
		}
		i++ // skip the delimiter
	}
}

func isBlank(c byte) bool { return c == ' ' || c == '\t' }

func (l *Layout) skipSpaces(text []byte, i int) int {
	for i < len(text) && isBlank(text[i]) && text[i] != l.Delimiter {
		i++
	}
	return i
}

// fieldEnd returns the end offset of the unquoted field that starts at i.
func (l *Layout) fieldEnd(text []byte, i int) int {
	for ; i < len(text); i++ {
		if c := text[i]; c == l.Delimiter || c == '\n' {
			return i
		}
	}
	return i
}

// quotedField parses the field whose opening quote is at i. If the field would span lines and its
// closing quote is not at a valid field end, the opening quote is treated as a literal character
// and the result named closed is false. A stray quote inside a field that closes on the same line
// is also treated as literal.
func (l *Layout) quotedField(r *row, text []byte, i int, last bool) (field []byte, end int, closed, ok bool) {
	start := i + 1
	lines, copied, before := false, false, r.broken
	var own []byte
	part := start // start of the part of the field that is not yet copied
	for i = start; i < len(text); i++ {
		c := text[i]
		switch {
		case c == '\n':
			lines = true
			continue
		case l.Escape != 0 && c == l.Escape && i+1 < len(text) && (text[i+1] == l.Quote || text[i+1] == l.Escape):
			own, copied = append(own, text[part:i]...), true
			part = i + 1
			r.odd = true
			i++
			continue
		case c != l.Quote:
			continue
		case i+1 < len(text) && text[i+1] == l.Quote && l.Escape != l.Quote:
			own, copied = append(own, text[part:i+1]...), true
			i++
			part = i + 1
			continue
		case i+1 == len(text) && !last:
			return nil, 0, false, false
		}
		if l.endsField(text, i+1) {
			if field = text[part:i]; copied {
				field = append(own, field...)
			}
			return field, i + 1, true, true
		}
		r.broken++
		r.odd = true
		if lines {
			return nil, 0, false, true
		}
	}
	if !last && len(text)-start < mostQuoted {
		return nil, 0, false, false
	}
	if r.broken == before && r.open < 0 {
		r.open = start - 1
	}
	r.broken++
	r.odd = true
	return nil, 0, false, true
}

// mostQuoted is the maximum distance to search for a closing quote.
const mostQuoted = 16 << 20

// endsField reports whether a field can end at offset i, just after a closing quote.
func (l *Layout) endsField(text []byte, i int) bool {
	if i < len(text) && isBlank(text[i]) && text[i] != l.Delimiter {
		if i = l.skipSpaces(text, i); i >= len(text) || text[i] != l.Delimiter && text[i] != '\n' && text[i] != '\r' {
			return false
		}
	}
	return i >= len(text) || text[i] == l.Delimiter || text[i] == '\n' ||
		text[i] == '\r' && (i+1 >= len(text) || text[i+1] == '\n')
}

func (r *row) copyFields() []string {
	out := make([]string, len(r.fields))
	for i, f := range r.fields {
		out[i] = string(f)
	}
	return out
}

func (r *row) clone() row {
	c := row{fields: slices.Clone(r.fields), quoted: slices.Clone(r.quoted), odd: r.odd, broken: r.broken, open: r.open}
	return c
}
