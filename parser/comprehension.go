package parser

import (
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
)

// comprehension parses the rest of [value FOR x IN list IF condition] after the value. A second
// name after x is the element's position.
func (c *cursor) comprehension(open lexer.Position, value ast.Expr) ast.Expr {
	c.next()
	var params []ast.Name
	for first := true; first || c.acceptOp(","); first = false {
		params = append(params, c.name(false, "a name"))
	}
	lambda := func(body ast.Expr) *ast.Lambda {
		start, end := body.Extent()
		return &ast.Lambda{Span: ast.Span{Pos: start, EndPos: end}, Params: params, Body: body}
	}
	c.expectWord("IN", "in the list comprehension")
	e := &ast.Comprehension{Value: lambda(value), List: c.operand(precOr, "after IN")}
	if c.acceptWord("IF") {
		e.If = lambda(c.operand(precOr, "after IF"))
	}
	c.expectClose("]", "to end the list comprehension", open)
	e.Span = c.span(open)
	return e
}
