package layout

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/rainsql/rainsql/connect"
)

// noticeLinesAbove names the lines that were passed over besides those that an option says.
func (l *Layout) noticeLinesAbove(declared int) {
	l.notice("passed over %s above the table; skip = %d says so, skip = 0 keeps them", lines(l.Skip-declared), l.Skip)
}

func lines(n int) string {
	if n == 1 {
		return "1 line"
	}
	return strconv.Itoa(n) + " lines"
}

// countTitles returns how many of the rows come before the table: they are narrower than it.
func (l *Layout) countTitles(rows []numberedRow, g GivenLayout) int {
	widths := map[int]int{}
	for _, r := range rows {
		widths[len(r.fields)]++
	}
	own := len(rows[0].fields)
	width, most := own, widths[own]*(own-1)
	for _, w := range slices.Sorted(maps.Keys(widths)) {
		if s := widths[w] * (w - 1); s > most || s == most && width > own { // of wider tables the widest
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
	case 10*alike < 9*len(rows[first:]): // not much of a table either
		return 0
	case width == 2 && 2*above > alike, above > 2*alike: // the odd ones are those
		return 0
	}
	return first
}

// checkTitles returns an error where a line above the table, the first of the rows, may as well be its header, which would then be lost.
func (l *Layout) checkTitles(rows []numberedRow, first int, g GivenLayout) *connect.Error {
	head, below, above := rows[first], rows[first+1:], rows[first-1]
	filled, width := above.countFilledFields(), len(head.fields)
	named := l.isHeader(head, below, true) && !slices.ContainsFunc(head.fields, isNumber) // 447,045 may be one number with a comma
	switch {
	case head.line > above.nextRow: // a blank line parts them
	case named && (first > 1 || hasTypedColumn(below)), !distinct(above.fields):
	case filled < 2 && (width > 2 || g.Delimiter != 0):
	case filled < 2:
		return &connect.Error{
			Line: int64(l.Skip), Msg: "a single field stands above rows of two, as a title or as the name of one column",
			Hint: fmt.Sprintf("skip = %d passes over it, delimiter = '' reads one column", l.Skip),
		}
	default:
		return &connect.Error{
			Line: int64(l.Skip), Msg: fmt.Sprintf("%d fields stand above rows of %d, as a title or as a header that lacks names", filled, width),
			Hint: fmt.Sprintf("skip = %d passes over them", l.Skip),
		}
	}
	return nil
}

// isNumber reports a field of digits alone.
func isNumber(field []byte) bool { return len(field) > 0 && len(bytes.Trim(field, "0123456789")) == 0 }
