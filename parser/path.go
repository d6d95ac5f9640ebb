package parser

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/lex"
)

// aFile is the error message for an unquoted path. The pathHint function returns the matching hint.
const aFile = "file names must be enclosed in single quotes"

func pathHint(path string) string { return "write " + quotePath(path) }

// quotePath formats path as an RQL string literal. It prefixes a bare name with "./", because a
// user who omits the quotes probably means a local file, as in the shell, rather than a file in the
// store.
func quotePath(path string) string {
	if !strings.HasPrefix(path, ".") && !strings.HasPrefix(path, "/") && !strings.HasPrefix(path, "~/") &&
		!strings.Contains(path, "://") {
		path = "./" + path
	}
	return "'" + path + "'"
}

// findBarePath returns the unquoted path that contains toks[i], along with its first and last
// tokens. An unquoted path is a run of adjacent tokens that includes a dot, a slash or a tilde.
func findBarePath(toks []lexer.Token, i int) (path string, from, to lexer.Token, ok bool) {
	if i >= len(toks) || !pathToken(toks[i]) {
		return "", from, to, false
	}
	first, last := i, i
	for first > 0 && pathToken(toks[first-1]) && after(toks[first-1]) == toks[first].Pos {
		first--
	}
	for last+1 < len(toks) && pathToken(toks[last+1]) && after(toks[last]) == toks[last+1].Pos {
		last++
	}
	var sb strings.Builder
	for _, t := range toks[first : last+1] {
		sb.WriteString(t.Value)
	}
	path = sb.String()
	return path, toks[first], toks[last], strings.ContainsAny(path, "./~") && strings.Trim(path, "./~-*+%:") != ""
}

// pathToken reports whether t may be part of an unquoted path.
func pathToken(t lexer.Token) bool {
	switch t.Type {
	case lex.Ident, lex.Number, lex.Unit:
		return true
	case lex.Op:
		return strings.Contains(". / // ~ - : * + %", t.Value)
	}
	return lex.WordOf(t) != ""
}

// isBeforePath reports whether t is a keyword that can be followed by a path.
func isBeforePath(t lexer.Token) bool {
	switch lex.WordOf(t) {
	case "FROM", "JOIN", "INTO":
		return true
	}
	return t.Type == lex.Ident && (strings.EqualFold(t.Value, "DESCRIBE") || strings.EqualFold(t.Value, "SUMMARIZE") ||
		strings.EqualFold(t.Value, "DESC"))
}

// barePathError returns an "unquoted path" error to replace d, the error at toks[i]. It returns nil
// if toks[i] is not part of an unquoted path.
func barePathError(d *Diagnostic, toks []lexer.Token, i int) *Diagnostic {
	path, from, to, ok := findBarePath(toks, i)
	if !ok {
		return nil
	}
	for k := i; k > 0; k-- {
		if toks[k].Pos == from.Pos {
			if !isBeforePath(toks[k-1]) {
				break
			}
			return diagAt(from.Pos, after(to), aFile, pathHint(path)).needingQuotes(true)
		}
	}
	return nil
}

// pathAhead returns the quoted form of the unquoted path that starts at the next token, or "" if no
// path starts there.
func (c *cursor) pathAhead() string {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	var toks []lexer.Token
	for t := *c.lex.Next(); !t.EOF() && (len(toks) == 0 || after(toks[len(toks)-1]) == t.Pos); t = *c.lex.Next() {
		toks = append(toks, t)
	}
	if path, _, _, ok := findBarePath(toks, 0); ok {
		return quotePath(path)
	}
	return ""
}

// itemsAhead returns the text up to the next verb or the end of the pipeline, and its end position.
// It consumes nothing.
func (c *cursor) itemsAhead() (text string, end lexer.Position) {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	var toks []lexer.Token
	end = c.end
	for open := 0; ; {
		t := *c.peek()
		switch {
		case t.EOF(), open == 0 && (t.Value == ")" || isPipe(t) || c.atVerb()):
			return tokenText(toks), end
		case t.Value == "(":
			open++
		case t.Value == ")":
			open--
		}
		toks, end = append(toks, t), after(t)
		c.lex.Next()
	}
}

// tokenText joins toks, with a single space between tokens that were not adjacent in the source.
func tokenText(toks []lexer.Token) string {
	var sb strings.Builder
	for i, t := range toks {
		if i > 0 && after(toks[i-1]).Offset < t.Pos.Offset {
			sb.WriteByte(' ')
		}
		sb.WriteString(t.Value)
	}
	return sb.String()
}
