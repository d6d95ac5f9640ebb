package parser

import (
	"strings"

	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
)

func parseStar(l *lexer.PeekingLexer, to *ast.Star) error {
	c := &cursor{lex: l}
	if !c.startsStar() {
		return participle.NextMatch
	}
	*to = *c.star(true)
	return nil
}

func (c *cursor) startsStar() bool { return c.isOp("*") || isName(*c.peek()) && c.isQualifiedStar() }

func (c *cursor) isQualifiedStar() bool {
	return isOperator(c.peek2(), ".") && isOperator(c.peekAt(2), "*")
}

// star parses * or t.* and its lists. If beforeVerbs is set, RENAME without parentheses is left to
// be parsed as the verb.
func (c *cursor) star(beforeVerbs bool) *ast.Star {
	s := &ast.Star{}
	start := c.peek().Pos
	if !c.isOp("*") {
		table := c.name(false, "a table")
		s.Table = &table
		c.next()
	}
	c.next()
	if c.isWord("EXCLUDE") || c.isWord("EXCEPT") && !c.exceptHasOperand() {
		c.starList(func() {
			if column := c.column(); column.Table != nil {
				s.Qualified = append(s.Qualified, column)
			} else {
				s.Except = append(s.Except, column.Name)
			}
		})
	}
	if c.isWord("REPLACE") {
		c.starList(func() {
			at := c.peek().Pos
			r := &ast.Replace{Expr: c.operand(precOr, "in REPLACE")}
			r.Name, r.Span = c.nameAfterAs("REPLACE"), c.span(at)
			s.Replace = append(s.Replace, r)
		})
	}
	if c.isWord("RENAME") && (!beforeVerbs || c.peek2().Value == "(") {
		c.starList(func() {
			r := &ast.Renaming{From: c.column()}
			r.To, r.Span = c.nameAfterAs("RENAME"), c.span(r.From.Pos)
			s.Rename = append(s.Rename, r)
		})
	}
	s.Span = c.span(start)
	return s
}

// exceptHasOperand reports whether the next token, EXCEPT, is a set operation rather than the start
// of a star's list.
func (c *cursor) exceptHasOperand() bool {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	if c.lex.Next(); c.isWord("ALL") || c.isWord("DISTINCT") || c.isWord("BY") {
		return true
	}
	for c.isOp("(") {
		c.lex.Next()
	}
	return c.startsBareQuery()
}

// starList parses a keyword followed by one element, or by several elements in parentheses.
func (c *cursor) starList(element func()) {
	word := strings.ToUpper(c.next().Value)
	open := c.peek().Pos
	if !c.isOp("(") && word != "EXCEPT" {
		element()
		return
	}
	c.expectOp("(", "after "+word)
	for first := true; first || c.acceptOp(",") && !c.isOp(")"); first = false {
		element()
	}
	c.expectClose(")", "to end "+word, open)
}

// column parses a column name with an optional table name.
func (c *cursor) column() *ast.Column {
	first := c.name(false, "a name")
	if !c.acceptOp(".") {
		return &ast.Column{Span: first.Span, Name: &first}
	}
	name := c.name(true, "a name after the dot")
	return &ast.Column{Span: c.span(first.Pos), Table: &first, Name: &name}
}

func (c *cursor) nameAfterAs(clause string) *ast.Name {
	c.expectWord("AS", "in "+clause)
	name := c.name(false, "a name")
	return &name
}

// starArgument parses an argument that starts with a star: *COLUMNS(…), t.*, or any star inside
// COLUMNS. It returns nil if no such argument follows.
func (c *cursor) starArgument(function string) ast.Expr {
	switch {
	case c.startsUnpacking():
		start := c.next().Pos
		x := c.primary()
		return &ast.Unary{Span: c.span(start), Op: "*", X: x}
	case c.startsStar() && (!c.isOp("*") || strings.EqualFold(function, "columns")):
		return c.star(false)
	}
	return nil
}

func (c *cursor) startsUnpacking() bool {
	return c.isOp("*") && strings.EqualFold(c.peek2().Value, "COLUMNS") && c.peekAt(2).Value == "("
}
