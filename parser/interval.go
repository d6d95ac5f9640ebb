package parser

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// These lists hold the interval unit names in the singular, without a trailing S.
var (
	unitNames = []string{
		"MILLENNIUM", "MILLENNIA", "CENTURY", "CENTURIE", "DECADE", "YEAR", "QUARTER", "MONTH", "WEEK", "DAY",
		"HOUR", "MINUTE", "SECOND", "MILLISECOND", "MICROSECOND", "NANOSECOND",
	}
	// unitAbbreviations count as units only after a bare number. After INTERVAL '1 day', they are
	// parsed as aliases.
	unitAbbreviations = []string{
		"Y", "YR", "MON", "W", "D", "H", "HR", "M", "MIN", "S", "SEC", "MS", "MSEC", "US", "USEC", "NS",
	}
)

func isUnitIn(units []string, t lexer.Token) bool {
	word := strings.ToUpper(t.Value)
	return t.Type == lex.Ident &&
		(slices.Contains(units, word) || len(word) > 2 && slices.Contains(units, strings.TrimSuffix(word, "S")))
}

// interval parses INTERVAL '1 day', INTERVAL '1' DAY and INTERVAL 1 DAY.
func (c *cursor) interval(t lexer.Token) ast.Expr {
	c.next()
	s := c.next()
	iv := &ast.IntervalLit{Value: s.Value}
	if s.Type == lex.String {
		iv.Value = lex.Unquote(s.Value)
	}
	_, err := strconv.ParseFloat(strings.TrimSpace(iv.Value), 64)
	switch u, isNumber := *c.peek(), err == nil; {
	case isUnitIn(unitNames, u), isNumber && isUnitIn(unitAbbreviations, u):
		iv.Unit = strings.ToUpper(c.next().Value)
	case isNumber:
		c.unitlessEnd = c.end
	}
	iv.Span = c.span(t.Pos)
	return iv
}

// rejectUnknownUnit rejects an unknown word after INTERVAL n. Treating the word as an alias would
// silently make the interval n seconds.
func (c *cursor) rejectUnknownUnit() {
	if t := *c.peek(); c.end == c.unitlessEnd && t.Type == lex.Ident && isName(t) &&
		!slices.Contains(clauseWords, strings.ToUpper(t.Value)) {
		panic(syntaxPanic{diagAt(t.Pos, after(t), fmt.Sprintf("unknown INTERVAL unit %q", t.Value),
			"use a unit such as SECOND, MINUTE or DAY, or add AS if this is an alias")})
	}
}

// hasUnitAfterParentheses reports whether the next tokens have the form INTERVAL (…) UNIT.
func (c *cursor) hasUnitAfterParentheses() bool {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	c.lex.Next()
	for depth := 0; ; {
		switch t := c.lex.Next(); {
		case t.EOF():
			return false
		case t.Type == lex.Op && t.Value == "(":
			depth++
		case t.Type == lex.Op && t.Value == ")":
			if depth--; depth == 0 {
				return isUnitIn(unitNames, *c.peek())
			}
		}
	}
}

// computedInterval parses INTERVAL (n) UNIT as ((n) * INTERVAL '1' UNIT).
func (c *cursor) computedInterval(t lexer.Token) ast.Expr {
	c.next()
	n := c.paren()
	unit := *c.next()
	at, whole := c.span(unit.Pos), c.span(t.Pos)
	one := &ast.IntervalLit{Span: at, Value: "1", Unit: strings.ToUpper(unit.Value)}
	return &ast.Paren{Span: whole, X: &ast.Binary{Span: whole, Op: "*", OpAt: at, X: n, Y: one}}
}
