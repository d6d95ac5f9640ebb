package layout

import (
	"bytes"
	"maps"
	"slices"
	"unicode"
)

// These constants limit how much input is examined. The constant mostCompared limits the number of
// bytes that are used to choose a dialect. The other limits apply to the rest of the detection.
const (
	mostCompared = 16 << 10
	mostRows     = 1000
	mostFields   = 1 << 20 // maximum total number of fields in the examined rows
)

// sepLine is the prefix of the optional first line that Excel uses to declare the delimiter.
var sepLine = []byte("sep=")

// Detect infers the layout of a file from its leading text, which must be UTF-8. The ok result is
// false if the first row does not end within the text.
func Detect(text []byte, atEOF bool, g GivenLayout) (l Layout, ok bool) {
	l = Layout{Encoding: UTF8, Delimiter: g.Delimiter, Quote: '"', Padded: g.Padded, Odd: g.Padded}
	for _, c := range []struct{ to, from *byte }{{&l.Quote, g.Quote}, {&l.Escape, g.Escape}, {&l.Comment, g.Comment}} {
		if c.from != nil {
			*c.to = *c.from
		}
	}
	body := text
	if n := max(g.Skip, 0); n > 0 {
		l.Skip = n
		if body = skipLines(text, n); len(body) == 0 && !atEOF {
			return l, false // the skipped lines, or the line after them, extend past the end of the text
		}
	}
	if n, sep := sepLineOf(body); n > 0 && (g.Delimiter == 0 || g.Delimiter == sep) && g.Skip < 0 {
		l.Delimiter, l.Skip = sep, l.Skip+1
		body = body[n:]
	}
	l.chooseDialect(body, atEOF, g)
	rows, ended := l.rows(body, atEOF)
	if !ended && len(rows) == 0 {
		return l, false
	}
	if g.Delimiter == 0 && l.isSingleColumn(rows, g) {
		l.Delimiter, l.Blanks = None, false
		rows, _ = l.rows(body, atEOF)
	}
	l.findTable(rows, g)
	l.noticeDialect(rows, g)
	l.Below = len(text) - len(body) + l.Below
	return l, true
}

// skipLines returns the given text without its first n lines.
func skipLines(text []byte, n int) []byte {
	for ; n > 0; n-- {
		i := bytes.IndexByte(text, '\n')
		if i < 0 {
			return text[len(text):]
		}
		text = text[i+1:]
	}
	return text
}

// sepLineOf parses a first line such as "sep=;" and returns its length and its delimiter.
func sepLineOf(text []byte) (n int, sep byte) {
	if len(text) < 6 || !bytes.EqualFold(text[:4], sepLine) || unicode.IsLetter(rune(text[4])) ||
		unicode.IsDigit(rune(text[4])) {
		return 0, 0
	}
	switch rest := text[5:]; {
	case rest[0] == '\n':
		return 6, text[4]
	case bytes.HasPrefix(rest, []byte("\r\n")):
		return 7, text[4]
	}
	return 0, 0
}

// chooseDialect selects the dialect that makes the text look most like a table, among the dialects
// that the options allow.
func (l *Layout) chooseDialect(text []byte, atEOF bool, g GivenLayout) {
	if len(text) > mostCompared {
		cut := bytes.LastIndexByte(text[:mostCompared], '\n') + 1
		if cut == 0 {
			cut = len(text)
		} else {
			atEOF = false
		}
		text = text[:cut]
	}
	delimiters := []byte{l.Delimiter}
	if l.Delimiter == 0 {
		delimiters = []byte{g.Usual}
		for _, c := range []byte(",;\t|") {
			if c != g.Usual && bytes.IndexByte(text, c) >= 0 {
				delimiters = append(delimiters, c)
			}
		}
		if bytes.HasPrefix(text, []byte{'"'}) && bytes.Contains(text, []byte(`" "`)) { // R's write.table format
			delimiters = append(delimiters, ' ')
		}
	}
	best, most := *l, -1.0
	try := func(c Layout, worth float64) {
		if s := c.score(text, atEOF, g.Usual, worth); s > most {
			best, most = c, s
		}
	}
	for _, d := range delimiters {
		c, worth := *l, 1.0
		c.Delimiter = d
		if d == g.Usual {
			worth = 1.05
		}
		try(c, worth)
		if c.Quote != 0 && bytes.Contains(text, []byte{d, ' ', c.Quote}) {
			c.Blanks = true
			try(c, worth)
			c.Blanks = false
		}
		if g.Quote == nil && hasOpeningQuote(text, d, '\'') {
			c.Quote = '\''
			try(c, worth)
		}
	}
	*l = best
	if g.Escape == nil && l.Quote != 0 && bytes.Contains(text, []byte{'\\', l.Quote}) {
		with := *l
		with.Escape = '\\'
		if with.countBrokenFields(text, atEOF) < l.countBrokenFields(text, atEOF) {
			*l = with
		}
	}
}

