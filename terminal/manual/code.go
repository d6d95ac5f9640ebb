package manual

import "strings"

const codeIndent = "    "

// code writes a code block so that it still works when copied. Shell commands and files are written
// unchanged, and queries are wrapped only between words. Program output is indented and dimmed, and
// may be wrapped anywhere.
func (p *printer) code(b block) {
	kind, name, _ := strings.Cut(b.info, " ")
	indent, s := codeIndent, style(0)
	parts := breakLine
	switch kind {
	case "csv", "text", "error":
		s = faint
	case "file":
		p.put("", []span{{name + ":", bold}})
		s = faint
		fallthrough
	case "sh", "toml":
		indent, parts = "", func(line string, _ int) []string { return []string{line} }
	case "rql", "rql-later":
		indent = ""
		fallthrough
	default:
		parts = new(query).parts
	}
	for _, line := range b.lines {
		for j, part := range parts(line, p.width-len(indent)) {
			if j > 0 {
				part = "  " + part
			}
			p.put(indent, []span{{part, s}})
		}
	}
}

// query tracks quoting across the lines of a query.
type query struct {
	quote byte // the open quote character, or 0
}

// parts wraps a long line at spaces. It never breaks a quoted string or a comment.
func (q *query) parts(line string, width int) []string {
	var parts []string
	begin, blank := 0, -1
	for i := 0; i < len(line); i++ {
		c := line[i]
		switch {
		case q.quote != 0:
			if c == q.quote {
				q.quote = 0
			}
		case c == '\'' || c == '"' || c == '`':
			q.quote = c
		case strings.HasPrefix(line[i:], "--"):
			if runes(line[begin:]) > width && strings.TrimSpace(line[begin:i]) != "" {
				parts = append(parts, strings.TrimRight(line[begin:i], " "))
				begin = i
			}
			return append(parts, line[begin:])
		case c == ' ' && strings.TrimSpace(line[begin:i]) != "":
			blank = i
		}
		if runes(line[begin:i+1]) > width && blank > begin {
			parts = append(parts, line[begin:blank])
			begin, blank = blank+1, -1
			if len(parts) == 1 {
				width -= 2
			}
		}
	}
	return append(parts, line[begin:])
}

// breakLine wraps a long line of code, at a space in its second half if there is one. Continuation
// lines leave room for a two-column indent.
func breakLine(line string, width int) []string {
	width = max(width, 4)
	var parts []string
	r := []rune(line)
	for limit := width; len(r) > limit; limit = width - 2 {
		at := limit
		for i := limit; i > limit/2; i-- {
			if r[i] == ' ' {
				at = i
				break
			}
		}
		parts = append(parts, strings.TrimRight(string(r[:at]), " "))
		r = r[at:]
		for len(r) > 0 && r[0] == ' ' {
			r = r[1:]
		}
	}
	return append(parts, string(r))
}
