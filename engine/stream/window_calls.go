package stream

import (
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/lex"
)

// sameWindows reports whether two query texts have the same window function calls and event time
// clauses, comparing them token by token.
func sameWindows(a, b string) bool {
	of, known := windowWords(a)
	others, known2 := windowWords(b)
	return known && known2 && slices.Equal(of, others)
}

// windowWords returns the tokens of the window function calls and EVENT TIME clauses in a query.
// The result named known is false if the tokens include a parameter, whose value is not part of the
// text.
func windowWords(text string) (words []string, known bool) {
	toks, _ := lex.Tokens("", text)
	toks = slices.DeleteFunc(toks, func(t lexer.Token) bool { return t.Type == lex.Comment || t.EOF() })
	is := func(i int, value string) bool { return i < len(toks) && strings.EqualFold(toks[i].Value, value) }
	known = true
	for i := 0; i < len(toks); i++ {
		end := i // end of the relevant tokens
		switch {
		case is(i, "EVENT") && is(i+1, "TIME"):
			end = min(i+3, len(toks))
		case (is(i, "tumble") || is(i, "hop") || is(i, "cumulate")) && is(i+1, "("):
			for depth := 0; end < len(toks); {
				if is(end, "(") {
					depth++
				} else if is(end, ")") {
					depth--
				}
				if end++; depth == 0 && end > i+1 {
					break
				}
			}
		}
		for ; i < end; i++ {
			known = known && toks[i].Type != lex.Param
			words = append(words, strings.ToLower(toks[i].Value))
		}
	}
	return words, known
}
