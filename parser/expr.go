package parser

import (
	"cmp"
	"strings"

	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// parseExpr parses an expression by precedence climbing. From lowest to highest precedence, the
// operators are: OR, AND, NOT, comparisons (which cannot be chained), ||, + -, * / // %, ^, unary +
// -, AT TIME ZONE, and finally ::, [] and the dot.
func parseExpr(l *lexer.PeekingLexer) (ast.Expr, error) {
	c := &cursor{lex: l}
	if !startsExpr(*c.peek()) && !c.callsFilter() {
		return nil, participle.NextMatch
	}
	return c.expr(precOr), nil
}

const (
	precOr = iota
	precAnd
	precNot
	precCompare
	precConcat
	precAdd
	precMul
	precPower
	precUnary
	precZone
)

var binaryPrec = map[string]int{
	"=": precCompare, "==": precCompare, "<>": precCompare, "!=": precCompare, "<": precCompare, "<=": precCompare,
	">": precCompare, ">=": precCompare, "~": precCompare, "!~": precCompare,
	"||": precConcat, "&": precConcat, "->": precUnary, "->>": precUnary, "+": precAdd, "-": precAdd, "*": precMul,
	"/": precMul, "//": precMul, "%": precMul, "^": precPower,
	"&&": precConcat, "@>": precConcat, "<@": precConcat, "^@": precConcat, "#>": precConcat, "#>>": precConcat,
	"?": precConcat, "<<": precConcat, ">>": precConcat, "**": precPower,
}

// startsExpr reports whether t can start an expression.
func startsExpr(t lexer.Token) bool {
	switch t.Type {
	case lex.Ident, lex.Quoted, lex.String, lex.Number, lex.Unit, lex.Param:
		return true
	case lex.Op:
		return t.Value == "(" || t.Value == "[" || t.Value == "{" || t.Value == "-" || t.Value == "+"
	}
	switch lex.WordOf(t) {
	case "NOT", "CASE", "EXISTS", "CAST", "NULL", "TRUE", "FALSE", "LEFT", "RIGHT", "UNNEST":
		return true
	}
	return false
}

// operand parses a required expression. The "where" argument describes the expression's context for
// the error message.
func (c *cursor) operand(min int, where string) ast.Expr {
	if !startsExpr(*c.peek()) && !c.callsFilter() {
		c.failExpecting(expectedExpr, "expected an expression %s, found %s", where, describe(*c.peek()))
	}
	return c.expr(min)
}

func (c *cursor) expr(min int) ast.Expr {
	c.enter()
	defer c.leave()
	start := c.peek().Pos
	var x ast.Expr
	if c.isWord("NOT") && min <= precNot {
		c.next()
		x = &ast.Unary{Op: "NOT", X: c.operand(precNot, "after NOT")}
		x.(*ast.Unary).Span = c.span(start)
	} else {
		x = c.unary()
	}
	compared := false
	for chain := 0; ; chain++ {
		if min <= precCompare {
			if op, at := c.wrappedOperator(); op != "" {
				c.checkChainLength(chain, MaxNesting)
				x = c.binary(start, x, normalOp(op), at, precConcat)
				continue
			}
		}
		t := *c.peek()
		if t.Type == lex.Op {
			shift := c.shiftOperator()
			t.Value = cmp.Or(shift, t.Value)
			prec, ok := binaryPrec[t.Value]
			if !ok || prec < min {
				return x
			}
			c.rejectChained(&compared, prec, t)
			c.checkChainLength(chain, MaxNesting)
			if c.next(); shift != "" {
				c.next()
			}
			x = c.binary(start, x, normalOp(t.Value), t, prec+1)
			continue
		}
		switch word := lex.WordOf(t); {
		case min <= precCompare && c.wordOperator() != "":
			c.rejectChained(&compared, precCompare, t)
			x = c.wordComparison(start, x, c.wordOperator())
		case min <= precCompare && c.isNearestNext():
			c.rejectChained(&compared, precCompare, t)
			c.next()
			x = c.binary(start, x, "NEAREST", t, precConcat)
		case min <= precCompare && (c.isWord("ISNULL") || c.isWord("NOTNULL")):
			c.next()
			x = &ast.Is{Span: c.span(start), X: x, What: "NULL", Not: strings.EqualFold(t.Value, "NOTNULL")}
		case word == "OR" && min <= precOr, word == "AND" && min <= precAnd:
			prec := precOr
			if word == "AND" {
				prec = precAnd
			}
			c.checkChainLength(chain, maxConditions)
			c.next()
			x = c.binary(start, x, word, t, prec+1)
			compared = false
		case isComparisonWord(word) && min <= precCompare:
			if word == "NOT" && !c.isNotOfComparison() {
				return x
			}
			c.rejectChained(&compared, precCompare, t)
			x = c.comparison(start, x)
		default:
			return x
		}
	}
}

// maxConditions is the maximum length of a chain of AND or OR operators. It is higher than the
// limit for other operators because generated conditions are often long.
const maxConditions = 100 * MaxNesting

// checkChainLength limits the length of a chain a op b op c …, whose syntax tree is as deep as the
// chain is long.
func (c *cursor) checkChainLength(n, limit int) {
	if n > limit {
		c.fail("expression has more than %d chained operators", limit)
	}
}

// rejectChained rejects a chained comparison such as a < b < c, which would not have its
// mathematical meaning.
func (c *cursor) rejectChained(compared *bool, prec int, t lexer.Token) {
	if prec != precCompare {
		return
	}
	if *compared {
		panic(syntaxPanic{
			diagAt(t.Pos, after(t), "comparisons cannot be chained", "combine them with AND, or use parentheses"),
		})
	}
	*compared = true
}

func normalOp(op string) string {
	switch op {
	case "!=":
		return "<>"
	case "==":
		return "="
	}
	return op
}

func (c *cursor) binary(start lexer.Position, x ast.Expr, op string, t lexer.Token, prec int) ast.Expr {
	if prec == precCompare+1 {
		if q := c.quantified(start, x, op); q != nil {
			return q
		}
	}
	opAt := ast.Span{Pos: t.Pos, EndPos: after(t)}
	if op == "~" || op == "!~" {
		ignoresCase := false
		if op, ignoresCase = c.matchOperator(op); ignoresCase {
			y := c.ignoringCase(prec)
			return &ast.Binary{Span: c.span(start), Op: op, OpAt: opAt, X: x, Y: y}
		}
	}
	y := c.operand(prec, "after "+op)
	return &ast.Binary{Span: c.span(start), Op: op, OpAt: opAt, X: x, Y: y}
}

// quantified parses ANY (…), SOME (…) or ALL (…) after a comparison operator. It returns nil if
// none of them follows.
func (c *cursor) quantified(start lexer.Position, x ast.Expr, op string) ast.Expr {
	word := strings.ToUpper(c.peek().Value)
	if c.peek().Type != lex.Ident || word != "ANY" && word != "SOME" && word != "ALL" || c.peek2().Value != "(" {
		return nil
	}
	c.next()
	open := c.next().Pos
	q := &ast.Quantified{Op: op, All: word == "ALL", X: x}
	if c.startsQuery() {
		q.Sub = c.pipeline()
	} else {
		q.List = c.operand(precOr, "after "+word)
	}
	c.expectClose(")", "to end "+word, open)
	q.Span = c.span(start)
	return q
}

// isNearestNext reports whether the next token is the NEAREST operator of an ASOF JOIN condition.
func (c *cursor) isNearestNext() bool {
	t := c.peek()
	return t.Type == lex.Ident && strings.EqualFold(t.Value, "NEAREST") && startsExpr(c.peek2())
}

func isComparisonWord(w string) bool {
	switch w {
	case "IS", "IN", "LIKE", "ILIKE", "BETWEEN", "NOT":
		return true
	}
	return false
}

// isNotOfComparison reports whether the next token, NOT, is part of an operator such as NOT IN or
// NOT LIKE.
func (c *cursor) isNotOfComparison() bool {
	w := lex.WordOf(c.peek2())
	return w != "IS" && w != "NOT" && isComparisonWord(w)
}

// comparison parses a comparison whose operator is a keyword: IS, IN, LIKE or BETWEEN.
func (c *cursor) comparison(start lexer.Position, x ast.Expr) ast.Expr {
	not := c.acceptWord("NOT")
	t := *c.next()
	word := lex.WordOf(t)
	opAt := ast.Span{Pos: t.Pos, EndPos: c.end}
	switch word {
	case "IS":
		not = c.acceptWord("NOT")
		if c.acceptWord("DISTINCT") {
			c.expectWord("FROM", "after IS DISTINCT")
			op := "IS DISTINCT FROM"
			if not {
				op = "IS NOT DISTINCT FROM"
			}
			y := c.operand(precConcat, "after "+op)
			return &ast.Binary{Span: c.span(start), Op: op, OpAt: opAt, X: x, Y: y}
		}
		for _, what := range []string{"NULL", "TRUE", "FALSE", "UNKNOWN"} {
			if c.acceptWord(what) {
				return &ast.Is{Span: c.span(start), X: x, What: what, Not: not}
			}
		}
		c.fail("expected NULL, TRUE, FALSE, UNKNOWN or DISTINCT FROM after IS, found %s", describe(*c.peek()))
	case "BETWEEN":
		lo := c.operand(precConcat, "after BETWEEN")
		c.expectWord("AND", "after the lower bound of BETWEEN")
		hi := c.operand(precConcat, "after AND")
		return &ast.Between{Span: c.span(start), X: x, Lo: lo, Hi: hi, Not: not}
	case "IN":
		in := &ast.In{X: x, Not: not}
		open := c.peek().Pos
		if t := *c.peek(); lex.WordOf(t) == "UNNEST" {
			c.next()
			q := &ast.Quantified{Op: "=", X: x, List: ast.Unparen(c.operand(precConcat, "after UNNEST"))}
			if not {
				q.Op, q.All = "<>", true
			}
			q.Span = c.span(start)
			return q
		}
		if c.isOp("[") || isName(*c.peek()) {
			y := c.operand(precConcat, "after IN")
			return &ast.Binary{Span: c.span(start), Op: negated(word, not), OpAt: opAt, X: x, Y: y}
		}
		c.expectOp("(", "after IN")
		if c.startsQuery() {
			in.Sub = c.pipeline()
		} else {
			in.List = c.list("in the IN list")
		}
		c.expectClose(")", "to end the IN list", open)
		in.Span = c.span(start)
		return in
	}
	if t := *c.peek(); t.Type == lex.Ident && c.peek2().Value == "(" {
		switch up := strings.ToUpper(t.Value); up {
		case "ANY", "ALL", "SOME":
			panic(syntaxPanic{
				sqlConstruct{
					word + " " + up, "combine comparisons with OR or AND, or write x ~ 'a|b'",
				}.at(t.Pos, after(t)),
			})
		}
	}
	y, escape := c.operand(precConcat, "after "+word), c.escape()
	return &ast.Binary{Span: c.span(start), Op: negated(word, not), OpAt: opAt, X: x, Y: y, Escape: escape}
}

func negated(op string, not bool) string {
	if not {
		return "NOT " + op
	}
	return op
}

// list parses comma-separated expressions. A trailing comma is allowed before a closing bracket.
func (c *cursor) list(where string) []ast.Expr {
	list := []ast.Expr{c.operand(precOr, where)}
	for c.acceptOp(",") && !c.isOp(")") && !c.isOp("]") {
		list = append(list, c.operand(precOr, where))
	}
	return list
}

func (c *cursor) unary() ast.Expr {
	t := *c.peek()
	if t.Type == lex.Op && (t.Value == "-" || t.Value == "+") {
		c.enter()
		defer c.leave()
		c.next()
		u := &ast.Unary{Op: t.Value, X: c.unaryOperand(t.Value)}
		u.Span = c.span(t.Pos)
		return u
	}
	start := t.Pos
	x := c.postfix(start, c.primary())
	for n := 0; c.isWord("AT") && strings.EqualFold(c.peek2().Value, "TIME"); n++ {
		if n > MaxNesting {
			c.tooDeep()
		}
		c.next()
		c.next()
		c.expectWord("ZONE", "after AT TIME")
		z := c.postfix(c.peek().Pos, c.primary())
		x = &ast.AtTimeZone{Span: c.span(start), X: x, Zone: z}
	}
	return x
}

func (c *cursor) unaryOperand(op string) ast.Expr {
	if !startsExpr(*c.peek()) || c.isWord("NOT") {
		c.failExpecting(expectedExpr, "expected an expression after %q, found %s", op, describe(*c.peek()))
	}
	return c.unary()
}

// subscript parses the rest of x[i] or x[from:to]. A slice is returned as a call of list_slice.
func (c *cursor) subscript(start, open lexer.Position, x ast.Expr) ast.Expr {
	one := &ast.NumberLit{Span: c.span(open), Text: "1"}
	var from, to ast.Expr = one, &ast.Unary{Span: one.Span, Op: "-", X: one}
	if !c.isOp(":") {
		from = c.operand(precOr, "between [ and ]")
	}
	if !c.acceptOp(":") {
		c.expectClose("]", "after the index", open)
		return &ast.Index{Span: c.span(start), X: x, I: from}
	}
	if !c.isOp("]") {
		to = c.operand(precOr, "after :")
	}
	c.expectClose("]", "after the slice", open)
	at := c.span(start)
	return &ast.Call{
		Span: at, Name: ast.Name{Span: at, Text: "list_slice"}, Args: []ast.Expr{x, from, to}, Brackets: at,
	}
}

// postfix parses the postfix operators .name, .f(…), [i] and ::TYPE.
func (c *cursor) postfix(start lexer.Position, x ast.Expr) ast.Expr {
	for n := 0; ; n++ {
		if n > MaxNesting {
			c.tooDeep()
		}
		switch {
		case c.isOp("."):
			if _, ok := x.(*ast.NumberLit); ok {
				c.fail(`unexpected "." after a number`)
			}
			c.next()
			name := c.name(true, "a name after the dot")
			if c.isOp("(") {
				call := c.call(name).(*ast.Call)
				if schema, ok := x.(*ast.Ref); ok {
					call.Schema = &schema.Name
				} else {
					call.Method, call.Args = true, append([]ast.Expr{x}, call.Args...)
				}
				call.Span, x = c.span(start), call
				continue
			}
			x = &ast.Field{Span: c.span(start), X: x, Name: name}
		case c.isOp("["):
			open := c.next().Pos
			if t := *c.peek(); c.peek2().Value == "(" {
				switch up := strings.ToUpper(t.Value); up {
				case "OFFSET", "SAFE_OFFSET", "ORDINAL", "SAFE_ORDINAL":
					panic(syntaxPanic{
						sqlConstruct{
							up + " in subscripts",
							"use list[n] instead; indexes start at 1, and an out-of-range index returns NULL",
						}.at(t.Pos, after(t)),
					})
				}
			}
			x = c.subscript(start, open, x)
		case c.acceptOp("::"):
			typ := c.typeName()
			x = &ast.Cast{Span: c.span(start), X: x, Type: typ, Short: true}
		case c.isCollation():
			c.collation()
		default:
			return x
		}
	}
}
