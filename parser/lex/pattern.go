package lex

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"
)

// A patternTracker detects the PATTERN clause of MATCH_RECOGNIZE. The characters ?, ^ and $ are
// operators only there. Elsewhere, they either start a parameter or cause an error with a specific
// hint.
type patternTracker struct {
	inMatch      bool // MATCH_RECOGNIZE has appeared in this statement
	afterKeyword bool // the previous token was PATTERN
	depth        int  // number of open parentheses of the pattern
}

func (p *patternTracker) observe(t lexer.Token) {
	switch {
	case !p.inMatch:
		p.inMatch = t.Type == Ident && len(t.Value) == len("MATCH_RECOGNIZE") &&
			strings.EqualFold(t.Value, "MATCH_RECOGNIZE")
		return
	case t.Type == Comment:
		return
	case t.Value == ";":
		*p = patternTracker{}
	case t.Value == "(" && (p.afterKeyword || p.depth > 0):
		p.depth++
	case t.Value == ")" && p.depth > 0:
		p.depth--
	}
	p.afterKeyword = strings.EqualFold(t.Value, "PATTERN")
}

func (p *patternTracker) isOperator(c byte) bool {
	return p.depth > 0 && (c == '?' || c == '^' || c == '$')
}
