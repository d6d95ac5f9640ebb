package parser

import (
	"iter"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// Tokens and syntax trees take about 100 times the space of their text. With Options.PackRows, a
// run of VALUES rows is therefore checked, replaced by one lex.Rows token, and parsed again when
// needed.
const (
	unpackedRows  = 16      // leading rows left unpacked, so that short lists are never packed
	packTokens    = 256     // a run ends with the first row that reaches this token count
	maxPackTokens = 1 << 14 // a run with more tokens than this is not packed
)

// A rowPacker finds and packs the rows of VALUES lists in the tokens of one statement.
type rowPacker struct {
	emitted  int
	queue    []lexer.Token // scanned, but not yet emitted
	buffer   []lexer.Token // backing array of the queue field
	previous lexer.Token   // the last emitted token other than a comment
	lexer    rowLexer
	inList   bool
	depth    int // parenthesis depth within the list
	rows     int // number of rows seen in the list
}

func (p *rowPacker) next(r *statementReader) lexer.Token {
	if len(p.queue) == 0 && p.inList && p.depth == 0 && p.rows >= unpackedRows && isOperator(p.previous, ",") {
		p.readRun(r)
	}
	var t lexer.Token
	if len(p.queue) > 0 {
		t, p.queue = p.queue[0], p.queue[1:]
	} else {
		t = r.scan()
	}
	if p.emitted++; r.PackRows && t.Type != lex.Comment {
		p.track(t)
		p.previous = t
	}
	return t
}

// track feeds one emitted token to the state machine that recognizes VALUES (…), (…), ….
func (p *rowPacker) track(t lexer.Token) {
	switch {
	case !p.inList:
		// In a list of expressions or after an operator, values(x) is a function call.
		isCall := lex.WordOf(p.previous) == "SELECT" ||
			p.previous.Type == lex.Op && p.previous.Value != "(" && p.previous.Value != ")"
		p.inList, p.depth, p.rows = t.Type == lex.Ident && strings.EqualFold(t.Value, "VALUES") && !isCall, 0, 0
	case isOperator(t, "("):
		p.depth++
	case p.depth > 0 && isOperator(t, ")"):
		if p.depth--; p.depth == 0 {
			p.rows++
		}
	case p.depth == 0:
		p.inList = t.Type == lex.Rows || isOperator(t, ",") && p.rows > 0
	}
}

// readRun scans the next rows into the queue. It packs them if they are valid and contain no
// subquery.
func (p *rowPacker) readRun(r *statementReader) {
	run, errs := p.buffer[:0], len(r.errs)
	whole := 0 // number of tokens in complete rows
	for depth := 0; whole < packTokens && len(run) < maxPackTokens; {
		t := r.scan()
		run = append(run, t)
		if len(r.errs) > errs || !isPackable(t) || depth == 0 && !isOperator(t, "(") && !isOperator(t, ",") {
			break
		}
		if isOperator(t, "(") {
			depth++
		} else if isOperator(t, ")") {
			if depth--; depth == 0 {
				whole = len(run)
			}
		}
	}
	stopIfDone(r.ctx)
	p.buffer, p.queue = run, run
	if whole > 0 && (r.isTrial || p.lexer.checkRows(run[:whole])) { // invalid rows are left for the parser to report
		start, end := run[0].Pos, run[whole-1].Pos.Offset+len(")")
		p.queue = run[whole-1:]
		p.queue[0] = lexer.Token{Type: lex.Rows, Value: r.src[start.Offset:end], Pos: start}
	}
}

// checkRows reports whether toks is a syntactically valid list of rows.
func (r *rowLexer) checkRows(toks []lexer.Token) bool {
	complete := false
	return tooDeep(toks) == nil && runGrammar("VALUES", func() error {
		c := r.load(toks)
		c.valueRows(&ast.Values{})
		complete = c.peek().EOF()
		return nil
	}) == nil && complete
}

// isPackable reports whether t may appear in a packed row. It excludes every token that could start
// a subquery.
func isPackable(t lexer.Token) bool {
	switch t.Type {
	case lex.Op, lex.Number, lex.String, lex.Unit, lex.Param, lex.Quoted:
		return true
	case lex.Ident:
		return !strings.EqualFold(t.Value, "VALUES") && !strings.EqualFold(t.Value, "TABLE") &&
			!strings.EqualFold(t.Value, "WITH")
	}
	switch lex.WordOf(t) {
	case "NULL", "TRUE", "FALSE", "CAST", "AS":
		return true
	}
	return false
}

// rowLexer reuses one lexer for many runs of rows. A new lexer copies its tokens, which would
// double the garbage that a long list creates.
type rowLexer struct {
	lex   *lexer.PeekingLexer
	start lexer.Checkpoint
	toks  []lexer.Token // token slice owned by the reused lexer
}

// load returns a cursor over toks, which contain no comments. It invalidates the previous cursor.
func (r *rowLexer) load(toks []lexer.Token) *cursor {
	if len(toks) >= len(r.toks) {
		r.lex, _ = lexer.Upgrade(&rowTokens{toks}) // Next never fails
		r.start, r.toks = r.lex.MakeCheckpoint(), r.lex.Range(0, lexer.RawCursor(len(toks)+1))
	}
	r.toks[copy(r.toks, toks)] = lexer.EOFToken(lexer.Position{})
	r.lex.LoadCheckpoint(r.start)
	return &cursor{lex: r.lex}
}

type rowTokens struct{ rest []lexer.Token }

// Next implements lexer.Lexer.
func (r *rowTokens) Next() (t lexer.Token, _ error) {
	if len(r.rest) == 0 {
		return lexer.EOFToken(lexer.Position{}), nil
	}
	t, r.rest = r.rest[0], r.rest[1:]
	return t, nil
}

// ValueRows yields each row of a VALUES list in order, along with a flag that indicates whether the
// row is packed. A packed row is parsed again on every iteration and contains no subquery.
func ValueRows(v *ast.Values) iter.Seq2[[]ast.Expr, bool] {
	return func(yield func([]ast.Expr, bool) bool) {
		packed := v.Packed
		var toks []lexer.Token
		var rows rowLexer
		for i, row := range v.Rows {
			if !yield(row, false) {
				return
			}
			for ; len(packed) > 0 && packed[0].After == i; packed = packed[1:] {
				toks = toks[:0]
				s := lex.NewScanner(packed[0].Pos, packed[0].Text)
				// Ignore errors: readRun has already checked this text.
				for t, _ := s.Scan(); !t.EOF(); t, _ = s.Scan() {
					t.Pos.Offset += packed[0].Pos.Offset
					toks = append(toks, t)
				}
				var run ast.Values
				rows.load(toks).valueRows(&run)
				for _, row := range run.Rows {
					if !yield(row, true) {
						return
					}
				}
			}
		}
	}
}
