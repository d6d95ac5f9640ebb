package parser

import (
	"fmt"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/internal/suggest"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// startsPipeline reports whether t starts a pipeline.
func startsPipeline(t lexer.Token) bool {
	w := lex.WordOf(t)
	return w == "FROM" || w == "TRANSFORM" || w == "SELECT"
}

// pipeline parses a nested pipeline. Only its first error is reported to the enclosing statement.
func (c *cursor) pipeline() *ast.Pipeline {
	c.enter()
	defer c.leave()
	defer func(inItems bool) { c.inItems = inItems }(c.inItems)
	c.inItems = false
	p := &statementParser{}
	pipe := &ast.Pipeline{}
	if !p.pipeline(c, pipe) {
		panic(syntaxPanic{p.diags[0]})
	}
	return pipe
}

// pipeline parses FROM and the verbs, and reports whether it succeeded. After an error, it resumes
// at the next verb that starts a line or follows a pipe.
func (p *statementParser) pipeline(c *cursor, pipe *ast.Pipeline) bool {
	before := len(p.diags)
	pipe.Pos = c.peek().Pos
	if strings.EqualFold(c.peek().Value, "WITH") {
		p.run(c, "WITH", func() error { pipe.With = c.commonTables(); return nil })
	}
	bare := false
	switch {
	case c.isWord("FROM"), c.isWord("TABLE"):
		c.next()
		p.run(c, "FROM", func() (err error) {
			pipe.From, err = parsePipelineSource(c)
			for err == nil && c.isOp(",") {
				start := c.next().Pos
				j := &ast.Join{Kind: "CROSS"}
				if j.Source, err = parsePipelineSource(c); err == nil {
					j.Span = ast.Span{Pos: start, EndPos: j.Source.EndPos}
					pipe.Verbs = append(pipe.Verbs, j)
				}
			}
			return err
		})
	case c.isWord("SELECT") && c.isSQLSelect():
		p.run(c, "SELECT", func() error { c.selectQuery(pipe); return nil })
	case c.isWord("SELECT") && lex.WordOf(c.peek2()) != "USING":
		p.run(c, "SELECT", func() error { pipe.Verbs = append(pipe.Verbs, c.selectWithoutFrom(false)); return nil })
	case c.startsReshape():
		p.run(c, "PIVOT", func() error { c.reshapeStatement(pipe); return nil })
	case c.isWord("VALUES"):
		p.run(c, "VALUES", func() error { pipe.Verbs = append(pipe.Verbs, c.values()); return nil })
	case c.isOp("("):
		p.run(c, "SELECT", func() error { pipe.From, p.nested = c.nestedQuery(), pipe; return nil })
	default:
		bare = true
	}
	for first := bare; !endOfPipeline(c); first = false {
		p.verb(c, pipe, first)
	}
	c.end = lastEnd(pipe, c.end)
	pipe.EndPos = c.end
	return len(p.diags) == before
}

// parsePipelineSource parses a source after a leading FROM, and an alias without AS if there is
// one.
func parsePipelineSource(c *cursor) (*ast.Source, error) {
	s, err := parseSource(c)
	if err == nil && s.Alias == nil && (c.isWord("AS") || c.atBareAlias()) {
		c.sourceAlias(s)
	}
	return s, err
}

// atBareAlias reports whether the next token, after the source of a pipeline, is an alias rather
// than a misspelled or unsupported verb.
func (c *cursor) atBareAlias() bool {
	t, ahead := *c.peek(), c.peek2()
	word := strings.ToUpper(t.Value)
	if _, unsupported := sqlVerbs[word]; !isName(t) || unsupported || c.atVerb() || word == "OUTER" {
		return false
	}
	switch {
	case isOperator(ahead, "("): // a column list
		if !isName(c.peekAt(2)) || c.peekAt(3).Value != "," && c.peekAt(3).Value != ")" {
			return false
		}
	case !isOperator(ahead, ",") && verbs[lex.WordOf(ahead)] == nil:
		return false
	}
	at, end := c.lex.MakeCheckpoint(), c.end
	defer func() { c.lex.LoadCheckpoint(at); c.end = end }()
	return suggest.Nearest(word, Verbs()) == "" && c.distinctSynonymError() == nil
}

func parseSource(c *cursor) (*ast.Source, error) {
	if c.isWord("VALUES") && c.peek2().Value == "(" {
		values := c.values()
		return &ast.Source{Span: values.Span, Sub: &ast.Pipeline{Span: values.Span, Verbs: []ast.Verb{values}}}, nil
	}
	only := c.only()
	t := *c.peek()
	if t.Type == lex.Op && t.Value != "(" || t.EOF() || t.Type == lex.Number || t.Type == lex.Unit ||
		lex.WordOf(t) != "" && !c.callsUnnest() {
		panic(syntaxPanic{
			diagAt(t.Pos, after(t), fmt.Sprintf("expected %s after FROM, found %s", aSource, describe(t)),
				sourceHint(t)).expecting(expectedConstruct).needingQuotes(true),
		})
	}
	c.skipDatabase()
	start := c.lex.MakeCheckpoint()
	s, err := sourceRule(c.lex)
	if normalizeSource(s); err == nil {
		unreadRejects(c, s, start)
		if s.Only = only; only != nil {
			s.Pos = only.Pos
		}
	}
	return s, err
}

// endsSQL reports whether the pipeline parsed so far ends in an SQL query, so that a following set
// operation is part of that query.
func endsSQL(pipe *ast.Pipeline) bool {
	if len(pipe.Verbs) == 0 {
		return false
	}
	switch pipe.Verbs[len(pipe.Verbs)-1].(type) {
	case *ast.Transform:
		return pipe.From == nil && len(pipe.Verbs) == 1
	case *ast.Select, *ast.Values, *ast.SetOp:
		return true
	}
	return false
}

// examineVerbs updates the state used by isSQL with the verbs added since the last call.
func (p *statementParser) examineVerbs(pipe *ast.Pipeline) {
	for _, v := range pipe.Verbs[p.examined:] {
		if _, ok := v.(*ast.Select); ok && !p.hasSelect {
			p.hasSelect, p.hasOtherVerb = true, false
		} else if _, ok := v.(*ast.SetOp); !ok {
			p.hasOtherVerb = true
		}
	}
	p.examined = len(pipe.Verbs)
}

// isSQL reports whether the examined verbs are a SELECT block or a parenthesized query, followed
// only by set operations.
func (p *statementParser) isSQL(pipe *ast.Pipeline) bool {
	return (p.hasSelect || p.nested == pipe) && !p.hasOtherVerb
}

// lastEnd returns the end position that participle recorded for the pipeline's last verb or its
// source. If the pipeline is empty, it returns the given fallback position.
func lastEnd(pipe *ast.Pipeline, end lexer.Position) lexer.Position {
	if n := len(pipe.Verbs); n > 0 {
		_, end = pipe.Verbs[n-1].Extent()
	} else if pipe.From != nil {
		_, end = pipe.From.Extent()
	}
	return end
}

func endOfPipeline(c *cursor) bool { return c.peek().EOF() || c.isOp(")") }

// run calls f to parse part of a pipeline. If f fails, run records the error and skips to the next
// verb.
func (p *statementParser) run(c *cursor, word string, f func() error) bool {
	d := runGrammar(word, f)
	if d == nil {
		return true
	}
	p.diags = append(p.diags, d)
	skipToVerb(c, d.Start.Offset)
	return false
}

// skipToVerb advances to the next verb that starts a line or follows a pipe. It ignores verbs
// before the given offset and verbs in nested parentheses. The offset is needed because, after an
// error, the lexer may be at any earlier position.
func skipToVerb(c *cursor, offset int) {
	depth := 0
	line := c.peek().Pos.Line
	piped := false
	for moved := false; !c.peek().EOF(); moved = true {
		t := *c.peek()
		fresh := t.Pos.Line != line
		if moved && t.Pos.Offset >= offset && depth <= 0 && (fresh || piped) && (c.atVerb() || isPipe(t)) {
			return
		}
		switch {
		case t.Type != lex.Op:
		case t.Value == "(":
			depth++
		case t.Value == ")":
			depth--
			if depth < 0 {
				depth = 0
			}
		}
		piped = isPipe(t)
		line = t.Pos.Line
		c.next()
	}
}

// atVerb reports whether the next token starts a verb.
func (c *cursor) atVerb() bool {
	_, parse := verbAt(*c.peek(), c.peek2())
	return parse != nil
}

func isPipe(t lexer.Token) bool { return t.Type == lex.Op && (t.Value == "|>" || t.Value == "|") }

// verb parses one verb and appends it to pipe.
func (p *statementParser) verb(c *cursor, pipe *ast.Pipeline, first bool) {
	piped := !first && isPipe(*c.peek())
	if piped {
		c.next()
	}
	t := *c.peek()
	word, parse := verbAt(t, c.peek2())
	if parse == nil {
		p.run(c, word, func() error {
			if d := c.distinctSynonymError(); d != nil {
				panic(syntaxPanic{d})
			}
			panic(syntaxPanic{unknownVerb(t, c.peek2(), "FROM", piped)})
		})
		return
	}
	if (word == "TRANSFORM" || word == "SELECT") && lex.WordOf(c.peek2()) == "USING" {
		parse = execRule
	}
	if word == "CROSS" && lex.WordOf(c.peek2()) == "JOIN" && lex.WordOf(c.peekAt(2)) == "UNNEST" {
		parse = func(*lexer.PeekingLexer) (ast.Verb, error) { return c.join(), nil }
	}
	if d := c.sqlPrefix(word); d != nil {
		p.run(c, word, func() error { panic(syntaxPanic{d}) })
		return
	}
	if n := len(pipe.Verbs); !piped && n > 0 && (word == "WHERE" || word == "GROUP") {
		if _, ok := pipe.Verbs[n-1].(*ast.Select); ok {
			hint := "use HAVING to filter groups, or |> WHERE to filter the result of the SELECT"
			if word == "GROUP" {
				hint = "the clause order is FROM, WHERE, GROUP BY, HAVING, ORDER BY, LIMIT"
			}
			p.run(c, word, func() error {
				panic(syntaxPanic{diagAt(t.Pos, after(t), word+" clause is out of order", hint)})
			})
			return
		}
	}
	if n := len(pipe.Verbs); n > 0 {
		if _, ended := pipe.Verbs[n-1].(*ast.Into); ended {
			p.run(c, word, func() error {
				panic(syntaxPanic{
					diagAt(t.Pos, after(t), word+" cannot follow INTO, which ends the pipeline",
						"use TEE INTO to continue the pipeline, or ; to start a new statement"),
				})
			})
			return
		}
	}
	p.run(c, word, func() error {
		var v ast.Verb
		var err error
		if isSetOp(t) {
			p.examineVerbs(pipe)
			v = c.setOperation(!piped && (p.isSQL(pipe) || endsSQL(pipe) && c.isBareOperand()))
		} else if v, err = parse(c.lex); err != nil {
			return err
		}
		pipe.Verbs = append(pipe.Verbs, v)
		if agg, ok := v.(*ast.Aggregate); ok {
			if d := checkKeys(agg); d != nil {
				panic(syntaxPanic{d})
			}
		}
		return misplacedVerbError(c, v, word, first)
	})
}

// misplacedVerbError diagnoses tokens that follow a complete verb but do not start another one,
// such as clauses written in SQL order.
func misplacedVerbError(c *cursor, v ast.Verb, word string, first bool) error {
	t := *c.peek()
	if c.peek().EOF() || c.isOp(")") || isPipe(t) || c.atVerb() {
		return nil
	}
	start, _ := v.Extent()
	if lex.WordOf(t) == "FROM" && !first {
		if _, ok := v.(*ast.Transform); ok {
			panic(syntaxPanic{
				diagAt(t.Pos, after(t), "FROM is only allowed at the start of a pipeline",
					"use JOIN or UNION to combine two sources"),
			})
		}
	}
	if d := sqlVerbError(t, c.peek2(), false); d != nil {
		panic(syntaxPanic{d})
	}
	if d, ok := v.(*ast.Distinct); ok && len(d.On) == 0 &&
		(t.Type == lex.Ident || t.Value == "(" || lex.WordOf(t) == "BY") {
		panic(syntaxPanic{c.distinctOf(start, word)})
	}
	if d := c.distinctSynonymError(); d != nil {
		panic(syntaxPanic{d})
	}
	if t.Type == lex.Ident && t.Pos.Line == c.end.Line {
		if up := strings.ToUpper(t.Value); up == "ASC" || up == "DESC" || suggest.Nearest(up, Verbs()) == "" {
			panic(syntaxPanic{
				diagAt(t.Pos, after(t), fmt.Sprintf("unexpected %s in %s", describe(t), word), strayHintAt(t, word)).
					expecting(expectedVerbEnd),
			})
		}
	}
	panic(syntaxPanic{unknownVerb(t, c.peek2(), word, false)})
}

// strayHintAt is like strayHint, but also recognizes a sort direction after AGGREGATE or GROUP BY.
func strayHintAt(t lexer.Token, verb string) string {
	switch strings.ToUpper(t.Value) {
	case "ASC", "DESC", "NULLS":
		if verb == "AGGREGATE" || verb == "GROUP" {
			return sortAfter
		}
	}
	return strayHint(verb)
}

const sortAfter = "add a SORT after the AGGREGATE"

// distinctSynonymError returns an error if the next token is another language's name for DISTINCT,
// such as DEDUP or UNIQ, and nil otherwise.
func (c *cursor) distinctSynonymError() *Diagnostic {
	t := *c.peek()
	switch word := strings.ToUpper(t.Value); word {
	case "DEDUPE", "DEDUP", "DEDUPLICATE", "UNIQUE", "UNIQ":
		c.next()
		if keys, _ := c.itemsAhead(); keys != "" && t.Type == lex.Ident {
			return c.distinctOf(t.Pos, word)
		}
		return diagAt(t.Pos, after(t), fmt.Sprintf("unknown verb %q", t.Value), "write DISTINCT")
	}
	return nil
}

// distinctOf returns the error for a column list directly after DISTINCT or one of its synonyms.
// The start argument is the position of the keyword.
func (c *cursor) distinctOf(start lexer.Position, word string) *Diagnostic {
	if lex.WordOf(*c.peek()) == "BY" {
		c.next()
	}
	keys, end := c.itemsAhead()
	hint := "write SELECT DISTINCT " + keys
	if strings.HasPrefix(keys, "(") {
		hint = "write DISTINCT ON " + keys
	} else if word != "DISTINCT" {
		hint = "write DISTINCT ON (" + keys + ")"
	}
	return diagAt(start, end, "DISTINCT compares whole rows and does not take a column list", hint)
}

// strayHint returns the hint for an unexpected word at the end of a verb.
func strayHint(verb string) string {
	switch verb {
	case "FILTER", "WHERE":
		return "combine conditions with AND or OR"
	case "SORT", "ORDER":
		return "separate sort keys with commas, and put DESC or NULLS FIRST after a key"
	case "LIMIT":
		return "to skip rows, write LIMIT n OFFSET m"
	case "SET", "DROP", "RENAME":
		return "separate columns with commas"
	case "TRANSFORM", "SELECT", "EXTEND", "AGGREGATE", "GROUP":
		return "use AS before an alias, and separate items with commas"
	case "FROM", "JOIN", "LEFT", "RIGHT", "FULL", "CROSS", "INNER", "SEMI", "ANTI", "UNNEST":
		return "use AS before an alias"
	}
	return ""
}

// unknownVerb returns the error for a token that follows a complete verb but does not start another
// one.
func unknownVerb(t, ahead lexer.Token, verb string, piped bool) *Diagnostic {
	if d := sqlVerbError(t, ahead, piped); d != nil {
		return d
	}
	if t.Type != lex.Ident {
		msg := fmt.Sprintf("expected a verb, found %s", describe(t))
		hint := ""
		switch {
		case t.Value == "," && (verb == "FILTER" || verb == "WHERE"):
			hint = strayHint(verb)
		case t.Value == "||":
			hint = "the pipe operator is | or |>"
		case lex.WordOf(t) == "NOT":
			hint = "after a value, NOT is only valid in NOT IN, NOT LIKE, NOT ILIKE, NOT BETWEEN and IS NOT"
		case isPipe(t):
			hint = "remove the extra pipe"
		case verb == "LIMIT":
			hint = strayHint(verb)
		case lex.WordOf(t) == "ON":
			hint = "ON is only valid in JOIN s ON condition and DISTINCT ON (keys)"
		case lex.WordOf(t) == "USING":
			hint = "USING belongs in a join: JOIN s USING (columns)"
		case lex.WordOf(t) == "EMIT":
			hint = "write EMIT CHANGES, EMIT ON CLOSE, EMIT ON CHANGE or EMIT EVERY 10s"
		case t.Value == "(":
			hint = "write options as (name = value, …)"
		case lex.WordOf(t) == "FROM":
			hint = "end the previous statement with ;"
		}
		return diagAt(t.Pos, after(t), msg, hint).expecting(expectedConstruct)
	}
	hint := ""
	words := append(Verbs(), "ORDER", "GROUP")
	if strings.EqualFold(t.Value, "SYSTEM_TIME") {
		hint = "instead of FOR SYSTEM_TIME AS OF, write ASOF JOIN … ON a.k = b.k AND a.ts >= b.ts"
	} else if s := suggest.Nearest(strings.ToUpper(t.Value), words); s != "" {
		hint = fmt.Sprintf("did you mean %s?", s)
	} else if !piped && (ahead.Type != lex.Op || isPipe(ahead)) {
		hint = strayHint(verb)
	}
	return diagAt(t.Pos, after(t), fmt.Sprintf("unknown verb %q", t.Value), hint)
}
