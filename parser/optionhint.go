package parser

import (
	"fmt"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/lex"
)

// addOptionHint rewrites the error at toks[i] if it is caused by an option without "=", as in
// (delimiter ';') or (null 'n/a'). It reports whether it changed the error.
func addOptionHint(d *Diagnostic, toks []lexer.Token, i int) bool {
	name := i
	switch {
	case d.expected == expectedName && lex.WordOf(toks[i]) == "NULL":
		// NULL is a reserved word and is accepted as a name only before "=".
	case d.expected == expectedEquals && i > 0 && toks[i-1].Type == lex.Ident:
		name = i - 1
	default:
		return false
	}
	if name == 0 || toks[name-1].Type != lex.Op || toks[name-1].Value != "(" && toks[name-1].Value != "," {
		return false
	}
	next := toks[name+1]
	if next.Value == ":" && name+2 < len(toks) {
		next = toks[name+2]
	}
	value := "…"
	if next.Type == lex.String || next.Type == lex.Ident || next.Type == lex.Number || lex.WordOf(next) != "" {
		value = clip(next.Value)
	}
	word := strings.ToLower(toks[name].Value)
	d.Msg = fmt.Sprintf(`missing "=" after %s`, word)
	d.Hint = fmt.Sprintf("write %s = %s", word, value)
	return true
}
