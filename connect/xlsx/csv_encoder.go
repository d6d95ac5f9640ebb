package xlsx

import (
	"errors"
	"io"
)

// escapedNewline is the replacement for a newline within a cell, which keeps line numbers equal to
// row numbers. Its quotes make the CSV reader call unescapeField. Its last byte never occurs in
// valid UTF-8.
const escapedNewline = "\"\"\xFF"

// csvEncoder performs the second pass over a sheet. It generates CSV text in the form that
// csv.KnownTable describes, with blank lines in place of the titles, the header and missing rows.
type csvEncoder struct {
	rows    *rows
	table   *table
	display string
	plain   bool // generate ordinary CSV that includes every row

	line       int // number of the last row written
	blankLines int // blank lines to emit before the pending output
	left       []byte
	buf        []byte
}

// Read implements io.Reader.
func (e *csvEncoder) Read(p []byte) (n int, err error) {
	for len(e.left) == 0 {
		r, err := e.rows.next()
		if errors.Is(err, io.EOF) {
			return 0, io.EOF
		} else if err != nil {
			return 0, readError(err, e.display)
		}
		if e.plain || r.number > e.table.above && e.table.columns.width() > 0 {
			e.encode(r)
		}
	}
	for ; e.blankLines > 0 && n < len(p); e.blankLines-- {
		p[n] = '\n'
		n++
	}
	copied := copy(p[n:], e.left)
	e.left = e.left[copied:]
	return n + copied, nil
}

func (e *csvEncoder) encode(r row) {
	columns, newline := e.table.columns, escapedNewline
	if e.plain {
		columns.from, newline = 0, "\n"
	} else {
		e.blankLines, e.line = r.number-e.line-1, r.number
	}
	e.buf = e.buf[:0]
	for column := columns.from; column < columns.to; column++ {
		if column > columns.from {
			e.buf = append(e.buf, ',')
		}
		e.buf = appendField(e.buf, r.cell(column), newline)
	}
	if columns.width() == 1 && !e.plain {
		e.buf = append(e.buf, ',')
	}
	e.buf = append(e.buf, '\n')
	e.left = e.buf
}

// appendField appends a cell as a CSV field. Text is quoted, and each line feed in it is replaced
// by the string in the argument named newline.
func appendField(dst []byte, c cell, newline string) []byte {
	if !c.isText() {
		return append(dst, c.text...)
	}
	dst = append(dst, '"')
	for i := range len(c.text) {
		switch b := c.text[i]; b {
		case '"':
			dst = append(dst, `""`...)
		case '\n':
			dst = append(dst, newline...)
		default:
			dst = append(dst, b)
		}
	}
	return append(dst, '"')
}

// unescapeField reverses appendField for the text between the quotes.
func unescapeField(dst, src []byte) []byte {
	for i := 0; i < len(src); i++ {
		switch rest := src[i:]; {
		case rest[0] != '"':
			dst = append(dst, rest[0])
		case string(rest[:min(len(rest), len(escapedNewline))]) == escapedNewline:
			dst = append(dst, '\n')
			i += len(escapedNewline) - 1
		default:
			dst = append(dst, '"')
			i++
		}
	}
	return dst
}
