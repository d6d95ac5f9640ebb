package parser

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// shiftOperator returns << or >> if the next two tokens form one of them, and "" otherwise. The
// lexer keeps the tokens apart because >> also ends a type such as LIST<LIST<INT>>.
func (c *cursor) shiftOperator() string {
	if t := *c.peek(); t.Value == "<" || t.Value == ">" {
		if ahead := c.peek2(); ahead.Value == t.Value && ahead.Pos == after(t) {
			return t.Value + t.Value
		}
	}
	return ""
}

// wordOperator returns the comparison operator that the next unreserved words form, or "". Each of
// these words can also be an alias, so it is an operator only if an operand follows.
func (c *cursor) wordOperator() string {
	op, at := "", 0
	if t := *c.peek(); lex.WordOf(t) == "NOT" {
		op, at = "NOT ", 1
	} else if t.Type != lex.Ident {
		return ""
	}
	word, ahead := strings.ToUpper(c.peekAt(at).Value), c.peekAt(at+1)
	switch {
	case word == "SIMILAR" && strings.EqualFold(ahead.Value, "TO"):
		return op + "SIMILAR TO"
	case word == "GLOB" && startsExpr(ahead) && !c.endsItem(ahead):
		return op + word
	case word == "OVERLAPS" && op == "" && (ahead.Value == "(" || strings.EqualFold(ahead.Value, "ROW")):
		return word
	}
	return ""
}

// wordComparison parses the operator that wordOperator found, and its right operand.
func (c *cursor) wordComparison(start lexer.Position, x ast.Expr, op string) ast.Expr {
	at := c.peek().Pos
	for range strings.Fields(op) {
		c.next()
	}
	e := &ast.Binary{Op: op, OpAt: c.span(at), X: x}
	e.Y = c.operand(precConcat, "after "+op)
	if strings.HasSuffix(op, "SIMILAR TO") {
		e.Escape = c.escape()
	}
	e.Span = c.span(start)
	return e
}

// escape parses the optional ESCAPE clause of a pattern.
func (c *cursor) escape() ast.Expr {
	if !c.isWord("ESCAPE") || !startsExpr(c.peek2()) {
		return nil
	}
	c.next()
	return c.operand(precConcat, "after ESCAPE")
}
