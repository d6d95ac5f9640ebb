package layout

import (
	"bytes"
	"slices"
	"unicode/utf8"

	"github.com/rainsql/rainsql/connect/infer"
)

// columnPadding counts the unquoted values of a column that have spaces around them.
type columnPadding struct {
	filled, leading, trailing int
	width, trimmedWidth       sameWidth
	hasSpaces                 bool // some value is padded or consists only of spaces
	hasOnlySpaces             bool // some value consists only of spaces
}

func countPadding(rows []numberedRow) (columns []columnPadding) {
	for _, r := range rows {
		for i, f := range r.fields {
			if i == len(columns) {
				columns = append(columns, columnPadding{})
			}
			if len(f) == 0 || r.quoted[i] {
				continue
			}
			c := &columns[i]
			trimmed := bytes.Trim(f, " ")
			c.hasSpaces = c.hasSpaces || len(trimmed) < len(f)
			c.width.add(utf8.RuneCount(f))
			c.trimmedWidth.add(utf8.RuneCount(trimmed))
			if len(trimmed) == 0 {
				c.hasOnlySpaces = true
				continue
			}
			c.filled++
			if f[0] == ' ' {
				c.leading++
			}
			if f[len(f)-1] == ' ' {
				c.trailing++
			}
		}
	}
	return columns
}

// sameWidth tracks whether all values have the same width.
type sameWidth struct {
	first         int
	seen, differs bool
}

func (w *sameWidth) add(width int) {
	if !w.seen {
		w.first, w.seen = width, true
	}
	w.differs = w.differs || width != w.first
}

// isAligned reports whether values of different lengths are padded to the same width.
func (c columnPadding) isAligned() bool { return !c.width.differs && c.trimmedWidth.differs }

// findPadding reports whether to trim the spaces around all fields, and whether those spaces are
// just the conventional ones after a delimiter. Padded numbers and dates parse anyway, so padding
// in those columns alone does not justify changing the strings. However, a field that contains only
// spaces makes its column a STRING column unless the field is trimmed.
func (l *Layout) findPadding(rows []numberedRow) (trim, leading bool) {
	all := countPadding(rows)
	hasLeading := func(i int) bool { return i > 0 && 2*all[i].leading > all[i].filled }
	hasTrailing := func(i int) bool { return all[i].trailing > 1 && 2*all[i].trailing >= all[i].filled }
	trailing := false
	for i := range all {
		leading, trailing = leading || hasLeading(i), trailing || hasTrailing(i)
	}
	if !leading && !trailing {
		return false, false
	}
	start := slices.IndexFunc(rows, func(r numberedRow) bool { return r.countFilledFields() > len(all)/2 })
	if start < 0 || start == len(rows)-1 {
		return leading, leading
	}
	head, values := rows[start], rows[start+1:]
	if !l.isHeader(head, values, false) {
		head, values = numberedRow{}, rows[start:]
	}
	guesses := guessTypes(values)
	fixedWidth, needsTrimming, hasOwnSpaces := false, false, false
	for i, c := range countPadding(values) {
		paddedName, typed := head.isPadded(i), guesses[i].HasType()
		if hasLeading(i) && (paddedName || !typed || c.hasOnlySpaces) {
			return true, true
		}
		needsTrimming = needsTrimming || hasLeading(i) || typed && hasTrailing(i) && c.hasOnlySpaces
		fixedWidth = fixedWidth || hasLeading(i) || hasTrailing(i) && (typed || paddedName)
		needsTrimming = needsTrimming || paddedName || !typed && c.isAligned()
		hasOwnSpaces = hasOwnSpaces || !typed && c.hasSpaces && !paddedName && !c.isAligned()
	}
	return fixedWidth && needsTrimming && !hasOwnSpaces, leading
}

func (r *row) isPadded(i int) bool {
	return i < len(r.fields) && !r.quoted[i] && len(infer.TrimPadding(r.fields[i])) < len(r.fields[i])
}
