package json

import (
	"strconv"
	"unicode/utf8"
)

// valueColumn is the name of the column for rows that are neither objects nor arrays.
const valueColumn = "value"

// column returns the column name for element i of a row that is an array.
func (l layout) column(i int) string {
	switch {
	case l.kind == values:
		return valueColumn
	case i < len(l.names):
		return l.names[i]
	}
	return listColumn(i)
}

// listColumn returns the default column name for array element i. The names are the same as for CSV
// without a header.
func listColumn(i int) string { return "column" + strconv.Itoa(i) }

// scanPlainRow validates a row that is not an object. It calls the given function for every element
// of an array, or once for a single value.
func scanPlainRow(row []byte, kind rowKind, each func(i int, v token)) *syntaxError {
	i := skipSpace(row, 0)
	if kind == lists && (i == len(row) || row[i] != '[') {
		return &syntaxError{i, "expected an array, like the first rows"}
	}
	v, err := scanValue(row, i, 0)
	if err != nil {
		return err
	}
	if i = skipSpace(row, v.end); i < len(row) {
		return &syntaxError{i, "unexpected text after the value"}
	}
	if kind == values {
		each(0, v)
		return nil
	}
	n := 0
	_, err = scanArray(row, v.start, 0, func(v token) { each(n, v); n++ })
	return err
}

// findSyntaxError returns the syntax error in a row, or nil if the row is valid.
func (w *walker) findSyntaxError(row []byte) *syntaxError {
	if w.layout.kind == objects {
		return scanRow(row, nil)
	}
	return scanPlainRow(row, w.layout.kind, func(int, token) {})
}

// readPlainRow locates the columns of a row that is not an object. It returns the end offset, or -1
// if the row is invalid.
func (w *walker) readPlainRow(p int) (end int) {
	if w.layout.kind == values {
		return w.readElement(valueColumn, p)
	}
	if w.data[p] != '[' {
		return -1
	}
	if p = skipSpace(w.data[:w.end], p+1); p < w.end && w.data[p] == ']' {
		return p + 1
	}
	for i := 0; p < w.end; i++ {
		if p = w.readElement(w.layout.column(i), p); p < 0 {
			return -1
		}
		if p = skipSpace(w.data[:w.end], p); p >= w.end {
			return -1
		}
		switch w.data[p] {
		case ']':
			return p + 1
		case ',':
			p = skipSpace(w.data[:w.end], p+1)
		default:
			return -1
		}
	}
	return -1
}

// readElement assigns the value at p to the named column and returns the end offset.
func (w *walker) readElement(name string, p int) (end int) {
	k := w.root.keys[name]
	if k != nil && k.wanted != nil {
		return w.readValue(k.wanted, p)
	}
	if k == nil && w.root.closed && w.data[p] != 'n' {
		w.novel = name
	}
	return w.skipValue(p)
}

// addPlainRow records the values of a row that is not an object.
func (f *keyShapes) addPlainRow(row []byte, l layout) *syntaxError {
	if !utf8.Valid(row) {
		return &syntaxError{0, "the text is not valid UTF-8"}
	}
	if err := scanPlainRow(row, l.kind, func(int, token) {}); err != nil {
		return err
	}
	return scanPlainRow(row, l.kind, func(i int, v token) { f.add([]byte(l.column(i)), row, v, 0) })
}
