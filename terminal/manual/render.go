package manual

import (
	"io"
	"strconv"
	"strings"
)

// minWidth is the smallest width that text is wrapped to.
const minWidth = 30

// Render writes a topic to w, wrapped to the given width. If color is true, it uses ANSI escape
// sequences. It returns any error from w.
func Render(w io.Writer, t Topic, width int, color bool) error {
	return markdown(w, t.text, width, color)
}

// markdown renders a Markdown page; see [Render].
func markdown(w io.Writer, page string, width int, color bool) error {
	p := &printer{width: max(width, minWidth), color: color}
	for i, b := range read(page, color) {
		if i > 0 {
			p.w.WriteByte('\n')
		}
		p.block(b)
	}
	_, err := io.WriteString(w, p.w.String())
	return err
}

type printer struct {
	w     strings.Builder
	width int
	color bool
}

func (p *printer) block(b block) {
	switch b.kind {
	case headingBlock:
		p.heading(b)
	case codeBlock:
		p.code(b)
	case listBlock:
		p.list(b)
	case tableBlock:
		p.table(b.rows)
	default:
		p.text(b.text, "")
	}
}

// heading writes a heading in bold, or underlined if color is off.
func (p *printer) heading(b block) {
	p.text(b.text, "")
	if !p.color {
		line := "─"
		if b.level == 1 {
			line = "═"
		}
		p.put("", []span{{strings.Repeat(line, min(length(b.text), p.width)), 0}})
	}
}

func (p *printer) list(b block) {
	for i, text := range b.items {
		bullet := "- "
		if b.first > 0 {
			bullet = strconv.Itoa(b.first+i) + ". "
		}
		p.text(text, bullet)
	}
}

// text wraps a paragraph to the width, with a hanging indent after the bullet.
func (p *printer) text(spans []span, bullet string) {
	indent := bullet
	for _, line := range fill(spans, p.width-len(bullet)) {
		p.put(indent, line)
		indent = strings.Repeat(" ", len(bullet))
	}
}

// put writes one line.
func (p *printer) put(indent string, line []span) {
	if length(line) > 0 {
		p.w.WriteString(indent)
	}
	p.spans(line)
	p.w.WriteByte('\n')
}
