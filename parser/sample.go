package parser

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

func (c *cursor) startsUsingSample() bool {
	return c.isWord("USING") && strings.EqualFold(c.peek2().Value, "SAMPLE")
}

// sampleFrom parses an optional USING SAMPLE and applies it to the FROM clause in pipe.
func (c *cursor) sampleFrom(pipe *ast.Pipeline) {
	if !c.startsUsingSample() {
		return
	}
	if pipe.From == nil {
		c.fail("USING SAMPLE requires a table in FROM")
	}
	sample := c.usingSample()
	pipe.From, pipe.Verbs = c.asSubquery(pipe.From.Pos, pipe.From, append(pipe.Verbs, sample)...), nil
}

func usingSampleRule(l *lexer.PeekingLexer) (ast.Verb, error) {
	return (&cursor{lex: l}).usingSample(), nil
}

// usingSample parses DuckDB's USING SAMPLE size [(method [, seed])] and USING SAMPLE method(size)
// [REPEATABLE (seed)]. Every method selects individual rows.
func (c *cursor) usingSample() *ast.Sample {
	v := &ast.Sample{}
	start := c.next().Pos
	c.next()
	if c.acceptSampleMethod() {
		c.expectOp("(", "after the sampling method")
		c.sampleSize(v)
		c.expectOp(")", "after the sample size")
	} else if c.sampleSize(v); c.acceptOp("(") {
		if !c.acceptSampleMethod() {
			c.fail("expected BERNOULLI, SYSTEM or RESERVOIR, found %s", describe(*c.peek()))
		}
		if c.acceptOp(",") {
			v.Seed = c.operand(precOr, "as the seed")
		}
		c.expectOp(")", "after the sampling method")
	}
	if v.Seed == nil && c.acceptWord("REPEATABLE") {
		v.Seed = ast.Unparen(c.operand(precOr, "after REPEATABLE"))
	}
	v.Span = c.span(start)
	return v
}

func (c *cursor) acceptSampleMethod() bool {
	return c.acceptWord("BERNOULLI") || c.acceptWord("SYSTEM") || c.acceptWord("RESERVOIR")
}

func (c *cursor) sampleSize(v *ast.Sample) {
	if t := *c.peek(); t.Type != lex.Number && t.Type != lex.Param {
		c.fail("expected the sample size, found %s", describe(t))
	}
	v.Count = c.primary()
	if v.Percent = c.acceptOp("%") || c.acceptWord("PERCENT"); !v.Percent {
		c.acceptWord("ROWS")
	}
}
