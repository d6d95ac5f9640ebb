package parser

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// This file parses the SQL forms of the statements that inspect a query.

type bodyParser = func(*lexer.PeekingLexer) (ast.Body, error)

// inspectionRule returns the rule for DESCRIBE or SUMMARIZE before a query without parentheses, or
// for EXPLAIN with PostgreSQL's option syntax. It returns nil for any other statement.
func inspectionRule(c *cursor, word string) bodyParser {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	c.lex.Next()
	switch word {
	case "DESCRIBE", "DESC", "SUMMARIZE":
		if c.startsBareQuery() && !c.isWord("FROM") {
			return describeQueryRule
		}
	case "EXPLAIN":
		if c.isOp("(") && c.peek2().Type == lex.Ident && c.peekAt(2).Value != "=" && !c.startsNestedQuery(true) {
			return explainOptionsRule
		}
	}
	return nil
}

func describeQueryRule(l *lexer.PeekingLexer) (ast.Body, error) {
	c := &cursor{lex: l}
	first := *c.next()
	query := c.pipeline()
	source := &ast.Source{Span: query.Span, Sub: query}
	if strings.EqualFold(first.Value, "SUMMARIZE") {
		return &ast.Summarize{Span: c.span(first.Pos), Source: source}, nil
	}
	return &ast.Describe{Span: c.span(first.Pos), Source: source}, nil
}

// explainOptionsRule parses EXPLAIN (ANALYZE, FORMAT JSON) query. An option without a value is
// true.
func explainOptionsRule(l *lexer.PeekingLexer) (ast.Body, error) {
	c := &cursor{lex: l}
	e, options := &ast.Explain{}, &ast.Options{}
	start, open := c.next().Pos, c.next().Pos
	for first := true; first || c.acceptOp(","); first = false {
		name := c.name(false, "an option")
		var value ast.Expr = &ast.BoolLit{Span: name.Span, Value: true}
		if c.isWord("ON") || c.isWord("OFF") {
			value = &ast.BoolLit{Span: name.Span, Value: strings.EqualFold(c.next().Value, "ON")}
		} else if startsExpr(*c.peek()) {
			value = c.primary()
		}
		if enabled, ok := value.(*ast.BoolLit); ok && strings.EqualFold(name.Text, "ANALYZE") {
			e.Analyze = enabled.Value
			continue
		}
		options.List = append(options.List, &ast.Option{Span: c.span(name.Pos), Name: &name, Value: value})
	}
	c.expectClose(")", "to end the options", open)
	if options.Span = c.span(open); len(options.List) > 0 {
		e.Options = options
	}
	if !c.startsBareQuery() && !c.startsNestedQuery(true) {
		c.failExpecting(expectedConstruct, "expected a query, found %s", describe(*c.peek()))
	}
	e.Value = c.pipeline()
	e.Span = c.span(start)
	return e, nil
}
