package layout

import (
	"bytes"
	"slices"

	"github.com/rainsql/rainsql/expr/text"
)

// maxPaddedTitles is how many titles and empty rows may be above a header.
const maxPaddedTitles = 20

// findPaddedTitles returns how many of the rows may be titles although they are as wide as the table,
// because a spreadsheet has padded them with delimiters. They have fewer values than the header below
// them. Unless the result is certain, the first row could also be a header that omits names.
func (l *Layout) findPaddedTitles(rows []numberedRow) (titles int, certain bool) {
	width, most := len(rows[0].fields), 0
	for _, r := range rows {
		most = max(most, r.countFilledFields())
	}
	if width == 1 || rows[0].countFilledFields() == most {
		return 0, false
	}
	widest := 0 // of the rows above
	for i, r := range rows[:min(len(rows), maxPaddedTitles+1)] {
		n, below := r.countFilledFields(), rows[i+1:]
		if len(r.fields) > width {
			break
		}
		// A header may lack the name of an index column, or of a column with a few remarks.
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
			return i, false // the rows above are a table of their own
		case hasTypedColumn(below):
			groups := widest > 1 && !separated && !hasDistinctNames(r) // the names are ambiguous without the row above
			return i, namesTypedColumns(r, below) && !groups && (sparse || widest < n)
		case widest <= 1 && len(below) > 0 && hasDistinctNames(r) && !repeatsName(r, below):
			title := separated || n > 2 && (i > 1 || slices.ContainsFunc(rows[0].fields, hasSeveralWords))
			return i, title && !hasShapeOfRows(r, below) && !looksLikeRows(r, below)
		case sparse && separated:
			return i, false
		}
		break
	}
	return 0, false
}

// namesTypedColumns reports whether a row is clearly a header: it has a name for every column of
// numbers or dates below it, and there is such a column. A row of data with n/a in one of them is not.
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

func hasSeveralWords(f []byte) bool { return len(bytes.Fields(f)) > 1 }

// hasDistinctNames reports whether no value occurs twice in a row.
func hasDistinctNames(r numberedRow) bool {
	return distinct(slices.DeleteFunc(slices.Clone(r.fields), func(f []byte) bool { return len(f) == 0 }))
}
