package json

import (
	"slices"

	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/text"
)

// readHeader reads the column names from the first array of a file if the header option is true,
// and returns the offset of the first row. If the option is not set and the array looks like a
// header, it returns a notice.
func (l *layout) readHeader(
	in scan.Input, start int64, format string, option *bool,
) (rows int64, notices []string, err error) {
	if option != nil && !*option {
		return start, nil, nil
	}
	head, eof, err := scan.ReadHead(in, start, scan.ChunkBytes)
	if err != nil {
		return 0, nil, err
	}
	f := l.framer(format, true)
	first, end := nextList(f, head, 0, eof)
	if option == nil {
		if second, _ := nextList(f, head, end, eof); isHeaderRow(first, second) {
			notices = []string{
				"the first array looks like column names: add (header = true) after the file name to use them",
			}
		}
		return start, notices, nil
	}
	if first == nil {
		return start, nil, nil
	}
	for i, v := range first {
		name := string(v.text)
		if v.kind != '"' || name == "" || slices.Contains(l.names, name) {
			name = listColumn(i)
		}
		l.names = append(l.names, name)
	}
	l.inside = true
	return start + int64(end), nil, nil
}

// headerValue is an array element. For a string, the text field excludes the quotes.
type headerValue struct {
	kind byte
	text []byte
}

// nextList returns the elements of the next row, or nil if there is no next row. It also returns
// the offset at which to continue.
func nextList(f valueFinder, head []byte, pos int, eof bool) (list []headerValue, next int) {
	for {
		found, fault := f.next(head, pos, len(head), eof)
		if fault != nil || !found.whole {
			return nil, pos
		}
		row := head[found.start:found.end]
		if pos = found.next; skipSpace(row, 0) == len(row) {
			continue
		}
		if scanPlainRow(row, lists, func(_ int, v token) {
			list = append(list, headerValue{v.kind, v.text(row)})
		}) != nil {
			return nil, pos
		}
		return list, pos
	}
}

// isHeaderRow reports whether the first row contains only non-numeric strings and the second row
// contains other kinds of values.
func isHeaderRow(first, second []headerValue) bool {
	other := false
	for i, v := range first {
		if v.kind != '"' || isNumber(v) {
			return false
		}
		other = other || i < len(second) && second[i].kind != 'n' && (second[i].kind != '"' || isNumber(second[i]))
	}
	return other
}

func isNumber(v headerValue) bool {
	_, ok := text.ParseFloat(v.text)
	return ok
}
