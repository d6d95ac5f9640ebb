package column

import (
	"strconv"
	"strings"
)

// QuoteName formats a column name as an RQL identifier, quoting it if necessary.
func QuoteName(name string) string {
	for i, r := range name {
		if r != '_' && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (i == 0 || r < '0' || r > '9') {
			return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
		}
	}
	return name
}

// quoteText formats a value in single quotes and escapes unprintable characters.
func quoteText(v []byte) string {
	q := strconv.Quote(string(v))
	q = strings.ReplaceAll(q[1:len(q)-1], `\"`, `"`)
	return "'" + strings.ReplaceAll(q, "'", "''") + "'"
}
