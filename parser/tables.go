package parser

import (
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// This file parses the SQL statements that create and fill tables. Each is translated into a
// pipeline that ends in a sink.

// tableStatement returns the name and rule of the INSERT, COPY, CREATE TABLE or CREATE VIEW
// statement at the cursor. The rule is nil for any other statement.
func tableStatement(c *cursor) (string, func(*lexer.PeekingLexer) (ast.Body, error)) {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	switch strings.ToUpper(c.lex.Next().Value) {
	case "INSERT":
		return "INSERT", func(l *lexer.PeekingLexer) (ast.Body, error) { return (&cursor{lex: l}).insert(), nil }
	case "COPY":
		return "COPY", func(l *lexer.PeekingLexer) (ast.Body, error) { return (&cursor{lex: l}).copy(), nil }
	case "CREATE":
		if c.acceptWord("OR") {
			c.lex.Next()
		}
		if c.isWord("TEMP") || c.isWord("TEMPORARY") {
			c.lex.Next()
		}
		switch {
		case c.isWord("TABLE"):
			return "CREATE TABLE", func(l *lexer.PeekingLexer) (ast.Body, error) {
				return (&cursor{lex: l}).createTable(), nil
			}
		case c.isWord("VIEW"), c.isWord("MATERIALIZED"):
			return "CREATE VIEW", func(l *lexer.PeekingLexer) (ast.Body, error) {
				return (&cursor{lex: l}).createView(), nil
			}
		}
	}
	return "", nil
}

// createTable parses CREATE [OR REPLACE] TABLE t, followed by AS query or a column list. The table
// is stored as the file t.parquet in the file store.
func (c *cursor) createTable() *ast.Pipeline {
	start := c.next().Pos
	mode := "error"
	if c.acceptWord("OR") {
		c.expectWord("REPLACE", "after OR")
		mode = "replace"
	}
	if t := *c.peek(); c.isWord("TEMP") || c.isWord("TEMPORARY") {
		panic(syntaxPanic{
			diagAt(t.Pos, after(t), "temporary tables are not supported",
				"write LET name = (SELECT …); to name a result for the rest of the script"),
		})
	}
	c.expectWord("TABLE", "after CREATE")
	table := &ast.CreateTable{Replace: mode == "replace", IfNotExists: c.acceptIfNotExists(mode == "replace")}
	name := c.tableName()
	table.Name = &name
	var p *ast.Pipeline
	if c.isOp("(") {
		p = c.emptyTable(table)
	} else {
		c.expectWord("AS", "or a column list after the table name")
		p = c.query("after AS")
	}
	p.Verbs = append(p.Verbs, &ast.Into{Span: name.Span, Sink: tableSink(name, mode), Table: table})
	p.Span = c.span(start)
	return p
}

func (c *cursor) acceptIfNotExists(replaces bool) bool {
	t := *c.peek()
	if !c.isWord("IF") || lex.WordOf(c.peek2()) != "NOT" {
		return false
	}
	c.next()
	c.next()
	c.expectWord("EXISTS", "after IF NOT")
	if replaces {
		panic(syntaxPanic{diagAt(t.Pos, c.end, "OR REPLACE and IF NOT EXISTS cannot be used together", "")})
	}
	return true
}

// tableName parses the name of a table or view, optionally qualified with a database and with
// "public". That schema contains all tables and views.
func (c *cursor) tableName() ast.Name {
	c.skipDatabase()
	name := c.name(false, "the name of a table")
	if strings.EqualFold(name.Text, "public") && c.acceptOp(".") {
		name = c.name(true, "the name of a table")
	}
	return name
}

// skipDatabase consumes the first part of database.schema.table. A server has one set of tables, so
// any database name refers to it.
func (c *cursor) skipDatabase() {
	at := c.lex.MakeCheckpoint()
	database, dot, schema, secondDot := *c.lex.Next(), *c.lex.Next(), *c.lex.Next(), *c.lex.Next()
	c.lex.LoadCheckpoint(at)
	known := []string{"public", "pg_catalog", "information_schema"}
	if isName(database) && dot.Value == "." && secondDot.Value == "." &&
		slices.Contains(known, strings.ToLower(strings.Trim(schema.Value, `"`))) {
		c.next()
		c.next()
	}
}

// query parses a required query, which may be parenthesized.
func (c *cursor) query(where string) *ast.Pipeline {
	if !c.startsBareQuery() && !c.startsNestedQuery(true) {
		c.failExpecting(expectedConstruct, "expected a query %s, found %s", where, describe(*c.peek()))
	}
	return c.pipeline()
}

// emptyTable parses (name TYPE, …) and returns a query with those columns and no rows.
func (c *cursor) emptyTable(table *ast.CreateTable) *ast.Pipeline {
	open := c.next().Pos
	block := &ast.Transform{}
	for first := true; first || c.acceptOp(","); first = false {
		column := c.name(true, "a column")
		typ := c.typeName()
		for c.isWord("NOT") || c.isWord("NULL") || c.isWord("PRIMARY") || c.isWord("KEY") || c.isWord("UNIQUE") {
			table.HasConstraints = table.HasConstraints || !c.isWord("NULL")
			c.next()
		}
		null := &ast.Cast{Span: column.Span, X: &ast.NullLit{Span: column.Span}, Type: typ}
		block.Items = append(block.Items, &ast.Item{Span: column.Span, Expr: null, Alias: &column})
	}
	c.expectClose(")", "to end the column list", open)
	block.Span = c.span(open)
	none := &ast.Limit{Span: block.Span, Count: &ast.NumberLit{Span: block.Span, Text: "0"}}
	return &ast.Pipeline{Span: block.Span, Verbs: []ast.Verb{block, none}}
}

// tableSink returns the sink 'name.parquet' (mode = '…').
func tableSink(table ast.Name, mode string) *ast.Sink {
	at := table.Span
	option := &ast.Option{
		Span: at, Name: &ast.Name{Span: at, Text: "mode"}, Value: &ast.StringLit{Span: at, Value: mode},
	}
	return &ast.Sink{
		Span:    at,
		Path:    &ast.Text{Span: at, Value: &ast.StringLit{Span: at, Value: table.Text + ".parquet"}},
		Options: &ast.Options{Span: at, List: []*ast.Option{option}},
	}
}

// createView parses CREATE [OR REPLACE] VIEW v AS query. A temporary view is parsed as a LET.
func (c *cursor) createView() ast.Body {
	start := c.next().Pos
	replace := c.acceptWord("OR")
	if replace {
		c.expectWord("REPLACE", "after OR")
	}
	temp := c.acceptWord("TEMP") || c.acceptWord("TEMPORARY")
	materialized := c.acceptWord("MATERIALIZED")
	c.expectWord("VIEW", "after CREATE")
	if materialized && (temp || replace) {
		panic(syntaxPanic{diagAt(start, c.end, "CREATE MATERIALIZED VIEW does not support TEMP or OR REPLACE",
			"use DROP MATERIALIZED VIEW, and then CREATE MATERIALIZED VIEW")})
	}
	ifNotExists := c.acceptIfNotExists(replace)
	if temp && ifNotExists {
		panic(syntaxPanic{diagAt(start, c.end, "IF NOT EXISTS is not supported for temporary views", "")})
	}
	name := c.tableName()
	c.expectWord("AS", "after the view name")
	query := c.query("after AS")
	if temp {
		return &ast.Let{Span: c.span(start), Name: &name, Value: query}
	}
	return &ast.CreateView{
		Span: c.span(start), Materialized: materialized, Replace: replace, IfNotExists: ifNotExists, Name: &name,
		Value: query,
	}
}

func (c *cursor) createIndex() *ast.CreateIndex {
	start := c.next().Pos
	c.next()
	index := &ast.CreateIndex{IfNotExists: c.acceptIfNotExists(false)}
	if !c.isWord("ON") {
		name := c.name(false, "the name of an index")
		index.Name = &name
	}
	c.expectWord("ON", "after the name of the index")
	table := c.tableName()
	open := c.peek().Pos
	c.expectOp("(", "after the table name")
	index.Table, index.Keys = &table, c.sortKeys()
	c.expectClose(")", "to end the columns of the index", open)
	index.Span = c.span(start)
	return index
}

// insert parses INSERT INTO t [(columns)] query, where t is a name or a path.
func (c *cursor) insert() *ast.Pipeline {
	v := &ast.Insert{}
	start := c.next().Pos
	c.expectWord("INTO", "after INSERT")
	if t := *c.peek(); t.Type == lex.String || t.Type == lex.Param {
		v.Path = &ast.Text{}
		if err := parseText(c.lex, v.Path); err != nil {
			c.failExpecting(expectedConstruct, "expected a table after INSERT INTO, found %s", describe(t))
		}
		c.end = after(t)
	} else {
		name := c.tableName()
		v.Table = &name
	}
	if c.isOp("(") && !c.startsNestedQuery(true) {
		v.Columns = c.columnNames()
	}
	v.Span = c.span(start)
	p := c.query("after INSERT INTO")
	p.Verbs = append(p.Verbs, v)
	p.Span = c.span(start)
	return p
}

// copy parses COPY t TO 'path' (options), or COPY (query) TO.
func (c *cursor) copy() *ast.Pipeline {
	start := c.next().Pos
	p := &ast.Pipeline{}
	if c.isOp("(") {
		open := c.next().Pos
		p = c.query("after COPY (")
		c.expectClose(")", "to end the query", open)
	} else {
		from, err := parseSource(c)
		if err != nil {
			panic(syntaxPanic{explainError(err, "COPY")})
		}
		p.From = from
	}
	if t := *c.peek(); lex.WordOf(t) == "FROM" {
		panic(syntaxPanic{
			diagAt(t.Pos, after(t), "COPY … FROM is not supported", "write INSERT INTO t FROM 'file.csv'"),
		})
	}
	c.expectWord("TO", "after the source of COPY")
	sink, err := sinkRule(c.lex)
	if err != nil {
		panic(syntaxPanic{explainError(err, "COPY")})
	}
	c.end = sink.EndPos
	p.Verbs = append(p.Verbs, &ast.Into{Span: sink.Span, Sink: sink})
	p.Span = c.span(start)
	return p
}
