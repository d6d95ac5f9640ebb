package parser

import (
	"strings"
	"sync"

	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// rule returns the participle parser for one verb or statement. The parser is built on first use,
// so a query pays only for the grammar it needs.
func rule[G any]() func(*lexer.PeekingLexer) (*G, error) {
	build := sync.OnceValue(func() *participle.Parser[G] { return participle.MustBuild[G](grammarOptions()...) })
	return func(l *lexer.PeekingLexer) (*G, error) {
		return build().ParseFromLexer(l, participle.AllowTrailing(true))
	}
}

func grammarOptions() []participle.Option {
	return []participle.Option{
		participle.Lexer(lex.Definition{}),
		participle.Elide("Comment"),
		participle.CaseInsensitive("Ident"),
		participle.UseLookahead(0), // report errors at the first token that does not match
		participle.ParseTypeWith(ast.Productions.Expr),
	}
}

// The grammar is recursive through these productions. They are set in init to avoid an
// initialization cycle.
func init() {
	ast.Productions.Expr = parseExpr
	ast.Productions.Pipeline = parsePipeline
	ast.Productions.TypeName = parseTypeName
	ast.Productions.Name = parseName
	ast.Productions.Text = parseText
	ast.Productions.Event = parseEventTime
	ast.Productions.Star = parseStar
	softVerbs["PIVOT"] = withFullForm(pivotRule, (*cursor).pivotClause)
	softVerbs["UNPIVOT"] = withFullForm(unpivotRule, (*cursor).unpivotClause)
	for _, word := range []string{"UNION", "INTERSECT", "EXCEPT"} {
		verbs[word] = setOpRule
	}
	verbs["OFFSET"], softVerbs["FETCH"], softVerbs["NATURAL"] = offsetRule, fetchRule, naturalRule
	softVerbs["MATCH_RECOGNIZE"] = matchRule
	for _, v := range ast.SoftVerbs {
		if v.Grammar != nil {
			build := sync.OnceValue(func() verbParser { return v.Grammar(grammarOptions()...) })
			softVerbs[v.Word] = func(l *lexer.PeekingLexer) (ast.Verb, error) { return build()(l) }
		}
	}
}

type verbParser = func(*lexer.PeekingLexer) (ast.Verb, error)

func verbRule[G any, P interface {
	*G
	ast.Verb
}]() verbParser {
	parse := rule[G]()
	return func(l *lexer.PeekingLexer) (ast.Verb, error) {
		g, err := parse(l)
		normalizeVerb(P(g))
		return P(g), err
	}
}

// bracketed returns the rule for a verb whose arguments may be enclosed in parentheses, as in
// GoogleSQL and Spark. Any of the given words may precede the parentheses and is ignored.
func bracketed[G any, P interface {
	*G
	ast.Verb
}](parse func(*lexer.PeekingLexer) (*G, error), span func(P) *ast.Span, words ...string) verbParser {
	return func(l *lexer.PeekingLexer) (ast.Verb, error) {
		c := &cursor{lex: l}
		first := *c.next()
		for _, word := range words {
			c.acceptWord(word)
		}
		open := c.peek().Pos
		inside := c.acceptOp("(")
		g, err := parse(l)
		if err != nil {
			return P(g), err
		}
		at := span(g)
		at.Pos = first.Pos
		if inside {
			c.expectClose(")", "to end "+strings.ToUpper(first.Value), open)
			at.EndPos = c.end
		}
		return P(g), nil
	}
}

func bodyRule[G any, P interface {
	*G
	ast.Body
}]() func(*lexer.PeekingLexer) (ast.Body, error) {
	parse := rule[G]()
	return func(l *lexer.PeekingLexer) (ast.Body, error) {
		g, err := parse(l)
		normalizeBody(P(g))
		return P(g), err
	}
}

var (
	sourceRule    = rule[ast.Source]()
	filterRule    = verbRule[ast.Filter]()
	transformRule = verbRule[ast.Transform]()
	execRule      = verbRule[ast.Exec]()
	extendRule    = verbRule[ast.Extend]()
	setRule       = verbRule[ast.Set]()
	dropRule      = verbRule[ast.Drop]()
	renameRule    = verbRule[ast.Rename]()
	aggregateRule = verbRule[ast.Aggregate]()
	joinRule      = verbRule[ast.Join]()
	distinctRule  = verbRule[ast.Distinct]()
	sortRule      = verbRule[ast.Sort]()
	limitRule     = verbRule[ast.Limit]()
	pivotRule     = bracketed(rule[ast.Pivot](), func(v *ast.Pivot) *ast.Span { return &v.Span })
	unpivotRule   = bracketed(rule[ast.Unpivot](), func(v *ast.Unpivot) *ast.Span { return &v.Span })
	sampleRule    = bracketed(rule[ast.Sample](), func(v *ast.Sample) *ast.Span { return &v.Span }, "BERNOULLI",
		"SYSTEM", "RESERVOIR")
	unnestRule  = verbRule[ast.Unnest]()
	teeRule     = verbRule[ast.Tee]()
	asRule      = verbRule[ast.As]()
	emitRule    = verbRule[ast.Emit]()
	changesRule = verbRule[ast.EmitChanges]()
	intoRule    = verbRule[ast.Into]()
	sinkRule    = rule[ast.Sink]()

	letRule       = bodyRule[ast.Let]()
	functionRule  = bodyRule[ast.CreateFunction]()
	srcRule       = bodyRule[ast.CreateSource]()
	schemaRule    = bodyRule[ast.CreateSchema]()
	jobRule       = bodyRule[ast.CreateJob]()
	savepointRule = bodyRule[ast.CreateSavepoint]()
	controlRule   = bodyRule[ast.Control]()
	explainRule   = bodyRule[ast.Explain]()
	describeRule  = bodyRule[ast.Describe]()
	summarizeRule = bodyRule[ast.Summarize]()
	showRule      = bodyRule[ast.Show]()
	settingRule   = bodyRule[ast.Setting]()
)

// verbs maps the first keyword of a verb to its rule.
var verbs = map[string]verbParser{
	"FILTER": filterRule, "WHERE": filterRule, "TRANSFORM": transformRule, "SELECT": transformRule,
	"EXTEND": extendRule, "SET": setRule, "DROP": dropRule, "RENAME": renameRule, "AGGREGATE": aggregateRule,
	"GROUP": aggregateRule, "INNER": joinRule, "LEFT": joinRule, "RIGHT": joinRule, "FULL": joinRule,
	"SEMI": joinRule, "ANTI": joinRule, "CROSS": joinRule, "JOIN": joinRule, "DISTINCT": distinctRule,
	"SORT": sortRule, "ORDER": sortRule, "LIMIT": limitRule,
	"UNNEST": unnestRule, "TEE": teeRule, "AS": asRule, "INTO": intoRule,
}

// softVerbs are the verbs whose keywords are not reserved. They are recognized only where a verb
// can start and are ordinary names everywhere else.
var softVerbs = map[string]verbParser{
	"SAMPLE": sampleRule, "TABLESAMPLE": sampleRule,
	"ASOF": joinRule, "EVENT": eventRule, "HAVING": filterRule, "QUALIFY": filterRule,
}

// verbAt returns the keyword and rule of the verb that starts at t. The "ahead" argument is the
// token after t. The rule is nil if t does not start a verb.
func verbAt(t, ahead lexer.Token) (string, verbParser) {
	if word := lex.WordOf(t); word == "EMIT" && ahead.Type == lex.Ident && strings.EqualFold(ahead.Value, "CHANGES") {
		return word, changesRule
	} else if word == "EMIT" && (lex.WordOf(ahead) == "ON" || strings.EqualFold(ahead.Value, "EVERY")) {
		return word, emitRule
	} else if word == "USING" && strings.EqualFold(ahead.Value, "SAMPLE") {
		return "SAMPLE", usingSampleRule
	} else if word != "" {
		return word, verbs[word]
	}
	word := strings.ToUpper(t.Value)
	if t.Type != lex.Ident || softVerbs[word] == nil {
		return "", nil
	}
	follows := startsExpr(ahead) // if no expression follows, t is an alias without AS
	switch next := lex.WordOf(ahead); word {
	case "ASOF":
		follows = next == "JOIN" || next == "LEFT" || next == "INNER" || next == "SEMI" || next == "ANTI"
	case "EVENT":
		follows = strings.EqualFold(ahead.Value, "TIME")
	case "MATCH_RECOGNIZE":
		follows = ahead.Value == "("
	case "NATURAL":
		follows = next == "JOIN" || verbs[next] != nil
	case "FETCH":
		follows = strings.EqualFold(ahead.Value, "FIRST") || strings.EqualFold(ahead.Value, "NEXT")
	}
	if !follows {
		return "", nil
	}
	return word, softVerbs[word]
}

// Verbs returns the keywords that start a verb, for completion and suggestions.
func Verbs() []string {
	words := []string{
		"FROM", "FILTER", "WHERE", "TRANSFORM", "SELECT", "EXTEND", "SET", "DROP", "RENAME", "AGGREGATE", "GROUP BY",
		"JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN", "SEMI JOIN", "ANTI JOIN", "CROSS JOIN", "DISTINCT", "SORT",
		"ORDER BY", "LIMIT", "UNION", "INTERSECT", "EXCEPT", "UNNEST", "TEE INTO", "AS", "INTO",
	}
	for _, v := range ast.SoftVerbs {
		words = append(words, v.Word)
	}
	return append(words, "ASOF JOIN", "EVENT TIME", "EMIT CHANGES")
}

// setOpRule parses a set operation used as a verb.
func setOpRule(l *lexer.PeekingLexer) (ast.Verb, error) {
	return (&cursor{lex: l}).setOperation(false), nil
}

// offsetRule parses OFFSET m [ROWS] without a preceding LIMIT.
func offsetRule(l *lexer.PeekingLexer) (ast.Verb, error) {
	c := &cursor{lex: l}
	v := &ast.Limit{}
	start := c.next().Pos
	v.Offset = c.operand(precOr, "after OFFSET")
	if !c.acceptWord("ROWS") {
		c.acceptWord("ROW")
	}
	v.Span = c.span(start)
	return v, nil
}

// naturalRule parses NATURAL JOIN s.
func naturalRule(l *lexer.PeekingLexer) (ast.Verb, error) {
	c := &cursor{lex: l}
	if j := c.join(); j != nil {
		return j, nil
	}
	c.next()
	c.fail("expected JOIN after NATURAL, found %s", describe(*c.peek()))
	return nil, nil
}

// fetchRule parses FETCH FIRST n ROWS, followed by ONLY or WITH TIES.
func fetchRule(l *lexer.PeekingLexer) (ast.Verb, error) {
	c := &cursor{lex: l}
	v := &ast.Limit{}
	start := c.next().Pos
	c.next()
	if v.Count = &(ast.NumberLit{Span: c.span(start), Text: "1"}); !c.isWord("ROW") && !c.isWord("ROWS") {
		v.Count = c.operand(precOr, "after FETCH FIRST")
	}
	if !c.acceptWord("ROWS") {
		c.expectWord("ROW", "in FETCH FIRST")
	}
	if v.WithTies = c.acceptWord("WITH"); v.WithTies {
		c.expectWord("TIES", "after WITH")
	} else {
		c.expectWord("ONLY", "to end FETCH FIRST")
	}
	if c.acceptWord("OFFSET") { // OFFSET applies first even when written last
		v.Offset = c.operand(precOr, "after OFFSET")
		if !c.acceptWord("ROWS") {
			c.acceptWord("ROW")
		}
	}
	v.Span = c.span(start)
	return v, nil
}

func parseName(l *lexer.PeekingLexer, to *ast.Name) error {
	c := &cursor{lex: l}
	t := *c.peek()
	isOption := (c.isWord("NULL") || c.isWord("GROUP")) && c.peek2().Value == "=" // as in null = 'NA'
	if isOption || c.callsUnnest() {
		c.next()
		*to = ast.Name{Span: c.span(t.Pos), Text: t.Value}
		return nil
	}
	if t.Type != lex.Ident && t.Type != lex.Quoted {
		return participle.NextMatch
	}
	*to = c.name(false, "a name")
	return nil
}

func parseText(l *lexer.PeekingLexer, to *ast.Text) error {
	c := &cursor{lex: l}
	t := *c.peek()
	switch t.Type {
	case lex.String:
		c.next()
		span := c.span(t.Pos)
		*to = ast.Text{Span: span, Value: &ast.StringLit{Span: span, Value: lex.Unquote(t.Value)}}
		return nil
	case lex.Param:
		c.next()
		span := c.span(t.Pos)
		*to = ast.Text{Span: span, Value: &ast.Param{Span: span, Name: t.Value[1:]}}
		return nil
	}
	return participle.NextMatch
}

func parsePipeline(l *lexer.PeekingLexer, to *ast.Pipeline) error {
	c := &cursor{lex: l}
	if !c.startsBareQuery() && !c.startsNestedQuery(true) {
		return participle.NextMatch
	}
	*to = *c.pipeline()
	return nil
}
