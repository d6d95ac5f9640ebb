package layout

import (
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/connect"
)

// mark is the character that starts a comment by default.
const mark = '#'

// mayBeComment reports whether the row starts with an unquoted comment character.
func (r *numberedRow) mayBeComment() bool {
	return len(r.fields[0]) > 0 && r.fields[0][0] == mark && !r.quoted[0]
}

// isComment reports whether the row looks like a comment written by a person, meaning that no
// letter or digit directly follows the comment character.
func (r *row) isComment() bool {
	f := r.fields[0]
	if len(f) < 2 {
		return true
	}
	c := f[1] | 0x20
	return c-'0' > 9 && (c < 'a' || c > 'z') && c < 0x80
}

// couldBeRow reports whether a line that starts with the comment character could be a row, possibly
// malformed, of a table with the given width.
func (r *row) couldBeRow(width int) bool {
	return len(r.fields) == width || len(r.fields) > 1 && !r.isComment()
}

// findComments counts the comment lines above the table. It also reports whether the table itself
// contains comments. Lines within the table count as comments only if every such line can be
// distinguished from a row. That is never possible in a single-column table.
func (l *Layout) findComments(rows []numberedRow) (above int, inTable bool) {
	width := l.widthBeside(rows)
	plain := slices.IndexFunc(rows, func(r numberedRow) bool { return !r.mayBeComment() })
	if plain < 0 || plain == 0 && !slices.ContainsFunc(rows, func(r numberedRow) bool { return r.mayBeComment() }) {
		return 0, false
	}
	named := plain+1 < len(rows) && l.isHeader(rows[plain], rows[plain+1:], false) && hasTypedColumn(rows[plain+1:])
	for above < plain && (width > 1 && len(rows[above].fields) != width || named && rows[above].isComment()) {
		above++
	}
	if width == 1 || above < plain { // the header also starts with the comment character
		return above, false
	}
	for _, r := range rows[plain:] {
		if r.mayBeComment() {
			if r.couldBeRow(width) {
				return above, false
			}
			inTable = true
		}
	}
	return above, inTable
}

// widthBeside returns the most common width among the rows that do not start with the comment
// character.
func (l *Layout) widthBeside(rows []numberedRow) (usualWidth int) {
	widths := map[int]int{}
	for _, r := range rows {
		if !r.mayBeComment() {
			widths[len(r.fields)]++
		}
	}
	for w, n := range widths {
		if n > widths[usualWidth] || n == widths[usualWidth] && w > usualWidth {
			usualWidth = w
		}
	}
	return usualWidth
}

// noticeComments adds a notice that comment lines were skipped, and explains how to read them as
// rows instead. Lines that clearly look like comments need no notice.
func (l *Layout) noticeComments(rows []numberedRow, above int) {
	for _, r := range rows {
		if r.mayBeComment() && !r.isComment() {
			l.notice("skipped lines that start with %c, such as line %d; specify comment = '%[1]c' to confirm, "+
				"or (comment = '', on_error = 'null') to read them as rows", mark, above+r.line+1)
			return
		}
	}
}

// checkCommentLine returns an error if a line starts with the comment character but could also be a
// row. It does so only if the comment character was detected rather than specified by the user.
func (l *Layout) checkCommentLine(text []byte, line int64) error {
	var r row
	if !l.CommentGuessed {
		return nil
	}
	if l.parse(&r, text, 0, true); !r.couldBeRow(l.Width) {
		return nil
	}
	return &connect.Error{
		Line: line, Msg: fmt.Sprintf("this row starts with %c, like the comments above it", l.Comment),
		Hint: fmt.Sprintf("use comment = '%c' to skip it too, or (comment = '', on_error = 'skip') to read it and "+
			"skip the comments", l.Comment),
	}
}
