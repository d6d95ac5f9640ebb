package parser

import (
	"github.com/rainsql/rainsql/parser/ast"
)

// commonTables parses WITH a AS (…), b AS (…).
func (c *cursor) commonTables() (list []*ast.CommonTable) {
	c.next()
	recursive := c.isWord("RECURSIVE") && isName(c.peek2())
	if recursive {
		c.next()
	}
	for first := true; first || c.acceptOp(","); first = false {
		start := c.peek().Pos
		name := c.name(false, "the name of a table")
		t := &ast.CommonTable{Name: &name, Recursive: recursive}
		if c.isOp("(") {
			t.Columns = c.columnNames()
		}
		c.expectWord("AS", "after the table name in WITH")
		if c.acceptWord("NOT") {
			c.expectWord("MATERIALIZED", "after NOT")
		} else {
			c.acceptWord("MATERIALIZED")
		}
		open := c.peek().Pos
		c.expectOp("(", "to start the WITH query")
		if !c.startsBareQuery() && !c.startsNestedQuery(true) {
			c.failExpecting(expectedConstruct, "expected a query, found %s", describe(*c.peek()))
		}
		t.Value = c.pipeline()
		c.expectClose(")", "to end the WITH query", open)
		t.Span = c.span(start)
		list = append(list, t)
	}
	return list
}
