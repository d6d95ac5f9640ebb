package layout

import (
	"bytes"
	"slices"
	"strconv"
	"unicode"

	"github.com/rainsql/rainsql/connect/infer"
)

// isHeaderOfNamedRows tells whether a line is the header of rows that have one field more: names of rows, which have none of
// their own, or nothing behind a last delimiter.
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

// isHeaderOfPaddedRows reports whether a line is the header of rows that end with more delimiters than
// it does: it names every column that has values, and the first row is not a header itself.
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

// hasShapeOfRows reports whether a name looks like one more value of its column: all values have its
// length and its punctuation, as codes and times do, or all are email addresses or URLs like it.
func hasShapeOfRows(head numberedRow, rows []numberedRow) bool {
	if len(rows) < 3 {
		return false
	}
	for i, name := range head.fields {
		all := func(alike func(f []byte) bool) bool {
			return !slices.ContainsFunc(rows, func(r numberedRow) bool { return i >= len(r.fields) || !alike(r.fields[i]) })
		}
		for _, sign := range [][]byte{[]byte("@"), []byte("://")} {
			if bytes.Contains(name, sign) && all(func(f []byte) bool { return bytes.Contains(f, sign) }) {
				return true
			}
		}
		if shape := shapeOf(name); bytes.ContainsAny(shape, "0-:/.") && all(func(f []byte) bool { return bytes.Equal(shapeOf(f), shape) }) {
			return true
		}
	}
	return false
}

// shapeOf replaces each letter with a and each digit with 0. In a value with punctuation, digits become
// a as well, because the parts of a code may mix both.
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

// distinct reports fields that may be names: none is empty or there twice.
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

// guessTypes gives the types of the columns.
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

// isHeader tells whether a line holds the names of the columns: its values do not fit those of the rows below. Where those are nothing but text it does,
// unless it cannot.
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
	case len(rows) == 0: // a header without rows, or a row without a header
		return !slices.ContainsFunc(head.fields, func(f []byte) bool { return len(f) > 0 && f[0]-'0' <= 9 })
	case empty:
		return isName(head.fields[0]) && filled >= len(head.fields)-emptyColumns(columns)
	}
	return !behindTitles || 2*filled >= len(head.fields)
}

// repeatsName tells whether a name is among the values below it, but not all names together, as where files with a header have been joined.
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

// looksLikeRows tells whether the names hold a number or a date as people write them, as all rows below do.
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

// isName reports text that begins as names do.
func isName(f []byte) bool {
	return len(f) > 0 && (f[0]|0x20 >= 'a' && f[0]|0x20 <= 'z' || f[0] == '_' || f[0] >= 0x80)
}

func isYear(f []byte) bool {
	n, err := strconv.Atoi(string(f))
	return err == nil && len(f) == 4 && n >= 1800 && n <= 2100
}

// yearsBelow tells whether a column holds years itself.
func yearsBelow(rows []numberedRow, at int) bool {
	return !slices.ContainsFunc(rows, func(r numberedRow) bool { return at < len(r.fields) && len(r.fields[at]) > 0 && !isYear(r.fields[at]) })
}

// noticeHeader tells the user which row is taken for the header, the first of the rows, if that might surprise.
func (l *Layout) noticeHeader(rows []numberedRow) {
	head, below := rows[0], rows[1:]
	titles, _ := l.findPaddedTitles(rows)
	switch first := head.fields[0]; {
	case titles > 0:
		skip := l.Skip + rows[titles].line - head.line
		l.notice("the names of its columns may be in line %d: skip = %d passes over what is above", skip+1, skip)
	case l.Header && head.countFilledFields() == 1 && len(head.fields) > 2:
		l.notice("its first line names one of %d columns; if that is a title, skip = %d passes over it", len(head.fields), l.Skip+1)
	case l.Header && head.mayBeComment() && len(below) > 0 && (head.isComment() || len(head.fields) == 1):
		l.notice("its first line was taken for the names of the columns; skip = %d passes over it, header = false reads it as a row", l.Skip+1)
	case l.Header && (indexColumns(head, below) > 0 && !hasRowNumbers(below) || looksLikeRows(head, below) || repeatsName(head, below) || hasShapeOfRows(head, below)):
		l.notice("its first line was taken for the names of the columns; header = false reads it as a row")
	case !l.Header:
		l.notice("its first line is a row like those below, so the columns are column0, column1, …; header = true takes it for their names")
	case len(below) > 0 && len(first) > 0 && first[0]-'0' <= 9 && !isYear(first):
		l.notice("its first line was taken for the names of the columns; header = false reads it as a row")
	}
}
