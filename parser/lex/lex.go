// Package lex splits RQL text into tokens. Each reserved word has its own token type, so the
// grammar can match keywords case-insensitively with an integer comparison. All other words have
// type Ident.
package lex

import (
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"
	"sync"

	"github.com/alecthomas/participle/v2/lexer"
)

// Token types other than reserved words.
const (
	EOF     = lexer.EOF
	Comment = lexer.EOF - iota - 1 // -- … or /* … */
	Ident                          // a word that is not reserved
	Quoted                         // "name" or `name`, including the quotes
	String                         // '…' or $$…$$, including the quotes
	Number                         // 1, 1.5, 1e9, 0xff, 1_000
	Unit                           // a number followed by letters, such as 10s or 64MB
	Param                          // $name
	Op                             // operators and punctuation
	Rows                           // packed VALUES rows; created only by the parser
	firstWord
)

// reserved lists the keywords that start a verb or clause or appear in expressions.
var reserved = []string{
	"FROM", "FILTER", "WHERE", "TRANSFORM", "SELECT", "EXTEND", "SET", "DROP", "RENAME", "AGGREGATE", "GROUP",
	"BY", "EMIT", "INNER", "LEFT", "RIGHT", "FULL", "SEMI", "ANTI", "CROSS", "JOIN", "ON", "USING", "WITHIN",
	"DISTINCT", "SORT", "ORDER", "LIMIT", "OFFSET", "UNION", "INTERSECT", "EXCEPT", "UNNEST", "TEE", "INTO", "AS",
	"FOLLOW", "OVER", "AND", "OR", "NOT", "IN", "IS", "LIKE", "ILIKE", "BETWEEN", "CASE", "WHEN", "THEN", "ELSE",
	"END", "EXISTS", "CAST", "NULL", "TRUE", "FALSE", "LET", "CREATE", "EXPLAIN",
}

type tables struct {
	symbols map[string]lexer.TokenType
	words   map[string]lexer.TokenType
	names   map[lexer.TokenType]string
}

var load = sync.OnceValue(func() *tables {
	t := &tables{
		symbols: map[string]lexer.TokenType{
			"EOF": EOF, "Comment": Comment, "Ident": Ident, "Quoted": Quoted, "String": String,
			"Number": Number, "Unit": Unit, "Param": Param, "Op": Op,
		},
		words: make(map[string]lexer.TokenType, len(reserved)),
		names: make(map[lexer.TokenType]string, len(reserved)),
	}
	for i, w := range reserved {
		typ := firstWord - lexer.TokenType(i)
		t.symbols[w], t.words[w], t.names[typ] = typ, typ, w
	}
	return t
})

// Word returns the token type of an uppercase word, which is Ident unless the word is reserved.
func Word(upper string) lexer.TokenType {
	if t, ok := load().words[upper]; ok {
		return t
	}
	return Ident
}

// WordOf returns the uppercase spelling of t if it is a reserved word, and "" otherwise.
func WordOf(t lexer.Token) string { return load().names[t.Type] }

// Definition implements participle's lexer.Definition.
type Definition struct{}

// Symbols implements lexer.Definition.
func (Definition) Symbols() map[string]lexer.TokenType { return load().symbols }

// Lex implements lexer.Definition.
func (Definition) Lex(filename string, r io.Reader) (lexer.Lexer, error) {
	b, err := io.ReadAll(r)
	if err != nil {
		return nil, err
	}
	return newScanner(lexer.Position{Filename: filename, Line: 1, Column: 1}, string(b)), nil
}

// newScanner returns a scanner for src, skipping the byte order mark that some editors write. The
// "at" argument is the position of src in its file.
func newScanner(at lexer.Position, src string) *Scanner {
	s := &Scanner{file: at.Filename, src: src, line: at.Line, col: at.Column, words: load().words}
	if strings.HasPrefix(src, "\ufeff") {
		s.off = len("\ufeff")
	}
	return s
}

// An Error describes text that is not a valid token. It covers the byte range [Start, End).
type Error struct {
	Start, End  lexer.Position
	Msg         string
	Hint        string
	Stands      lexer.TokenType // type of the intended token, or 0 if unknown
	NeedsQuotes bool            // see parser.Diagnostic
}

// Error implements error.
func (e *Error) Error() string { return fmt.Sprintf("%s: %s", e.Start, e.Msg) }

// Tokens tokenizes all of src. The last token is EOF. Invalid text is reported in errs and is
// either skipped or replaced by a placeholder token of the intended type, so scanning always
// continues.
func Tokens(file, src string) (toks []lexer.Token, errs []*Error) {
	return TokensAt(lexer.Position{Filename: file, Line: 1, Column: 1}, src)
}

// TokensAt is like Tokens, but src is a fragment of a file that starts at the given line and
// column. Offsets are relative to src.
func TokensAt(at lexer.Position, src string) (toks []lexer.Token, errs []*Error) {
	s := newScanner(at, src)
	toks = make([]lexer.Token, 0, len(src)/5+8) // RQL averages about five bytes per token
	for {
		t, err := s.Scan()
		if err != nil {
			if errs = append(errs, err); err.Stands == 0 {
				continue
			}
		}
		if len(toks) == cap(toks) { // assume that the rest is as dense, to avoid growing repeatedly
			toks = slices.Grow(toks, len(toks)*(len(src)-s.off)/s.off+8)
		}
		toks = append(toks, t)
		if t.EOF() {
			return toks, errs
		}
	}
}

// NewScanner returns a scanner for src, which starts at the given line and column of its file.
func NewScanner(at lexer.Position, src string) *Scanner { return newScanner(at, src) }

// Scan returns the next token. If it also returns an error, the token must be ignored unless the
// error's Stands field is set, in which case the token is a placeholder.
func (s *Scanner) Scan() (lexer.Token, *Error) {
	t, err := s.scan()
	if err != nil {
		t = lexer.Token{Type: err.Stands, Value: placeholder[err.Stands], Pos: err.Start}
	}
	s.pattern.observe(t)
	return t, err
}

// placeholder holds the text that the parser sees in place of an invalid token, so that one mistake
// causes only one error.
var placeholder = map[lexer.TokenType]string{String: "''", Quoted: `"?"`, Ident: "_", Number: "0", Param: "$_"}

// NewParserLexer returns a lexer over toks for participle parsers. It skips comments.
func NewParserLexer(toks []lexer.Token) (*lexer.PeekingLexer, error) {
	return lexer.Upgrade(&tokenReplay{toks: toks}, Comment)
}

type tokenReplay struct{ toks []lexer.Token }

func (r *tokenReplay) Next() (lexer.Token, error) {
	t := r.toks[0]
	if len(r.toks) > 1 {
		r.toks = r.toks[1:]
	}
	return t, nil
}

// Scan yields a query's tokens, excluding comments, up to and including the EOF token. It skips
// invalid characters, which the engine reports later. Unlike [Tokens], it uses constant memory.
func Scan(text string) iter.Seq[lexer.Token] {
	return func(yield func(lexer.Token) bool) {
		scanner := NewScanner(lexer.Position{Filename: "query", Line: 1, Column: 1}, text)
		for {
			t, err := scanner.Scan()
			if err != nil && err.Stands == 0 || t.Type == Comment {
				continue
			}
			if !yield(t) || t.EOF() {
				return
			}
		}
	}
}
