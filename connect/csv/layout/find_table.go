package layout

import (
	"fmt"
	"slices"
)

// findTable locates the table in the sampled rows. It determines the number of lines above the
// table, its header and its width.
func (l *Layout) findTable(rows []numberedRow, g GivenLayout) {
	if len(rows) == 0 {
		return
	}
	all, lead, among := rows, 0, false
	if g.Comment == nil {
		if lead, among = l.findComments(rows); g.Skip == 0 {
			lead = 0
		}
		if rows = rows[lead:]; among {
			rows = slices.DeleteFunc(slices.Clone(rows), func(r numberedRow) bool { return r.mayBeComment() })
		}
	}
	first, narrow := 0, 0 // the variable named narrow counts the title lines that have fewer fields than the table
	if g.Skip < 0 {
		narrow = l.countTitles(rows, g)
		first = narrow
	}
	if g.Skip < 0 && (g.Header == nil || *g.Header) {
		if narrow > 0 && isHeaderOfPaddedRows(rows[narrow-1], rows[narrow:]) {
			first, narrow = narrow-1, 0
		} else if narrow == 0 && lead > 0 && !all[lead-1].isComment() && isHeaderOfPaddedRows(all[lead-1], rows) {
			lead-- // the first column name starts with the comment character
			rows = append([]numberedRow{all[lead]}, rows...)
		} else if padded, certain := l.findPaddedTitles(rows[first:]); certain {
			first, narrow = first+padded, 0
		}
	}
	head := rows[first]
	below := rows[first+1:]
	said := l.Skip
	if lead+first > 0 {
		l.Skip += head.line
	}
	switch {
	case first > 0:
		l.noticeLinesAbove(said)
		if narrow > 0 {
			l.Fault = l.checkTitles(rows, first, g)
		}
	case slices.ContainsFunc(all[:lead], func(r numberedRow) bool { return !r.isComment() }):
		l.noticeLinesAbove(said)
	}
	if among && slices.ContainsFunc(all, func(r numberedRow) bool { return r.mayBeComment() && r.line > head.line }) {
		l.Comment, l.CommentGuessed = mark, true
		l.noticeComments(all[lead:], said)
	}
	l.Width = len(head.fields)
	l.Above = said + head.line
	for _, r := range all {
		odd := r.odd || l.CommentGuessed && r.mayBeComment()
		l.Odd = l.Odd || odd
		l.Within = l.Within || odd && r.line >= head.line
	}
	l.Within = l.Within || l.Comment != 0 && !l.CommentGuessed
	short := len(below) > 0 && (first == 0 && isHeaderOfNamedRows(head, below) || isHeaderOfPaddedRows(head, below))
	switch {
	case g.Header != nil:
		l.Header = *g.Header
	case g.Names > 0 && g.Names == l.Width && !l.isHeader(head, below, l.Skip > said):
		l.Header = false
	default:
		l.Header = short || l.isHeader(head, below, l.Skip > said)
		l.noticeHeader(rows[first:])
	}
	l.Below = 0
	if !l.Header {
		if at := slices.IndexFunc(all, func(r numberedRow) bool { return r.line == head.line }); at > 0 {
			l.Below = all[at-1].next
		}
		return
	}
	l.Below = head.next
	l.Names = head.copyFields()
	if short {
		l.Width, l.Short = len(below[0].fields), true
		if emptyColumn(below, l.Width-1) {
			l.Names = append(l.Names, make([]string, l.Width-len(l.Names))...)
		} else {
			l.Names = append([]string{""}, l.Names...)
			l.notice("the header has one field fewer than the rows, so the first column is unnamed")
		}
	}
}

func (l *Layout) notice(format string, args ...any) {
	l.Notices = append(l.Notices, fmt.Sprintf(format, args...))
}
