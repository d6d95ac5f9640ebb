package parser

import (
	"context"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// statementReader tokenizes a script one statement at a time, so that only the tokens of the current
// statement are in memory. It reserves memory for them and for the syntax tree that they become.
type statementReader struct {
	Options
	ctx     context.Context
	src     string
	scanner *lex.Scanner

	atEnd    bool          // the last statement has been read
	errs     []*lex.Error  // of the current statement
	comments []ast.Comment // of the whole script
	lastLine int           // on which the previous token ends
	pending  int64         // bytes not yet passed to Reserve
	packer   rowPacker
}

// readStatement returns the tokens up to the next ";", which becomes an EOF token.
func (r *statementReader) readStatement() (*lexer.PeekingLexer, []lexer.Token, []*lex.Error) {
	r.errs, r.packer = nil, rowPacker{}
	l, _ := lexer.Upgrade(r, lex.Comment) // Next never fails
	return l, l.Range(0, lexer.RawCursor(r.packer.emitted)), r.errs
}

// Next implements lexer.Lexer.
func (r *statementReader) Next() (lexer.Token, error) {
	t := r.packer.next(r)
	r.reserve(tokenBytes + treeBytes(t))
	return t, nil
}

// scan returns the next token of the text and records errors and comments.
func (r *statementReader) scan() lexer.Token {
	t, err := r.scanner.Scan()
	for ; err != nil; t, err = r.scanner.Scan() {
		r.reserve(errorBytes + 2*int64(err.End.Offset-err.Start.Offset))
		if r.errs = append(r.errs, err); err.Stands != 0 {
			break
		}
	}
	if t.Type == lex.Comment {
		c := ast.Comment{Text: t.Value, Start: t.Pos.Offset, Line: t.Pos.Line, Own: t.Pos.Line != r.lastLine}
		r.comments = append(r.comments, c)
	}
	r.lastLine = t.Pos.Line + strings.Count(t.Value, "\n")
	if r.atEnd = t.EOF(); isOperator(t, ";") {
		return lexer.EOFToken(t.Pos)
	}
	return t
}

// reserveStep batches reservations and cancellation checks.
const reserveStep = 64 << 10

func (r *statementReader) reserve(bytes int64) {
	if r.pending += bytes; r.pending >= reserveStep || r.pending <= -reserveStep {
		stopIfDone(r.ctx)
		r.settle()
	}
}

func (r *statementReader) settle() {
	if r.Reserve != nil {
		if err := r.Reserve(r.pending); err != nil {
			panic(stopPanic{err})
		}
	}
	r.pending = 0
}

func isOperator(t lexer.Token, op string) bool { return t.Type == lex.Op && t.Value == op }
