package parser

import (
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// This file parses DuckDB's PIVOT and UNPIVOT statements, and the forms of the SQL clauses that the
// verbs with the same names do not cover.

// startsReshape reports whether a PIVOT or UNPIVOT statement starts at the next token. These words
// can also be names, so a source and one of the statement's clauses must follow.
func (c *cursor) startsReshape() bool {
	if !c.isWord("PIVOT") && !c.isWord("UNPIVOT") {
		return false
	}
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	c.lex.Next()
	if t := *c.peek(); !isName(t) && t.Type != lex.String && t.Type != lex.Param && t.Value != "(" {
		return false
	}
	for depth := 0; ; {
		switch t := *c.lex.Next(); {
		case t.EOF(), depth == 0 && (isOperator(t, ")") || isOperator(t, ",") || lex.WordOf(t) == "JOIN"):
			return false
		case isOperator(t, "("):
			depth++
		case isOperator(t, ")"):
			depth--
		case depth == 0 && slices.Contains([]string{"ON", "USING", "GROUP"}, lex.WordOf(t)):
			return true
		}
	}
}

// reshapeStatement parses a PIVOT or UNPIVOT statement up to its ORDER BY.
func (c *cursor) reshapeStatement(pipe *ast.Pipeline) {
	isPivot := c.isWord("PIVOT")
	c.next()
	pipe.From = c.source()
	if isPivot {
		pipe.Verbs = append(pipe.Verbs, c.pivotStatement())
	} else {
		pipe.Verbs = append(pipe.Verbs, c.unpivotStatement())
	}
}

func (c *cursor) pivotStatement() *ast.PivotTable {
	v := &ast.PivotTable{}
	start := c.peek().Pos
	for more := c.acceptWord("ON"); more; more = c.acceptOp(",") {
		v.On = append(v.On, c.pivotKey())
	}
	if c.acceptWord("USING") {
		v.Using = c.reshapeItems("after USING")
	}
	v.GroupBy, v.Span = c.pivotGroups(), c.span(start)
	return v
}

func (c *cursor) pivotKey() *ast.PivotKey {
	start := c.peek().Pos
	k := &ast.PivotKey{Expr: c.operand(precConcat, "as the PIVOT key")}
	if c.acceptWord("IN") {
		open := c.peek().Pos
		if c.expectOp("(", "after IN"); c.startsQuery() {
			k.Query = c.pipeline()
		} else {
			k.Values = c.reshapeItems("in the IN list")
		}
		c.expectClose(")", "to end the IN list", open)
	}
	k.Span = c.span(start)
	return k
}

func (c *cursor) pivotGroups() []*ast.Name {
	if !c.acceptWord("GROUP") {
		return nil
	}
	c.expectWord("BY", "after GROUP")
	return c.names()
}

// names parses a comma-separated list of column names, with or without parentheses.
func (c *cursor) names() (list []*ast.Name) {
	if c.isOp("(") {
		return c.columnNames()
	}
	for first := true; first || c.acceptOp(","); first = false {
		name := c.name(false, "a column")
		list = append(list, &name)
	}
	return list
}

// reshapeItems parses expressions with optional aliases.
func (c *cursor) reshapeItems(where string) (list []*ast.Item) {
	for first := true; first || c.acceptOp(",") && !c.isOp(")"); first = false {
		it := &ast.Item{}
		start := c.peek().Pos
		if c.startsStar() {
			it.Star = c.star(true)
		} else if it.Expr = c.operand(precOr, where); !c.isWord("FOR") {
			it.Alias = c.alias(true)
		}
		it.Span = c.span(start)
		list = append(list, it)
	}
	return list
}

func (c *cursor) unpivotStatement() *ast.UnpivotTable {
	start := c.peek().Pos
	c.expectWord("ON", "after the source of UNPIVOT")
	v := &ast.UnpivotTable{Items: c.reshapeItems("after ON")}
	if c.isWord("INTO") && strings.EqualFold(c.peek2().Value, "NAME") {
		c.next()
		c.next()
		key := c.aliasName(false)
		if !c.acceptWord("VALUES") {
			c.expectWord("VALUE", "after the name of the NAME column")
		}
		v.Key, v.Values = key, c.names()
	}
	v.Span = c.span(start)
	return v
}

// withFullForm returns a rule that parses the PIVOT or UNPIVOT clause with the full parser if it
// uses syntax that the verb's rule does not accept.
func withFullForm(verb verbParser, full func(*cursor) ast.Verb) verbParser {
	return func(l *lexer.PeekingLexer) (ast.Verb, error) {
		if c := (&cursor{lex: l}); c.hasNullsOption() || c.isFullForm() {
			return full(c), nil
		}
		return verb(l)
	}
}

// hasNullsOption reports whether the next tokens are UNPIVOT INCLUDE NULLS or UNPIVOT EXCLUDE
// NULLS.
func (c *cursor) hasNullsOption() bool {
	option := strings.ToUpper(c.peek2().Value)
	return c.isWord("UNPIVOT") && (option == "INCLUDE" || option == "EXCLUDE") &&
		strings.EqualFold(c.peekAt(2).Value, "NULLS")
}

// isFullForm reports whether the parentheses after PIVOT or UNPIVOT contain several keys or value
// columns, a query, GROUP BY, COLUMNS, or an alias that is a string or lacks AS.
func (c *cursor) isFullForm() bool {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	isUnpivot := c.isWord("UNPIVOT")
	if c.lex.Next(); !c.isOp("(") {
		return false
	}
	if isUnpivot && c.peek2().Value == "(" {
		return true
	}
	for depth := 0; ; {
		t := *c.lex.Next()
		if isOperator(t, "(") {
			depth++
		} else if isOperator(t, ")") {
			depth--
		}
		switch {
		case t.EOF(), depth == 0:
			return false
		case depth == 1 && (isOperator(t, ")") && isName(*c.peek()) && !c.isWord("FOR") && !c.isWord("IGNORE") &&
			!c.isWord("RESPECT") || c.isWord("GROUP") && lex.WordOf(t) != "WITHIN"),
			depth == 1 && strings.EqualFold(t.Value, "FOR") && c.isOp("("),
			depth == 2 && (isOperator(t, "(") && c.startsBareQuery() || isUnpivot && c.isWord("COLUMNS") &&
				c.peek2().Value == "(" || lex.WordOf(t) == "AS" && c.peek().Type == lex.String):
			return true
		}
	}
}

// pivotClause parses PIVOT (aggregates FOR key IN (…) … [GROUP BY columns]).
func (c *cursor) pivotClause() ast.Verb {
	start, open := c.next().Pos, c.next().Pos
	v := &ast.PivotTable{Using: c.reshapeItems("in PIVOT")}
	c.expectWord("FOR", "in PIVOT")
	for first := true; first || !c.isOp(")") && !c.isWord("GROUP"); first = false {
		v.On = append(v.On, c.pivotKey())
	}
	v.GroupBy = c.pivotGroups()
	c.expectClose(")", "to end PIVOT", open)
	v.Span = c.span(start)
	// Only the aliases were unusual. The formatter normalizes them, and the result must not change.
	if k := v.On[0]; len(v.On) == 1 && k.Query == nil && v.GroupBy == nil {
		if key, ok := k.Expr.(*ast.Ref); ok {
			return &ast.Pivot{Span: v.Span, Items: v.Using, Key: &key.Name, Values: k.Values}
		}
	}
	return v
}

// unpivotClause parses UNPIVOT [INCLUDE NULLS | EXCLUDE NULLS] (values FOR key IN (items)).
func (c *cursor) unpivotClause() ast.Verb {
	v := &ast.UnpivotTable{}
	start := c.next().Pos
	if !c.isOp("(") {
		v.IncludeNulls = c.isWord("INCLUDE")
		c.next()
		c.next()
	}
	open := c.peek().Pos
	c.expectOp("(", "after UNPIVOT")
	v.Values = c.names()
	c.expectWord("FOR", "in UNPIVOT")
	v.Key = c.aliasName(false)
	c.expectWord("IN", "in UNPIVOT")
	list := c.peek().Pos
	c.expectOp("(", "after IN")
	v.Items = c.reshapeItems("in the IN list")
	c.expectClose(")", "to end the IN list", list)
	c.expectClose(")", "to end UNPIVOT", open)
	v.Span = c.span(start)
	return v
}
