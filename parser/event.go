package parser

import (
	"fmt"
	"strings"

	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
)

// eventRule parses the EVENT TIME verb.
func eventRule(l *lexer.PeekingLexer) (ast.Verb, error) {
	v := &ast.EventTime{}
	return v, v.Parse(l)
}

func parseEventTime(l *lexer.PeekingLexer, to *ast.EventTime) error {
	c := &cursor{lex: l}
	first := *c.peek()
	if !c.acceptWord("EVENT") {
		return participle.NextMatch
	}
	missing := func(what string) error { return &participle.UnexpectedTokenError{Unexpected: *c.peek(), Expect: what} }
	if !c.acceptWord("TIME") {
		return missing(`"TIME"`)
	}
	to.Column = &ast.Name{}
	if parseName(l, to.Column) != nil {
		return missing("Name")
	}
	_, c.end = to.Column.Extent()
	for {
		t := *c.peek()
		word := strings.ToUpper(t.Value)
		duration := map[string]*ast.Expr{"WATERMARK": &to.Watermark, "IDLE": &to.Idle, "AHEAD": &to.Ahead}[word]
		late := word == "LATE"
		if duration == nil && !late {
			to.Span = c.span(first.Pos)
			return nil
		}
		if duration != nil && *duration != nil || late && to.Late != nil {
			panic(syntaxPanic{
				diagAt(t.Pos, after(t), fmt.Sprintf("%s is specified more than once in EVENT TIME", word), ""),
			})
		}
		c.next()
		if duration != nil {
			if !startsExpr(*c.peek()) {
				return missing("Expr")
			}
			*duration = c.expr(precOr)
			to.Advance = to.Advance || word == "IDLE" && c.acceptWord("ADVANCE")
			continue
		}
		if !c.acceptWord("INTO") {
			return missing("<into>")
		}
		sink, err := sinkRule(l)
		if err != nil {
			return err
		}
		to.Late = sink
		_, c.end = sink.Extent()
	}
}
