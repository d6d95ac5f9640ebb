package manual

import (
	"strconv"
	"strings"
)

type blockKind uint8

const (
	textBlock blockKind = iota
	headingBlock
	codeBlock
	listBlock
	tableBlock
)

// block is a block-level Markdown element, such as a paragraph or a table.
type block struct {
	kind  blockKind
	level int        // heading level
	text  []span     // text of a heading or paragraph
	info  string     // info string of a code block
	lines []string   // lines of a code block
	items [][]span   // items of a list
	first int        // number of the first list item; 0 for bullets
	rows  [][][]span // table cells by row; the first row is the header
}

// reader parses the subset of Markdown that the manual uses: headings, paragraphs, simple lists,
// fenced and indented code, tables, comments, code spans, emphasis, links and <br>. Unknown markup
// is kept as text.
//
// A full Markdown library is not used, because such libraries do work during package
// initialization, which would slow down every query. A test checks that this parser agrees with
// goldmark on every page.
type reader struct {
	quote  bool     // keep backticks around code, because color is off
	lines  []string // remaining input
	blocks []block  // output so far
}

// read parses a page into blocks.
func read(page string, color bool) []block {
	r := &reader{quote: !color, lines: strings.Split(strings.TrimSuffix(page, "\n"), "\n")}
	for len(r.lines) > 0 {
		r.next()
	}
	return r.blocks
}

// next reads a block, or skips an empty line, an image or a comment.
func (r *reader) next() {
	line := r.lines[0]
	level, title := headingOf(line)
	switch {
	case strings.TrimSpace(line) == "", strings.HasPrefix(line, "!["):
		r.lines = r.lines[1:]
	case level > 0:
		r.lines = r.lines[1:]
		r.add(block{kind: headingBlock, level: level, text: r.inline(title, bold)})
	case strings.HasPrefix(line, fence):
		r.fenced()
	case strings.HasPrefix(line, codeIndent):
		r.indented()
	case strings.HasPrefix(line, "<!--"):
		r.take(func(i int, _ string) bool { return i == 0 || !strings.Contains(r.lines[i-1], "-->") })
	case len(r.lines) > 1 && isRule(r.lines[1]) && len(cells(line)) == len(cells(r.lines[1])):
		r.table()
	default:
		if number, _ := listItem(line); number >= 0 {
			r.list()
			return
		}
		text := r.take(func(i int, line string) bool { return i == 0 || !startsBlock(line) })
		r.add(block{text: r.inline(joinTrimmed(text), 0)})
	}
}

func (r *reader) add(b block) { r.blocks = append(r.blocks, b) }

// take consumes lines as long as the given predicate returns true, and returns them. The caller
// owns the slice.
func (r *reader) take(belongs func(i int, line string) bool) []string {
	n := 0
	for n < len(r.lines) && belongs(n, r.lines[n]) {
		n++
	}
	taken := r.lines[:n]
	r.lines = r.lines[n:]
	return taken
}

// startsBlock reports whether line terminates the preceding paragraph.
func startsBlock(line string) bool {
	level, _ := headingOf(line)
	number, _ := listItem(line)
	return strings.TrimSpace(line) == "" || level > 0 || number >= 0 || strings.HasPrefix(line, fence) ||
		strings.HasPrefix(line, "<!--")
}

// headingOf returns the level and title of a heading. The level is 0 if line is not a heading.
func headingOf(line string) (level int, title string) {
	hashes, title, ok := strings.Cut(line, " ")
	if !ok || hashes == "" || len(hashes) > 6 || strings.Trim(hashes, "#") != "" {
		return 0, ""
	}
	return len(hashes), strings.TrimSpace(title)
}

const fence = "```"

func (r *reader) fenced() {
	info := strings.TrimSpace(strings.TrimPrefix(r.lines[0], fence))
	r.lines = r.lines[1:]
	lines := r.take(func(_ int, line string) bool { return strings.TrimSpace(line) != fence })
	if len(r.lines) > 0 {
		r.lines = r.lines[1:]
	}
	r.add(block{kind: codeBlock, info: info, lines: lines})
}

func (r *reader) indented() {
	var lines []string
	for _, line := range r.take(func(_ int, line string) bool {
		return strings.HasPrefix(line, codeIndent) || strings.TrimSpace(line) == ""
	}) {
		lines = append(lines, strings.TrimPrefix(line, codeIndent))
	}
	for strings.TrimSpace(lines[len(lines)-1]) == "" { // the first line is never empty
		lines = lines[:len(lines)-1]
	}
	r.add(block{kind: codeBlock, lines: lines})
}

// listItem returns the number of a list item and the offset of its text. The number is 0 for a
// bullet and -1 if line is not a list item.
func listItem(line string) (number, at int) {
	if strings.HasPrefix(line, "- ") {
		return 0, 2
	}
	digits, _, ok := strings.Cut(line, ". ")
	if number, err := strconv.Atoi(digits); ok && err == nil && number > 0 {
		return number, len(digits) + 2
	}
	return -1, 0
}

func (r *reader) list() {
	b := block{kind: listBlock}
	b.first, _ = listItem(r.lines[0])
	for len(r.lines) > 0 {
		number, at := listItem(r.lines[0])
		if number < 0 || (number == 0) != (b.first == 0) {
			break
		}
		text := r.take(func(i int, line string) bool {
			return i == 0 || !startsBlock(line) && strings.HasPrefix(line, "  ")
		})
		text[0] = text[0][at:]
		b.items = append(b.items, r.inline(joinTrimmed(text), 0))
	}
	r.add(b)
}

// joinTrimmed trims the lines in place and joins them.
func joinTrimmed(lines []string) string {
	for i, line := range lines {
		lines[i] = strings.TrimSpace(line)
	}
	return strings.Join(lines, "\n")
}

// isRule reports whether line is the delimiter row of a table, such as | --- | --- |.
func isRule(line string) bool {
	return strings.Contains(line, "|") && strings.Contains(line, "-") && strings.Trim(line, "|-: ") == ""
}

func (r *reader) table() {
	rows := r.take(func(i int, line string) bool { return i < 2 || !startsBlock(line) })
	b := block{kind: tableBlock}
	for i, line := range rows {
		s := style(0)
		switch i {
		case 0:
			s = bold
		case 1:
			continue
		}
		var row [][]span
		for _, text := range cells(line) {
			row = append(row, r.inline(text, s))
		}
		b.rows = append(b.rows, row)
	}
	r.add(b)
}

// cells splits a table row into cells. An escaped bar is part of the text, even inside code.
func cells(line string) []string {
	line = strings.TrimPrefix(strings.TrimSpace(line), "|")
	var list []string
	text := ""
	for {
		before, after, bar := strings.Cut(line, "|")
		if escaped, ok := strings.CutSuffix(before, `\`); ok && bar {
			text, line = text+escaped+"|", after
			continue
		}
		text = strings.TrimSpace(text + before)
		if !bar && text == "" { // text after the last bar
			return list
		}
		list = append(list, text)
		if !bar {
			return list
		}
		text, line = "", after
	}
}
