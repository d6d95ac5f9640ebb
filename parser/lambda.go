package parser

import (
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// overElements lists the functions whose second argument is a lambda. The text x -> 'a' is a lambda
// only in that position. Everywhere else it extracts a JSON field.
var overElements = []string{
	"list_transform", "array_transform", "list_apply", "array_apply", "apply", "list_filter", "array_filter", "filter",
}

// arguments parses the arguments of a function call. Each is an expression, a lambda, a named
// argument or a star.
func (c *cursor) arguments(function string) []ast.Expr {
	var list []ast.Expr
	for first := true; first || c.acceptOp(","); first = false {
		if ahead := c.peek2(); isOperator(ahead, ":=") || isOperator(ahead, "=>") {
			name := c.name(true, "the name of a parameter")
			value := c.operand(precOr, "after "+c.next().Value)
			list = append(list, &ast.NamedArgument{Span: c.span(name.Pos), Name: name, Value: value})
		} else if star := c.starArgument(function); star != nil {
			list = append(list, star)
		} else if l := c.lambda(len(list) == 1 && slices.Contains(overElements, strings.ToLower(function))); l != nil {
			list = append(list, l)
		} else {
			list = append(list, c.operand(precOr, "in the arguments of "+function))
		}
	}
	return list
}

// lambda parses a lambda written as "x -> e", "(x, i) -> e" or DuckDB's "lambda x, i: e". It
// returns nil if no lambda follows. The forms x -> 'a' and x -> 1 count as lambdas only if the
// caller expects a lambda. Otherwise they are left to be parsed as JSON extraction.
func (c *cursor) lambda(wanted bool) ast.Expr {
	at, before := c.lex.MakeCheckpoint(), c.end
	start := c.peek().Pos
	l := &ast.Lambda{}
	open, end := c.acceptOp("("), "->"
	if t := *c.peek(); !open && t.Type == lex.Ident && strings.EqualFold(t.Value, "lambda") && isName(c.peek2()) {
		c.next()
		end = ":"
	}
	for isName(*c.peek()) {
		l.Params = append(l.Params, c.name(false, "a name"))
		if !open && end == "->" || !c.acceptOp(",") {
			break
		}
	}
	if len(l.Params) == 0 || open && !c.acceptOp(")") || !c.acceptOp(end) || !wanted && !open &&
		end == "->" && (c.peek().Type == lex.String || c.peek().Type == lex.Number) {
		c.lex.LoadCheckpoint(at)
		c.end = before
		return nil
	}
	l.Body = c.operand(precOr, "after "+end)
	l.Span = c.span(start)
	return l
}

func isName(t lexer.Token) bool { return t.Type == lex.Ident || t.Type == lex.Quoted }

// callsFilter reports whether the next tokens are a call of filter(l, x -> e) rather than the
// FILTER verb, which never takes a lambda.
func (c *cursor) callsFilter() bool {
	if !c.isWord("FILTER") || c.peek2().Value != "(" {
		return false
	}
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	c.lex.Next()
	for depth := 0; ; {
		switch t := c.lex.Next(); {
		case t.EOF():
			return false
		case t.Type == lex.Ident && depth == 1 && strings.EqualFold(t.Value, "lambda"):
			return true
		case t.Type != lex.Op:
		case t.Value == "->" && depth == 1:
			return true
		case t.Value == "(":
			depth++
		case t.Value == ")":
			if depth--; depth == 0 {
				return false
			}
		}
	}
}
