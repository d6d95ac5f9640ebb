package editor

import (
	"strings"
	"unicode"

	"github.com/clipperhouse/displaywidth"
	"github.com/clipperhouse/uax29/v2/graphemes"
)

// A row is one screen row, holding all or part of a line of text.
type row struct {
	from, to int // byte range in the text
	first    bool
}

// A layout is text wrapped into screen rows.
type layout struct {
	rows []row
	x, y int // cursor position in cells; x excludes the prompt
}

// layoutText wraps text into rows of the given width. A cursor at the end of a full row is placed
// at the start of the next row.
func layoutText(text string, at, width int) layout {
	width = max(width, 1)
	var l layout
	begin := 0
	for {
		end := len(text)
		if i := strings.IndexByte(text[begin:], '\n'); i >= 0 {
			end = begin + i
		}
		l.line(text, begin, end, at, width)
		if end == len(text) {
			return l
		}
		begin = end + 1
	}
}

func (l *layout) line(text string, begin, end, at, width int) {
	from, x, first := begin, 0, true
	for it := graphemes.FromString(text[begin:end]); it.Next(); {
		w := cellWidth(it.Value())
		pos := begin + it.Start()
		if x+w > width {
			l.rows = append(l.rows, row{from, pos, first})
			from, x, first = pos, 0, false
		}
		if pos == at {
			l.x, l.y = x, len(l.rows)
		}
		x += w
	}
	l.rows = append(l.rows, row{from, end, first})
	if at == end {
		l.x, l.y = x, len(l.rows)-1
		if x >= width {
			l.rows = append(l.rows, row{end, end, false})
			l.x, l.y = 0, len(l.rows)-1
		}
	}
}

// at returns the text offset of the grapheme at or before column x of row y.
func (l layout) at(text string, x, y int) int {
	r := l.rows[y]
	pos, col := r.from, 0
	for it := graphemes.FromString(text[r.from:r.to]); it.Next(); {
		if col >= x {
			return pos
		}
		col += cellWidth(it.Value())
		pos = r.from + it.End()
	}
	if y+1 < len(l.rows) && !l.rows[y+1].first && pos == r.to && r.from < r.to {
		// The end of a wrapped row is also the start of the next row, so step back to stay on this
		// one.
		return r.from + lastGrapheme(text[r.from:r.to])
	}
	return pos
}

func lastGrapheme(s string) int {
	at := 0
	for it := graphemes.FromString(s); it.Next(); {
		at = it.Start()
	}
	return at
}

// tabCells is the display width of a tab.
const tabCells = 4

// cellWidth returns the display width of a grapheme after conversion by printableText.
func cellWidth(g string) int {
	if g == "\t" {
		return tabCells
	}
	return displaywidth.String(printableText(g))
}

// printableText replaces tabs with spaces and control characters with dots.
func printableText(s string) string {
	if strings.IndexFunc(s, isControl) < 0 {
		return s
	}
	var sb strings.Builder
	for _, r := range s {
		switch {
		case r == '\t':
			sb.WriteString(strings.Repeat(" ", tabCells))
		case isControl(r):
			sb.WriteRune('·')
		default:
			sb.WriteRune(r)
		}
	}
	return sb.String()
}

func isControl(r rune) bool {
	return r < ' ' || r >= 0x7f && r < 0xa0 || r > 0xa0 && unicode.Is(unicode.Bidi_Control, r)
}
