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
		c.expectWord("AS", "after the name of a table in WITH")
		if c.acceptWord("NOT") {
			c.expectWord("MATERIALIZED", "after NOT")
		} else {
			c.acceptWord("MATERIALIZED")
		}
		open := c.peek().Pos
		c.expectOp("(", "to begin the query of WITH")
		if !c.startsQuery() {
			c.failExpecting(expectedConstruct, "expected a query, not %s", describe(*c.peek()))
		}
		t.Value = c.pipeline()
		c.expectClose(")", "to end the query of WITH", open)
		t.Span = c.span(start)
		list = append(list, t)
	}
	return list
}
