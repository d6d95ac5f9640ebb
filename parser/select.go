package parser

import (
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// startsQuery reports whether a pipeline or an SQL query starts at the next token. A parenthesized
// query counts only if a set operation, ORDER BY or LIMIT follows it.
func (c *cursor) startsQuery() bool { return c.startsBareQuery() || c.startsNestedQuery(false) }

func (c *cursor) startsBareQuery() bool {
	t := *c.peek()
	switch {
	case startsPipeline(t), c.startsReshape():
		return true
	case t.Type == lex.Ident && strings.EqualFold(t.Value, "VALUES"):
		return c.peek2().Value == "("
	case t.Type == lex.Ident && (strings.EqualFold(t.Value, "WITH") || strings.EqualFold(t.Value, "TABLE")):
		// TABLE t means FROM t
		return isName(c.peek2())
	}
	return false
}

// startsNestedQuery reports whether the next tokens are a parenthesized query that is part of a
// larger query. The caller can choose to also accept a parenthesized query with nothing after it.
func (c *cursor) startsNestedQuery(alone bool) bool {
	if !c.isOp("(") {
		return false
	}
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	opened := 0
	for ; c.isOp("("); opened++ {
		c.lex.Next()
	}
	if !c.startsBareQuery() {
		return false
	}
	for opened > 0 {
		switch t := c.lex.Next(); {
		case t.EOF():
			return alone
		case t.Type != lex.Op:
		case t.Value == "(":
			opened++
		case t.Value == ")":
			opened--
		}
	}
	next := *c.peek()
	return isSetOp(next) || lex.WordOf(next) == "ORDER" || lex.WordOf(next) == "LIMIT" ||
		alone && (next.EOF() || next.Value == ")")
}

// isSQLSelect reports whether the next SELECT is an SQL query, with FROM after its select list,
// rather than the SELECT verb at the start of a pipeline.
func (c *cursor) isSQLSelect() bool {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	c.lex.Next()
	if c.isWord("DISTINCT") && lex.WordOf(c.peek2()) == "ON" { // the verb has no such clause
		return true
	}
	before := lexer.Token{}
	for depth := 0; ; {
		t := *c.lex.Next()
		switch word := lex.WordOf(t); {
		case t.EOF():
			return false
		case t.Type == lex.Op && (t.Value == "(" || t.Value == "[" || t.Value == "{"):
			depth++
		case t.Type == lex.Op && (t.Value == ")" || t.Value == "]" || t.Value == "}"):
			if depth--; depth < 0 {
				return false
			}
		case depth > 0:
		case isPipe(t):
			return false
		case before.Value == ".", lex.WordOf(before) == "AS":
			// In "t.from" and "AS select", the keyword is used as a name.
		case strings.EqualFold(before.Value, "WITHIN"): // WITHIN GROUP is part of an aggregate call
		case word == "FROM" && lex.WordOf(before) != "DISTINCT": // ignore the FROM in IS DISTINCT FROM
			return true
		case isSetOp(t) && before.Value != "*": // any later FROM belongs to another SELECT
			return false
		case isSetOp(t):
		case word == "UNNEST" && c.peek().Value == "(":
			// Here UNNEST must be the function rather than the verb, because FROM cannot follow the
			// UNNEST verb.
		case verbs[word] != nil && word != "LEFT" && word != "RIGHT" && word != "AS" && word != "DISTINCT" &&
			word != "FILTER" && word != "RENAME":
			return false
		}
		before = t
	}
}

// selectBlock parses a SELECT up to but not including ORDER BY. It appends the sources of the FROM
// clause to the pipeline, followed by a single verb for the remaining clauses.
func (c *cursor) selectBlock(pipe *ast.Pipeline) {
	if d := c.sqlPrefix("SELECT"); d != nil {
		panic(syntaxPanic{d})
	}
	s := &ast.Select{}
	start := c.next().Pos
	if c.acceptWord("DISTINCT") {
		s.Distinct = true
		if c.isWord("ON") && c.peek2().Value == "(" {
			c.next()
			open := c.next().Pos
			s.On = c.list("in DISTINCT ON")
			c.expectClose(")", "to end DISTINCT ON", open)
		}
	} else if c.isWord("ALL") {
		c.next()
	}
	c.inItems = true
	defer func() { c.inItems = false }() // also after a syntax error
	s.Items, c.inItems = c.selectItems(false), false
	if c.acceptWord("FROM") {
		c.sources(pipe, s.Items)
	}
	c.sampleFrom(pipe)
	c.selectClauses(s)
	c.sampleFrom(pipe)
	s.Span = c.span(start)
	pipe.Verbs = append(pipe.Verbs, s)
}

// selectClauses parses the clauses between FROM and ORDER BY.
func (c *cursor) selectClauses(s *ast.Select) {
	if c.acceptWord("WHERE") {
		s.Where = c.operand(precOr, "after WHERE")
	}
	if c.isWord("GROUP") {
		s.GroupBy = c.groupBy()
	}
	if c.acceptWord("HAVING") {
		s.Having = c.operand(precOr, "after HAVING")
	}
	if c.acceptWord("WINDOW") {
		for first := true; first || c.acceptOp(","); first = false {
			at := c.peek().Pos
			name := c.name(false, "the name of a window")
			c.expectWord("AS", "after the window name")
			w := &ast.NamedWindow{Name: &name, Over: c.over()}
			w.Span = c.span(at)
			s.Windows = append(s.Windows, w)
		}
	}
	if c.acceptWord("QUALIFY") {
		s.Qualify = c.operand(precOr, "after QUALIFY")
	}
}

// selectWithoutFrom parses a SELECT that has no FROM. If SQL clauses follow, it returns a SELECT
// block. Otherwise it returns the SELECT verb, in which aliases may omit AS. If the SELECT is an
// operand of a set operation, all of its clauses are consumed here, because they would otherwise be
// parsed as verbs applied to the combined rows.
func (c *cursor) selectWithoutFrom(isOperand bool) ast.Verb {
	if d := c.sqlPrefix("SELECT"); d != nil {
		panic(syntaxPanic{d})
	}
	v := &ast.Transform{}
	start := c.next().Pos
	if v.Distinct = c.acceptWord("DISTINCT"); !v.Distinct && c.isWord("ALL") {
		c.next()
	}
	v.Items = c.selectItems(true)
	v.Span = c.span(start)
	if isOperand && slices.ContainsFunc(selectClauseWords, c.isWord) || c.startsClause() && !c.mentionsAlias(v.Items) {
		s := &ast.Select{Distinct: v.Distinct, Items: v.Items}
		c.selectClauses(s)
		s.Span = c.span(start)
		return s
	}
	return v
}

// startsClause reports whether the next tokens, after a SELECT without FROM, are an SQL clause
// rather than the verb with the same name.
func (c *cursor) startsClause() bool {
	key := c.peekAt(2)
	return c.isWord("WHERE") || c.isWord("HAVING") ||
		c.isWord("GROUP") && (key.Type == lex.Number || strings.EqualFold(key.Value, "GROUPING"))
}

var selectClauseWords = []string{"WHERE", "GROUP", "HAVING", "WINDOW", "QUALIFY"}

// mentionsAlias reports whether the clauses before ORDER BY refer to an alias in items. If so,
// WHERE is parsed as a separate verb that filters the output of the SELECT.
func (c *cursor) mentionsAlias(items []*ast.Item) bool {
	aliases := map[string]bool{}
	for _, it := range items {
		if it.Alias != nil {
			aliases[strings.ToLower(it.Alias.Text)] = true
		}
	}
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	for depth := 0; len(aliases) > 0 && depth >= 0; {
		switch t := *c.lex.Next(); {
		case t.EOF(), depth == 0 && (isSetOp(t) || isPipe(t) || lex.WordOf(t) == "ORDER" || lex.WordOf(t) == "LIMIT"):
			return false
		case t.Type == lex.Op && t.Value == "(":
			depth++
		case t.Type == lex.Op && t.Value == ")":
			depth--
		case t.Type == lex.Ident && aliases[strings.ToLower(t.Value)], t.Type == lex.Quoted &&
			aliases[strings.ToLower(lex.Unquote(t.Value))]:
			return true
		}
	}
	return false
}

// selectQuery parses a SELECT block and its ORDER BY, which may refer to columns that are not in
// the select list.
func (c *cursor) selectQuery(pipe *ast.Pipeline) {
	c.selectBlock(pipe)
	if s := pipe.Verbs[len(pipe.Verbs)-1].(*ast.Select); c.isWord("ORDER") {
		c.next()
		c.expectWord("BY", "after ORDER")
		s.OrderBy = c.sortKeys()
		s.EndPos = c.end
	}
}

// nestedQuery parses a parenthesized query at the start of another query.
func (c *cursor) nestedQuery() *ast.Source {
	s := &ast.Source{}
	open := c.next().Pos
	s.Sub = c.pipeline()
	c.expectClose(")", "to end the query", open)
	s.Span = c.span(open)
	return s
}

// selectItems parses a select list. If beforeVerbs is set, a name without AS is treated as an alias
// only if the item ends right after it.
func (c *cursor) selectItems(beforeVerbs bool) []*ast.Item {
	var list []*ast.Item
	for first := true; first || c.acceptOp(","); first = false {
		if len(list) > 0 && (c.isWord("FROM") || endOfPipeline(c) || isSetOp(*c.peek())) { // trailing comma
			break
		}
		list = append(list, c.selectItem(beforeVerbs))
	}
	return list
}

func (c *cursor) selectItem(beforeVerbs bool) *ast.Item {
	it := &ast.Item{}
	start := c.peek().Pos
	if c.startsStar() {
		it.Star = c.star(beforeVerbs)
		it.Span = c.span(start)
		return it
	}
	if it.Alias = c.prefixAlias(); it.Alias != nil {
		it.Expr = c.operand(precOr, "after :")
		it.Span = c.span(start)
		return it
	}
	it.Expr = c.operand(precOr, "in SELECT")
	if !beforeVerbs || c.isWord("AS") || c.endsItem(c.peek2()) {
		c.rejectUnknownUnit()
		it.Alias = c.alias(true)
	}
	it.Span = c.span(start)
	return it
}

// endsItem reports whether t terminates a select list item.
func (c *cursor) endsItem(t lexer.Token) bool {
	return t.EOF() || t.Type == lex.Op && (t.Value == "," || t.Value == ")") || isPipe(t) ||
		verbs[lex.WordOf(t)] != nil ||
		t.Type == lex.Ident && slices.Contains(selectClauseWords, strings.ToUpper(t.Value))
}

// prefixAlias parses the alias in DuckDB's "alias: expression". It returns nil if there is none.
func (c *cursor) prefixAlias() *ast.Name {
	if !isName(*c.peek()) || !isOperator(c.peek2(), ":") {
		return nil
	}
	name := c.name(false, "a name")
	c.next()
	return &name
}

// clauseWords are unreserved words that start a clause and therefore cannot be an alias without AS.
var clauseWords = []string{
	"HAVING", "WINDOW", "QUALIFY", "NATURAL", "LATERAL", "FETCH", "TABLESAMPLE", "ASOF", "ANTI", "SEMI", "MINUS",
	"PIVOT", "UNPIVOT",
}

// alias parses an optional alias, with or without AS. If ofColumn is set, a reserved word is
// accepted after AS.
func (c *cursor) alias(ofColumn bool) *ast.Name {
	if c.acceptWord("AS") {
		return c.aliasName(ofColumn)
	}
	if t := *c.peek(); !isName(t) || t.Type == lex.Ident && slices.Contains(clauseWords, strings.ToUpper(t.Value)) {
		return nil
	}
	name := c.name(false, "a name")
	return &name
}

// aliasName parses a name that may also be written as a string.
func (c *cursor) aliasName(allowsReserved bool) *ast.Name {
	if t := *c.peek(); t.Type == lex.String && lex.Unquote(t.Value) != "" {
		c.next()
		return &ast.Name{Span: c.span(t.Pos), Text: lex.Unquote(t.Value), Quoted: true}
	}
	name := c.name(allowsReserved, "a name")
	return &name
}

// values parses VALUES (a, b), (c, d).
func (c *cursor) values() *ast.Values {
	v := &ast.Values{}
	start := c.next().Pos
	c.valueRows(v)
	v.Span = c.span(start)
	return v
}

func (c *cursor) valueRows(v *ast.Values) {
	for first := true; first || c.acceptOp(",") && !endOfPipeline(c); first = false {
		open := c.peek().Pos
		if c.peek().Type == lex.Rows {
			v.Packed = append(v.Packed, ast.PackedRows{After: len(v.Rows) - 1, Pos: open, Text: c.next().Value})
			continue
		}
		c.expectOp("(", "to start a VALUES row")
		v.Rows = append(v.Rows, c.list("in the VALUES row"))
		c.expectClose(")", "to end the row", open)
	}
}
