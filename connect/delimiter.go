package connect

import "strings"

// OtherDelimiter suggests a delimiter for a CSV file whose first row was read as a single field. It
// returns a semicolon, a vertical bar or a tab, spelled as for the delimiter option, or "" if the
// row contains none of them.
func OtherDelimiter(first string) string {
	switch i := strings.IndexAny(first, ";\t|"); {
	case i < 0:
		return ""
	case first[i] == '\t':
		return `\t`
	default:
		return first[i : i+1]
	}
}
