package editor

import (
	"fmt"
	"strings"

	tea "charm.land/bubbletea/v2"
	"github.com/clipperhouse/displaywidth"
)

// menuRows is the maximum number of candidates shown at a time.
const menuRows = 8

// Styles for the editor's own elements, as SGR parameters.
const (
	stylePrompt = "1"
	styleDim    = "2"
	styleChosen = "7"
)

func sgr(style, s string) string {
	if style == "" || s == "" {
		return s
	}
	return "\x1b[" + style + "m" + s + "\x1b[0m"
}

// style returns s, or "" if color is disabled.
func (c Config) style(s string) string {
	if !c.Color {
		return ""
	}
	return s
}

// textWidth returns the width available to the right of the prompt.
func (m *model) textWidth() int { return max(m.width-displaywidth.String(m.cfg.Prompt), 10) }

// page returns the maximum number of text rows shown.
func (m *model) page() int {
	rows := m.height - 2
	switch {
	case m.menu != nil:
		rows -= m.menuHeight() + 1
	case m.search != nil || m.hint != "":
		rows--
	}
	return max(rows, 1)
}

// menuHeight returns the number of candidates shown, which is smaller on a short screen.
func (m *model) menuHeight() int {
	return max(min(len(m.menu.items), menuRows, m.height-4), 1)
}

// View implements tea.Model.
func (m *model) View() tea.View {
	if m.running {
		return tea.NewView("")
	}
	l := layoutText(m.buf.text, m.buf.at, m.textWidth())
	lines := m.textRows(l)
	y := l.y
	if page := m.page(); len(lines) > page {
		m.top = min(m.top, len(lines)-page)
		m.top = max(min(m.top, l.y), l.y-page+1)
		lines = lines[m.top : m.top+page]
		y -= m.top
		lines = append(lines, sgr(m.cfg.style(styleDim), fmt.Sprintf("row %d of %d", l.y+1, len(l.rows))))
	} else {
		m.top = 0
	}
	switch {
	case m.search != nil:
		lines = append(lines, m.searchRow())
	case m.menu != nil:
		lines = append(lines, m.menuRows()...)
	case m.hint != "":
		lines = append(lines, sgr(m.cfg.style(styleDim), m.hint))
	}
	v := tea.NewView(strings.Join(lines, "\n"))
	v.Cursor = tea.NewCursor(displaywidth.String(m.cfg.Prompt)+l.x, y)
	return v
}

// textRows returns the text's rows with prompts and highlighting.
func (m *model) textRows(l layout) []string {
	return paint(m.cfg, m.buf.text, l)
}

func paint(cfg Config, text string, l layout) []string {
	var spans []Span
	if cfg.Colour != nil {
		spans = cfg.Colour(text)
	}
	blank := strings.Repeat(" ", displaywidth.String(cfg.Prompt))
	lines := make([]string, len(l.rows))
	for i, r := range l.rows {
		var sb strings.Builder
		switch {
		case i == 0:
			sb.WriteString(sgr(cfg.style(stylePrompt), cfg.Prompt))
		case r.first:
			sb.WriteString(sgr(cfg.style(styleDim), cfg.Continue))
		default:
			sb.WriteString(blank)
		}
		for len(spans) > 0 && spans[0].To <= r.from {
			spans = spans[1:]
		}
		at := r.from
		for _, s := range spans {
			if s.From >= r.to {
				break
			}
			from, to := max(s.From, at), min(s.To, r.to)
			sb.WriteString(printableText(text[at:from]))
			sb.WriteString(sgr(s.Style, printableText(text[from:to])))
			at = to
		}
		sb.WriteString(printableText(text[at:r.to]))
		lines[i] = sb.String()
	}
	return lines
}

// RenderInput renders all of text as the editor would, so that it can be left on the screen after
// it is submitted. The result has no trailing newline.
func RenderInput(cfg Config, text string, width int) string {
	l := layoutText(text, 0, max(width-displaywidth.String(cfg.Prompt), 10))
	return strings.Join(paint(cfg, text, l), "\n")
}

func (m *model) searchRow() string {
	s, dim := m.search, m.cfg.style(styleDim)
	what := "search: "
	if s.query != "" && !s.found {
		what = "no match: "
	}
	return sgr(dim, what) + printableText(s.query) + sgr(dim, "  (Ctrl-R older, Ctrl-S newer, Esc edit, Ctrl-G cancel)")
}

// menuRows returns the menu's rows: the visible candidates with their details, and a count if some
// are hidden.
func (m *model) menuRows() []string {
	mn := m.menu
	n := m.menuHeight()
	mn.top = min(mn.top, len(mn.items)-n)
	if mn.chosen >= 0 {
		mn.top = max(min(mn.top, mn.chosen), mn.chosen-n+1)
	}
	wide := 0
	for _, it := range mn.items[mn.top : mn.top+n] {
		wide = max(wide, displaywidth.String(printableText(it.Text)))
	}
	wide = min(wide, m.width/2)
	var rows []string
	for i, it := range mn.items[mn.top : mn.top+n] {
		name := displaywidth.TruncateString(printableText(it.Text), wide, "…")
		name += strings.Repeat(" ", max(wide-displaywidth.String(name), 0))
		detail := displaywidth.TruncateString(printableText(it.Detail), max(m.width-wide-5, 0), "…")
		style := ""
		if mn.top+i == mn.chosen {
			style = styleChosen
		}
		rows = append(rows, "  "+sgr(style, name)+"  "+sgr(m.cfg.style(styleDim), detail))
	}
	if len(mn.items) > n {
		rows = append(rows, sgr(m.cfg.style(styleDim), fmt.Sprintf("  %d of %d; Tab for more, Esc to close",
			max(mn.chosen+1, n), len(mn.items))))
	}
	return rows
}
