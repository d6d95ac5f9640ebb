package parser

import (
	"strings"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// setOperation parses UNION, INTERSECT or EXCEPT and its operands, which are parenthesized
// pipelines or a bare SQL query. In SQL mode, INTERSECT has higher precedence than UNION and
// EXCEPT.
func (c *cursor) setOperation(sql bool) *ast.SetOp {
	v := &ast.SetOp{Op: strings.ToUpper(c.peek().Value)}
	start := c.next().Pos
	if c.isWord("ALL") || c.isWord("DISTINCT") {
		v.Mode = strings.ToUpper(c.next().Value)
	}
	if c.isWord("BY") && strings.EqualFold(c.peek2().Value, "NAME") {
		c.next()
		c.next()
		v.ByName = true
	}
	for first := true; first || c.isOp(",") && c.peek2().Value == "("; first = false {
		if !first {
			c.next()
		}
		v.Inputs = append(v.Inputs, c.setOperand())
	}
	for sql && v.Op != "INTERSECT" && c.isWord("INTERSECT") {
		in := v.Inputs[0]
		in.Verbs = append(in.Verbs, c.setOperation(true))
		in.EndPos = c.end
	}
	v.Span = c.span(start)
	return v
}

// isBareOperand reports whether the next set operator is followed by a query without parentheses,
// which makes it an SQL set operation.
func (c *cursor) isBareOperand() bool {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	for c.lex.Next(); c.isWord("ALL") || c.isWord("DISTINCT") || c.isWord("BY") || c.isWord("NAME"); c.lex.Next() {
	}
	return !c.isOp("(")
}

// setOperand parses a parenthesized query, or a SELECT block without ORDER BY.
func (c *cursor) setOperand() *ast.Pipeline {
	if c.isOp("(") {
		open := c.next().Pos
		if !c.startsBareQuery() && !c.startsNestedQuery(true) {
			c.failExpecting(expectedConstruct, "expected a pipeline starting with FROM, found %s", describe(*c.peek()))
		}
		p := c.pipeline()
		c.expectClose(")", "to end the query", open)
		return p
	}
	c.enter()
	defer c.leave()
	p := &ast.Pipeline{}
	start := c.peek().Pos
	switch {
	case c.isWord("SELECT") && c.isSQLSelect():
		c.selectBlock(p)
	case c.isWord("SELECT"):
		p.Verbs = append(p.Verbs, c.selectWithoutFrom(true))
	case c.isWord("VALUES"):
		p.Verbs = append(p.Verbs, c.values())
	case c.isWord("TABLE") && isName(c.peek2()):
		c.next()
		var err error
		if p.From, err = parseSource(c); err != nil {
			panic(syntaxPanic{explainError(err, "TABLE")})
		}
		c.end = p.From.EndPos
	default:
		t := *c.peek()
		hint := ""
		if isName(t) || t.Type == lex.String {
			hint = "write (FROM " + t.Value + ")"
		}
		panic(syntaxPanic{
			diagAt(t.Pos, after(t), "expected a query, found "+describe(t), hint).expecting(expectedConstruct),
		})
	}
	p.Span = c.span(start)
	return p
}