// hasOpeningQuote reports whether the quote character appears at the start of any field.
func hasOpeningQuote(text []byte, delimiter, quote byte) bool {
	return len(text) > 0 && text[0] == quote || bytes.Contains(text, []byte{'\n', quote}) ||
		bytes.Contains(text, []byte{delimiter, quote})
}

func (l *Layout) countBrokenFields(text []byte, atEOF bool) (n int) {
	l.eachRow(text, atEOF, func(r *row, _, _ int) bool {
		n += r.broken
		return true
	})
	return n
}

// eachRow calls f for each row that is neither blank nor a comment. It passes f the offset of that
// row and the offset of the next row.
func (l *Layout) eachRow(text []byte, atEOF bool, f func(r *row, at, next int) bool) (at int) {
	var r row
	for at < len(text) {
		if l.Comment != 0 && text[at] == l.Comment {
			n := bytes.IndexByte(text[at:], '\n')
			if n < 0 {
				return at
			}
			at += n + 1
			l.Odd = true
			continue
		}
		next, ok := l.parse(&r, text, at, atEOF)
		if !ok {
			return at
		}
		if !r.blank() && !f(&r, at, next) {
			return next
		}
		at = next
	}
	return at
}

// score rates how much the text looks like a table. It favors rows of equal width that have many
// fields and no leftover delimiters or quotes.
func (l *Layout) score(text []byte, atEOF bool, usual byte, worth float64) float64 {
	widths := map[int]int{}
	rows, cells, broken := 0, 0, 0
	clean := 0.0
	l.eachRow(text, atEOF, func(r *row, _, _ int) bool {
		rows++
		widths[len(r.fields)]++
		broken += r.broken
		for i, f := range r.fields {
			cells++
			clean += l.cleanness(f, r.quoted[i])
		}
		return rows < mostRows
	})
	if rows == 0 {
		return 0
	}
	if l.Delimiter != usual && 2*widths[1] >= rows { // most rows do not contain the delimiter
		return 0
	}
	pattern := 0.0
	// Iterate in a fixed order, so that rounding errors and ties are deterministic.
	for _, width := range slices.Sorted(maps.Keys(widths)) {
		pattern += float64(widths[width]) * float64(width-1) / float64(width)
	}
	pattern /= float64(rows * len(widths))
	return worth * (pattern + 0.001) * (clean / float64(cells)) / (1 + float64(broken)/float64(rows))
}

// cleanness returns 1 for a field that looks intact, and less if the dialect may have split it in
// the wrong place.
func (l *Layout) cleanness(f []byte, quoted bool) float64 {
	if quoted || len(f) == 0 {
		return 1
	}
	worth := 1.0
	if first, last := f[0], f[len(f)-1]; first == '"' || last == '"' || first == '\'' && last == '\'' && len(f) > 1 {
		worth = 0.5
	}
	for i, c := range f {
		switch c {
		case ';', '|', '\t':
		case ',':
			if i > 0 && i+1 < len(f) && f[i-1]-'0' <= 9 && f[i+1]-'0' <= 9 {
				continue // this is a decimal comma
			}
		default:
			continue
		}
		if i+1 < len(f) && f[i+1] == ' ' {
			worth = min(worth, 0.9) // probably punctuation in a sentence
		} else {
			worth = min(worth, 0.4)
		}
	}
	return worth
}

// numberedRow is a sampled row with its position.
type numberedRow struct {
	row
	line    int // number of lines before this row
	next    int // offset of the next row
	nextRow int // number of lines before the next row
}

// rows parses the sampled rows and detects whitespace padding around their fields.
func (l *Layout) rows(text []byte, atEOF bool) (list []numberedRow, ended bool) {
	read := func() {
		list = nil
		line, passed, fields := 0, 0, 0
		end := l.eachRow(text, atEOF, func(r *row, at, next int) bool {
			line += bytes.Count(text[passed:at], newline)
			above := line
			line += bytes.Count(text[at:next], newline)
			passed = next
			list = append(list, numberedRow{r.clone(), above, next, line})
			fields += len(r.fields)
			return len(list) < mostRows && fields < mostFields
		})
		ended = end == len(text)
	}
	read()
	if l.Blanks || l.Delimiter == ' ' {
		return list, ended
	}
	if trim, leading := l.findPadding(list); trim {
		if !leading {
			l.notice("the values are padded with spaces, which were trimmed from all unquoted fields")
		}
		l.Blanks = true
		read()
	}
	return list, ended
}

var newline = []byte{'\n'}
