package parser

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/lex"
)

// aFile is the message about a path without quotes, and pathHint the advice.
const aFile = "the name of a file stands in single quotes"

func pathHint(path string) string { return "write " + quotePath(path) }

// quotePath writes a path as RQL has it. A bare name is taken for a file of this
// folder: a user who writes no quotes has the shell in mind, not the file store.
func quotePath(path string) string {
	if !strings.HasPrefix(path, ".") && !strings.HasPrefix(path, "/") && !strings.HasPrefix(path, "~/") && !strings.Contains(path, "://") {
		path = "./" + path
	}
	return "'" + path + "'"
}

// findBarePath finds a path without quotes that token i of toks is part of: a run of
// tokens that touch and hold a dot, a slash or the like. from is where it begins.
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

// pathToken reports whether a token may be a part of a path without quotes.
func pathToken(t lexer.Token) bool {
	switch t.Type {
	case lex.Ident, lex.Number, lex.Unit:
		return true
	case lex.Op:
		return strings.Contains(". / // ~ - : * + %", t.Value)
	}
	return lex.WordOf(t) != ""
}

// isBeforePath reports the words that a path follows.
func isBeforePath(t lexer.Token) bool {
	switch lex.WordOf(t) {
	case "FROM", "JOIN", "INTO":
		return true
	}
	return t.Type == lex.Ident && (strings.EqualFold(t.Value, "DESCRIBE") || strings.EqualFold(t.Value, "SUMMARIZE") || strings.EqualFold(t.Value, "DESC"))
}

// barePathError is the error about a path without quotes in place of d, which is about
// token i of toks, or nil.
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

// pathAhead is how the path without quotes that begins at the next token would be
// written, or "".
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

// itemsAhead is the text up to the next verb or the end of the pipeline, and where it ends.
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

// tokenText is the text of tokens, with one blank where there was a gap.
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
