package parser

import (
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// This file parses the SQL statements that create tables and views, and COPY. A statement that
// writes rows is translated into a pipeline that ends in a sink.

// tableStatement returns the name and rule of the statement at the cursor, if it creates, changes
// or copies a table or view. The rule is nil for any other statement.
func tableStatement(c *cursor) (string, func(*lexer.PeekingLexer) (ast.Body, error)) {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	switch word := strings.ToUpper(c.lex.Next().Value); word {
	case "WITH":
		if verb := c.verbAfterWith(); verb != "" {
			return verb, cursorRule((*cursor).tableChange)
		}
	case "INSERT", "UPDATE", "DELETE", "MERGE":
		return word, cursorRule((*cursor).tableChange)
	case "TRUNCATE":
		return word, cursorRule((*cursor).truncate)
	case "ALTER":
		return word, cursorRule((*cursor).alter)
	case "REFRESH":
		return word, cursorRule((*cursor).refresh)
	case "COPY":
		return word, cursorRule((*cursor).copy)
	case "CREATE":
		if c.acceptWord("OR") {
			c.lex.Next()
		}
		switch c.acceptTemporary(); {
		case c.isWord("TABLE"), c.isWord("UNLOGGED"):
			return "CREATE TABLE", cursorRule((*cursor).createTable)
		case c.isWord("VIEW"), c.isWord("MATERIALIZED"):
			return "CREATE VIEW", cursorRule((*cursor).createView)
		case c.isWord("INDEX"), c.isWord("UNIQUE"):
			return "CREATE INDEX", cursorRule((*cursor).createIndex)
		}
	}
	return "", nil
}

// cursorRule adapts a hand-written parser of a statement to the signature of the other rules.
func cursorRule[B ast.Body](parse func(*cursor) B) func(*lexer.PeekingLexer) (ast.Body, error) {
	return func(l *lexer.PeekingLexer) (ast.Body, error) { return parse(&cursor{lex: l}), nil }
}

func (c *cursor) acceptTemporary() bool {
	return slices.ContainsFunc([]string{"TEMP", "TEMPORARY", "LOCAL TEMP", "LOCAL TEMPORARY"}, c.acceptKeywords)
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
	table := &ast.CreateTable{Replace: mode == "replace", Temporary: c.acceptTemporary()}
	c.acceptWord("UNLOGGED") // all tables are durable
	c.expectWord("TABLE", "after CREATE")
	table.IfNotExists = c.acceptIfNotExists(table.Replace)
	table.Name = c.tableName()
	p := &ast.Pipeline{}
	if c.isOp("(") {
		c.tableElements(table)
		c.acceptKeywords("ON COMMIT PRESERVE ROWS")
	} else {
		c.acceptKeywords("ON COMMIT PRESERVE ROWS")
		c.expectWord("AS", "or a column list after the table name")
		c.upTo(startsWithData, func(c *cursor) { p = c.query("after AS") })
		if at := c.peek().Pos; !c.acceptKeywords("WITH DATA") && c.acceptKeywords("WITH NO DATA") {
			p = &ast.Pipeline{From: &ast.Source{Span: p.Span, Sub: p}}
			p.Verbs = append(p.Verbs, &ast.Limit{Span: c.span(at), Count: &ast.NumberLit{Span: c.span(at), Text: "0"}})
		}
	}
	p.Verbs = append(p.Verbs, &ast.Into{Span: table.Name.Span, Sink: tableSink(table.Name, mode), Table: table})
	p.Span = c.span(start)
	return p
}

// startsWithData tests for WITH [NO] DATA after a query. At the start of a query, these words name
// a common table expression.
func startsWithData(before, t, next lexer.Token) bool {
	return before.Value != "" && isUnreserved(t, "WITH") && (isUnreserved(next, "DATA") || isUnreserved(next, "NO"))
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

// tableName parses the name of a table or view, optionally qualified with a database and a schema.
func (c *cursor) tableName() *ast.Name {
	c.skipDatabase()
	name := c.name(false, "the name of a table")
	if !c.acceptOp(".") {
		return &name
	}
	table := c.name(true, "the name of a table")
	table.Schema, table.Pos = &name, name.Pos
	return &table
}

// skipDatabase consumes the first part of database.schema.table. A server has one set of tables, so
// any database name refers to it. A file name that lacks its quotes, such as data.csv.gz, is left
// for an error message to explain.
func (c *cursor) skipDatabase() {
	at := c.lex.MakeCheckpoint()
	database, dot, schema, secondDot, table := *c.lex.Next(), *c.lex.Next(), *c.lex.Next(), *c.lex.Next(), *c.lex.Next()
	c.lex.LoadCheckpoint(at)
	extensions := []string{"csv", "tsv", "json", "jsonl", "parquet", "arrow", "xlsx", "log", "txt", "gz", "zst", "zip"}
	isFile := table.Type == lex.Ident && slices.Contains(extensions, strings.ToLower(table.Value)) &&
		!strings.HasPrefix(database.Value, "rainsql") && !strings.EqualFold(schema.Value, "public")
	if isName(database) && dot.Value == "." && isName(schema) && secondDot.Value == "." && !isFile {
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

// tableSink returns the sink 'name.parquet' (mode = '…').
func tableSink(table *ast.Name, mode string) *ast.Sink {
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
	temp := c.acceptTemporary()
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
	var query *ast.Pipeline
	if c.upTo(startsWithData, func(c *cursor) { query = c.query("after AS") }); materialized {
		c.acceptKeywords("WITH DATA")
	}
	if temp {
		if s := name.Schema; s != nil && !strings.EqualFold(s.Text, "public") && !strings.EqualFold(s.Text, "pg_temp") {
			panic(syntaxPanic{At(name, "remove the schema", "a temporary view cannot be created in a schema")})
		}
		return &ast.Let{
			Span: c.span(start), Name: &ast.Name{Span: name.Span, Text: name.Text, Quoted: name.Quoted}, Value: query,
		}
	}
	return &ast.CreateView{
		Span: c.span(start), Materialized: materialized, Replace: replace, IfNotExists: ifNotExists, Name: name,
		Value: query,
	}
}

// copy parses COPY t TO 'path' (options), COPY (query) TO …, or COPY t [(columns)] FROM ….
func (c *cursor) copy() *ast.Pipeline {
	start := c.next().Pos
	p := &ast.Pipeline{}
	switch {
	case c.isOp("("):
		open := c.next().Pos
		p = c.query("after COPY (")
		c.expectClose(")", "to end the query", open)
	case c.copiesFromFile():
		v := &ast.Insert{Table: c.tableName(), IsCopy: true}
		if c.isOp("(") {
			v.Columns = c.columnNames()
		}
		v.Span = c.span(start)
		c.next()
		file := c.copiedFile()
		p.From, p.Verbs = &ast.Source{Span: file.Span, Path: file.Path, Options: file.Options}, []ast.Verb{v}
		p.Span = c.span(start)
		return p
	default:
		from, err := parseSource(c)
		if err != nil {
			panic(syntaxPanic{explainError(err, "COPY")})
		}
		p.From = from
	}
	c.expectWord("TO", "after the source of COPY")
	sink := c.copiedFile()
	p.Verbs = append(p.Verbs, &ast.Into{Span: sink.Span, Sink: sink})
	p.Span = c.span(start)
	return p
}

// copiesFromFile reports whether FROM comes before TO in the rest of a COPY statement.
func (c *cursor) copiesFromFile() bool {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	if !isName(*c.peek()) {
		return false
	}
	for !c.peek().EOF() && !c.isWord("TO") && !c.isWord("FROM") {
		c.lex.Next()
	}
	return c.isWord("FROM") && c.peek2().Type == lex.String
}

// copiedFile parses the path and the options of COPY. As in PostgreSQL and DuckDB, the equals sign
// of an option may be omitted, and so may the value true.
func (c *cursor) copiedFile() *ast.Sink {
	start, at := c.peek().Pos, c.lex.MakeCheckpoint()
	file := &ast.Sink{Path: &ast.Text{}}
	hasPath := parseText(c.lex, file.Path) == nil
	if c.acceptWord("WITH"); !hasPath || !c.isOp("(") || c.hasEqualsAfterOption() {
		c.lex.LoadCheckpoint(at)
		sink, err := sinkRule(c.lex)
		if err != nil {
			panic(syntaxPanic{explainError(err, "COPY")})
		}
		c.end = sink.EndPos
		return sink
	}
	open := c.next().Pos
	file.Options = &ast.Options{}
	for first := true; first || c.acceptOp(","); first = false {
		o := &ast.Option{Name: new(c.name(true, "the name of an option"))}
		switch o.Name.Text = strings.ToLower(o.Name.Text); {
		case c.isOp(",") || c.isOp(")"):
			o.Value = &ast.BoolLit{Span: o.Name.Span, Value: true}
		case c.isOp("("):
			o.Names = c.columnNames()
		default:
			o.Value = c.operand(precOr, "after the name of the option")
		}
		o.Span = c.span(o.Name.Pos)
		file.Options.List = append(file.Options.List, o)
	}
	c.expectClose(")", "to end the options", open)
	file.Span, file.Options.Span = c.span(start), c.span(open)
	return file
}

func (c *cursor) hasEqualsAfterOption() bool {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	c.lex.Next()
	return c.peek2().Value == "="
}
