package parser

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// groupBy parses GROUP BY and its keys.
func (c *cursor) groupBy() *ast.GroupBy {
	g := &ast.GroupBy{}
	start := c.next().Pos
	c.expectWord("BY", "after GROUP")
	if c.isWord("ALL") && !startsExpr(c.peek2()) && c.peek2().Value != "," || c.isOp("*") {
		c.next()
		g.All = true
	} else {
		g.Keys = c.groupingKeys()
	}
	g.Span = c.span(start)
	return g
}

func (c *cursor) groupingKeys() (keys []*ast.GroupingKey) {
	for first := true; first || c.acceptOp(",") && !c.endsGroupBy(); first = false {
		keys = append(keys, c.groupingKey())
	}
	return keys
}

// endsGroupBy reports whether the list of keys ends at the next token, after a trailing comma.
func (c *cursor) endsGroupBy() bool {
	return endOfPipeline(c) || c.isWord("ORDER") && lex.WordOf(c.peek2()) == "BY" ||
		c.isWord("LIMIT") && c.peek2().Type == lex.Number
}

func (c *cursor) groupingKey() *ast.GroupingKey {
	k := &ast.GroupingKey{}
	start := *c.peek()
	switch word := strings.ToUpper(start.Value); {
	case start.Type == lex.Ident && (word == "ROLLUP" || word == "CUBE") && c.peek2().Value == "(":
		c.next()
		k.Kind = word
	case start.Type == lex.Ident && word == "GROUPING" && strings.EqualFold(c.peek2().Value, "SETS"):
		c.next()
		c.next()
		k.Kind = "GROUPING SETS"
	case start.Value == "(" && c.isKeySet():
		k.Kind = "SET"
	default:
		k.Expr = ast.Unparen(c.operand(precOr, "in GROUP BY"))
		k.Span = c.span(start.Pos)
		if row, ok := k.Expr.(*ast.Row); ok { // a set in redundant parentheses
			k.Kind, k.Expr = "SET", nil
			for _, item := range row.Items {
				k.Parts = append(k.Parts, &ast.GroupingKey{Span: row.Span, Expr: ast.Unparen(item)})
			}
		}
		return k
	}
	open := c.peek().Pos
	c.expectOp("(", "after "+k.Kind)
	if !c.isOp(")") {
		k.Parts = c.groupingKeys()
	}
	c.expectClose(")", "to end "+k.Kind, open)
	k.Span = c.span(start.Pos)
	return k
}

// isKeySet reports whether the next parenthesized group is a set of grouping keys rather than an
// expression, that is, whether it is empty or contains a top-level comma.
func (c *cursor) isKeySet() bool {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	if c.lex.Next(); c.isOp(")") {
		return true
	}
	for depth, comma := 1, false; ; {
		switch t := c.lex.Next(); {
		case t.EOF():
			return false
		case t.Type != lex.Op:
		case t.Value == "(" || t.Value == "[" || t.Value == "{":
			depth++
		case t.Value == ")" || t.Value == "]" || t.Value == "}":
			if depth--; depth == 0 {
				return comma && (c.isOp(",") || c.isOp(")") || !binaryFollows(*c.peek()))
			}
		case t.Value == ",":
			comma = comma || depth == 1
		}
	}
}

func binaryFollows(t lexer.Token) bool {
	_, ok := binaryPrec[t.Value]
	return t.Type == lex.Op && ok
}
