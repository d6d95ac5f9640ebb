package layout

import (
	"bytes"
	"slices"
)

// None is the delimiter for text in which every line is a single field, whatever it contains. It is
// a byte that almost never occurs in real data.
const None = Separator

// isSingleColumn reports whether the text is a single column even though some values contain an
// apparent delimiter. The first line, which is the column name, must not contain that delimiter.
func (l *Layout) isSingleColumn(rows []numberedRow, g GivenLayout) bool {
	if g.Skip < 0 && g.Comment == nil {
		lead, _ := l.findComments(rows)
		rows = rows[lead:]
	}
	if len(rows) < 2 || len(rows[0].fields) != 1 && !rows[0].mayBeComment() {
		return false
	}
	below, alone, alike := rows[1:], 0, true
	for _, r := range below {
		if len(r.fields) == 1 {
			alone++
		}
		alike = alike && len(r.fields) == len(below[0].fields)
	}
	if len(rows[0].fields) > 1 { // the first row is a comment, but in a single-column table a comment counts as a row
		return alone == len(below)
	}
	if g.Skip < 0 && l.countTitles(rows, g) > 0 &&
		(len(below) > 1 && len(below[0].fields) > 2 || rows[1].line > rows[0].nextRow) {
		return false
	}
	inText := l.hasDelimitersInText(below)
	switch {
	case 2*alone >= len(below):
	case !inText, hasTypedColumn(below) && l.isHeader(below[0], below[1:], false):
		return false
	}
	switch parted := slices.IndexFunc(rows, func(r numberedRow) bool { return len(r.fields) > 1 }); {
	case parted >= 0 && alike:
		l.notice("the file was read as a single column whose values contain '%c'; "+
			"use delimiter = '%[1]c' to split them", l.Delimiter)
	case parted >= 0 && !inText:
		l.notice("the file was read as a single column; if a table starts further down, use skip = %d",
			l.Skip+rows[parted].line)
	}
	return true
}

// hasDelimitersInText reports whether most delimiters in the rows appear to be punctuation in
// sentences or decimal commas.
func (l *Layout) hasDelimitersInText(rows []numberedRow) bool {
	parts, within := 0, 0
	for _, r := range rows {
		decimal := len(r.fields) == 2 && l.Delimiter == ',' && number(r.fields[0]) && number(r.fields[1])
		for i, f := range r.fields[1:] {
			parts++
			if decimal || l.Blanks || len(f) > 0 && f[0] == ' ' && !r.quoted[i+1] {
				within++
			}
		}
	}
	return 4*within >= 3*parts
}

func number(f []byte) bool {
	f = bytes.TrimPrefix(f, []byte{'-'})
	return len(f) > 0 && len(bytes.Trim(f, "0123456789")) == 0
}
