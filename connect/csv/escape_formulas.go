package csv

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"
)

// formulaSigns are the characters that start a formula. Some East Asian versions of Excel accept
// the full-width forms.
const formulaSigns = "=+-@＝＋－＠"

// escapeFormula puts an apostrophe before text that a spreadsheet could evaluate (CSV injection).
// The result named quote is true if the field should also be quoted. Without quotes, a spreadsheet
// that splits lines at a different delimiter could start a cell in the middle of the text.
func escapeFormula(v []byte) (escaped []byte, quote bool) {
	first, _ := utf8.DecodeRune(bytes.TrimLeftFunc(v, unicode.IsSpace)) // spreadsheets may trim fields
	if strings.ContainsRune(formulaSigns, first) || len(v) > 0 && (v[0] == '\t' || v[0] == '\r' || v[0] == '\n') {
		return append([]byte{'\''}, v...), true
	}
	return v, bytes.ContainsAny(v, ",;\t")
}
