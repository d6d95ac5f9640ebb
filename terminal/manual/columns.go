package manual

import "strings"

const columnGap = "  "

// table writes rows in aligned columns, and wraps cells if the table is too wide.
func (p *printer) table(rows [][][]span) {
	for _, cells := range rows {
		for _, text := range cells {
			if len(text) == 1 && text[0].style&coded != 0 {
				text[0].text = strings.Trim(text[0].text, "`") // omit backticks in a column that lists names
			}
		}
	}
	room := p.width - len(columnGap)*(len(rows[0])-1)
	widths := fitColumnWidths(rows, room)
	loose := false // separate multi-line rows with a blank line
	laid := make([][][][]span, len(rows))
	for i, cells := range rows {
		laid[i] = make([][][]span, len(widths))
		for c := range widths {
			if c < len(cells) && len(cells[c]) > 0 {
				laid[i][c] = fill(cells[c], widths[c])
			}
			loose = loose || len(laid[i][c]) > 2
		}
	}
	for i, cells := range laid {
		if i > 1 && loose {
			p.w.WriteByte('\n')
		}
		if i == 0 && empty(rows[0]) {
			continue // skip the header if it is empty; Markdown requires one anyway
		}
		p.row(cells, widths)
		if i == 0 {
			var rule []string
			for _, w := range widths {
				rule = append(rule, strings.Repeat("─", w))
			}
			p.put("", []span{{strings.Join(rule, columnGap), faint}})
		}
	}
}

// empty reports whether all cells are empty.
func empty(cells [][]span) bool {
	for _, c := range cells {
		if length(c) > 0 {
			return false
		}
	}
	return true
}

// row writes one table row, whose cells may have several lines.
func (p *printer) row(cells [][][]span, widths []int) {
	height := 1
	for _, c := range cells {
		height = max(height, len(c))
	}
	for i := range height {
		var line []span
		pad := 0
		for c, w := range widths {
			var text []span
			if i < len(cells[c]) {
				text = cells[c][i]
			}
			if len(text) > 0 { // avoid trailing spaces
				line = append(line, span{strings.Repeat(" ", pad), 0})
				line = append(line, text...)
				pad = 0
			}
			pad += w - length(text) + len(columnGap)
		}
		p.put("", line)
	}
}

// fitColumnWidths sizes each column to its longest cell, then narrows the widest columns until the
// table fits.
func fitColumnWidths(rows [][][]span, maxWidth int) []int {
	widths := make([]int, len(rows[0]))
	for _, cells := range rows {
		for c := range min(len(cells), len(widths)) {
			widths[c] = max(widths[c], longest(cells[c]), 1)
		}
	}
	maxWidth = max(maxWidth, len(widths))
	for total := sum(widths); total > maxWidth; total-- {
		widest := 0
		for c, w := range widths {
			if w > widths[widest] {
				widest = c
			}
		}
		widths[widest]--
	}
	return widths
}

// longest returns the width of the longest line in a cell.
func longest(cell []span) int {
	most, from := 0, 0
	for i, s := range cell {
		if s.text == "\n" {
			most, from = max(most, length(cell[from:i])), i+1
		}
	}
	return max(most, length(cell[from:]))
}

func sum(list []int) int {
	n := 0
	for _, v := range list {
		n += v
	}
	return n
}
