package parser

import (
	"fmt"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// primary parses a primary expression, such as a literal, a name, a call or a parenthesized
// expression.
func (c *cursor) primary() ast.Expr {
	t := *c.peek()
	switch t.Type {
	case lex.Number:
		c.next()
		return &ast.NumberLit{Span: c.span(t.Pos), Text: t.Value}
	case lex.Unit:
		c.next()
		return &ast.UnitLit{Span: c.span(t.Pos), Text: t.Value}
	case lex.String:
		c.next()
		return &ast.StringLit{Span: c.span(t.Pos), Value: lex.Unquote(t.Value)}
	case lex.Param:
		c.next()
		return &ast.Param{Span: c.span(t.Pos), Name: t.Value[1:]}
	case lex.Ident, lex.Quoted:
		return c.word(t)
	case lex.Op:
		switch t.Value {
		case "(":
			return c.paren()
		case "[":
			return c.listLit()
		case "{":
			return c.structLit()
		}
	}
	switch lex.WordOf(t) {
	case "NULL":
		c.next()
		return &ast.NullLit{Span: c.span(t.Pos)}
	case "TRUE", "FALSE":
		c.next()
		return &ast.BoolLit{Span: c.span(t.Pos), Value: lex.WordOf(t) == "TRUE"}
	case "CASE":
		return c.caseExpr()
	case "CAST":
		return c.cast(false)
	case "EXISTS":
		c.next()
		c.expectOp("(", "after EXISTS")
		if !c.startsQuery() {
			c.failExpecting(expectedConstruct, "expected a pipeline after EXISTS (, found %s", describe(*c.peek()))
		}
		sub := c.pipeline()
		c.expectOp(")", "to end EXISTS")
		return &ast.Exists{Span: c.span(t.Pos), Sub: sub}
	case "LEFT", "RIGHT", "FILTER", "UNNEST": // unnest(list) can appear in a select list
		if c.peek2().Value == "(" {
			c.next()
			return c.call(ast.Name{Span: c.span(t.Pos), Text: t.Value})
		}
	}
	if w := lex.WordOf(t); w != "" {
		panic(syntaxPanic{diagAt(t.Pos, after(t), fmt.Sprintf("expected an expression, found %s", w),
			fmt.Sprintf(`to use it as a name, write "%s"`, t.Value)).expecting(expectedExpr)})
	}
	c.failExpecting(expectedExpr, "expected an expression, found %s", describe(t))
	return nil
}

// word parses an expression that starts with an identifier: a typed literal, a call or a name.
func (c *cursor) word(t lexer.Token) ast.Expr {
	ahead := c.peek2()
	if t.Type == lex.Ident {
		if strings.EqualFold(t.Value, "E") && ahead.Type == lex.String && after(t) == ahead.Pos {
			return c.escapedString(t)
		}
		if f := c.callWithSemantics(); f != nil {
			return f
		}
		if d := sqlValueError(t, ahead); d != nil {
			panic(syntaxPanic{d})
		}
		switch up := strings.ToUpper(t.Value); {
		case ahead.Value == "(" && (up == "ROLLUP" || up == "CUBE"),
			up == "GROUPING" && strings.EqualFold(ahead.Value, "SETS"):
			return c.groupingKey()
		case (ahead.Type == lex.String || ahead.Type == lex.Number) && up == "INTERVAL":
			return c.interval(t)
		case ahead.Value == "(" && up == "INTERVAL" && c.hasUnitAfterParentheses():
			return c.computedInterval(t)
		case ahead.Type == lex.String && (up == "DATE" || up == "TIMESTAMP" || up == "DATETIME"):
			c.next()
			s := c.next()
			return &ast.TypedLit{Span: c.span(t.Pos), Type: up, Value: lex.Unquote(s.Value)}
		case ahead.Type == lex.String && typesOfText[up], up == "TIMESTAMP" && c.isLongTypeOfText(ahead),
			(up == "DOUBLE" || up == "TIME") && c.isLongTypeOfText(ahead):
			typ := c.typeName()
			text := c.next()
			return &ast.Cast{
				Span: c.span(t.Pos), X: &ast.StringLit{Span: c.span(text.Pos), Value: lex.Unquote(text.Value)},
				Type: typ, Short: true,
			}
		case ahead.Value == "[" && up == "ARRAY":
			return c.arrayLiteral(t)
		case ahead.Value == "(" && up == "ARRAY" && c.callHasQuery():
			return c.arrayQuery(t)
		case ahead.Value == "(" && up == "TRY_CAST":
			return c.cast(true)
		case ahead.Value == "(" && up == "EXTRACT":
			if x := c.extract(); x != nil {
				return x
			}
		}
	}
	name := c.name(false, "a name")
	if c.isOp("(") {
		return c.call(name)
	}
	return &ast.Ref{Span: name.Span, Name: name}
}

// callHasQuery reports whether the argument of the upcoming call is a query.
func (c *cursor) callHasQuery() bool {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	c.lex.Next()
	c.lex.Next()
	return c.startsQuery()
}

// extract parses extract(part FROM x). It returns nil for extract(a, b), which is an ordinary call.
func (c *cursor) extract() ast.Expr {
	at := c.lex.MakeCheckpoint()
	start := c.next().Pos
	c.next()
	part := *c.peek()
	if part.Type != lex.Ident && part.Type != lex.String || lex.WordOf(c.peek2()) != "FROM" {
		c.lex.LoadCheckpoint(at)
		return nil
	}
	c.next()
	c.next()
	text := part.Value
	if part.Type == lex.String {
		text = lex.Unquote(text)
	}
	x := c.operand(precOr, "after FROM")
	c.expectOp(")", "to end extract(")
	return &ast.Extract{Span: c.span(start), Part: strings.ToLower(text), X: x}
}

// paren parses (x), (x, y) and (query).
func (c *cursor) paren() ast.Expr {
	start := c.next().Pos
	if c.startsQuery() {
		sub := c.pipeline()
		c.expectClose(")", "to end the subquery", start)
		return &ast.Subquery{Span: c.span(start), Sub: sub}
	}
	x := c.operand(precOr, "after (")
	if c.isOp(",") {
		row := &ast.Row{Items: []ast.Expr{x}}
		for c.acceptOp(",") {
			row.Items = append(row.Items, c.operand(precOr, "in the row"))
		}
		c.expectClose(")", "to close the parenthesis", start)
		row.Span = c.span(start)
		return row
	}
	c.expectClose(")", "to close the parenthesis", start)
	return &ast.Paren{Span: c.span(start), X: x}
}

func (c *cursor) listLit() ast.Expr {
	l := &ast.ListLit{}
	start := c.next().Pos
	if !c.isOp("]") {
		l.Items = c.list("in the list")
	}
	if len(l.Items) == 1 && c.isWord("FOR") {
		return c.comprehension(start, l.Items[0])
	}
	c.expectClose("]", "to end the list", start)
	l.Span = c.span(start)
	return l
}

func (c *cursor) structLit() ast.Expr {
	s := &ast.StructLit{}
	start := c.next().Pos
	for first := true; (first || c.acceptOp(",")) && !c.isOp("}"); first = false {
		if t := *c.peek(); t.Type == lex.String {
			c.next()
			s.Names = append(s.Names, ast.Name{Span: c.span(t.Pos), Text: lex.Unquote(t.Value), Quoted: true})
		} else {
			s.Names = append(s.Names, c.name(true, "a field name"))
		}
		c.expectOp(":", "after the field name")
		s.Values = append(s.Values, c.operand(precOr, "after :"))
	}
	c.expectClose("}", "to end the struct", start)
	s.Span = c.span(start)
	return s
}

func (c *cursor) cast(try bool) ast.Expr {
	t := *c.next()
	word := strings.ToUpper(t.Value)
	c.expectOp("(", "after "+word)
	x := c.operand(precOr, "after "+word+"(")
	c.expectWord("AS", "and a type in "+word)
	typ := c.typeName()
	c.rejectSQLClause(word)
	c.expectOp(")", "to end "+word)
	return &ast.Cast{Span: c.span(t.Pos), X: x, Type: typ, Try: try}
}

func (c *cursor) caseExpr() ast.Expr {
	e := &ast.Case{}
	start := c.next().Pos
	if !c.isWord("WHEN") {
		e.Operand = c.operand(precOr, "or WHEN after CASE")
	}
	for c.acceptWord("WHEN") {
		w := ast.CaseWhen{If: c.operand(precOr, "after WHEN")}
		c.expectWord("THEN", "after the condition of WHEN")
		w.Then = c.operand(precOr, "after THEN")
		e.Whens = append(e.Whens, w)
	}
	if len(e.Whens) == 0 {
		c.expectWord("WHEN", "in CASE")
	}
	if c.acceptWord("ELSE") {
		e.Else = c.operand(precOr, "after ELSE")
	}
	c.expectWord("END", "to close CASE")
	e.Span = c.span(start)
	return e
}
