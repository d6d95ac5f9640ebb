package render

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/clipperhouse/displaywidth"

	"github.com/rainsql/rainsql/expr/text"
)

// cutMark marks truncated text.
const cutMark = "…"

// maxCellText is the maximum display width of a cell in a shortened or paged table.
const maxCellText = 200

// A cell is a value formatted for display.
type cell struct {
	text  string
	width int // display width
	null  bool
}

// value formats a value on one line, with control characters replaced.
func value(a arrow.Array, i int) string {
	if a.IsNull(i) {
		return "NULL"
	}
	return replaceControlCharacters(string(text.AppendValue(nil, a, i)))
}

func replaceControlCharacters(s string) string { return replaceControls(s, isControl) }

func replaceControls(s string, is func(rune) bool) string {
	if strings.IndexFunc(s, is) < 0 && utf8.ValidString(s) {
		return s
	}
	return strings.Map(func(r rune) rune {
		if is(r) {
			return '·'
		}
		return r
	}, s)
}

// isControl reports whether r is a control character or a bidirectional text control.
func isControl(r rune) bool {
	return r < ' ' || r >= 0x7f && r < 0xa0 || r > 0xa0 && unicode.Is(unicode.Bidi_Control, r)
}

// width returns the display width of s.
func width(s string) int { return displaywidth.String(s) }

// shorten truncates s to at most the given width, including the ellipsis, and returns the result
// and its width.
func shorten(s string, columns int) (string, int) {
	if w := width(s); w <= columns {
		return s, w
	}
	if columns < 1 {
		return "", 0
	}
	s = displaywidth.TruncateString(s, columns, cutMark)
	return s, width(s)
}

// fit truncates c to at most the given width.
func (c cell) fit(columns int) cell {
	if c.width > columns {
		c.text, c.width = shorten(c.text, columns)
	}
	return c
}

// A style is an ANSI escape sequence that sets text attributes.
type style string

const (
	plain style = ""
	bold  style = "\x1b[1m"
	dim   style = "\x1b[2m"
)

// set returns text wrapped in the style's escape sequences.
func (s style) set(text string) string {
	if s == plain || text == "" {
		return text
	}
	return string(s) + text + "\x1b[0m"
}
