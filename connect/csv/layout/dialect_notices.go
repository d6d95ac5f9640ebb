package layout

import (
	"bytes"
	"slices"
)

// noticeDialect adds a notice if the detected delimiter or escape character is ambiguous.
func (l *Layout) noticeDialect(rows []numberedRow, g GivenLayout) {
	if len(rows) == 0 {
		return
	}
	if g.Delimiter == 0 && l.Width == 2 && emptyColumn(rows, 1) {
		for _, other := range []byte(",;\t|") {
			n := bytes.Count(rows[0].fields[0], []byte{other})
			differs := func(r numberedRow) bool { return r.quoted[0] || bytes.Count(r.fields[0], []byte{other}) != n }
			if n > 0 && !slices.ContainsFunc(rows, differs) {
				l.notice("the delimiter %q appears only at the end of each line; "+
					"use delimiter = %q to split the values", l.Delimiter, other)
				break
			}
		}
	}
	if g.Names == 0 {
		l.noticeDetachedOffset(rows)
	}
	keepsBackslash := func(r numberedRow) bool {
		return slices.ContainsFunc(r.fields, func(f []byte) bool {
			i := bytes.IndexByte(f, l.Escape)
			return i >= 0 && i+1 < len(f) && f[i+1] != ' '
		})
	}
	if g.Escape == nil && l.Escape != 0 && slices.ContainsFunc(rows, keepsBackslash) {
		l.notice("backslashes escape only quotes and other backslashes; all other backslashes are read literally")
	}
}

// noticeDetachedOffset adds a notice for timestamps such as 2015-03-15 15:02:37 +0800. Such
// timestamps are not ISO 8601, so the user may expect a string. Instead, the user gets a TIMESTAMP
// that displays a different time of day.
func (l *Layout) noticeDetachedOffset(rows []numberedRow) {
	const dateAndTime = len("2015-03-15 15:02")
	for i, f := range rows[len(rows)-1].fields {
		at := bytes.LastIndexByte(f, ' ')
		if at < dateAndTime || at+1 == len(f) || f[at+1] != '+' && f[at+1] != '-' ||
			len(bytes.Trim(f[at+2:], "0:")) == 0 {
			continue
		}
		if columns := guessTypes(rows[len(rows)/2:]); columns[i].HasType() {
			l.notice("timestamps such as '%s' are converted to the session's time zone; "+
				"columns = (name STRING) keeps their UTC offsets", f)
			return
		}
	}
}
