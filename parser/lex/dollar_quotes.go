package lex

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"
)

// dollarDelimiter returns the $$ or $tag$ that s starts with, or "".
func dollarDelimiter(s string) string {
	if !strings.HasPrefix(s, "$") {
		return ""
	}
	if n := 1 + wordLen(s[1:]); n < len(s) && s[n] == '$' {
		return s[:n+1]
	}
	return ""
}

// DollarQuotedLen returns the length in bytes of the dollar-quoted string that s starts with,
// including its delimiters. It returns 0 if s does not start with a complete one.
func DollarQuotedLen(s string) int {
	delimiter := dollarDelimiter(s)
	if delimiter == "" {
		return 0
	}
	n := strings.Index(s[len(delimiter):], delimiter)
	if n < 0 {
		return 0
	}
	return n + 2*len(delimiter)
}

// dollarQuoted scans $$…$$ or $tag$…$tag$. An unterminated string extends to the end of the text,
// so that the prompt keeps reading lines.
func (s *Scanner) dollarQuoted(rest string) (lexer.Token, *Error) {
	if n := DollarQuotedLen(rest); n > 0 {
		return s.token(String, n), nil
	}
	return lexer.Token{}, s.failAs(String, len(rest), "unterminated dollar-quoted string",
		"close it with "+dollarDelimiter(rest))
}
