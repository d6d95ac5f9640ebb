package complete

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/lex"
)

// A place is the word, name or string at the cursor.
type place struct {
	from, to int  // byte range; the end may be past the cursor
	inner    int  // start of the text after the opening quote
	quote    byte // see Expected.Quote
}

// placeAt finds the word being typed at the cursor. ok is false if nothing can be completed, such
// as in a comment, in a number or right after a closing quote.
func placeAt(text string, cursor int) (p place, ok bool) {
	p = place{from: cursor, to: cursor, inner: cursor}
	head := text[:cursor]
	toks, errs := lex.Tokens("", head)
	if n := len(errs); n > 0 {
		if e := errs[n-1]; e.End.Offset == cursor || strings.HasPrefix(head[e.Start.Offset:], "/*") {
			return placeInError(text, cursor, e)
		}
	}
	toks = toks[:len(toks)-1] // drop the EOF token
	if len(toks) == 0 {
		return p, true
	}
	t := toks[len(toks)-1]
	if t.Pos.Offset+len(t.Value) != cursor {
		return p, true
	}
	switch t.Type {
	case lex.Op:
		return p, true
	case lex.Comment:
		// A cursor at the end of a line comment is still inside the comment. A cursor at the end of
		// a block comment is not.
		return p, !strings.HasPrefix(t.Value, "--")
	case lex.String, lex.Quoted, lex.Number, lex.Unit:
		return place{}, false
	case lex.Param:
		p.from, p.inner, p.quote = t.Pos.Offset, t.Pos.Offset+1, '$'
	default:
		p.from, p.inner = t.Pos.Offset, t.Pos.Offset
	}
	p.to = wordEnd(text, cursor)
	return p, true
}

// placeInError is like placeAt, but for text that is an invalid or incomplete token.
func placeInError(text string, cursor int, e *lex.Error) (place, bool) {
	p := place{from: e.Start.Offset, inner: e.Start.Offset, to: cursor}
	switch e.Stands {
	case lex.String, lex.Quoted:
		q := text[p.from]
		if q >= utf8.RuneSelf || q == '$' || strings.HasPrefix(text[p.from+1:cursor], string(q)) {
			return place{}, false // typographic quotes, dollar quotes or an empty name
		}
		p.inner, p.quote = p.from+1, q
		p.to = closing(text, cursor, q)
	case lex.Param:
		if text[p.from] != '$' {
			return place{}, false
		}
		p.inner, p.quote = p.from+1, '$'
		p.to = wordEnd(text, cursor)
	case lex.Ident: // a name with characters that require quotes
		p.to = wordEnd(text, cursor)
	default:
		return place{}, false
	}
	return p, true
}

// wordEnd returns the end offset of the word that contains the cursor.
func wordEnd(text string, cursor int) int {
	for i, r := range text[cursor:] {
		if r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) && !unicode.IsMark(r) {
			return cursor + i
		}
	}
	return len(text)
}

// closing returns the end offset of the quoted text that contains the cursor. A later quote counts
// as the closing quote only if no whitespace precedes it. Otherwise that quote probably opens
// another string.
func closing(text string, cursor int, q byte) int {
	n := strings.IndexFunc(text[cursor:], func(r rune) bool { return r == rune(q) || unicode.IsSpace(r) })
	if n >= 0 && text[cursor+n] == q {
		return cursor + n + 1
	}
	return cursor
}

// barePath returns the start of an unquoted path at the end of head. Completions for such a path
// add the quotes.
func barePath(head string) (from int, ok bool) {
	from = strings.LastIndexAny(head, " \t\r\n(,;") + 1
	for _, p := range []string{"./", "../", "~/", "/"} {
		if strings.HasPrefix(head[from:], p) && !strings.HasPrefix(head[from:], "/*") &&
			!strings.ContainsAny(head[from:], "'\"`") {
			return from, true
		}
	}
	return 0, false
}

// wordOf returns t in uppercase if it is a keyword or an unquoted identifier, and "" otherwise.
func wordOf(t lexer.Token) string {
	if t.Type == lex.Ident {
		return strings.ToUpper(t.Value)
	}
	return lex.WordOf(t)
}
