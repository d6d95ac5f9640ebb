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

// statementParser reads one statement and collects its errors.
type statementParser struct {
	nested *ast.Pipeline // the pipeline that begins with a query in parentheses, without FROM
	diags  []*Diagnostic
	moot   int // from this offset on, errors follow from the last of diags; -1 where it does not

	// What examineVerbs has found, so that a chain of set operations examines each verb once.
	examined                int
	hasSelect, hasOtherVerb bool
}

// runGrammar runs a piece of the grammar and turns its error into a diagnostic.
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
	p.moot = -1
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
	if p.diags, p.moot = findLostQuote(p.diags, part); p.moot < 0 {
		p.diags = addHintsFromTokens(findUnclosedString(p.diags, part), part)
	}
	st.EndPos = part[len(part)-1].Pos
	return st
}

// letName keeps the name of a LET that could not be read, so that what reads it has
// no error of its own.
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

// bodyFor chooses the grammar of a statement that is not a pipeline.
func bodyFor(c *cursor) (string, func(*lexer.PeekingLexer) (ast.Body, error)) {
	t, ahead := *c.peek(), c.peek2()
	word := lex.WordOf(t)
	if t.Type == lex.Ident {
		word = strings.ToUpper(t.Value)
	}
	if name, parse := tableStatement(c); parse != nil {
		return name, parse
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
		case "JOB":
			return "CREATE JOB", jobRule
		case "OR":
			return "CREATE OR REPLACE JOB", jobRule
		}
	}
	return word, nil
}

// MayBeginStatement reports whether text, which may be cut anywhere, can be the beginning of a statement.
func MayBeginStatement(text string) bool {
	toks, _ := lex.Tokens("", text)
	toks = slices.DeleteFunc(toks, func(t lexer.Token) bool { return t.Type == lex.Comment })
	const ahead = 3 // tokens that tell what a statement is, where no parentheses or words behind CREATE do
	if len(toks) <= ahead || toks[0].Value == "(" || lex.WordOf(toks[0]) == "CREATE" {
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
		return diagAt(n.Pos, after(n), fmt.Sprintf("cannot CREATE %s", describe(n)), "what can be created is a TABLE, a VIEW, a FUNCTION or a JOB")
	}
	if verb, parse := verbAt(t, c.peek2()); parse != nil {
		return diagAt(t.Pos, after(t), fmt.Sprintf("%s cannot begin a statement", verb), "a pipeline begins with FROM, e.g. FROM './file.csv' "+verb+" …")
	}
	switch word {
	case "UPDATE", "DELETE", "MERGE":
		return diagAt(t.Pos, after(t), fmt.Sprintf("RQL has no %s", word), "rows of a key are replaced by INTO 't.parquet' (key = id), and removed with delete = …; else write the whole table anew")
	case "EXPORT", "UNLOAD":
		return diagAt(t.Pos, after(t), fmt.Sprintf("RQL has no %s", word), "write FROM … INTO './name.parquet', with (partition_by = (country)) behind './{country}.parquet' for a file each")
	case "DECLARE":
		return diagAt(t.Pos, after(t), "RQL has no DECLARE", useParam)
	}
	hint := "a statement begins with FROM, SELECT, LET, CREATE, DROP, EXPLAIN, DESCRIBE, SUMMARIZE, SHOW or SET"
	known := []string{"FROM", "LET", "CREATE", "DROP", "EXPLAIN", "DESCRIBE", "SUMMARIZE", "SHOW", "SET", "TRANSFORM", "SELECT", "PAUSE", "RESUME"}
	if path := c.pathAhead(); path != "" || t.Type == lex.String {
		if path == "" {
			path = clip(t.Value)
		}
		hint = "a pipeline begins with FROM: write FROM " + path
	} else if s := suggest.Nearest(word, known); s != "" {
		hint = fmt.Sprintf("did you mean %s?", s)
	}
	return diagAt(t.Pos, after(t), fmt.Sprintf("unexpected %s at the start of a statement", describe(t)), hint)
}

func unmatchedBracketError(c *cursor) *Diagnostic {
	t := *c.peek()
	return diagAt(t.Pos, after(t), fmt.Sprintf("unexpected %s", describe(t)), "no parenthesis is open here")
}

// findUnclosedString looks for an error just behind a string of several lines. Such a
// string has most likely lost its closing quote and ended at the opening one of
// the next; that is then the only error worth telling.
func findUnclosedString(diags []*Diagnostic, toks []lexer.Token) []*Diagnostic {
	if len(diags) == 0 {
		return diags
	}
	errorsAt := indexByOffset(diags)
	for i, t := range toks[1:] {
		s := toks[i]
		if (s.Type == lex.String || s.Type == lex.Quoted) && strings.Contains(s.Value, "\n") && errorsAt[t.Pos.Offset] != nil {
			return []*Diagnostic{diagAt(s.Pos, after(s), fmt.Sprintf("this text in quotes goes on to line %d", t.Pos.Line), "is its closing quote missing?")}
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
