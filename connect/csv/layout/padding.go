package layout

import (
	"bytes"
	"slices"

	"github.com/rainsql/rainsql/connect/infer"
)

// haveLeadingBlanks reports whether most values of some column after the first begin with a space.
func haveLeadingBlanks(rows []numberedRow) bool {
	var blank, filled []int
	for _, r := range rows {
		for i, f := range r.fields {
			if i == len(blank) {
				blank, filled = append(blank, 0), append(filled, 0)
			}
			if len(f) == 0 || r.quoted[i] {
				continue
			}
			filled[i]++
			if f[0] == ' ' && len(bytes.TrimLeft(f, " ")) > 0 {
				blank[i]++
			}
		}
	}
	for i := 1; i < len(blank); i++ {
		if blank[i] > 0 && 2*blank[i] > filled[i] {
			return true
		}
	}
	return false
}

// haveTrailingBlanks reports whether the fields are padded on the right, as in a fixed-width export:
// at least half of the values in some column are. Text may end with a space on purpose, so a column
// of text counts only if its name is padded too.
func haveTrailingBlanks(rows []numberedRow) bool {
	var padded, filled []int
	for _, r := range rows {
		for i, f := range r.fields {
			if i == len(padded) {
				padded, filled = append(padded, 0), append(filled, 0)
			}
			if len(infer.TrimPadding(f)) > 0 && !r.quoted[i] {
				filled[i]++
			}
			if r.hasTrailingBlank(i) {
				padded[i]++
			}
		}
	}
	if !slices.ContainsFunc(padded, func(n int) bool { return n > 1 }) {
		return false
	}
	start := slices.IndexFunc(rows, func(r numberedRow) bool { return r.countFilledFields() > len(padded)/2 })
	if start < 0 || start == len(rows)-1 {
		return false
	}
	head, columns := rows[start], guessTypes(rows[start+1:])
	for i, g := range columns {
		if padded[i] > 1 && 2*padded[i] >= filled[i] && (g.HasType() || head.hasTrailingBlank(i)) {
			return true
		}
	}
	return false
}

func (r *row) hasTrailingBlank(i int) bool {
	return i < len(r.fields) && !r.quoted[i] && bytes.HasSuffix(r.fields[i], []byte{' '}) &&
		len(infer.TrimPadding(r.fields[i])) > 0
}
