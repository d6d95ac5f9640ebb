package manual

import (
	"strings"
	"unicode/utf8"
)

// style is a bit set of text attributes.
type style uint8

const (
	bold style = 1 << iota
	faint
	italic
	coded // a code span
)

// span is a run of text in one style. A span that is exactly "\n" is a line break.
type span struct {
	text  string
	style style
}

// spans writes styled text with ANSI escape sequences. If color is off, it puts code in backticks
// instead.
func (p *printer) spans(list []span) {
	for _, s := range list {
		codes := ""
		if p.color {
			for _, c := range []struct {
				bit  style
				code string
			}{{bold, "1"}, {faint, "2"}, {italic, "3"}, {coded, "36"}} {
				if s.style&c.bit != 0 {
					codes += ";" + c.code
				}
			}
		}
		if codes == "" || strings.TrimSpace(s.text) == "" {
			p.w.WriteString(s.text)
			continue
		}
		p.w.WriteString("\x1b[" + codes[1:] + "m" + s.text + "\x1b[0m")
	}
}

func runes(s string) int { return utf8.RuneCountInString(s) }

// length returns the total width of the spans.
func length(list []span) int {
	n := 0
	for _, s := range list {
		n += runes(s.text)
	}
	return n
}

// fill wraps text at spaces into lines of at most width columns. A longer word is broken anywhere.
// A code span is broken only if it does not fit on a line, and then at spaces outside quotes.
func fill(list []span, width int) [][]span {
	width = max(width, 1)
	var lines [][]span
	var line, word []span
	blank := span{}
	end := func() {
		lines = append(lines, merge(line))
		line, blank = nil, span{}
	}
	put := func() {
		for len(word) > 0 {
			gap := runes(blank.text)
			switch {
			case length(line)+gap+length(word) <= width:
				if gap > 0 && len(line) > 0 {
					line = append(line, blank)
				}
				line, word, blank = append(line, word...), nil, span{}
			case len(line) > 0:
				end()
			default:
				line, word = split(word, width)
				end()
			}
		}
	}
	for _, s := range list {
		if s.text == "\n" {
			put()
			end()
			continue
		}
		parts := []string{s.text}
		switch {
		case s.style&coded == 0:
			parts = strings.Split(s.text, " ")
		case runes(s.text) > width:
			parts = splitCode(s.text)
		}
		for i, part := range parts {
			if i > 0 {
				put()
				blank = span{" ", s.style}
			}
			if part != "" {
				word = append(word, span{part, s.style})
			}
		}
	}
	put()
	if len(line) > 0 || len(lines) == 0 {
		end()
	}
	return lines
}

// splitCode splits code at spaces outside quotes.
func splitCode(code string) []string {
	var parts []string
	quote, begin := byte(0), 0
	for i := range len(code) {
		switch c := code[i]; {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case (c == '\'' || c == '"') && strings.IndexByte(code[i+1:], c) >= 0:
			quote = c
		case c == ' ':
			parts = append(parts, code[begin:i])
			begin = i + 1
		}
	}
	return append(parts, code[begin:])
}

// split breaks a word after width columns.
func split(word []span, width int) (head, tail []span) {
	for i, s := range word {
		n := runes(s.text)
		if n < width {
			width -= n
			continue
		}
		r := []rune(s.text)
		head = append(head, word[:i]...)
		head = append(head, span{string(r[:width]), s.style})
		if n > width {
			tail = append(tail, span{string(r[width:]), s.style})
		}
		return head, append(tail, word[i+1:]...)
	}
	return word, nil
}

// merge joins adjacent spans that have the same style.
func merge(line []span) []span {
	var out []span
	for _, s := range line {
		if n := len(out); n > 0 && out[n-1].style == s.style {
			out[n-1].text += s.text
			continue
		}
		out = append(out, s)
	}
	return out
}
