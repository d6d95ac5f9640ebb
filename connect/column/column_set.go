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

// ChunkText holds a chunk of a file while its rows are converted.
type ChunkText struct {
	Buffer *memory.Buffer // the buffer that owns Data; string columns retain it
	Data   []byte         // the chunk; its buffer must have at least Padding readable bytes after it
	High   bool           // whether Data contains non-ASCII bytes, so that strings need UTF-8 validation
	Line   func(at int) int64
	// RawBytes disables the decoding of \xNN escapes in BYTES values.
	RawBytes bool
	// CheckedJSON indicates that the spans of a JSON column are already known to be valid JSON.
	CheckedJSON bool
	scratch     []byte
	side        copiedTexts
	// Unescape appends the unescaped contents of an Escaped span to dst.
	Unescape func(dst, src []byte) []byte
}

// Padding is the number of bytes past the end of a chunk that must be readable.
const Padding = 64

// value returns the text of a span, which must not be of kind Null. The result is valid until the
// next call.
func (t *ChunkText) value(s Span) []byte {
	if s.Kind() == Escaped {
		t.scratch = t.Unescape(t.scratch[:0], s.Bytes(t.Data))
		return t.scratch
	}
	return s.Bytes(t.Data)
}

// A Converter builds one column. Rows are added one block at a time, and the parameter named at is
// the row index of spans[0].
type Converter interface {
	// Reserve grows the column to hold the given total number of rows.
	Reserve(rows int)
	// Convert adds rows. It returns the index of the first span that is invalid for the column's
	// type, or -1 if all are valid. The caller may call Convert again starting at that span.
	Convert(t *ChunkText, spans []Span, at int) int
	// Rewind discards all rows from the given index onward.
	Rewind(at int)
	// Finish returns a column with the given number of rows and resets the converter. The caller
	// owns the column.
	Finish(t *ChunkText, rows int) arrow.Array
	// Release frees any buffers that Finish has not returned.
	Release()
}

// A ColumnSet builds the columns of a batch. It is used by one goroutine at a time.
type ColumnSet struct {
	fields   types.Schema
	details  []ColumnDetails
	cols     []Converter
	policy   connect.OnError
	rows     int
	capacity int
	bad      []bool // marks the rows of the block that have an invalid value

	Skipped int64 // rows skipped because of an invalid value
	Nulled  int64 // rows in which an invalid value was replaced with NULL
}

// ColumnDetails holds the parsing settings of a column other than its type.
type ColumnDetails struct {
	Guessed bool // the type was inferred, so a value is invalid if it would have led to another type
	// Kinds is set if the file quotes only strings. A quoted value is then invalid in a column
	// whose inferred type is not STRING.
	Kinds  bool
	Padded bool              // whitespace around a value is ignored if the type is not STRING
	Odd    bool              // if the text is not valid UTF-8, the read can be retried with another encoding
	Zone   string            // time zone for TIMESTAMP values that do not specify one; empty means UTC
	Dates  text.DateSpelling // date format of the column; 0 for ISO 8601
	Within string            // name of the stored column that contains this field; empty for a top-level column
	Null   []byte            // a quoted value that means NULL, except in STRING columns; may be nil
}

