// Package parser parses RQL into a syntax tree and reports syntax errors with their positions.
// Statements and verbs are participle grammars, defined by the struct tags in package ast.
// Expressions are parsed by precedence climbing. The parser knows nothing about tables, types or
// files.
package parser

import (
	"context"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// MaxNesting is the maximum nesting depth of parentheses, pipelines and operators.
const MaxNesting = 1000

// Parse parses a script. It recovers from a syntax error at the next verb or statement and returns
// all errors together as a *Diagnostics. The returned script is never nil. It contains every
// statement, and statements with errors are marked Broken.
func Parse(file, src string) (*ast.Script, error) {
	return ParseAt(lexer.Position{Filename: file, Line: 1, Column: 1}, src)
}

// ParseAt is like Parse, but src is a fragment of a script that starts at the given line and
// column. Error positions are offset accordingly.
func ParseAt(at lexer.Position, src string) (*ast.Script, error) {
	return ParseContext(context.Background(), at, src, Options{})
}

// Options control the resources that ParseContext uses.
type Options struct {
	// Reserve is called with an estimate of the memory that parsing is about to use, and with a
	// negative amount to release memory. The amount still reserved after parsing covers the syntax
	// tree. If Reserve returns an error, parsing stops. A nil Reserve disables accounting.
	Reserve func(bytes int64) error
	// PackRows keeps most rows of a long VALUES list as text instead of as syntax trees. Use
	// ValueRows to read them.
	PackRows bool
}

// ParseContext is like ParseAt, but supports cancellation and memory accounting. If ctx is done or
// Reserve fails, it returns an empty script and that error instead of a *Diagnostics.
func ParseContext(ctx context.Context, at lexer.Position, src string, o Options) (script *ast.Script, err error) {
	diags := &Diagnostics{Source: src}
	script = &ast.Script{}
	if !utf8.ValidString(src) || strings.IndexByte(src, 0) >= 0 {
		n := notText(src)
		pos := at
		pos.Advance(src[:n])
		diags.List = append(diags.List, diagAt(pos, pos, "script contains binary data or invalid UTF-8",
			"check that this is the right file, and save it as UTF-8"))
		return script, diags
	}
	defer func() {
		if r := recover(); r != nil {
			stop, ok := r.(stopPanic)
			if !ok {
				panic(r)
			}
			script, err = &ast.Script{}, stop.err
		}
	}()
	r := &statementReader{ctx: ctx, Options: o, src: src, scanner: lex.NewScanner(at, src)}
	r.prepay()
	var lexErrs []*lex.Error
	for !r.atEnd {
		l, part, errs := r.readStatement()
		if d := tooDeep(part); d != nil {
			diags.List = append(textErrors(append(lexErrs, errs...)), d)
			return &ast.Script{Comments: r.comments}, diags
		}
		if !l.Peek().EOF() {
			p := &statementParser{}
			st := p.parse(&cursor{lex: l, ctx: ctx}, part)
			st.Broken = st.Broken || holdsAny(part, errs)
			script.Statements = append(script.Statements, st)
			if p.spuriousFrom >= 0 {
				errs = slices.DeleteFunc(errs, func(e *lex.Error) bool { return e.Start.Offset >= p.spuriousFrom })
			}
			diags.List = append(diags.List, p.diags...)
		}
		lexErrs = append(lexErrs, errs...)
		r.releaseTokens()
	}
	r.settle()
	script.Comments = r.comments
	diags.List = append(textErrors(lexErrs), withoutTextErrors(diags.List, lexErrs)...)
	return script, diags.Err()
}

// stopPanic unwinds the parser to ParseContext with a cancellation or memory error.
type stopPanic struct{ err error }

func stopIfDone(ctx context.Context) {
	if ctx.Err() != nil {
		panic(stopPanic{context.Cause(ctx)})
	}
}

func textErrors(errs []*lex.Error) []*Diagnostic {
	var list []*Diagnostic
	for _, e := range errs {
		list = append(list, diagAt(e.Start, e.End, e.Msg, e.Hint).needingQuotes(e.NeedsQuotes))
	}
	return list
}

func notText(src string) int {
	for i, r := range src {
		if r == 0 {
			return i
		}
		if r == utf8.RuneError {
			if _, w := utf8.DecodeRuneInString(src[i:]); w == 1 {
				return i
			}
		}
	}
	return 0
}

// holdsAny reports whether any of the lexical errors overlaps the statement's tokens.
func holdsAny(part []lexer.Token, errs []*lex.Error) bool {
	from, to := part[0].Pos.Offset, part[len(part)-1].Pos.Offset
	for _, e := range errs {
		if e.Start.Offset <= to && e.End.Offset >= from {
			return true
		}
	}
	return false
}

// withoutTextErrors drops syntax errors on lines that have a lexical error, since the lexical error
// is their cause.
func withoutTextErrors(list []*Diagnostic, errs []*lex.Error) []*Diagnostic {
	lines := map[int]bool{}
	for _, e := range errs {
		lines[e.Start.Line], lines[e.End.Line] = true, true
	}
	return slices.DeleteFunc(list, func(d *Diagnostic) bool { return lines[d.Start.Line] })
}
