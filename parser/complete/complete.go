// Package complete determines which keywords and which kinds of names are valid at the cursor in a
// partially typed RQL query. It walks the tokens before the cursor according to the grammar and
// tolerates syntax errors. It knows nothing about tables, types or files, so the caller must list
// the actual names of each kind.
package complete

import (
	"strings"
	"unicode/utf8"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/lex"
)

// Kind is a bit set of the kinds of names that can be completed.
type Kind uint

// Kinds of names.
const (
	Columns      Kind = 1 << iota // columns of the innermost pipeline, or of Expected.Qualifier if it is set
	Tables                        // table names that can qualify a column
	Scalars                       // scalar functions
	Aggregates                    // aggregate functions
	Windows                       // window functions, which require OVER
	EventWindows                  // event-time windows such as tumble
	Macros                        // functions defined with CREATE FUNCTION
	Sources                       // LET names and table functions
	Files                         // input paths
	Targets                       // output paths
	Programs                      // paths of external programs
	Types
	Settings
	Options   // option names for Expected.Use
	Values    // values for Expected.Option
	Params    // $name
	Common    // restricts Columns to the columns that both sides of a JOIN have
	DateParts // date parts in extract
	System    // system tables, after "system."
)

// A Word is a keyword that is valid at the cursor.
type Word struct {
	Text   string // canonical spelling; may be several words, as in LEFT JOIN
	Verb   bool   // starts a verb or a statement
	Rarely bool   // uncommon; show only once a prefix is typed
}

// A Pipeline describes an unfinished pipeline that encloses the cursor.
type Pipeline struct {
	From, To int   // byte range of the pipeline before the current verb
	Starts   []int // start offsets of the source and verbs in that range
	Join     bool  // the range ends in a JOIN's source, so both sides are in scope
	Close    bool  // a ")" must be inserted at the To offset to complete the text
	Sees     bool  // the pipeline is a subquery expression, so it can refer to outer columns
	Select   bool  // the pipeline is the FROM clause of an SQL SELECT
}

// Expected describes what is valid at the cursor. The zero value means that nothing can be
// completed.
type Expected struct {
	From, To  int    // byte range that a completion replaces
	Typed     string // prefix before the cursor, without the opening quote
	Quote     byte   // the opening quote (', " or `), $ for a parameter, or 0
	Kinds     Kind
	Words     []Word
	Qualifier []string   // names before the dot; the Element constant stands for a list subscript
	Pipelines []Pipeline // outermost first
	Arguments []string   // parameters of the function being defined
	Option    string     // lowercase name of the option being set, or one of the constants DatePart and Zone
	Use       Use        // the construct that the option belongs to
	Path      string     // the literal path that the option follows, if any
	Params    []string   // $names used elsewhere in the text
	Statement int        // start offset of the statement at the cursor
}

// Element represents a list subscript in Expected.Qualifier.
const Element = "[]"

// These special values of Expected.Option identify string arguments that accept a fixed set of
// values.
const (
	DatePart = "date part"
	Zone     = "time zone"
)

// Use identifies the construct that an option belongs to.
type Use string

// Constructs that take options.
const (
	OfSource  Use = "source"
	OfSink    Use = "sink"
	OfProgram Use = "program"
	OfExplain Use = "explain"
	OfSetting Use = "setting" // the statement SET name = value
)

// At returns what is valid at the byte offset cursor in text. The text may be incomplete or contain
// arbitrary errors.
func At(text string, cursor int) Expected {
	cursor = min(max(cursor, 0), len(text))
	for cursor > 0 && cursor < len(text) && !utf8.RuneStart(text[cursor]) {
		cursor--
	}
	if from, ok := barePath(text[:cursor]); ok {
		want := expectedAt(text[:from], from)
		if want.Kinds&(Files|Targets|Programs) != 0 {
			want.Kinds, want.Words = want.Kinds&(Files|Targets|Programs), nil
			want.To, want.Typed = cursor, text[from:cursor]
			return want
		}
	}
	p, ok := placeAt(text, cursor)
	if !ok {
		return Expected{From: cursor, To: cursor}
	}
	want := expectedAt(text[:p.from], p.from)
	if n := len(want.Pipelines); n > 0 && want.Pipelines[n-1].Select &&
		want.Pipelines[n-1].From == want.Pipelines[n-1].To {
		want.Pipelines[n-1].findFrom(text, p.to)
	}
	want.From, want.To, want.Typed, want.Quote = p.from, p.to, text[p.inner:cursor], p.quote
	want.keepMatching()
	want.Params = params(text, p.from)
	return want
}

// keepMatching drops the candidates that are inconsistent with the opening quote.
func (w *Expected) keepMatching() {
	switch w.Quote {
	case '\'':
		w.Kinds &= Files | Targets | Programs | Values
		w.Words = nil
	case '"', '`':
		w.Kinds &= Columns | Sources
		w.Words = nil
	case '$':
		w.Kinds &= Params
		w.Words = nil
	}
}

// expectedAt walks the text before the word being completed and returns what may follow it.
func expectedAt(head string, at int) Expected {
	toks, errs := lex.Tokens("", head)
	w := &walker{offset: at, toks: toks[:0]} // filters the tokens in place
	for _, t := range toks {
		switch {
		case t.EOF(), t.Type == lex.Comment:
		case t.Type == lex.Op && t.Value == ";":
			w.toks = w.toks[:0]
			w.want.Statement = t.Pos.Offset + 1
		default:
			w.toks = append(w.toks, t)
		}
	}
	w.wrong = make(map[int]bool, len(errs))
	for _, e := range errs {
		w.wrong[e.Start.Offset] = true
	}
	w.run()
	for _, p := range w.open {
		w.want.Pipelines = append(w.want.Pipelines, *p)
	}
	w.want.From, w.want.To = at, at
	return w.want
}

// params returns the names of the parameters in text, except for the one at the given offset.
func params(text string, but int) []string {
	toks, errs := lex.Tokens("", text)
	wrong := map[int]bool{}
	for _, e := range errs {
		wrong[e.Start.Offset] = true
	}
	var names []string
	seen := map[string]bool{}
	for _, t := range toks {
		if t.Type == lex.Param && t.Pos.Offset != but && !wrong[t.Pos.Offset] && !seen[t.Value] {
			seen[t.Value] = true
			names = append(names, strings.TrimPrefix(t.Value, "$"))
		}
	}
	return names
}

func isOp(t lexer.Token, op string) bool { return t.Type == lex.Op && t.Value == op }
