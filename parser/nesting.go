package parser

import (
	"fmt"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/lex"
)

// maxHeight limits the height of a syntax tree that is deep because of long operator chains (a AND
// b AND …) rather than nesting.
const maxHeight = 300 * MaxNesting

// maxNestedTokens bounds the sum of the nesting depths of a statement's tokens. The parser looks
// ahead over a parenthesized query once for each enclosing level.
const maxNestedTokens = 200_000_000

// A bracketLevel is the state that tooDeep keeps for one open bracket or CASE.
type bracketLevel struct {
	isCase  bool // opened by CASE and closed by END
	run     int  // number of NOTs and signs directly before this token
	prefix  int  // longest run of prefix operators so far
	chain   int  // tree height of the current list item
	highest int  // greatest tree height among earlier list items
}

// tooDeep rejects input that would overflow the stack of the parser or of code that walks the
// syntax tree. It runs before parsing and measures nesting across verbs, whereas the cursor tracks
// depth only within one verb.
func tooDeep(toks []lexer.Token) *Diagnostic {
	open := []bracketLevel{{}}
	prefixes := 0 // sum of the prefix fields of all open levels
	dotted := false
	nestedTokens := 0
	closeLevel := func() {
		if n := len(open) - 1; n > 0 {
			inner := open[n]
			prefixes -= inner.prefix
			open = open[:n]
			open[n-1].chain = max(open[n-1].chain, max(inner.chain, inner.highest)+1)
		}
		open[len(open)-1].run = 0
	}
	for _, t := range toks {
		top := &open[len(open)-1]
		word := ""
		if t.Type != lex.Op && !dotted { // after a dot, END is a field name rather than a keyword
			word = lex.WordOf(t)
		}
		dotted = t.Type == lex.Op && t.Value == "."
		switch {
		case t.Type == lex.Op && (t.Value == "(" || t.Value == "[" || t.Value == "{"):
			open = append(open, bracketLevel{})
		case word == "CASE":
			open = append(open, bracketLevel{isCase: true})
		case t.Type == lex.Op && (t.Value == ")" || t.Value == "]" || t.Value == "}"):
			for len(open) > 1 && open[len(open)-1].isCase { // an unterminated CASE, or a field named "case"
				closeLevel()
			}
			closeLevel()
		case word == "END":
			if top.isCase {
				closeLevel()
			}
		case t.Type == lex.Op && t.Value == ",", word == "FROM":
			top.highest, top.chain, top.run = max(top.highest, top.chain), 0, 0
		case t.Type == lex.Op && (t.Value == "-" || t.Value == "+"), word == "NOT":
			top.run++
			top.chain++
			if top.run > top.prefix {
				top.prefix++
				prefixes++
			}
		case t.Type == lex.Op, word != "":
			top.chain++
			top.run = 0
		default:
			top.run = 0
		}
		if prefixes > MaxNesting || len(open)-1 > MaxNesting || open[len(open)-1].chain > maxHeight {
			return diagAt(t.Pos, after(t), fmt.Sprintf("nesting depth exceeds the limit of %d",
				MaxNesting), nestingHint)
		}
		if nestedTokens += len(open) - 1; nestedTokens > maxNestedTokens {
			msg := fmt.Sprintf("statement is too complex: its token count multiplied by its nesting depth exceeds %d",
				maxNestedTokens)
			return diagAt(t.Pos, after(t), msg, nestingHint)
		}
	}
	return nil
}
