package main

import "github.com/rainsql/rainsql/connect/csv/layout"

// decodeScript converts the contents of a script file to UTF-8. It handles UTF-16, which Windows
// shells write, and CR-only line endings. Input in any other encoding is returned unchanged so that
// the parser can report the position of the invalid bytes.
func decodeScript(b []byte) string {
	encoding, mark := layout.EncodingOf(b, true)
	switch encoding {
	case layout.UTF16LE, layout.UTF16BE, layout.UTF8:
		text, _ := layout.Text(b[mark:], encoding, true)
		return string(text)
	}
	return string(b)
}
