package layout

import (
	"bytes"
	"slices"
	"strconv"
	"unicode"

	"github.com/rainsql/rainsql/connect/infer"
)

// isHeaderOfNamedRows reports whether the head argument is a header row, and each data row has one
// more field than that header. The extra field is either an unnamed column of row names or an empty
// field after a trailing delimiter.
func isHeaderOfNamedRows(head numberedRow, rows []numberedRow) bool {
	if len(rows) == 0 || len(head.fields) < 2 || len(rows[0].fields) != len(head.fields)+1 {
		return false
	}
	if !distinct(head.fields) {
		return false
	}
	for _, r := range rows {
		if len(r.fields) != len(head.fields)+1 {
			return false
		}
	}
	var l Layout
	return !hasTypedColumn(rows[1:]) || !l.isHeader(rows[0], rows[1:], false)
}

// isHeaderOfPaddedRows reports whether the head argument is a header row, and the data rows have
// more trailing delimiters than that header. The header must name every column that has values, and
// the first data row must not look like a header itself.
func isHeaderOfPaddedRows(head numberedRow, rows []numberedRow) bool {
	named := slices.IndexFunc(head.fields, func(f []byte) bool { return len(f) == 0 })
	if named < 0 {
		named = len(head.fields)
	}
	if len(rows) == 0 || len(head.fields) >= len(rows[0].fields) || named < 2 || named != head.countFilledFields() ||
		!distinct(head.fields[:named]) {
		return false
	}
	columns := guessTypes(rows)
	if slices.ContainsFunc(columns[named:], func(g infer.ColumnGuess) bool { return g.Seen() }) {
		return false
	}
	var l Layout
	if hasTypedColumn(rows[1:]) {
		return l.isHeader(head, rows, true) && !l.isHeader(rows[0], rows[1:], false)
	}
	return rows[0].line == head.nextRow
}

// hasShapeOfRows reports whether any name in the candidate header looks like a value of its column.
// This is the case if the name and all values have the same length and punctuation, as codes and
// times do, or if they are all email addresses or URLs.
func hasShapeOfRows(head numberedRow, rows []numberedRow) bool {
	if len(rows) < 3 {
		return false
	}
	for i, name := range head.fields {
		all := func(alike func(f []byte) bool) bool {
			return !slices.ContainsFunc(rows, func(r numberedRow) bool {
				return i >= len(r.fields) || !alike(r.fields[i])
			})
		}
		for _, sign := range [][]byte{[]byte("@"), []byte("://")} {
			if bytes.Contains(name, sign) && all(func(f []byte) bool { return bytes.Contains(f, sign) }) {
				return true
			}
		}
		if shape := shapeOf(name); bytes.ContainsAny(shape, "0-:/.") &&
			all(func(f []byte) bool { return bytes.Equal(shapeOf(f), shape) }) {
			return true
		}
	}
	return false
}

// shapeOf replaces each letter with 'a' and each digit with '0'. In a value with punctuation,
// digits also become 'a', because the parts of a code may mix letters and digits.
func shapeOf(f []byte) []byte {
	digit := '0'
	if bytes.ContainsAny(f, "-:/.") {
		digit = 'a'
	}
	return bytes.Map(func(r rune) rune {
		switch {
		case unicode.IsLetter(r):
			return 'a'
		case unicode.IsDigit(r):
			return digit
		}
		return r
	}, f)
}

// distinct reports whether all fields are non-empty and unique, as column names are.
func distinct(fields [][]byte) bool {
	seen := make(map[string]bool, len(fields))
	for _, f := range fields {
		if len(f) == 0 || seen[string(f)] {
			return false
		}
		seen[string(f)] = true
	}
	return true
}

func emptyColumn(rows []numberedRow, at int) bool {
	return !slices.ContainsFunc(rows, func(r numberedRow) bool { return at < len(r.fields) && len(r.fields[at]) > 0 })
}

// guessTypes infers the types of the columns.
func guessTypes(rows []numberedRow) []infer.ColumnGuess {
	var list []infer.ColumnGuess
	for _, r := range rows {
		for i, f := range r.fields {
			if i == len(list) {
				list = append(list, infer.ColumnGuess{})
			}
			if f = infer.TrimPadding(f); len(f) > 0 {
				list[i].Add(f)
			}
		}
	}
	return list
}

func hasTypedColumn(rows []numberedRow) bool {
	return slices.ContainsFunc(guessTypes(rows), func(g infer.ColumnGuess) bool { return g.HasType() })
}

