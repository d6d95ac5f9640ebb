package csv

import (
	"bytes"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/scan"
)

// firstRow splits the first row of data into fields, using a slow but strict parser. It also
// returns the offset of the second row. The ok result is false if the data ends before the row does
// and more of the file follows.
func (d *dialect) firstRow(data []byte, last bool) (fields []string, next int, ok bool, err error) {
	line := int64(1)
	for i := 0; ; {
		var field []byte
		if d.quoting && i < len(data) && data[i] == d.quote {
			open := line
			n, closed := d.quotedEnd(data[i+1:])
			if !closed {
				if !last {
					return nil, 0, false, nil
				}
				return nil, 0, false, &connect.Error{
					Line: open, Msg: "unterminated quoted field",
					Hint: "add the closing quote, or use quote = '' to disable quoting",
				}
			}
			field = d.unescape(nil, data[i+1:i+1+n])
			line += int64(bytes.Count(field, []byte{'\n'}))
			i += n + 2
		} else {
			n := bytes.IndexAny(data[i:], string([]byte{d.sep, '\n'}))
			if n < 0 {
				n = len(data) - i
			}
			field = bytes.TrimSuffix(data[i:i+n], []byte{'\r'})
			if n < len(data)-i && data[i+n] == d.sep {
				field = data[i : i+n]
			}
			if d.quoting && bytes.IndexByte(field, d.quote) >= 0 {
				return nil, 0, false, &connect.Error{
					Line: line, Msg: "unexpected quote in the middle of a field",
					Hint: "double any quote inside a quoted field, or use quote = '' to disable quoting",
				}
			}
			i += n
		}
		if fields = append(fields, string(field)); len(fields) > scan.MaxColumns {
			return nil, 0, false, scan.TooManyColumns()
		}
		if bytes.HasPrefix(data[i:], []byte("\r\n")) || last && string(data[i:]) == "\r" {
			i++
		}
		switch {
		case i >= len(data):
			return fields, len(data), last, nil
		case data[i] == '\n':
			return fields, i + 1, true, nil
		case data[i] != d.sep:
			return nil, 0, false, &connect.Error{
				Line: line, Msg: "unexpected text after a closing quote",
				Hint: "double any quote inside a quoted field, or use quote = '' to disable quoting",
			}
		}
		i++
	}
}

// quotedEnd returns the length of a quoted field's contents, up to its closing quote.
func (d *dialect) quotedEnd(b []byte) (n int, closed bool) {
	for i := 0; i < len(b); i++ {
		if b[i] != d.quote {
			continue
		}
		if i+1 < len(b) && b[i+1] == d.quote {
			i++
			continue
		}
		return i, true
	}
	return 0, false
}

// endOfLines returns the offset after the given number of lines, or false if the text has fewer
// lines.
func endOfLines(text []byte, lines int) (end int, there bool) {
	for ; lines > 0; lines-- {
		n := bytes.IndexByte(text[end:], '\n')
		if n < 0 {
			return end, false
		}
		end += n + 1
	}
	return end, true
}

// readFirstRow returns the fields of the first row of a file, the offset of that row, and the
// offset of the second row.
func (d *dialect) readFirstRow(in scan.Input, display string) (fields []string, from, next int64, err error) {
	for n := 64 << 10; ; n *= 4 {
		head, eof, err := scan.ReadHead(in, 0, n)
		if err != nil {
			return nil, 0, 0, scan.ReadError(err, display)
		}
		bom, err := scan.CheckHead(head, display)
		if err != nil {
			return nil, 0, 0, err
		}
		if eof && len(head) == bom {
			return nil, int64(bom), int64(bom), nil
		}
		above, there := endOfLines(head[bom:], d.skip)
		if !there && eof {
			return nil, int64(len(head)), int64(len(head)), nil
		}
		bom += above
		fields, next, ok, err := d.firstRow(head[bom:], eof)
		if err != nil {
			return nil, 0, 0, connect.WithFile(err, display)
		}
		ok = ok && there
		if i := bytes.IndexByte(head, '\r'); ok && i >= 0 && i < len(head)-1 && bytes.IndexByte(head, '\n') < 0 {
			return nil, 0, 0, &connect.Error{
				File: display, Line: 1, Msg: "lines end in CR without LF", Hint: "convert it first: tr '\\r' '\\n'",
			}
		}
		if ok {
			return fields, int64(bom), int64(bom + next), nil
		}
		if n >= scan.MaxRow {
			return nil, 0, 0, &connect.Error{
				File: display, Line: 1, Msg: "the first row does not end within 64 MB",
				Hint: "check for an unclosed quote, or use quote = '' to disable quoting",
			}
		}
	}
}
