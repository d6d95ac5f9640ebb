package editor

import (
	"strings"
	"unicode/utf8"
)

// A menu is the list of completion candidates shown below the text.
type menu struct {
	items    []Item
	from, to int // range that the selected candidate replaces
	chosen   int // index of the selected item; -1 if none
	top      int // index of the first visible item
}

// complete handles Tab. It inserts the candidates' common prefix and opens a menu if there are
// several.
func (m *model) complete() {
	if m.cfg.Complete == nil {
		return
	}
	from, to, items := m.cfg.Complete(m.buf.text, m.buf.at)
	if len(items) == 0 {
		return
	}
	if len(items) == 1 {
		m.put(from, to, items[0])
		return
	}
	m.menu = &menu{items: items, from: from, to: to, chosen: -1}
	if p := common(items); len(p) > to-from && strings.EqualFold(p[:to-from], m.buf.text[from:to]) {
		m.buf.change(from, to, p, other)
		m.menu.to = from + len(p)
	}
}

// common returns the longest common prefix of the candidates.
func common(items []Item) string {
	p := items[0].Text
	for _, it := range items[1:] {
		n := 0
		for n < len(p) && n < len(it.Text) && p[n] == it.Text[n] {
			n++
		}
		p = p[:n]
	}
	return strings.ToValidUTF8(p, "")
}

// put inserts a candidate, followed by a space if one is needed.
func (m *model) put(from, to int, it Item) {
	text := it.Text
	if rest := m.buf.text[to:]; !it.Open && !strings.HasPrefix(rest, " ") {
		text += " "
	}
	m.buf.change(from, to, text, other)
	m.menu = nil
}

// choose moves the selection by the given step and previews the candidate in the text.
func (m *model) choose(step int) {
	mn := m.menu
	n := len(mn.items)
	if mn.chosen < 0 && step < 0 {
		mn.chosen = n
	}
	mn.chosen = ((mn.chosen+step)%n + n) % n
	text := mn.items[mn.chosen].Text
	m.buf.change(mn.from, mn.to, text, other)
	mn.to = mn.from + len(text)
}

// menuKey handles a key while the menu is open and reports whether it consumed the key.
func (m *model) menuKey(name string) bool {
	switch name {
	case "tab", "down", "ctrl+n":
		if len(m.menu.items) == 1 {
			m.put(m.menu.from, m.menu.to, m.menu.items[0])
			break
		}
		m.choose(1)
	case "shift+tab", "up", "ctrl+p":
		m.choose(-1)
	case "enter", "ctrl+j":
		if m.menu.chosen < 0 {
			return false
		}
		m.put(m.menu.from, m.menu.to, m.menu.items[m.menu.chosen])
	case "esc", "ctrl+g":
		m.menu = nil
	default:
		return false
	}
	return true
}

// separateChosen inserts a space after the selected candidate if text starts a new word.
func (m *model) separateChosen(text string) {
	if mn := m.menu; mn != nil && mn.chosen >= 0 && !mn.items[mn.chosen].Open {
		if r, _ := utf8.DecodeRuneInString(text); isWordRune(r) || r == '\'' || r == '"' {
			m.buf.insert(" ")
		}
	}
}

// filterMenu updates an open menu to match the current text.
func (m *model) filterMenu() {
	if m.menu == nil {
		return
	}
	if m.menu.chosen >= 0 { // typing accepts the selected candidate
		m.menu = nil
		return
	}
	from, to, items := m.cfg.Complete(m.buf.text, m.buf.at)
	if len(items) == 0 || from == to {
		m.menu = nil
		return
	}
	m.menu = &menu{items: items, from: from, to: to, chosen: -1}
}
