package xlsx

import (
	"bytes"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/csv/layout"
)

// findHeader detects the titles and the header in the first rows, using the same rules as for a CSV
// file.
func (t *table) findHeader(head []row, o connect.Options, ours bool) {
	if t.columns.width() == 0 {
		return
	}
	quote, none := byte('"'), byte(0)
	given := layout.GivenLayout{
		Delimiter: ',', Usual: ',', Quote: &quote, Escape: &none, Comment: &none,
		Skip: -1, Header: o.Header, Names: len(o.Columns),
	}
	if o.Skip != nil || ours {
		given.Skip = t.above
	}
	if ours && o.Header == nil {
		given.Header = new(head[0].cell(0).kind == headerCell)
	}
	lines := t.headText(head, given.Skip < 0)
	l, _ := layout.Detect(lines, true, given)
	if l.Width != t.columns.width() { // the short lines are not titles
		lines = t.headText(head, false)
		l, _ = layout.Detect(lines, true, given)
	}
	hasError := func(r row) bool {
		return r.number <= l.Above && slices.ContainsFunc(r.cells, func(c cell) bool { return c.kind == errorCell })
	}
	if len(head) > 1 && slices.ContainsFunc(head[1:], hasError) { // rows of error cells look empty, but they are data
		given.Skip, lines = t.above, t.headText(head, false)
		l, _ = layout.Detect(lines, true, given)
	}
	first := slices.IndexFunc(head, func(r row) bool { return r.number > l.Above })
	if first < 0 {
		return
	}
	if !l.Header && given.Header == nil && t.isCertainHeader(head[first], head[first+1:]) {
		given.Header = new(true)
		if again, _ := layout.Detect(lines, true, given); again.Above == l.Above {
			l = again
		}
	}
	t.above, t.notices = l.Above, l.Notices
	if l.Header {
		t.above = head[first].number
		t.names = make([]string, t.columns.width())
		for i := range t.names {
			t.names[i] = head[first].cell(t.columns.from + i).text
		}
	}
}

// isCertainHeader reports whether the cell kinds identify row r as the header, even if its names
// look like numbers. This is the case if all cells of the row are text, and at least one column has
// only non-text values below the row.
func (t *table) isCertainHeader(r row, below []row) bool {
	certain := false
	for column := t.columns.from; column < t.columns.to; column++ {
		if !r.cell(column).isText() {
			return false
		}
		hasText := slices.ContainsFunc(below, func(r row) bool { return r.cell(column).isText() })
		certain = certain ||
			!hasText && slices.ContainsFunc(below, func(r row) bool { return r.cell(column).text != "" })
	}
	return certain
}

// headText returns the first rows as CSV, with line numbers that match the row numbers. If
// shortTitles is set, a leading row in which only the first cell has a value is not padded with
// delimiters, so that it is recognized as a title.
func (t *table) headText(head []row, shortTitles bool) (lines []byte) {
	shortTitles = shortTitles && t.columns.width() > 2
	line := 0
	for i, r := range head {
		if i >= 2 && len(lines) > line+maxHeadBytes || i > 0 && r.number-line > maxHeadBytes {
			break
		}
		lines = append(lines, bytes.Repeat([]byte{'\n'}, r.number-line-1)...)
		line = r.number
		end := t.columns.to
		if shortTitles = shortTitles && len(r.cells) == t.columns.from+1; shortTitles {
			end = len(r.cells)
		}
		for column := t.columns.from; column < end; column++ {
			if column > t.columns.from {
				lines = append(lines, ',')
			}
			c := r.cell(column)
			c.text = strings.ToValidUTF8(c.text[:min(len(c.text), maxGuessedBytes)], "")
			if end-t.columns.from == 1 && c.text == "" { // otherwise the row would be a blank line
				c.kind = textCell
			}
			lines = appendField(lines, c, " ")
		}
		lines = append(lines, '\n')
	}
	return lines
}
