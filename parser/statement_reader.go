package parser

import (
	"context"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// A statementReader tokenizes a script one statement at a time, so that only the current
// statement's tokens are in memory. It reserves memory for the tokens and for the resulting syntax
// tree.
type statementReader struct {
	Options
	ctx     context.Context
	src     string
	scanner *lex.Scanner

	atEnd        bool          // the last statement has been read
	errs         []*lex.Error  // lexical errors in the current statement
	comments     []ast.Comment // all comments in the script so far
	lastLine     int           // line on which the previous token ends
	pending      int64         // bytes not yet passed to Reserve; negative if memory was reserved in advance
	reservations int
	isTrial      bool // set during the dry run in prepay(), which only counts bytes
	packer       rowPacker
}

// readStatement returns the tokens up to the next ";", which is replaced by an EOF token.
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

// scan returns the next token and records lexical errors and comments.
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

const (
	reserveStep = 64 << 10 // bytes to accumulate before calling Reserve
	// A script of at least minPrepaidText bytes reserves all its memory up front. Otherwise,
	// several large scripts could each take part of the available memory, and all of them would
	// fail.
	minPrepaidText = 128 << 10
)

// prepay scans the whole script once and reserves the peak memory needed to parse it.
func (r *statementReader) prepay() {
	if r.Reserve == nil || len(r.src) < minPrepaidText {
		return
	}
	scanner := *r.scanner
	trial := &statementReader{ctx: r.ctx, src: r.src, scanner: &scanner, isTrial: true}
	trial.PackRows = r.PackRows
	var peak int64
	for !trial.atEnd {
		trial.packer = rowPacker{}
		for t, _ := trial.Next(); !t.EOF(); t, _ = trial.Next() {
			trial.errs, trial.comments = trial.errs[:0], trial.comments[:0]
		}
		peak = max(peak, trial.pending)
		trial.releaseTokens()
	}
	r.pending = peak
	r.settle()
	r.pending = -peak
}

// releaseTokens makes the memory of the current statement's tokens available to later statements.
func (r *statementReader) releaseTokens() { r.pending -= int64(r.packer.emitted) * tokenBytes }

func (r *statementReader) reserve(bytes int64) {
	if r.reservations++; r.reservations%256 == 0 {
		stopIfDone(r.ctx)
	}
	if r.pending += bytes; r.pending >= reserveStep && !r.isTrial {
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
