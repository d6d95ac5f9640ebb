package parser

import (
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// This file parses the statements that change the rows of a table.

var changeVerbs = []string{"INSERT", "UPDATE", "DELETE", "MERGE"}

// verbAfterWith returns the verb of a statement such as WITH t AS (…) DELETE …, or "" if the WITH
// clause at the cursor belongs to a query.
func (c *cursor) verbAfterWith() string {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	for depth := 0; !c.peek().EOF(); {
		switch t := *c.lex.Next(); {
		case isOperator(t, "("):
			depth++
		case isOperator(t, ")"):
			if depth--; depth > 0 || c.isOp(",") || c.isWord("AS") {
				continue
			}
			if i := slices.IndexFunc(changeVerbs, c.isWord); i >= 0 {
				return changeVerbs[i]
			}
			return ""
		}
	}
	return ""
}

// tableChange parses INSERT, UPDATE, DELETE or MERGE, with any WITH and RETURNING clauses.
func (c *cursor) tableChange() ast.Body {
	start := c.peek().Pos
	var with []*ast.CommonTable
	if c.isWord("WITH") {
		with = c.commonTables()
	}
	if c.isWord("INSERT") {
		p := c.insert()
		p.With, p.Pos = append(with, p.With...), start
		return p
	}
	m := &ast.Modify{Verb: strings.ToUpper(c.next().Value), With: with}
	c.upTo(startsReturning, func(c *cursor) {
		switch m.Verb {
		case "UPDATE":
			c.update(m)
		case "DELETE":
			c.delete(m)
		default:
			c.merge(m)
		}
	})
	m.Returning = c.returning()
	m.Span = c.span(start)
	return m
}

// A clauseTest reports whether token t, between the two given tokens, starts a clause.
type clauseTest func(before, t, next lexer.Token) bool

// upTo calls parse with a cursor whose input ends at the first clause outside of brackets that
// passes the test. The keywords of these clauses are not reserved, so a query would otherwise take
// them for aliases or verbs.
func (c *cursor) upTo(starts clauseTest, parse func(*cursor)) {
	at, count := c.lex.MakeCheckpoint(), 0
	var before lexer.Token
	for depth := 0; !c.peek().EOF(); count++ {
		t := *c.lex.Next()
		if depth == 0 && starts(before, t, *c.peek()) {
			c.lex.LoadCheckpoint(at)
			c.parseNext(count, parse)
			return
		}
		if before = t; isOperator(t, "(") {
			depth++
		} else if isOperator(t, ")") {
			depth--
		}
	}
	c.lex.LoadCheckpoint(at)
	parse(c)
}

// parseNext calls parse with a cursor over the next tokens, which it must consume.
func (c *cursor) parseNext(count int, parse func(*cursor)) {
	tokens := make([]lexer.Token, 0, count+1)
	for range count {
		tokens = append(tokens, *c.next())
	}
	l, _ := lex.NewParserLexer(append(tokens, lexer.EOFToken(c.peek().Pos))) // replaying tokens cannot fail
	part := &cursor{lex: l, ctx: c.ctx}
	if parse(part); !part.peek().EOF() {
		part.fail("unexpected %s", describe(*part.peek()))
	}
}

func isUnreserved(t lexer.Token, word string) bool {
	return t.Type == lex.Ident && strings.EqualFold(t.Value, word)
}

// startsReturning tests for RETURNING between the end of an operand and a select list. In any other
// position, the word is a name.
func startsReturning(before, t, next lexer.Token) bool {
	endsOperand := before.Type != lex.Op && lex.WordOf(before) == "" || before.Value == ")" || before.Value == "]" ||
		slices.Contains([]string{"NULL", "TRUE", "FALSE", "END"}, lex.WordOf(before))
	return isUnreserved(t, "RETURNING") && endsOperand && (next.Value == "*" || startsExpr(next))
}

func (c *cursor) returning() []*ast.Item {
	if !c.acceptWord("RETURNING") {
		return nil
	}
	return c.selectItems(false)
}

// insert parses INSERT INTO t [(columns)] query, where t is a name or a path.
func (c *cursor) insert() *ast.Pipeline {
	v := &ast.Insert{}
	start := c.next().Pos
	if replaces := c.acceptKeywords("OR REPLACE"); replaces || c.acceptKeywords("OR IGNORE") {
		v.OnConflict = &ast.OnConflict{Span: c.span(start), Replaces: replaces}
	}
	c.expectWord("INTO", "after INSERT")
	if t := *c.peek(); t.Type == lex.String || t.Type == lex.Param {
		v.Path = &ast.Text{}
		if err := parseText(c.lex, v.Path); err != nil {
			c.failExpecting(expectedConstruct, "expected a table after INSERT INTO, found %s", describe(t))
		}
		c.end = after(t)
	} else if v.Table = c.tableName(); c.isWord("AS") {
		v.Alias = c.alias(false)
	}
	if c.isOp("(") && !c.startsNestedQuery(true) && !c.startsParenthesizedQuery() {
		v.Columns = c.columnNames()
	} else {
		v.ByName = c.acceptKeywords("BY NAME")
	}
	v.Span = c.span(start)
	p := &ast.Pipeline{}
	if v.DefaultValues = len(v.Columns) == 0 && c.acceptWord("DEFAULT"); v.DefaultValues {
		c.expectWord("VALUES", "after DEFAULT")
	} else {
		c.upTo(c.endsRowsUnlessJoined(), func(c *cursor) { p = c.query("after INSERT INTO") })
	}
	if c.isWord("ON") && v.OnConflict == nil {
		v.OnConflict = c.onConflict()
	}
	v.Returning = c.returning()
	p.Verbs = append(p.Verbs, v)
	p.Span = c.span(start)
	return p
}

// endsRowsUnlessJoined returns a test for the clauses after the rows of an INSERT. It skips a join
// condition that starts with a column named "conflict".
func (c *cursor) endsRowsUnlessJoined() clauseTest {
	return func(before, t, next lexer.Token) bool {
		if lex.WordOf(t) != "ON" || !isUnreserved(next, "CONFLICT") {
			return startsReturning(before, t, next)
		}
		third := c.peek2()
		return third.Value == "(" || isUnreserved(third, "DO") || lex.WordOf(third) == "ON"
	}
}

// startsParenthesizedQuery reports whether the next tokens are parentheses and the start of a
// query.
func (c *cursor) startsParenthesizedQuery() bool {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	for c.isOp("(") {
		c.lex.Next()
	}
	return c.startsBareQuery() && c.peek2().Value != "," && c.peek2().Value != ")"
}

func (c *cursor) onConflict() *ast.OnConflict {
	start := c.next().Pos
	c.expectWord("CONFLICT", "after ON")
	o := &ast.OnConflict{}
	if c.isOp("(") {
		o.Columns = c.columnNames()
	} else if c.acceptWord("ON") {
		c.expectWord("CONSTRAINT", "after ON CONFLICT ON")
		o.Constraint = new(c.name(false, "the name of a constraint"))
	}
	if c.expectWord("DO", "in ON CONFLICT"); !c.acceptWord("NOTHING") {
		c.expectWord("UPDATE", "or NOTHING after DO")
		o.Set, o.Where = c.assignments(), c.optionalWhere()
	}
	o.Span = c.span(start)
	return o
}

// assignments parses SET a = x, (b, c) = (y, z).
func (c *cursor) assignments() (list []*ast.Assign) {
	c.expectWord("SET", "before the new values")
	for first := true; first || c.acceptOp(","); first = false {
		start := c.peek().Pos
		if !c.isOp("(") {
			name := c.name(true, "a column")
			c.expectOp("=", "after the column name")
			value := c.operand(precOr, "in SET")
			list = append(list, &ast.Assign{Span: c.span(start), Name: &name, Expr: value})
			continue
		}
		names := c.columnNames()
		c.expectOp("=", "after the column list")
		if c.acceptWord("ROW"); c.startsParenthesizedQuery() {
			c.fail("a subquery cannot set several columns; use UPDATE … FROM")
		}
		values := c.valueList("in SET")
		if len(values) != len(names) {
			panic(syntaxPanic{diagAt(start, c.end, "the numbers of columns and values differ", "")})
		}
		for i, name := range names {
			list = append(list, &ast.Assign{Span: c.span(start), Name: name, Expr: values[i]})
		}
	}
	return list
}

func (c *cursor) valueList(where string) []ast.Expr {
	open := c.peek().Pos
	c.expectOp("(", where)
	values := c.list(where)
	c.expectClose(")", "to end the values", open)
	return values
}

func (c *cursor) optionalWhere() ast.Expr {
	if !c.acceptWord("WHERE") {
		return nil
	}
	return c.operand(precOr, "after WHERE")
}

// changedTable parses the target of a statement and its alias.
func (c *cursor) changedTable(m *ast.Modify) {
	if t := *c.peek(); t.Type == lex.String {
		panic(syntaxPanic{diagAt(t.Pos, after(t), m.Verb+" requires the name of a table, not a path",
			"to change the rows of a file, use an upsert: INTO "+clip(t.Value)+" (key = id)")})
	}
	m.Table, m.Alias = c.tableName(), c.alias(false)
}

func (c *cursor) update(m *ast.Modify) {
	c.changedTable(m)
	start := c.peek().Pos
	set := c.assignments()
	m.Actions = []*ast.Action{{Span: c.span(start), When: ast.Matched, Verb: "UPDATE", Set: set}}
	if c.acceptWord("FROM") {
		m.From = c.joinedSources()
	}
	m.Where = c.optionalWhere()
}

func (c *cursor) delete(m *ast.Modify) {
	c.expectWord("FROM", "after DELETE")
	c.changedTable(m)
	m.Actions = []*ast.Action{{Span: m.Table.Span, When: ast.Matched, Verb: "DELETE"}}
	if c.acceptWord("USING") {
		m.From = c.joinedSources()
	}
	m.Where = c.optionalWhere()
}

func (c *cursor) truncate() *ast.Modify {
	start := c.next().Pos
	c.acceptWord("TABLE")
	m := &ast.Modify{Verb: "TRUNCATE", Table: c.tableName()}
	m.Actions = []*ast.Action{{Span: m.Table.Span, When: ast.Matched, Verb: "DELETE"}}
	// Neither option makes a difference: an identity column continues after its largest value, and
	// foreign keys are not recorded.
	c.acceptWords("RESTART", "IDENTITY")
	c.acceptDropBehavior()
	m.Span = c.span(start)
	return m
}

func (c *cursor) merge(m *ast.Modify) {
	c.expectWord("INTO", "after MERGE")
	c.changedTable(m)
	c.expectWord("USING", "after the target of MERGE")
	source := c.source()
	m.From = &ast.Pipeline{Span: source.Span, From: source}
	c.expectWord("ON", "after the source of MERGE")
	m.Where = c.operand(precOr, "after ON")
	for first := true; first || c.isWord("WHEN"); first = false {
		m.Actions = append(m.Actions, c.mergeAction())
	}
}

func (c *cursor) mergeAction() *ast.Action {
	start := c.peek().Pos
	c.expectWord("WHEN", "after the condition of MERGE")
	a := &ast.Action{When: ast.Matched}
	if c.acceptWord("NOT") {
		a.When = ast.NotMatched
	}
	c.expectWord("MATCHED", "after WHEN")
	if a.When == ast.NotMatched && !c.acceptWords("BY", "TARGET") && c.acceptWords("BY", "SOURCE") {
		a.When = ast.NotMatchedBySource
	}
	if c.acceptWord("AND") {
		a.Cond = c.operand(precOr, "after AND")
	}
	c.expectWord("THEN", "before the action")
	switch {
	case c.acceptWords("DO", "NOTHING"):
		a.Verb = "NOTHING"
	case a.When == ast.NotMatched:
		c.expectWord("INSERT", "or DO NOTHING after WHEN NOT MATCHED")
		if a.Verb = "INSERT"; c.isOp("(") {
			a.Columns = c.columnNames()
		}
		if len(a.Columns) > 0 || !c.acceptWords("DEFAULT", "VALUES") {
			c.expectWord("VALUES", "after INSERT")
			a.Values = c.valueList("after VALUES")
		}
	case c.acceptWord("DELETE"):
		a.Verb = "DELETE"
	default:
		c.expectWord("UPDATE", "or DELETE after THEN")
		a.Verb, a.Set = "UPDATE", c.assignments()
	}
	a.Span = c.span(start)
	return a
}

// acceptWords consumes a phrase if all of its words follow.
func (c *cursor) acceptWords(phrase ...string) bool {
	at, end := c.lex.MakeCheckpoint(), c.end
	for _, word := range phrase {
		if !c.acceptWord(word) {
			c.lex.LoadCheckpoint(at)
			c.end = end
			return false
		}
	}
	return true
}

func (c *cursor) acceptDropBehavior() {
	if !c.acceptWord("CASCADE") {
		c.acceptWord("RESTRICT")
	}
}
