package layout

import (
	"bytes"
	"slices"
)

// noticeDialect reports a detected delimiter or escape for which the text allows another reading.
func (l *Layout) noticeDialect(rows []numberedRow, g GivenLayout) {
	if len(rows) == 0 {
		return
	}
	if g.Delimiter == 0 && l.Width == 2 && emptyColumn(rows, 1) {
		for _, other := range []byte(",;\t|") {
			n := bytes.Count(rows[0].fields[0], []byte{other})
			differs := func(r numberedRow) bool { return r.quoted[0] || bytes.Count(r.fields[0], []byte{other}) != n }
			if n > 0 && !slices.ContainsFunc(rows, differs) {
				l.notice("the delimiter %q only ends its lines; delimiter = %q splits the values", l.Delimiter, other)
				break
			}
		}
	}
	keepsBackslash := func(r numberedRow) bool {
		return slices.ContainsFunc(r.fields, func(f []byte) bool {
			i := bytes.IndexByte(f, l.Escape)
			return i >= 0 && i+1 < len(f) && f[i+1] != ' '
		})
	}
	if g.Escape == nil && l.Escape != 0 && slices.ContainsFunc(rows, keepsBackslash) {
		l.notice("a backslash is read as an escape only before a quote or another backslash; elsewhere it is kept")
	}
}
