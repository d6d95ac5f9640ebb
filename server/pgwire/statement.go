package pgwire

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/parser/lex"
)

// A statement is one statement in the text that a client sent. Its tokens exclude comments and end
// with the terminating semicolon or EOF token.
type statement struct {
	text   string // the full text sent by the client
	tokens []lexer.Token
}

// keptTokens is the number of leading tokens that are kept for a statement that the engine runs.
// Beyond that, only parameter tokens are kept, because a bulk INSERT can have millions of tokens.
const keptTokens = 1000

// isForEngine reports whether a statement that starts with this token is passed to the engine in
// full.
func isForEngine(first lexer.Token) bool {
	return slices.Contains([]string{
		"SELECT", "INSERT", "WITH", "VALUES", "FROM", "CREATE", "UPDATE", "DELETE", "MERGE",
	},
		strings.ToUpper(first.Value))
}

// splitStatements splits text at semicolons and drops empty statements. It charges the tokens of a
// long text to memory.
func splitStatements(text string, memory *op.Reservation) ([]*statement, error) {
	const chunkBytes = 64 << 10
	var list []*statement
	var tokens []lexer.Token
	var uncharged int64
	dropsRest := false
	for t := range lex.Scan(text) {
		isEnd := t.EOF() || t.Type == lex.Op && t.Value == ";"
		switch {
		case isEnd && len(tokens) == 0:
			continue
		case isEnd:
			list = append(list, &statement{text, append(tokens, t)})
			tokens, dropsRest = nil, false
			uncharged += statementBytes
		case dropsRest && t.Type != lex.Param && tokens[len(tokens)-1].Type != lex.Param:
			continue
		default:
			tokens = append(tokens, t)
			dropsRest = dropsRest || len(tokens) == keptTokens && isForEngine(tokens[0])
		}
		if uncharged += tokenBytes; uncharged >= chunkBytes {
			if err := memory.Grow(uncharged); err != nil {
				return nil, err
			}
			uncharged = 0
		}
	}
	return list, nil
}

// engineText is a statement, or part of one, rewritten for the engine. Numbered parameters become
// named parameters, so $1 becomes $_1.
type engineText struct {
	sql     string
	sent    string // the full text sent by the client
	from    int    // offset of the statement in the text that the client sent
	added   []int  // offsets of the bytes that were inserted into the rewritten text
	numbers map[int]string

	replaced bool // the text was generated, so errors are reported at the start of the statement
}

// engineText returns the text of the tokens in [from, to), rewritten for the engine.
func (s *statement) engineText(from, to int) *engineText {
	begin, end := s.tokens[from].Pos.Offset, s.tokens[to].Pos.Offset
	q := &engineText{sent: s.text, from: begin, numbers: map[int]string{}}
	var sql strings.Builder
	at := begin
	for i, t := range s.tokens[from:to] {
		if t.Type != lex.Param {
			continue
		}
		name := t.Value[1:]
		if next := s.tokens[from+i+1]; name == "_" && next.Type == lex.Number && next.Pos.Offset == t.Pos.Offset+1 {
			sql.WriteString(s.text[at:next.Pos.Offset])
			q.added = append(q.added, sql.Len())
			sql.WriteByte('_')
			at = next.Pos.Offset
			name += next.Value
		}
		if n, err := strconv.Atoi(strings.TrimPrefix(name, "_")); err == nil && n > 0 {
			q.numbers[n] = name
		}
	}
	sql.WriteString(s.text[at:end])
	q.sql = sql.String()
	return q
}

// position converts a byte offset in q.sql to a 1-based character position in the client's text.
func (q *engineText) position(offset int) int {
	if q == nil {
		return 0
	}
	if q.replaced {
		offset = 0
	}
	at := q.from + offset
	for _, a := range q.added {
		if a < offset {
			at--
		}
	}
	return 1 + utf8.RuneCountInString(q.sent[:min(at, len(q.sent))])
}

// restoreNames changes the parameter names in message back to the client's spelling.
func (q *engineText) restoreNames(message string) string {
	if q == nil || len(q.added) == 0 {
		return message
	}
	return strings.ReplaceAll(message, "$_", "$")
}

// words is a cursor over the tokens of a statement.
type words struct {
	*statement
	at int
}

// is reports whether the next token matches one of the given keywords or operators, ignoring case.
func (w *words) is(list ...string) bool {
	t := w.tokens[w.at]
	if w.done() || t.Type == lex.String || t.Type == lex.Quoted {
		return false
	}
	return slices.ContainsFunc(list, func(word string) bool { return strings.EqualFold(word, t.Value) })
}

// accept consumes the next token if it is in the list.
func (w *words) accept(list ...string) bool {
	if !w.is(list...) {
		return false
	}
	w.at++
	return true
}

// acceptAll consumes the given phrase if the next tokens match all of it.
func (w *words) acceptAll(phrase ...string) bool {
	before := w.at
	for _, word := range phrase {
		if !w.accept(word) {
			w.at = before
			return false
		}
	}
	return true
}

// done reports whether the end of the statement has been reached.
func (w *words) done() bool { return w.at >= len(w.tokens)-1 }

// value consumes a name, string or number. Unquoted names are converted to lowercase.
func (w *words) value() (string, bool) {
	if w.done() {
		return "", false
	}
	t := w.tokens[w.at]
	w.at++
	switch t.Type {
	case lex.String, lex.Quoted:
		return lex.Unquote(t.Value), true
	case lex.Op:
		if (t.Value == "-" || t.Value == "+") && !w.done() && w.tokens[w.at].Type == lex.Number {
			w.at++
			return strings.TrimPrefix(t.Value, "+") + w.tokens[w.at-1].Value, true
		}
		w.at--
		return "", false
	}
	return strings.ToLower(t.Value), true
}

// fail returns a syntax error at the next token.
func (w *words) fail(hint string) *sqlError {
	at := min(w.at, len(w.tokens)-1)
	e := newError(syntaxError, hint, "syntax error at end of input")
	if !w.done() {
		e = newError(syntaxError, hint, "syntax error at or near %q", w.tokens[at].Value)
	}
	e.position = 1 + utf8.RuneCountInString(w.text[:w.tokens[at].Pos.Offset])
	return e
}
