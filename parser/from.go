package parser

import (
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// sources parses a FROM clause: sources separated by commas or joins. The items argument is the
// select list of the enclosing SELECT.
func (c *cursor) sources(pipe *ast.Pipeline, items []*ast.Item) {
	outer := c.selected
	c.selected = items
	defer func() { c.selected = outer }()
	for first := true; first || c.acceptOp(","); first = false {
		start := c.peek().Pos
		lateral := c.acceptWord("LATERAL")
		if isName(*c.peek()) && c.peek2().Value == "." && c.callsUnnestOf() {
			c.next()
			c.next()
		}
		if c.isWord("UNNEST") && !c.unnestsSeveralLists() {
			pipe.Verbs = append(append(pipe.Verbs, c.unnest(start)), c.joins()...)
			continue
		}
		s, joins := c.joinedSource()
		if pipe.From == nil && len(pipe.Verbs) == 0 {
			pipe.From, pipe.Verbs = s, joins
			continue
		}
		if slices.ContainsFunc(joins, dependsOnLeftSide) {
			s, joins = c.asSubquery(start, s, joins...), nil
		}
		j := &ast.Join{Span: s.Span, Kind: "CROSS", Source: s, Lateral: lateral}
		j.Pos = start
		pipe.Verbs = append(append(pipe.Verbs, j), joins...)
	}
}

// joinedSource parses a source and the joins after it. A PIVOT after a join applies to the joined
// rows.
func (c *cursor) joinedSource() (*ast.Source, []ast.Verb) {
	start := c.peek().Pos
	s, joins := c.source(), c.joins()
	for pivot := c.pivot(); pivot != nil; pivot = c.pivot() {
		s = c.asSubquery(start, s, append(joins, pivot)...)
		c.sourceAlias(s)
		joins = c.joins()
	}
	return s, joins
}

// asSubquery wraps s and verbs in the subquery (FROM s verbs), at the given start position.
func (c *cursor) asSubquery(start lexer.Position, s *ast.Source, verbs ...ast.Verb) *ast.Source {
	return &ast.Source{Span: c.span(start), Sub: &ast.Pipeline{Span: c.span(start), From: s, Verbs: verbs}}
}

// pivot parses PIVOT (…) or UNPIVOT (…) inside a FROM clause, or returns nil. It leaves the
// operation unparsed if the select list names a column that the operation would remove, because it
// must then be a verb that applies after the SELECT.
func (c *cursor) pivot() ast.Verb {
	word := strings.ToUpper(c.peek().Value)
	if !c.isWord("PIVOT") && !c.isWord("UNPIVOT") || c.peek2().Value != "(" && !c.hasNullsOption() {
		return nil
	}
	at := c.lex.MakeCheckpoint()
	v, err := softVerbs[word](c.lex)
	if err != nil {
		panic(syntaxPanic{explainError(err, word)})
	}
	var consumed string
	switch v := v.(type) {
	case *ast.Pivot:
		consumed = v.Key.Text
	case *ast.Unpivot:
		if name := columnName(v.Items[0].Expr); !strings.EqualFold(name, v.Value.Text) &&
			!strings.EqualFold(name, v.Key.Text) {
			consumed = name
		}
	}
	if consumed != "" && slices.ContainsFunc(c.selected, func(it *ast.Item) bool {
		return it.Alias == nil && strings.EqualFold(columnName(it.Expr), consumed)
	}) {
		c.lex.LoadCheckpoint(at)
		return nil
	}
	_, c.end = v.Extent()
	return v
}

// columnName returns the name of an unqualified column reference, or "".
func columnName(e ast.Expr) string {
	if r, ok := e.(*ast.Ref); ok {
		return r.Name.Text
	}
	return ""
}

// joins parses the joins that follow a source.
func (c *cursor) joins() (list []ast.Verb) {
	for nested := 0; ; {
		if j := c.join(); j != nil {
			list = append(list, j)
			continue
		}
		at := len(list) - 1
		for at >= 0 && c.startsJoinCondition() && !lacksCondition(list[at]) {
			at--
		}
		if at < 0 || !c.startsJoinCondition() {
			return list
		}
		// In a JOIN b JOIN c ON x ON y, the right side of the first join is b JOIN c ON x.
		if nested++; nested > MaxNesting {
			c.tooDeep()
		}
		j := list[at].(*ast.Join)
		j.Source, list = c.asSubquery(j.Source.Pos, j.Source, slices.Clone(list[at+1:])...), list[:at+1]
		c.joinCondition(j)
	}
}

func lacksCondition(v ast.Verb) bool {
	j, ok := v.(*ast.Join)
	return ok && j.Kind != "CROSS" && !j.Natural && j.On == nil && j.Using == nil
}

// startsJoinCondition reports whether ON or USING follows, other than in USING SAMPLE or in the ON
// CONFLICT clause of an INSERT.
func (c *cursor) startsJoinCondition() bool {
	if c.isWord("ON") {
		next := c.peekAt(2)
		return !strings.EqualFold(c.peek2().Value, "CONFLICT") ||
			next.Value != "(" && !strings.EqualFold(next.Value, "DO")
	}
	return c.isWord("USING") && !c.startsUsingSample()
}

// joinCondition parses the optional ON or USING clause that ends j.
func (c *cursor) joinCondition(j *ast.Join) {
	if c.startsJoinCondition() {
		if lex.WordOf(*c.next()) == "ON" {
			j.On = c.operand(precOr, "after ON")
		} else {
			j.Using = c.columnNames()
		}
	}
	j.EndPos = c.end
}

// only parses the word ONLY before a table name, or returns nil.
func (c *cursor) only() *ast.Name {
	name := c.peek2()
	if _, verb := verbAt(name, c.peekAt(2)); !c.isWord("ONLY") || !isName(name) || verb != nil ||
		slices.Contains(clauseWords, strings.ToUpper(name.Value)) {
		return nil
	}
	only := c.name(false, "a name")
	return &only
}

func (c *cursor) callsUnnest() bool { return c.isWord("UNNEST") && c.peek2().Value == "(" }

// unnestsSeveralLists reports whether the next tokens are UNNEST(a, b), which is parsed as a table
// function.
func (c *cursor) unnestsSeveralLists() bool {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	c.lex.Next()
	return c.isOp("(") && !c.parenthesizesQuery() && c.isKeySet()
}

func (c *cursor) parenthesizesQuery() bool {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	c.lex.Next()
	return c.startsBareQuery()
}

// unnestHasCondition reports whether the UNNEST(…) at the next token, and its alias, are followed
// by a join condition other than ON TRUE.
func (c *cursor) unnestHasCondition() bool {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	c.lex.Next()
	for depth := 0; depth > 0 || c.isOp("(") || isName(*c.peek()) || c.isWord("AS"); {
		switch t := *c.lex.Next(); {
		case t.EOF():
			return false
		case isOperator(t, "("):
			depth++
		case isOperator(t, ")"):
			depth--
		}
	}
	next := c.peekAt(2)
	continues := lex.WordOf(next) == "AND" || lex.WordOf(next) == "OR" || binaryFollows(next)
	return c.startsJoinCondition() && (lex.WordOf(c.peek2()) != "TRUE" || continues)
}

// dependsOnLeftSide reports whether v is a join whose result depends on whether its left side
// includes the tables before a comma. This matters because a comma has lower precedence than JOIN.
func dependsOnLeftSide(v ast.Verb) bool {
	j, ok := v.(*ast.Join)
	return ok && (j.Natural || len(j.Using) > 0 || j.Kind == "RIGHT" || j.Kind == "FULL")
}

// source parses one source in a FROM clause, including its alias.
func (c *cursor) source() *ast.Source {
	start := c.peek().Pos
	var s *ast.Source
	if c.isOp("(") {
		s = &ast.Source{}
		open := c.next().Pos
		if c.startsBareQuery() || c.startsNestedQuery(true) {
			s.Sub = c.pipeline()
		} else {
			s.Sub = c.joinedSources()
		}
		c.expectClose(")", "to end the source", open)
	} else {
		var err error
		if s, err = parseSource(c); err != nil {
			panic(syntaxPanic{explainError(err, "FROM")})
		}
		c.end = s.EndPos
	}
	s.Pos = start
	c.sourceAlias(s)
	for pivot := c.pivot(); pivot != nil; pivot = c.pivot() {
		s = c.asSubquery(start, s, pivot)
		c.sourceAlias(s)
	}
	for c.atMatch() {
		s = c.asSubquery(start, s, c.match())
		if !c.isWord("EVENT") || !c.atVerb() {
			c.sourceAlias(s)
		}
	}
	if strings.EqualFold(c.peek().Value, "TABLESAMPLE") {
		sample, err := sampleRule(c.lex)
		if err != nil {
			panic(syntaxPanic{explainError(err, "TABLESAMPLE")})
		}
		_, c.end = sample.Extent()
		s = c.asSubquery(start, s, sample)
	}
	return s
}

// sourceAlias parses an optional alias and column list for s, unless s already has an alias.
func (c *cursor) sourceAlias(s *ast.Source) {
	if s.Alias == nil && !c.atMatch() && !c.atLockingClause() &&
		!(c.isWord("OUTER") && lex.WordOf(c.peek2()) == "JOIN") {
		if s.Alias = c.alias(false); s.Alias != nil && c.isOp("(") {
			s.Columns = c.columnNames()
		}
	}
	s.EndPos = c.end
}

// columnNames parses (a, b).
func (c *cursor) columnNames() (list []*ast.Name) {
	open := c.peek().Pos
	c.expectOp("(", "before the column list")
	for first := true; first || c.acceptOp(","); first = false {
		if c.peek().Type == lex.String {
			list = append(list, c.aliasName(true))
			continue
		}
		n := c.name(true, "a column")
		list = append(list, &n)
	}
	c.expectClose(")", "to end the column list", open)
	return list
}

// joinedSources parses a parenthesized join, (a JOIN b ON …), used as a source. Its table names
// remain visible outside the parentheses.
func (c *cursor) joinedSources() *ast.Pipeline {
	c.enter()
	defer c.leave()
	p := &ast.Pipeline{}
	start := c.peek().Pos
	c.sources(p, nil)
	p.Span = c.span(start)
	return p
}

// callsUnnestOf reports whether the next tokens are a schema-qualified call of unnest.
func (c *cursor) callsUnnestOf() bool {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	c.lex.Next()
	c.lex.Next()
	return lex.WordOf(*c.lex.Peek()) == "UNNEST"
}

// unnest parses UNNEST(list) [WITH ORDINALITY] with an optional alias: [AS] x, t(x) or t(x, n).
func (c *cursor) unnest(start lexer.Position) *ast.Unnest {
	c.next()
	u := &ast.Unnest{Expr: c.operand(precOr, "after UNNEST")}
	if u.Ordinality = c.isWord("WITH") && strings.EqualFold(c.peek2().Value, "ORDINALITY"); u.Ordinality {
		c.next()
		c.next()
	}
	if u.Alias = c.alias(false); u.Alias != nil {
		u.Table = u.Alias
		if c.isOp("(") {
			open := c.next().Pos
			column := c.name(true, "a column")
			u.Alias = &column
			if u.Ordinality && c.acceptOp(",") {
				position := c.name(true, "a column")
				u.OrdinalityAlias = &position
			}
			c.expectClose(")", "to end the column list", open)
		}
	}
	u.Span = c.span(start)
	return u
}

// join parses a join and its condition. It returns nil if no join follows.
func (c *cursor) join() ast.Verb {
	start := c.peek().Pos
	at := c.lex.MakeCheckpoint()
	j := &ast.Join{Natural: c.acceptWord("NATURAL")}
	for _, kind := range []string{"INNER", "LEFT", "RIGHT", "FULL", "CROSS", "SEMI", "ANTI"} {
		if c.acceptWord(kind) {
			j.Kind = kind
			break
		}
	}
	if j.Kind == "LEFT" && (c.isWord("SEMI") || c.isWord("ANTI")) {
		j.Kind = strings.ToUpper(c.next().Value)
	}
	if t := *c.peek(); c.acceptWord("OUTER") && j.Kind == "" && c.isWord("JOIN") {
		panic(syntaxPanic{
			diagAt(t.Pos, after(t), "OUTER JOIN requires a side", "write LEFT, RIGHT or FULL before OUTER JOIN"),
		})
	}
	j.Asof = c.acceptWord("ASOF")
	for _, kind := range []string{"INNER", "LEFT", "SEMI", "ANTI"} {
		if j.Asof && j.Kind == "" && c.acceptWord(kind) {
			j.Kind = kind
			c.acceptWord("OUTER")
		}
	}
	if !c.acceptWord("JOIN") {
		c.lex.LoadCheckpoint(at)
		return nil
	}
	j.Lateral = c.acceptWord("LATERAL")
	if c.isWord("UNNEST") && (j.Kind == "" || j.Kind == "CROSS" || j.Kind == "INNER") &&
		!c.unnestsSeveralLists() && !c.unnestHasCondition() {
		u := c.unnest(start)
		if c.acceptWord("ON") && !c.acceptWord("TRUE") {
			c.fail("expected TRUE after JOIN UNNEST … ON, found %s", describe(*c.peek()))
		}
		u.EndPos = c.end
		return u
	}
	j.Pos, j.Source = start, c.source()
	c.joinCondition(j)
	return j
}
