package layout

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/rainsql/rainsql/connect"
)

// noticeLinesAbove adds a notice if more lines were skipped than the skip option specifies.
func (l *Layout) noticeLinesAbove(declared int) {
	l.notice("skipped %s above the table; specify skip = %d to confirm, or skip = 0 to keep them",
		lines(l.Skip-declared), l.Skip)
}

func lines(n int) string {
	if n == 1 {
		return "1 line"
	}
	return strconv.Itoa(n) + " lines"
}

// countTitles returns the number of title rows, which precede the table and have fewer fields than
// its rows.
func (l *Layout) countTitles(rows []numberedRow, g GivenLayout) int {
	widths := map[int]int{}
	for _, r := range rows {
		widths[len(r.fields)]++
	}
	own := len(rows[0].fields)
	width, most := own, widths[own]*(own-1)
	for _, w := range slices.Sorted(maps.Keys(widths)) {
		if s := widths[w] * (w - 1); s > most || s == most && width > own { // break ties in favor of the widest table
			width, most = w, s
		}
	}
	if width <= own {
		return 0
	}
	first := slices.IndexFunc(rows, func(r numberedRow) bool { return len(r.fields) == width })
	alike, above := 0, 0
	for _, r := range rows[:first] {
		if f := r.fields[0]; len(f) == 0 || f[0] != '#' {
			above++
		}
	}
	for _, r := range rows[first:] {
		if len(r.fields) == width {
			alike++
		}
	}
	switch {
	case own == width-1 && own > 1 && first == 1 && isHeaderOfNamedRows(rows[0], rows[1:]):
		return 0
	case 10*alike < 9*len(rows[first:]): // too irregular to be a table
		return 0
	case width == 2 && 2*above > alike, above > 2*alike: // the wide rows are the outliers
		return 0
	}
	return first
}

// checkTitles returns an error if the line above rows[first] could be the header of the table.
// Skipping that line as a title would lose the header.
func (l *Layout) checkTitles(rows []numberedRow, first int, g GivenLayout) *connect.Error {
	head, below, above := rows[first], rows[first+1:], rows[first-1]
	filled, width := above.countFilledFields(), len(head.fields)
	// A line such as 447,045 may be a single number.
	named := l.isHeader(head, below, true) && !slices.ContainsFunc(head.fields, isNumber)
	switch {
	case head.line > above.nextRow: // a blank line separates the title from the table
	case named && (first > 1 || hasTypedColumn(below)), !distinct(above.fields):
	case filled < 2 && (width > 2 || g.Delimiter != 0):
	case filled < 2:
		return &connect.Error{
			Line: int64(l.Skip),
			Msg: "a line with one field comes before rows with two fields, so it could be a title or " +
				"the header of a single column",
			Hint: fmt.Sprintf("use skip = %d to skip it, or delimiter = '' to read one column", l.Skip),
		}
	default:
		return &connect.Error{
			Line: int64(l.Skip),
			Msg: fmt.Sprintf("a line with %d fields comes before rows with %d fields, "+
				"so it could be a title or an incomplete header", filled, width),
			Hint: fmt.Sprintf("use skip = %d to skip it", l.Skip),
		}
	}
	return nil
}

// isNumber reports whether a field consists only of digits.
func isNumber(field []byte) bool { return len(field) > 0 && len(bytes.Trim(field, "0123456789")) == 0 }
