package parser

import (
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/internal/suggest"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// A statementParser parses one statement and collects its errors.
type statementParser struct {
	nested       *ast.Pipeline // pipeline that starts with a parenthesized query
	diags        []*Diagnostic
	spuriousFrom int // errors at or after this offset are spurious; -1 if there is no such offset

	// These fields cache the state of examineVerbs, so that each verb in a chain of set operations
	// is examined only once.
	examined                int
	hasSelect, hasOtherVerb bool
}

// runGrammar calls f and converts its error or syntaxPanic into a diagnostic.
func runGrammar(word string, f func() error) (d *Diagnostic) {
	defer func() {
		if r := recover(); r != nil {
			b, ok := r.(syntaxPanic)
			if !ok {
				panic(r)
			}
			d = b.diag
		}
	}()
	if err := f(); err != nil {
		return explainError(err, word)
	}
	return nil
}

func (p *statementParser) parse(c *cursor, part []lexer.Token) *ast.Statement {
	p.spuriousFrom = -1
	st := &ast.Statement{}
	st.Pos = c.peek().Pos
	word, parse := bodyFor(c)
	switch {
	case parse != nil:
		d := runGrammar(word, func() (err error) { st.Body, err = parse(c.lex); return err })
		if d == nil && !c.peek().EOF() {
			d = trailingTextError(c, word)
		}
		if d != nil {
			p.diags, st.Broken = append(p.diags, d), true
			if word == "LET" && st.Body == nil {
				st.Body = letName(part)
			}
		}
	case c.startsBareQuery() || c.startsNestedQuery(true):
		pipe := &ast.Pipeline{}
		st.Broken = !p.pipeline(c, pipe)
		if !st.Broken && !c.peek().EOF() {
			p.diags, st.Broken = append(p.diags, unmatchedBracketError(c)), true
		}
		st.Body = pipe
	default:
		st.Broken = true
		p.diags = append(p.diags, notAStatement(c))
	}
	if p.diags, p.spuriousFrom = findLostQuote(p.diags, part); p.spuriousFrom < 0 {
		p.diags = addHintsFromTokens(findUnclosedString(p.diags, part), part)
	}
	st.EndPos = part[len(part)-1].Pos
	return st
}

// letName recovers the name of a LET that failed to parse, so that references to the name do not
// cause further errors.
func letName(part []lexer.Token) ast.Body {
	seen := 0
	for _, t := range part {
		switch {
		case t.Type == lex.Comment:
		case seen == 0:
			seen++
		case t.Type == lex.Ident:
			return &ast.Let{Name: &ast.Name{Text: t.Value}}
		default:
			return nil
		}
	}
	return nil
}

// bodyFor returns the keyword and rule for the next statement. The rule is nil if the statement is
// a pipeline or is not recognized.
func bodyFor(c *cursor) (string, func(*lexer.PeekingLexer) (ast.Body, error)) {
	t, ahead := *c.peek(), c.peek2()
	word := lex.WordOf(t)
	if t.Type == lex.Ident {
		word = strings.ToUpper(t.Value)
	}
	if name, parse := tableStatement(c); parse != nil {
		return name, parse
	}
	if parse := inspectionRule(c, word); parse != nil {
		return word, parse
	}
	switch word {
	case "LET":
		return word, letRule
	case "EXPLAIN":
		return word, explainRule
	case "SET":
		return word, settingRule
	case "DESCRIBE", "DESC":
		return word, describeRule
	case "SUMMARIZE":
		return word, summarizeRule
	case "SHOW":
		return word, showRule
	case "DROP", "PAUSE", "RESUME":
		return word, controlRule
	case "CREATE":
		switch strings.ToUpper(ahead.Value) {
		case "FUNCTION":
			return "CREATE FUNCTION", functionRule
		case "SOURCE":
			return "CREATE SOURCE", srcRule
		case "SCHEMA":
			return "CREATE SCHEMA", schemaRule
		case "JOB":
			return "CREATE JOB", jobRule
		case "SAVEPOINT":
			return "CREATE SAVEPOINT", savepointRule
		case "OR":
			return "CREATE OR REPLACE JOB", jobRule
		}
	}
	return word, nil
}

// MayBeginStatement reports whether text could be a prefix of a statement. The text may be
// truncated at any point.
func MayBeginStatement(text string) bool {
	toks, _ := lex.Tokens("", text)
	toks = slices.DeleteFunc(toks, func(t lexer.Token) bool { return t.Type == lex.Comment })
	const ahead = 3 // number of tokens needed to identify a statement, except in the cases below
	if len(toks) <= ahead || toks[0].Value == "(" || lex.WordOf(toks[0]) == "CREATE" ||
		strings.EqualFold(toks[0].Value, "PIVOT") || strings.EqualFold(toks[0].Value, "UNPIVOT") {
		return true
	}
	l, err := lex.NewParserLexer(toks)
	if err != nil {
		return false
	}
	c := &cursor{lex: l}
	_, parse := bodyFor(c)
	return parse != nil || c.startsBareQuery()
}

func notAStatement(c *cursor) *Diagnostic {
	t := *c.peek()
	word := strings.ToUpper(t.Value)
	if lex.WordOf(t) == "CREATE" {
		c.next()
		n := *c.peek()
		return diagAt(n.Pos, after(n), fmt.Sprintf("cannot CREATE %s", describe(n)),
			"CREATE supports TABLE, VIEW, SCHEMA, FUNCTION and JOB")
	}
	if verb, parse := verbAt(t, c.peek2()); parse != nil {
		return diagAt(t.Pos, after(t), fmt.Sprintf("a statement cannot start with %s", verb),
			"start the pipeline with FROM, as in FROM './file.csv' "+verb+" …")
	}
	switch word {
	case "GRANT", "REVOKE":
		return diagAt(t.Pos, after(t), word+" is not supported", "each token has a role that applies to all tables")
	case "EXPORT", "UNLOAD":
		return diagAt(t.Pos, after(t), fmt.Sprintf("RQL does not support %s", word),
			"write FROM … INTO './name.parquet', or INTO './{country}.parquet' (partition_by = (country)) for one "+
				"file per value")
	case "DECLARE":
		return diagAt(t.Pos, after(t), "RQL does not support DECLARE", useParam)
	}
	hint := "a statement starts with a keyword such as FROM, SELECT, LET, CREATE, INSERT, UPDATE or SET"
	known := []string{
		"FROM", "LET", "CREATE", "DROP", "EXPLAIN", "DESCRIBE", "SUMMARIZE", "SHOW", "SET", "TRANSFORM", "SELECT",
		"PAUSE", "RESUME", "INSERT", "UPDATE", "DELETE", "MERGE", "TRUNCATE", "ALTER",
	}
	if path := c.pathAhead(); path != "" || t.Type == lex.String {
		if path == "" {
			path = clip(t.Value)
		}
		hint = "a pipeline starts with FROM: write FROM " + path
	} else if s := suggest.Nearest(word, known); s != "" {
		hint = fmt.Sprintf("did you mean %s?", s)
	}
	return diagAt(t.Pos, after(t), fmt.Sprintf("unexpected %s at the start of a statement", describe(t)), hint)
}

func unmatchedBracketError(c *cursor) *Diagnostic {
	t := *c.peek()
	return diagAt(t.Pos, after(t), fmt.Sprintf("unexpected %s", describe(t)),
		"there is no matching opening parenthesis")
}

// findUnclosedString looks for an error directly after a multiline string. Such a string is
// probably missing its closing quote and ended at the opening quote of the next string. In that
// case, the missing quote is the only error reported.
func findUnclosedString(diags []*Diagnostic, toks []lexer.Token) []*Diagnostic {
	if len(diags) == 0 {
		return diags
	}
	errorsAt := indexByOffset(diags)
	for i, t := range toks[1:] {
		s := toks[i]
		if (s.Type == lex.String || s.Type == lex.Quoted) && strings.Contains(s.Value, "\n") &&
			errorsAt[t.Pos.Offset] != nil {
			return []*Diagnostic{
				diagAt(s.Pos, after(s), fmt.Sprintf("quoted text continues to line %d", t.Pos.Line),
					"is the closing quote missing?"),
			}
		}
	}
	return diags
}

func trailingTextError(c *cursor, word string) *Diagnostic {
	t := *c.peek()
	hint := "end the statement with ;"
	if (word == "DESCRIBE" || word == "DESC" || word == "SUMMARIZE") && (isPipe(t) || c.atVerb()) {
		hint = "write " + word + " (FROM …)"
	}
	return diagAt(t.Pos, after(t), fmt.Sprintf("unexpected %s after %s", describe(t), word), hint)
}
