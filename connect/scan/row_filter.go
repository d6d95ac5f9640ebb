package scan

import (
	"strings"
	"unicode"

	"github.com/rainsql/rainsql/connect"
)

// A RowFilter is a Walker that can skip rows quickly. A Format whose Sifts field is true must
// provide one.
type RowFilter interface {
	// FilterRows restricts the walker to rows that contain at least one of the given strings. It is
	// called before the first chunk.
	FilterRows(texts [][]byte)
}

// requiredTexts returns a list of substrings. Every row that satisfies the scan's conditions
// contains at least one of them. The result is nil if the conditions imply no such substrings.
func requiredTexts(scan connect.Scan) [][]byte {
	longest := ""
	for _, c := range scan.Where {
		text, ok := c.Value.(string)
		if ok && (c.Op == connect.Equal || c.Op == connect.Contains) {
			if piece := longestPlainPart(text); len(piece) > len(longest) {
				longest = piece
			}
		}
	}
	if longest != "" {
		return [][]byte{[]byte(longest)}
	}
	for _, c := range scan.OneOf {
		var texts [][]byte
		for _, v := range c.Values {
			if piece := longestPlainPart(v); piece != "" {
				texts = append(texts, []byte(piece))
			}
		}
		if len(texts) == len(c.Values) && len(texts) <= maxRequiredTexts {
			return texts
		}
	}
	return nil
}

// maxRequiredTexts limits the number of substrings searched for, since each costs a pass over the
// file.
const maxRequiredTexts = 8

// longestPlainPart returns the longest substring of the given text that would never be escaped in a
// file.
func longestPlainPart(text string) (longest string) {
	for piece := range strings.FieldsFuncSeq(text, func(r rune) bool {
		return r == '"' || r == '\\' || r == unicode.ReplacementChar || unicode.IsControl(r)
	}) {
		if len(piece) > len(longest) {
			longest = piece
		}
	}
	return longest
}
