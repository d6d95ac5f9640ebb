package layout

import (
	"bytes"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rainsql/rainsql/expr/text"
)

// maxPaddedTitles is the maximum number of titles and empty rows above a header.
const maxPaddedTitles = 20

// findPaddedTitles returns the number of leading rows that may be titles. Spreadsheets pad such
// rows with delimiters to the width of the table, so they have fewer values than the header below
// them. If the result named certain is false, the first row could also be a header with missing
// names.
func (l *Layout) findPaddedTitles(rows []numberedRow) (titles int, certain bool) {
	width, most := len(rows[0].fields), 0
	for _, r := range rows {
		most = max(most, r.countFilledFields())
	}
	if width == 1 || rows[0].countFilledFields() == most {
		return 0, false
	}
	widest := 0 // largest number of non-empty fields in any earlier row
	for i, r := range rows[:min(len(rows), maxPaddedTitles+1)] {
		n, below := r.countFilledFields(), rows[i+1:]
		if len(r.fields) > width {
			break
		}
		// A header may have no name for an index column or for a mostly empty column of remarks.
		full := n == most || n > widest && n > 1 && 2*n > most && len(r.fields) == width && namesTypedColumns(r, below)
		if !full {
			widest = max(widest, n)
			continue
		}
		if i == 0 || len(r.fields) < width || !l.isHeader(r, below, true) {
			break
		}
		separated := rows[i-1].countFilledFields() == 0 || r.line > rows[i-1].nextRow
		sparse := 2*widest <= width
		switch {
		case !sparse && !separated:
		case i > 2 && rows[0].countFilledFields() > 1 && namesTypedColumns(rows[0], rows[1:i]):
			return i, false // the rows above form a separate table
		case hasTypedColumn(below):
			// The names would be ambiguous without the row above them.
			groups := widest > 1 && !separated && !hasDistinctNames(r)
			partialHeader := i == 1 && !separated && widest > 1 && hasOnlyNames(rows[0]) && !hasGaps(rows[0])
			return i, namesTypedColumns(r, below) && !groups && !partialHeader && (sparse || widest < n)
		case widest <= 1 && len(below) > 0 && hasDistinctNames(r) && !repeatsName(r, below):
			title := separated || n > 2 && (i > 1 || isTitleOfText(rows[0], r, below))
			return i, title && !hasShapeOfRows(r, below) && !looksLikeRows(r, below)
		case sparse && separated:
			return i, false
		}
		break
	}
	return 0, false
}

// namesTypedColumns reports whether the row in the head argument is clearly a header. There must be
// at least one numeric or date column below it, and the row must have a name for each such column.
// A data row with n/a in those columns does not qualify.
func namesTypedColumns(head numberedRow, rows []numberedRow) bool {
	found, index := false, indexColumns(head, rows)
	for i, g := range guessTypes(rows) {
		if i < index || !g.HasType() {
			continue
		}
		if i >= len(head.fields) {
			return false
		}
		name := head.fields[i]
		if len(name) == 0 || text.IsNullWord(name) || g.FitsValue(name) && (!isYear(name) || yearsBelow(rows, i)) {
			return false
		}
		found = true
	}
	return found
}

// couldBeName reports whether a value is short and simple enough to be a column name.
func couldBeName(f []byte) bool {
	return isName(f) && len(bytes.Fields(f)) <= 2 && !bytes.ContainsAny(f, ":0123456789")
}

func hasOnlyNames(r numberedRow) bool {
	return !slices.ContainsFunc(r.fields, func(f []byte) bool { return len(f) > 0 && !couldBeName(f) })
}

// hasGaps reports whether row r has empty fields between non-empty ones, which happens when merged
// cells label groups of columns.
func hasGaps(r numberedRow) bool {
	first := slices.IndexFunc(r.fields, func(f []byte) bool { return len(f) > 0 })
	return slices.ContainsFunc(r.fields[first:first+r.countFilledFields()], func(f []byte) bool { return len(f) == 0 })
}

// commonNames are words that are frequent in headers and rare as values.
const commonNames = " address author category city code comment company country date department description " +
	"email id key " +
	"label name note phone product region role state status title type url user value "

// isTitleOfText handles tables that have no typed columns. It reports whether the first row is a
// title rather than a header with only one name. A title such as "Staff list" looks like a column
// name such as "Full name". In such cases, the row counts as a title only if the next row looks
// like a header.
func isTitleOfText(first, next numberedRow, below []numberedRow) bool {
	if !slices.ContainsFunc(first.fields, func(f []byte) bool { return len(bytes.Fields(f)) > 1 }) {
		return false
	}
	if !hasOnlyNames(first) {
		return true
	}
	startsLower := func(f []byte) bool { r, _ := utf8.DecodeRune(f); return unicode.IsLower(r) }
	common, otherCase := 0, 0
	for i, name := range next.fields {
		if len(name) > 0 && strings.Contains(commonNames, " "+strings.ToLower(string(name))+" ") {
			common++
		}
		if !slices.ContainsFunc(below, func(r numberedRow) bool {
			return i >= len(r.fields) || len(r.fields[i]) == 0 || startsLower(r.fields[i]) == startsLower(name)
		}) {
			otherCase++
		}
	}
	return common > 0 || 2*otherCase > len(next.fields)
}

// hasDistinctNames reports whether the non-empty values of row r are unique.
func hasDistinctNames(r numberedRow) bool {
	return distinct(slices.DeleteFunc(slices.Clone(r.fields), func(f []byte) bool { return len(f) == 0 }))
}
