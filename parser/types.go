package parser

import (
	"fmt"
	"strings"

	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// typeName parses a type such as INT, DECIMAL(18, 3), LIST<INT>, STRUCT<a INT> or INT[].
func (c *cursor) typeName() *ast.TypeName {
	start := c.peek().Pos
	text := c.typeText()
	return &ast.TypeName{Span: c.span(start), Text: text}
}

func parseTypeName(l *lexer.PeekingLexer, to *ast.TypeName) error {
	c := &cursor{lex: l}
	if !isName(*c.peek()) {
		return participle.NextMatch
	}
	*to = *c.typeName()
	return nil
}

func (c *cursor) typeText() string {
	c.types++
	defer func() { c.types-- }()
	if c.types > MaxNesting {
		c.tooDeep()
	}
	if isName(*c.peek()) && c.peek2().Value == "." { // skip the schema, as in pg_catalog.text
		c.next()
		c.next()
	}
	text := ""
	switch t := *c.peek(); t.Type {
	case lex.Ident:
		text = strings.ToUpper(c.next().Value)
	case lex.Quoted: // PostgreSQL distinguishes "char" from char
		c.next()
		text = t.Value
	default:
		c.failExpecting(expectedConstruct, "expected a type, found %s", describe(t))
	}
	if text = c.longTypeName(text); text == "ROW" && c.isOp("(") {
		text = "STRUCT"
	}
	switch {
	case c.isOp("(") && text != "STRUCT":
		c.next()
		args := []string{c.typeArg()}
		for c.acceptOp(",") {
			args = append(args, c.typeArg())
		}
		c.expectOp(")", "after the parameters of "+text)
		if text == "TIMESTAMP" { // the precision comes before WITH TIME ZONE
			text = c.longTypeName(text)
		}
		text += "(" + strings.Join(args, ",") + ")"
	case text == "LIST":
		c.expectOp("<", "after LIST")
		text += "<" + c.typeText() + ">"
		c.expectOp(">", "after the element type")
	case text == "STRUCT":
		end := ">"
		if c.acceptOp("(") { // DuckDB syntax
			end = ")"
		} else {
			c.expectOp("<", "after STRUCT")
		}
		var fields []string
		for first := true; first || c.acceptOp(","); first = false {
			n := c.name(true, "a field name")
			field := n.Text
			if n.Quoted {
				field = `"` + strings.ReplaceAll(field, `"`, `""`) + `"`
			}
			c.acceptOp(":")
			fields = append(fields, fmt.Sprintf("%s %s", field, c.typeText()))
		}
		c.expectOp(end, "after the fields")
		text += "<" + strings.Join(fields, ", ") + ">"
	}
	for c.isOp("[") && c.peek2().Value == "]" {
		c.next()
		c.next()
		text += "[]"
	}
	if c.isWord("ARRAY") && c.peek2().Value != "[" {
		c.next()
		text += "[]"
	}
	if t := *c.peek(); text == "INTERVAL" && isUnitIn(unitNames, t) { // the unit would otherwise be misread as an alias
		panic(syntaxPanic{diagAt(t.Pos, after(t), "type INTERVAL does not take a unit; put the unit in the value", "")})
	}
	return text
}

// longTypeName consumes the remaining words of a multiword SQL type name and returns the equivalent
// short name.
func (c *cursor) longTypeName(first string) string {
	switch {
	case first == "DOUBLE" && c.acceptWord("PRECISION"):
		return "DOUBLE"
	case first == "CHARACTER" && c.acceptWord("VARYING"), first == "CHAR" && c.acceptWord("VARYING"):
		return "VARCHAR"
	case (first == "TIMESTAMP" || first == "TIME") && (c.isWord("WITH") || c.isWord("WITHOUT")) &&
		strings.EqualFold(c.peek2().Value, "TIME"):
		zoned := c.isWord("WITH")
		c.next()
		c.next()
		c.expectWord("ZONE", "after TIME")
		switch {
		case zoned:
			return first + "TZ"
		case first == "TIME":
			return first
		}
		return "DATETIME"
	}
	return first
}

func (c *cursor) typeArg() string {
	t := *c.peek()
	if t.Type != lex.Number {
		c.failExpecting(expectedConstruct, "expected a number, found %s", describe(t))
	}
	c.next()
	return t.Value
}