// isHeader reports whether the first row, which is passed as the head argument, contains column
// names. It decides by checking whether the row's values differ in type from the values below them.
// If all columns are strings, the row is assumed to be a header unless that is implausible.
func (l *Layout) isHeader(head numberedRow, rows []numberedRow, behindTitles bool) bool {
	columns := guessTypes(rows)
	text, empty, years := true, false, 0
	index := indexColumns(head, rows)
	for i, f := range head.fields {
		if i < index {
			continue
		}
		if i >= len(columns) || !columns[i].Seen() {
			empty = empty || len(rows) > 0 && len(f) == 0
			continue
		}
		if !columns[i].HasType() {
			continue
		}
		text = false
		if f = infer.TrimPadding(f); len(f) > 0 && !columns[i].FitsValue(f) {
			return true
		}
		if isYear(f) && !yearsBelow(rows, i) {
			years++
		} else if len(f) > 0 {
			years = -len(head.fields)
		}
	}
	if !text {
		return years > 0
	}
	filled := head.countFilledFields()
	switch {
	case len(rows) == 0: // a single line could be a header without rows or a row without a header
		return !slices.ContainsFunc(head.fields, func(f []byte) bool { return len(f) > 0 && f[0]-'0' <= 9 })
	case empty:
		return isName(head.fields[0]) && filled >= len(head.fields)-emptyColumns(columns)
	}
	return !behindTitles || 2*filled >= len(head.fields)
}

// repeatsName reports whether a column name also appears as a value in its column. It returns false
// if the whole header is repeated, as it is in concatenated files.
func repeatsName(head numberedRow, rows []numberedRow) bool {
	some := false
	for _, r := range rows {
		same := 0
		for i, f := range head.fields {
			if i < len(r.fields) && len(f) > 0 && bytes.Equal(f, r.fields[i]) {
				same++
			}
		}
		if same == len(head.fields) && same > 1 {
			return false
		}
		some = some || same > 0
	}
	return some
}

// looksLikeRows reports whether the candidate header looks like a data row. That is the case if it
// contains a number or a date in the same human-readable format as all the values below it.
func looksLikeRows(head numberedRow, rows []numberedRow) bool {
	for i, g := range guessTypes(rows) {
		if i < len(head.fields) && g.Resembles(head.fields[i]) {
			return true
		}
	}
	return false
}

func emptyColumns(columns []infer.ColumnGuess) (n int) {
	for _, c := range columns {
		if !c.Seen() {
			n++
		}
	}
	return n
}

// isName reports whether f starts with a letter, an underscore or a non-ASCII character.
func isName(f []byte) bool {
	return len(f) > 0 && (f[0]|0x20 >= 'a' && f[0]|0x20 <= 'z' || f[0] == '_' || f[0] >= 0x80)
}

func isYear(f []byte) bool {
	n, err := strconv.Atoi(string(f))
	return err == nil && len(f) == 4 && n >= 1800 && n <= 2100
}

// yearsBelow reports whether all values in the given column are years.
func yearsBelow(rows []numberedRow, at int) bool {
	return !slices.ContainsFunc(rows, func(r numberedRow) bool {
		return at < len(r.fields) && len(r.fields[at]) > 0 && !isYear(r.fields[at])
	})
}

// noticeHeader adds a notice if the result of header detection might surprise the user.
func (l *Layout) noticeHeader(rows []numberedRow) {
	head, below := rows[0], rows[1:]
	titles, _ := l.findPaddedTitles(rows)
	switch first := head.fields[0]; {
	case titles > 0:
		skip := l.Skip + rows[titles].line - head.line
		l.notice("the column names may be on line %d; use skip = %d to skip the lines above it", skip+1, skip)
	case l.Header && head.countFilledFields() == 1 && len(head.fields) > 2:
		l.notice("the first line names only one of the %d columns; if it is a title, use skip = %d to skip it",
			len(head.fields), l.Skip+1)
	case l.Header && head.mayBeComment() && len(below) > 0 && (head.isComment() || len(head.fields) == 1):
		l.notice("the first line was used as the header; use skip = %d to skip it, "+
			"or header = false to read it as a row", l.Skip+1)
	case l.Header && (indexColumns(head, below) > 0 && !hasRowNumbers(below) || looksLikeRows(head, below) ||
		repeatsName(head, below) || hasShapeOfRows(head, below)):
		l.notice("the first line was used as the header; use header = false to read it as a row")
	case !l.Header:
		l.notice("the first line looks like data, so the columns are named column0, column1, …; " +
			"use header = true to read it as the header")
	case len(below) > 0 && len(first) > 0 && first[0]-'0' <= 9 && !isYear(first):
		l.notice("the first line was used as the header; use header = false to read it as a row")
	}
}
