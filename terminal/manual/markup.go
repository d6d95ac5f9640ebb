package manual

import "strings"

// inline parses the inline markup of a block, with s as the base style.
func (r *reader) inline(text string, s style) []span {
	var list []span
	plain := ""
	put := func(more ...span) {
		if plain != "" {
			list = append(list, span{plain, s})
		}
		list, plain = append(list, more...), ""
	}
	for text != "" {
		if n, spans := r.parseMarkup(text, s); n > 0 {
			put(spans...)
			text = text[n:]
			continue
		}
		n := 1
		switch {
		case text[0] == '\\' && len(text) > 1 && strings.IndexByte(punctuation, text[1]) >= 0:
			plain, n = plain+text[1:2], 2
		case text[0] == '\n':
			plain += " "
		case text[0] == '`': // a backtick that does not start a code span
			n = ticks(text)
			plain += text[:n]
		default:
			if n = 1 + strings.IndexAny(text[1:], marks); n == 0 {
				n = len(text)
			}
			plain += text[:n]
		}
		text = text[n:]
	}
	put()
	return list
}

// marks lists the characters that can start inline markup.
const marks = "\\\n`*<["

// punctuation lists the characters that a backslash can escape.
const punctuation = "!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~"

// parseMarkup parses the inline markup at the start of text, if any, and returns its length.
func (r *reader) parseMarkup(text string, s style) (int, []span) {
	switch {
	case text[0] == '`':
		n, code := codeSpan(text)
		return n, []span{r.code(code, s)}
	case strings.HasPrefix(text, "<br>"):
		return len("<br>"), []span{{"\n", 0}}
	case strings.HasPrefix(text, "**"):
		return r.emphasis(text, "**", s|bold)
	case text[0] == '*':
		return r.emphasis(text, "*", s|italic)
	case text[0] == '[': // show only the link text
		label := textUntilMark(text[1:], "]")
		target, rest, ok := strings.Cut(text[1+len(label):], ")")
		if ok && strings.HasPrefix(target, "](") && !strings.Contains(target, " ") && !strings.Contains(label, "[") {
			return len(text) - len(rest), r.inline(label, s)
		}
	}
	return 0, nil
}

func (r *reader) code(text string, s style) span {
	if r.quote && s&bold == 0 && !strings.Contains(text, "`") {
		text = "`" + text + "`"
	}
	return span{text, s | coded}
}

// emphasis parses text that is enclosed in the given mark, with no spaces next to the marks.
func (r *reader) emphasis(text, mark string, s style) (int, []span) {
	inner := textUntilMark(text[len(mark):], mark)
	n := len(inner) + 2*len(mark)
	if n > len(text) || inner == "" || strings.TrimSpace(inner) != inner {
		return 0, nil
	}
	return n, r.inline(inner, s)
}

// textUntilMark returns the text before the first mark that is neither escaped nor in a code span.
// It returns all of text if there is no such mark.
func textUntilMark(text, mark string) string {
	for i := 0; i < len(text); {
		switch {
		case strings.HasPrefix(text[i:], mark):
			return text[:i]
		case text[i] == '\\':
			i += 2
		case text[i] == '`':
			n, _ := codeSpan(text[i:])
			i += max(n, ticks(text[i:]))
		default:
			i++
		}
	}
	return text
}

// ticks returns the number of leading backticks.
func ticks(text string) int { return len(text) - len(strings.TrimLeft(text, "`")) }

// codeSpan parses the code span at the start of text. It returns the length including the
// backticks, or 0 if the span is not closed.
func codeSpan(text string) (n int, code string) {
	n = ticks(text)
	for i := n; i < len(text); i++ {
		run := ticks(text[i:])
		if run == n {
			code = strings.ReplaceAll(text[n:i], "\n", " ")
			if len(code) > 2 && code[0] == ' ' && code[len(code)-1] == ' ' && strings.TrimSpace(code) != "" {
				code = code[1 : len(code)-1]
			}
			return i + n, code
		}
		i += run
	}
	return 0, ""
}
