package parser

import (
	"context"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// A cursor reads tokens for the hand-written parts of the grammar: expressions, pipelines and
// types. It shares its token stream with participle.
type cursor struct {
	lex   *lexer.PeekingLexer
	ctx   context.Context // nil if the cursor was created by a participle rule
	end   lexer.Position  // position just after the last consumed token
	depth int             // recursion depth of expressions and pipelines
	types int             // recursion depth of types

	selected    []*ast.Item    // select list of the query whose FROM is being parsed
	unitlessEnd lexer.Position // end of the last INTERVAL literal that had no unit
	inMatch     bool           // inside MATCH_RECOGNIZE, which allows RUNNING, FINAL and count(v.*)
	inItems     bool           // inside an SQL select list, where FILTER cannot be a verb
}

// syntaxPanic unwinds the parser to runGrammar with a syntax error. If the error were returned
// instead, participle would treat an error inside an optional group as a missing group.
type syntaxPanic struct{ diag *Diagnostic }

func (c *cursor) peek() *lexer.Token { return c.lex.Peek() }

func (c *cursor) next() *lexer.Token {
	if c.ctx != nil && c.lex.Cursor()%1024 == 1023 {
		stopIfDone(c.ctx)
	}
	t := c.lex.Next()
	c.end = after(*t)
	return t
}

// after returns the position just after t.
func after(t lexer.Token) lexer.Position {
	p := t.Pos
	p.Offset += len(t.Value)
	if i := strings.LastIndexByte(t.Value, '\n'); i >= 0 { // only quoted text can span lines
		p.Line += strings.Count(t.Value, "\n")
		p.Column = 1 + utf8.RuneCountInString(t.Value[i+1:])
		return p
	}
	p.Column += utf8.RuneCountInString(t.Value)
	return p
}

// peek2 returns the token after the next one without consuming either.
func (c *cursor) peek2() lexer.Token {
	at := c.lex.MakeCheckpoint()
	c.lex.Next()
	t := *c.lex.Peek()
	c.lex.LoadCheckpoint(at)
	return t
}

// peekAt returns the token that follows the next n tokens without consuming any.
func (c *cursor) peekAt(n int) lexer.Token {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	for range n {
		c.lex.Next()
	}
	return *c.lex.Peek()
}

func (c *cursor) isOp(op string) bool {
	t := c.peek()
	return t.Type == lex.Op && t.Value == op
}

func (c *cursor) isWord(word string) bool {
	t := c.peek()
	if t.Type == lex.Ident {
		return strings.EqualFold(t.Value, word)
	}
	return lex.WordOf(*t) == word
}

func (c *cursor) acceptOp(op string) bool {
	if c.isOp(op) {
		c.next()
		return true
	}
	return false
}

func (c *cursor) acceptWord(word string) bool {
	if c.isWord(word) {
		c.next()
		return true
	}
	return false
}

func (c *cursor) expectOp(op, where string) {
	if !c.acceptOp(op) {
		c.fail("expected %s %s, found %s", quoteToken(op), where, describe(*c.peek()))
	}
}

// expectClose is like expectOp, but for a closing bracket. Its error also shows the position of the
// opening bracket.
func (c *cursor) expectClose(op, where string, open lexer.Position) {
	if !c.acceptOp(op) {
		t := *c.peek()
		panic(syntaxPanic{
			diagAt(t.Pos, after(t), fmt.Sprintf("expected %s %s, found %s", quoteToken(op), where, describe(t)),
				fmt.Sprintf("the opening bracket is at %d:%d", open.Line, open.Column)),
		})
	}
}

func (c *cursor) expectWord(word, where string) {
	if !c.acceptWord(word) {
		c.fail("expected %s %s, found %s", word, where, describe(*c.peek()))
	}
}

// fail aborts parsing of the current verb with an error at the next token.
func (c *cursor) fail(format string, args ...any) { c.failExpecting(expectedOther, format, args...) }

func (c *cursor) failExpecting(e expectation, format string, args ...any) {
	t := *c.peek()
	panic(syntaxPanic{diagAt(t.Pos, after(t), fmt.Sprintf(format, args...), "").expecting(e)})
}

func (c *cursor) span(start lexer.Position) ast.Span { return ast.Span{Pos: start, EndPos: c.end} }

// maxDepth limits the parser's recursion. One level of nesting in the query takes several levels of
// recursion, one for each precedence level. This limit is only a safeguard, because the tooDeep
// function has already checked the query's nesting, including across nested pipelines.
const maxDepth = 10 * MaxNesting

func (c *cursor) enter() {
	c.depth++
	if c.depth > maxDepth {
		c.tooDeep()
	}
}

func (c *cursor) tooDeep() {
	t := *c.peek()
	panic(syntaxPanic{
		diagAt(t.Pos, after(t), fmt.Sprintf("nesting depth exceeds the limit of %d", MaxNesting), nestingHint),
	})
}

const nestingHint = "use LET to split the query into named parts"

func (c *cursor) leave() { c.depth-- }

// name parses an identifier. If afterDot is set, reserved words are accepted too.
func (c *cursor) name(afterDot bool, what string) ast.Name {
	t := *c.peek()
	switch {
	case t.Type == lex.Ident, afterDot && lex.WordOf(t) != "":
		c.next()
		return ast.Name{Span: c.span(t.Pos), Text: t.Value}
	case t.Type == lex.Quoted:
		c.next()
		return ast.Name{Span: c.span(t.Pos), Text: lex.Unquote(t.Value), Quoted: true}
	}
	if w := lex.WordOf(t); w != "" {
		panic(syntaxPanic{
			diagAt(t.Pos, after(t), fmt.Sprintf("%s is a reserved word and cannot be used as %s", w, what),
				fmt.Sprintf(`to use it as a name, write "%s"`, t.Value)),
		})
	}
	c.failExpecting(expectationOf(what), "expected %s, found %s", what, describe(t))
	return ast.Name{}
}

// describe returns a description of t for use in an error message.
func describe(t lexer.Token) string {
	switch {
	case t.EOF():
		return "the end of the statement"
	case t.Type == lex.String:
		return "the string " + clip(t.Value)
	case lex.WordOf(t) != "":
		return lex.WordOf(t)
	}
	if strings.HasPrefix(t.Value, `"`) || strings.HasPrefix(t.Value, "`") { // already a quoted identifier
		return clip(t.Value)
	}
	return quoteToken(t.Value)
}

func quoteToken(s string) string { return `"` + clip(s) + `"` }

// clip collapses whitespace in s and truncates it so that messages stay short and on one line.
func clip(s string) string {
	const most = 40
	var kept []rune
	for word := range strings.FieldsSeq(secrets.Mask(s)) {
		if len(kept) > 0 {
			kept = append(kept, ' ')
		}
		for _, r := range word {
			if kept = append(kept, r); len(kept) > most {
				return string(kept[:most-3]) + "…"
			}
		}
	}
	return string(kept)
}
