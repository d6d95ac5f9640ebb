package column

import (
	"bytes"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/infer"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// ChunkText is a chunk of a file while its rows are being converted.
type ChunkText struct {
	Buffer *memory.Buffer // owns Data; columns of strings retain it
	Data   []byte         // followed by at least Padding readable bytes in its buffer
	High   bool           // Data has bytes beyond ASCII, so strings must be checked for UTF-8
	Line   func(at int) int64
	// RawBytes leaves BYTES as they stand; otherwise \xNN in them is a byte.
	RawBytes bool
	// CheckedJSON says that the spans of a JSON column are JSON; otherwise they are texts that may be.
	CheckedJSON bool
	scratch     []byte
	side        copiedTexts
	// Unescape appends to dst the text that an Escaped span stands for.
	Unescape func(dst, src []byte) []byte
}

// Padding is how many bytes past the end of a chunk must be readable.
const Padding = 64

// value returns the text of a span that is not Null; it is valid until the next call.
func (t *ChunkText) value(s Span) []byte {
	if s.Kind() == Escaped {
		t.scratch = t.Unescape(t.scratch[:0], s.Bytes(t.Data))
		return t.scratch
	}
	return s.Bytes(t.Data)
}

// Converter makes one column. Rows are added block by block; at is the row
// that spans[0] becomes.
type Converter interface {
	// Reserve makes room for rows in all.
	Reserve(rows int)
	// Convert adds rows and returns the index of the first span that does not
	// fit the column's type, from which it may be called again, or -1.
	Convert(t *ChunkText, spans []Span, at int) int
	// Rewind forgets the rows from at on.
	Rewind(at int)
	// Finish returns the column, of so many rows, and starts afresh. The caller owns it.
	Finish(t *ChunkText, rows int) arrow.Array
	// Release frees what Finish has not given away.
	Release()
}

// ColumnSet makes the columns of a batch. It is used by one goroutine at a time.
type ColumnSet struct {
	fields types.Schema
	how    []ColumnDetails
	cols   []Converter
	policy connect.OnError
	rows   int
	room   int
	bad    []bool // rows of the block in which a value did not fit

	Skipped int64 // rows left out because a value did not fit
	Nulled  int64 // rows in which a value that did not fit became NULL
}

// ColumnDetails says more of a column than its type.
type ColumnDetails struct {
	Guessed bool              // the type comes from the first rows: what it would change is no value of it
	Kinds   bool              // text stands in quotes and other values do not, so a guess excludes the other kind
	Padded  bool              // whitespace around a value is ignored if the type is not STRING
	Odd     bool              // text that is not UTF-8 can be read otherwise
	Zone    string            // the time zone of a TIMESTAMP that names none; "": UTC
	Dates   text.DateSpelling // the one way in which dates are written; 0: ISO 8601
	Within  string            // the stored column of which this is a part; "": it is one itself
	Null    []byte            // text in quotes that is NULL if the type is not STRING; nil: there is none
}

// NewColumnSet returns a set of columns of the given types. nested makes converters for LIST and STRUCT; it may be nil.
func NewColumnSet(alloc memory.Allocator, fields types.Schema, details []ColumnDetails, policy connect.OnError, nested func(col int) Converter) *ColumnSet {
	s := &ColumnSet{fields: fields, how: details, policy: policy, cols: make([]Converter, len(fields))}
	for i, f := range fields {
		if f.Type.IsNested() && nested != nil {
			s.cols[i] = nested(i)
			continue
		}
		s.cols[i] = newConverter(alloc, f.Type, details[i], i)
	}
	if policy != connect.Fail {
		s.bad = make([]bool, BlockRows)
	}
	return s
}

// Rows is how many rows the batch has so far.
func (s *ColumnSet) Rows() int { return s.rows }

// Reserve makes room for rows in all, as many as are expected.
func (s *ColumnSet) Reserve(rows int) {
	if rows <= s.room {
		return
	}
	s.room = rows
	for _, c := range s.cols {
		c.Reserve(rows)
	}
}

// Append adds a block. A value that does not fit is dealt with by the policy;
// rows may be dropped from spans. On an error the set can only be released.
func (s *ColumnSet) Append(t *ChunkText, spans *Spans) error {
	if need := s.rows + spans.Rows; need > s.room {
		s.Reserve(max(need, 2*s.room))
	}
	anyBad := false
	for i, c := range s.cols {
		col := spans.Cols[i][:spans.Rows]
		for from := 0; ; {
			n := c.Convert(t, col[from:], s.rows+from)
			if n < 0 {
				break
			}
			from += n
			if null := s.how[i].Null; null != nil && col[from].Kind() == Quoted && bytes.Equal(t.value(col[from]), null) {
				col[from] = Missing
				continue
			}
			if trimmed, ok := s.withoutPadding(t, i, col[from]); ok {
				col[from] = trimmed
				continue
			}
			if s.policy == connect.Fail {
				return misfitError(t, s.fields[i], s.how[i], col[from], int(spans.Starts[from]))
			}
			if !anyBad {
				clear(s.bad)
				anyBad = true
			}
			s.bad[from] = true
			col[from] = Missing
		}
	}
	switch {
	case !anyBad:
	case s.policy == connect.Nullify:
		s.Nulled += countMarked(s.bad)
	default:
		s.Skipped += countMarked(s.bad)
		spans.drop(s.bad)
		for i, c := range s.cols {
			c.Rewind(s.rows)
			c.Convert(t, spans.Cols[i][:spans.Rows], s.rows)
		}
	}
	s.rows += spans.Rows
	return nil
}

// withoutPadding returns a span to try in place of one that did not fit. Trimming only after a failure
// costs clean values nothing. The result is Quoted, so that the text for NULL is recognized in it.
func (s *ColumnSet) withoutPadding(t *ChunkText, column int, span Span) (_ Span, ok bool) {
	if !s.how[column].Padded || s.fields[column].Type.Kind == types.String || span.Kind() >= Escaped {
		return span, false
	}
	field := span.Bytes(t.Data)
	trimmed := infer.TrimPadding(field)
	if len(trimmed) == len(field) || len(trimmed) == 0 && s.how[column].Guessed { // inference counts whitespace as text
		return span, false
	}
	start := int(span.start) + bytes.Index(field, trimmed)
	return NewSpan(start, start+len(trimmed), Quoted), true
}

func countMarked(marks []bool) (n int64) {
	for _, b := range marks {
		if b {
			n++
		}
	}
	return n
}

// Finish returns the columns, which the caller owns, and starts a new batch.
func (s *ColumnSet) Finish(t *ChunkText) []arrow.Array {
	out := make([]arrow.Array, len(s.cols))
	for i, c := range s.cols {
		out[i] = c.Finish(t, s.rows)
	}
	t.side.release()
	s.rows, s.room = 0, 0
	return out
}

// Release frees an unfinished batch.
func (s *ColumnSet) Release(t *ChunkText) {
	for _, c := range s.cols {
		c.Release()
	}
	t.side.release()
	s.rows, s.room = 0, 0
}

// misfitError is the error for a value that its column cannot hold.
func misfitError(t *ChunkText, f types.Field, details ColumnDetails, s Span, start int) error {
	e := MisfitError(f, details, t.value(s), s.Kind() == Plain)
	if t.Line != nil {
		e.Line = t.Line(start)
	}
	return &e
}

// MisfitError is the error for a value that a column cannot hold. plain tells that it stands without quotes.
func MisfitError(f types.Field, details ColumnDetails, v []byte, plain bool) connect.Error {
	e := connect.Error{Column: f.Name}
	if details.Guessed {
		e.Err = connect.ErrGuess
	}
	if f.Type.Kind == types.String && !utf8.Valid(v) {
		e.Msg = "text is not valid UTF-8: " + Excerpt(v)
		e.Hint = "encoding = 'windows-1252' or another may be how it is written"
		if e.Err = nil; details.Odd {
			e.Err = connect.ErrOdd
		}
		return e
	}
	e.Msg = "value " + Excerpt(v) + " is not " + f.Type.String()
	if details.Within != "" {
		e.Hint = "columns = (" + QuoteName(details.Within) + " JSON) would read it, on_error = 'null' or 'skip' would pass over it"
		return e
	}
	if plain && text.IsNullWord(v) { // without quotes: in JSON it would not have got here
		e.Hint = "null = " + quoteText(v) + " would read it as NULL, columns = (" + QuoteName(f.Name) + " STRING) as text"
		return e
	}
	if wider := infer.TypeWithValue(f.Type, v); wider.Kind != types.String {
		e.Hint = "columns = (" + QuoteName(f.Name) + " " + wider.String() + ") would read it"
		return e
	}
	e.Hint = "columns = (" + QuoteName(f.Name) + " STRING) would read it as text, on_error = 'null' or 'skip' would pass over it"
	return e
}

// Excerpt quotes a value for a message, cut where it is long.
func Excerpt(v []byte) string {
	const most = 60
	tail := ""
	if len(v) > most {
		n := most
		for n > most-utf8.UTFMax && !utf8.RuneStart(v[n]) {
			n--
		}
		v, tail = v[:n], "…"
	}
	return quoteText(v) + tail
}
