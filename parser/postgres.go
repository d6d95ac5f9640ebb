package parser

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// This file parses PostgreSQL-specific syntax that PostgreSQL clients send. It has the same meaning
// as in PostgreSQL.

// patternOperators maps PostgreSQL's pattern-matching operators to the equivalent keywords.
var patternOperators = map[string]string{"~~": "LIKE", "!~~": "NOT LIKE", "~~*": "ILIKE", "!~~*": "NOT ILIKE"}

// wrappedOperator parses an operator of the form OPERATOR(pg_catalog.=) and returns the bare
// operator, here "=". It returns "" if no such operator follows.
func (c *cursor) wrappedOperator() (op string, at lexer.Token) {
	at = *c.peek()
	if at.Type != lex.Ident || !strings.EqualFold(at.Value, "OPERATOR") || c.peek2().Value != "(" {
		return "", at
	}
	c.next()
	open := c.next().Pos
	for isName(*c.peek()) {
		c.next()
		c.expectOp(".", "after the operator's schema")
	}
	for t := c.peek(); t.Type == lex.Op && t.Value != ")"; t = c.peek() {
		op += c.next().Value
	}
	c.expectClose(")", "to end OPERATOR", open)
	if word := patternOperators[op]; word != "" {
		op = word
	}
	if binaryPrec[op] == 0 && patternOperators[op] == "" && !strings.HasSuffix(op, "LIKE") {
		panic(syntaxPanic{diagAt(at.Pos, c.end, "unknown operator "+quoteToken(op), "")})
	}
	return op, at
}

// matchOperator parses the rest of an operator such as ~* (case-insensitive match) or ~~ (LIKE).
// Its first token has already been consumed and is passed as the argument.
func (c *cursor) matchOperator(first string) (op string, ignoresCase bool) {
	op = first
	for t := *c.peek(); t.Pos == c.end && (t.Value == "~" || t.Value == "*"); t = *c.peek() {
		op += c.next().Value
	}
	if word := patternOperators[op]; word != "" {
		return word, false
	}
	return first, op != first
}

// ignoringCase parses the right operand of ~* and makes the regular expression case-insensitive.
func (c *cursor) ignoringCase(prec int) ast.Expr {
	y := c.operand(prec, "after ~*")
	start, end := y.Extent()
	at := ast.Span{Pos: start, EndPos: end}
	if text, ok := y.(*ast.StringLit); ok {
		return &ast.StringLit{Span: at, Value: "(?i)" + text.Value}
	}
	return &ast.Paren{
		Span: at, X: &ast.Binary{Span: at, Op: "||", OpAt: at, X: &ast.StringLit{Span: at, Value: "(?i)"}, Y: y},
	}
}

// escapedString parses E'…', a string with backslash escapes.
func (c *cursor) escapedString(t lexer.Token) ast.Expr {
	c.next()
	s := c.next()
	return &ast.StringLit{Span: c.span(t.Pos), Value: unescape(lex.Unquote(s.Value))}
}

// unescape decodes backslash escapes such as \n, \t, \x41, \u00e9 and \101. A backslash before
// any other character is dropped.
func unescape(text string) string {
	var out strings.Builder
	for {
		before, rest, found := strings.Cut(text, `\`)
		out.WriteString(before)
		if !found || rest == "" {
			return out.String()
		}
		code, digits, base := rest[0], 0, 16
		switch {
		case code == 'x':
			digits = 2
		case code == 'u':
			digits = 4
		case code == 'U':
			digits = 8
		case code >= '0' && code <= '7':
			digits, base = 3, 8
		}
		if digits == 0 {
			if i := strings.IndexByte("bfnrt", code); i >= 0 {
				code = "\b\f\n\r\t"[i]
			}
			out.WriteByte(code)
			text = rest[1:]
			continue
		}
		if base == 16 {
			rest = rest[1:]
		}
		var r rune
		n := 0
		for n < digits && n < len(rest) {
			d := strings.IndexByte("0123456789abcdef"[:base], rest[n]|0x20*(rest[n]>>6))
			if d < 0 {
				break
			}
			r = r*rune(base) + rune(d)
			n++
		}
		out.WriteRune(r)
		text = rest[n:]
	}
}

// isLongTypeOfText reports whether the next tokens are a literal with a multiword type, such as
// TIMESTAMP WITH TIME ZONE '…' or DOUBLE PRECISION '…'. The "ahead" argument is the second word of
// the type.
func (c *cursor) isLongTypeOfText(ahead lexer.Token) bool {
	words := map[string]int{"WITH": 4, "WITHOUT": 4, "PRECISION": 2}[strings.ToUpper(ahead.Value)]
	if words == 0 {
		return false
	}
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	for range words {
		c.lex.Next()
	}
	return c.lex.Peek().Type == lex.String
}

// arrayLiteral parses ARRAY[a, b]. ARRAY[a] could also be a subscript of a column named "array", so
// that case is left for the analyzer to resolve.
func (c *cursor) arrayLiteral(t lexer.Token) ast.Expr {
	name := c.name(false, "a name")
	x := c.listLit()
	list, ok := x.(*ast.ListLit)
	if !ok { // a comprehension
		return x
	}
	if len(list.Items) == 1 {
		return &ast.Index{Span: c.span(t.Pos), X: &ast.Ref{Span: name.Span, Name: name}, I: list.Items[0]}
	}
	list.Pos = t.Pos
	return list
}

// arrayQuery parses ARRAY(query).
func (c *cursor) arrayQuery(t lexer.Token) ast.Expr {
	c.next()
	open := c.next().Pos
	sub := c.pipeline()
	c.expectClose(")", "to end ARRAY", open)
	return &ast.Subquery{Span: c.span(t.Pos), Sub: sub, Array: true}
}

// isCollation reports whether the next tokens are COLLATE and a name.
func (c *cursor) isCollation() bool { return c.isWord("COLLATE") && isName(c.peek2()) }

// collation parses COLLATE name after a value. Strings are always compared bytewise, so only the
// names of bytewise collations are accepted.
func (c *cursor) collation() {
	at := *c.next()
	name := c.name(false, "a collation")
	for c.acceptOp(".") {
		name = c.name(true, "a collation")
	}
	switch name.Text {
	case "default", "C", "POSIX", "ucs_basic":
	default:
		panic(syntaxPanic{diagAt(at.Pos, c.end, "unsupported collation "+quoteToken(name.Text), useLower)})
	}
}
