package parser

import (
	"slices"
	"strconv"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

const matchClauseOrder = "the clause order is PARTITION BY, ORDER BY, MEASURES, ONE ROW or ALL ROWS PER MATCH, " +
	"AFTER MATCH SKIP, PATTERN, WITHIN, SUBSET, DEFINE"

// matchRule parses the MATCH_RECOGNIZE verb.
func matchRule(l *lexer.PeekingLexer) (ast.Verb, error) { return (&cursor{lex: l}).match(), nil }

// atMatch reports whether a MATCH_RECOGNIZE clause follows. Without a parenthesis, the word is an
// ordinary name.
func (c *cursor) atMatch() bool { return c.isWord("MATCH_RECOGNIZE") && c.peek2().Value == "(" }

// match parses MATCH_RECOGNIZE (…).
func (c *cursor) match() *ast.Match {
	// Error recovery must start outside the parentheses. Otherwise it would mistake ORDER BY for a
	// verb, and a pattern's | for a pipe.
	at, outer, complete := c.lex.MakeCheckpoint(), c.inMatch, false
	defer func() {
		if c.inMatch = outer; !complete {
			c.lex.LoadCheckpoint(at)
		}
	}()
	c.inMatch = true
	m := &ast.Match{}
	start := c.next().Pos
	c.expectOp("(", "after MATCH_RECOGNIZE")
	if c.acceptWord("PARTITION") {
		c.expectWord("BY", "after PARTITION")
		m.Partition = c.list("in PARTITION BY")
	}
	if c.acceptWord("ORDER") {
		c.expectWord("BY", "after ORDER")
		m.OrderBy = c.sortKeys()
	}
	for more := c.acceptWord("MEASURES"); more; more = c.acceptOp(",") {
		m.Measures = append(m.Measures, c.measure())
	}
	m.Rows, m.Skip = c.rowsPerMatch(), c.afterMatchSkip()
	if !c.acceptWord("PATTERN") {
		c.failInMatch("PATTERN")
	}
	m.Pattern = c.patternGroup()
	if c.acceptWord("WITHIN") {
		m.Within = c.operand(precOr, "after WITHIN")
	}
	for more := c.acceptWord("SUBSET"); more; more = c.acceptOp(",") {
		s := &ast.Subset{Name: c.patternVariable()}
		c.expectOp("=", "after the name of the subset")
		s.Members = c.columnNames()
		s.Span = c.span(s.Name.Pos)
		m.Subsets = append(m.Subsets, s)
	}
	for more := c.acceptWord("DEFINE"); more; more = c.acceptOp(",") {
		d := &ast.Define{Name: c.patternVariable()}
		c.expectWord("AS", "after the pattern variable")
		d.Cond = c.operand(precOr, "in DEFINE")
		d.Span = c.span(d.Name.Pos)
		m.Defines = append(m.Defines, d)
	}
	if !c.acceptOp(")") {
		c.failInMatch(`")"`)
	}
	m.Span, complete = c.span(start), true
	return m
}

func (c *cursor) failInMatch(expected string) {
	t := *c.peek()
	panic(syntaxPanic{
		diagAt(t.Pos, after(t), "expected "+expected+" in MATCH_RECOGNIZE, found "+describe(t), matchClauseOrder),
	})
}

func (c *cursor) patternVariable() *ast.Name {
	n := c.name(false, "a pattern variable")
	return &n
}

// measure parses e [[AS] name].
func (c *cursor) measure() *ast.Item {
	start := c.peek().Pos
	it := &ast.Item{Expr: c.operand(precOr, "in MEASURES")}
	if !slices.ContainsFunc([]string{"ONE", "ALL", "AFTER", "PATTERN", "SUBSET", "DEFINE"}, c.isWord) {
		it.Alias = c.alias(true)
	}
	it.Span = c.span(start)
	return it
}

// acceptPhrase consumes the first of the phrases that matches the next words, and returns it. It
// returns nil if none matches.
func (c *cursor) acceptPhrase(phrases ...string) *ast.MatchOption {
	start, at, end := c.peek().Pos, c.lex.MakeCheckpoint(), c.end
	for _, phrase := range phrases {
		if !slices.ContainsFunc(strings.Fields(phrase), func(word string) bool { return !c.acceptWord(word) }) {
			return &ast.MatchOption{Span: c.span(start), Words: phrase}
		}
		c.lex.LoadCheckpoint(at)
		c.end = end
	}
	return nil
}

func (c *cursor) rowsPerMatch() *ast.MatchOption {
	o := c.acceptPhrase(ast.OneRow, ast.AllRowsShowEmpty, ast.AllRowsOmitEmpty, ast.AllRowsUnmatched, ast.AllRows)
	if o == nil && (c.isWord("ONE") || c.isWord("ALL")) {
		c.fail("expected %s or %s", ast.OneRow, ast.AllRows)
	}
	return o
}

func (c *cursor) afterMatchSkip() *ast.MatchOption {
	if o := c.acceptPhrase(ast.SkipPastLastRow, ast.SkipToNextRow); o != nil || !c.isWord("AFTER") {
		return o
	}
	o := c.acceptPhrase(ast.SkipTo)
	if o == nil {
		c.fail("expected AFTER MATCH SKIP with PAST LAST ROW, TO NEXT ROW, TO FIRST variable or TO LAST variable")
	}
	// In "SKIP TO last PATTERN (…)", "last" is a variable name rather than a keyword.
	if (c.isWord("FIRST") || c.isWord("LAST")) && !strings.EqualFold(c.peek2().Value, "PATTERN") {
		o.Words += " " + strings.ToUpper(c.next().Value)
	}
	o.Variable = c.patternVariable()
	o.EndPos = c.end
	return o
}

// patternGroup parses a parenthesized pattern, which may be empty.
func (c *cursor) patternGroup() *ast.Pattern {
	open := c.peek().Pos
	c.expectOp("(", "after PATTERN")
	p := &ast.Pattern{Kind: ast.PatternGroup}
	if !c.isOp(")") {
		p.Parts = []*ast.Pattern{c.pattern()}
	}
	c.expectClose(")", "to end the pattern", open)
	p.Span = c.span(open)
	return p
}

// pattern parses alternatives, each of which is a sequence.
func (c *cursor) pattern() *ast.Pattern {
	c.enter()
	defer c.leave()
	var alternatives []*ast.Pattern
	for more := true; more; more = c.acceptOp("|") {
		sequence := []*ast.Pattern{c.quantifiedPattern()}
		// Accept reserved words here too, so that the resulting error explains how to quote them.
		for isName(*c.peek()) || lex.WordOf(*c.peek()) != "" || c.isOp("(") || c.isOp("^") || c.isOp("$") ||
			c.startsExclusion() {
			sequence = append(sequence, c.quantifiedPattern())
		}
		alternatives = append(alternatives, c.patternOf(ast.PatternSequence, sequence))
	}
	return c.patternOf(ast.PatternAlternation, alternatives)
}

func (c *cursor) patternOf(kind ast.PatternKind, parts []*ast.Pattern) *ast.Pattern {
	if len(parts) == 1 {
		return parts[0]
	}
	return &ast.Pattern{Span: c.span(parts[0].Pos), Kind: kind, Parts: parts}
}

func (c *cursor) startsExclusion() bool { return c.isOp("{") && c.peek2().Value == "-" }

func (c *cursor) quantifiedPattern() *ast.Pattern {
	inner := c.primaryPattern()
	p := &ast.Pattern{Kind: ast.PatternRepeat, Parts: []*ast.Pattern{inner}, Max: -1}
	switch open := c.peek().Pos; {
	case c.acceptOp("*"):
	case c.acceptOp("+"):
		p.Min = 1
	case c.acceptOp("?"):
		p.Max = 1
	case !c.startsExclusion() && c.acceptOp("{"):
		if !c.isOp(",") {
			p.Min = c.repetitions()
		}
		if !c.acceptOp(",") {
			p.Max = p.Min
		} else if !c.isOp("}") {
			p.Max = c.repetitions()
		}
		c.expectClose("}", "to end the quantifier", open)
		if p.Max >= 0 && p.Max < p.Min {
			panic(syntaxPanic{diagAt(open, c.end, "the lower bound of a quantifier cannot exceed its upper bound", "")})
		}
	default:
		return inner
	}
	p.Reluctant = c.acceptOp("?")
	p.Span = c.span(inner.Pos)
	return p
}

func (c *cursor) repetitions() int {
	n, err := strconv.ParseInt(c.peek().Value, 10, 32)
	if err != nil {
		c.fail("expected a number of repetitions, found %s", describe(*c.peek()))
	}
	c.next()
	return int(n)
}

func (c *cursor) primaryPattern() *ast.Pattern {
	start := c.peek().Pos
	p := &ast.Pattern{}
	switch {
	case c.isOp("("):
		return c.patternGroup()
	case c.acceptOp("^"):
		p.Kind = ast.PatternStart
	case c.acceptOp("$"):
		p.Kind = ast.PatternEnd
	case c.startsExclusion():
		c.next()
		c.next()
		p.Kind, p.Parts = ast.PatternExclusion, []*ast.Pattern{c.pattern()}
		c.expectClose("-", "to end the exclusion", start)
		c.expectClose("}", "to end the exclusion", start)
	case c.isWord("PERMUTE") && c.peek2().Value == "(":
		c.next()
		open := c.next().Pos
		for more := true; more; more = c.acceptOp(",") {
			p.Kind, p.Parts = ast.PatternPermute, append(p.Parts, c.pattern())
		}
		c.expectClose(")", "to end PERMUTE", open)
	default:
		p.Variable = c.patternVariable()
	}
	p.Span = c.span(start)
	return p
}

// callWithSemantics parses RUNNING f(…) or FINAL f(…). It returns nil if neither follows.
func (c *cursor) callWithSemantics() ast.Expr {
	if !c.inMatch || !c.isWord("RUNNING") && !c.isWord("FINAL") || c.peek2().Type != lex.Ident {
		return nil
	}
	at, end := c.lex.MakeCheckpoint(), c.end
	word := *c.next()
	if name := c.name(false, "a name"); c.isOp("(") && !strings.EqualFold(name.Text, "PATTERN") {
		f := c.call(name).(*ast.Call)
		f.Semantics, f.Pos = strings.ToUpper(word.Value), word.Pos
		return f
	}
	c.lex.LoadCheckpoint(at)
	c.end = end
	return nil
}

// variableStar parses the argument of count(v.*). For any other argument, it consumes nothing and
// returns false.
func (c *cursor) variableStar(f *ast.Call) bool {
	if !c.inMatch || !isName(*c.peek()) {
		return false
	}
	at, end := c.lex.MakeCheckpoint(), c.end
	if name := c.patternVariable(); c.acceptOp(".") && c.acceptOp("*") {
		f.Star, f.StarOf = true, name
		return true
	}
	c.lex.LoadCheckpoint(at)
	c.end = end
	return false
}