// NewColumnSet returns a set of columns of the given types. The argument named nested is a function
// that creates the converters for LIST and STRUCT columns. It may be nil.
func NewColumnSet(
	alloc memory.Allocator, fields types.Schema, details []ColumnDetails, policy connect.OnError,
	nested func(col int) Converter,
) *ColumnSet {
	s := &ColumnSet{fields: fields, details: details, policy: policy, cols: make([]Converter, len(fields))}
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

// Rows returns the number of rows in the batch so far.
func (s *ColumnSet) Rows() int { return s.rows }

// Reserve grows the columns to hold the expected total number of rows.
func (s *ColumnSet) Reserve(rows int) {
	if rows <= s.capacity {
		return
	}
	s.capacity = rows
	for _, c := range s.cols {
		c.Reserve(rows)
	}
}

// Append adds a block of rows. Invalid values are handled according to the error policy, which may
// remove rows from the spans argument. After an error, the only valid operation is Release.
func (s *ColumnSet) Append(t *ChunkText, spans *Spans) error {
	if need := s.rows + spans.Rows; need > s.capacity {
		s.Reserve(max(need, 2*s.capacity))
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
			if null := s.details[i].Null; null != nil && col[from].Kind() == Quoted &&
				bytes.Equal(t.value(col[from]), null) {
				col[from] = Missing
				continue
			}
			if trimmed, ok := s.withoutPadding(t, i, col[from]); ok {
				col[from] = trimmed
				continue
			}
			if s.policy == connect.Fail {
				return misfitError(t, s.fields[i], s.details[i], col[from], int(spans.Starts[from]))
			}
			if !anyBad {
				clear(s.bad)
				anyBad = true
			}
			if spans.Reject != nil && !s.bad[from] {
				spans.Reject(int(spans.Starts[from]),
					MisfitError(s.fields[i], s.details[i], t.value(col[from]), col[from].Kind() == Plain))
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

// withoutPadding trims the whitespace from a span that failed to parse, so that the caller can
// retry with the result. Trimming only after a failure keeps the common case fast. The result has
// kind Quoted, which makes the converter compare it with the NULL string.
func (s *ColumnSet) withoutPadding(t *ChunkText, column int, span Span) (_ Span, ok bool) {
	if !s.details[column].Padded || s.fields[column].Type.Kind == types.String || span.Kind() >= Escaped {
		return span, false
	}
	field := span.Bytes(t.Data)
	trimmed := infer.TrimPadding(field)
	// Type inference treats a whitespace-only field as text, so such a field is invalid for an
	// inferred type.
	if len(trimmed) == len(field) || len(trimmed) == 0 && s.details[column].Guessed {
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
	s.rows, s.capacity = 0, 0
	return out
}

// Release discards an unfinished batch.
func (s *ColumnSet) Release(t *ChunkText) {
	for _, c := range s.cols {
		c.Release()
	}
	t.side.release()
	s.rows, s.capacity = 0, 0
}

// misfitError returns the error for an invalid value, including its line number.
func misfitError(t *ChunkText, f types.Field, details ColumnDetails, s Span, start int) error {
	e := MisfitError(f, details, t.value(s), s.Kind() == Plain)
	if t.Line != nil {
		e.Line = t.Line(start)
	}
	return &e
}

// MisfitError returns the error for a value that is invalid for its column. The argument named
// plain indicates that the value was not quoted.
func MisfitError(f types.Field, details ColumnDetails, v []byte, plain bool) connect.Error {
	e := connect.Error{Column: f.Name}
	if details.Guessed {
		e.Err = connect.ErrGuess
	}
	if f.Type.Kind == types.String && !utf8.Valid(v) {
		e.Msg = "text is not valid UTF-8: " + Excerpt(v)
		e.Hint = "set the file's encoding, for example encoding = 'windows-1252'"
		if e.Err = nil; details.Odd {
			e.Err = connect.ErrOdd
		}
		return e
	}
	e.Msg = "value " + Excerpt(v) + " is not a valid " + f.Type.String()
	if details.Within != "" {
		e.Hint = "columns = (" + QuoteName(details.Within) +
			" JSON) would accept this value, and on_error = 'null' or 'skip' would ignore it"
		return e
	}
	if plain && text.IsNullWord(v) { // an unquoted null in JSON never reaches this point
		e.Hint = "null = " + quoteText(v) + " would read this value as NULL, and columns = (" + QuoteName(f.Name) +
			" STRING) would read it as text"
		return e
	}
	if wider := infer.TypeWithValue(f.Type, v); wider.Kind != types.String {
		e.Hint = "columns = (" + QuoteName(f.Name) + " " + wider.String() + ") would accept this value"
		return e
	}
	e.Hint = "columns = (" + QuoteName(f.Name) +
		" STRING) would read this value as text, and on_error = 'null' or 'skip' would ignore it"
	return e
}

// Excerpt quotes a value for a message, truncating it if it is long.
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
