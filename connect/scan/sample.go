package scan

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/infer"
	"github.com/rainsql/rainsql/expr/types"
)

// maxSampleBytes limits how much of a stream is read to infer its types. The bytes stay in memory,
// because a stream can be read only once.
const maxSampleBytes = 64 << 20

// MaxCachedColumns is the maximum number of columns in a cached sample. The limit is needed because
// the cache is bounded by entry count, not by size.
const MaxCachedColumns = 1000

// Sample returns a reader for the first rows of the file.
func (s *Source) Sample(ctx context.Context, columns []connect.Column) (connect.Reader, error) {
	end := s.in.Size()
	switch {
	case end >= 0:
	case s.Once:
		end = math.MaxInt64
	default:
		end = maxSampleBytes
	}
	return newReader(ctx, s, connect.Split{}, max(end, s.DataStart), connect.Scan{
		Columns: columns, BatchRows: 2048, Alloc: memory.DefaultAllocator,
	})
}

// BytesLoaded returns the offset up to which a sample reader has read the file.
func BytesLoaded(sample connect.Reader) int64 {
	r, ok := sample.(*reader)
	if !ok {
		return math.MaxInt64
	}
	return max(r.pos, r.base+int64(len(r.data)))
}

// Infer infers the types and details of the given columns of f.Schema from the first rows of the
// file. Malformed rows cause the same errors as in a full scan.
func (f *Format) Infer(ctx context.Context, in Input, columns []int, o connect.Options) error {
	if found, ok := o.Samples.Find(in, f.Display, o); ok {
		f.ApplyGuesses(columns, slices.Clone(found.([]infer.ColumnGuess)))
		return nil
	}
	guesses, bytes, err := f.guess(ctx, in, columns, false)
	if err == nil {
		if len(guesses) <= MaxCachedColumns {
			o.Samples.Add(in, f.Display, o, bytes, slices.Clone(guesses))
		}
		f.ApplyGuesses(columns, guesses)
	}
	return err
}

// InferWhole is like Infer, but examines all columns and all rows.
func (f *Format) InferWhole(ctx context.Context, in Input) error {
	all := make([]int, len(f.Schema))
	for i := range all {
		all[i] = i
	}
	look := f.guessAll
	if in.Size() < 0 {
		look = func(ctx context.Context, in Input) ([]infer.ColumnGuess, error) {
			guesses, _, err := f.guess(ctx, in, all, true)
			return guesses, err
		}
	}
	guesses, err := look(ctx, in)
	if err == nil {
		f.ApplyGuesses(all, guesses)
	}
	return err
}

// ApplyGuesses sets the types of the given columns and records related notices and parsing advice.
func (f *Format) ApplyGuesses(columns []int, guesses []infer.ColumnGuess) {
	names := make([]string, len(columns))
	for at, i := range columns {
		names[at] = column.QuoteName(f.Schema[i].Name)
	}
	f.Unseen = make([]bool, len(f.Schema))
	advice := infer.ParsingAdviceFor(guesses)
	odd := exceptionsOf(guesses, names)
	for at, g := range guesses {
		i := columns[at]
		f.Schema[i].Type = g.Type()
		f.Unseen[i] = !g.Seen()
		f.How[i].Guessed = true
		if g.LosesDigits() {
			f.Notices = append(f.Notices, infer.LostDigitsNotice(f.Schema[i].Name))
		}
		if dates := g.Spelling(); dates.IsSingle() {
			f.How[i].Dates = dates
		}
		if advice[at] != nil && !odd.has(at) {
			f.Schema[i].Type = types.STRING
			f.adviceFor(f.Schema[i].Name, names[at], advice[at])
		}
	}
	f.Notices = append(f.Notices, odd.notices()...)
}

// adviceFor records how to parse a text column that contains numbers or dates, and adds a notice
// about it.
func (f *Format) adviceFor(column, name string, c *infer.ParsingAdvice) {
	if f.Cures == nil {
		f.Cures = map[string]*infer.ParsingAdvice{}
	}
	if f.Cures[column] = c; c.Plain {
		return
	}
	text := fmt.Sprintf("column %q contains %s", column, c.Holds)
	if c.Example != "" {
		text += " such as " + excerpt(c.Example)
	}
	if text += ", so it is read as text"; c.Reads != "" {
		text += ": " + c.Expression(name) + " converts it"
	}
	if c.If != "" {
		text += " if " + c.If
	}
	if c.Null != "" {
		text += ", and returns NULL for " + excerpt(c.Null)
	}
	f.Notices = append(f.Notices, text)
}

func excerpt(value string) string { return column.Excerpt([]byte(value)) }

// guess infers the types of the given columns from the first rows. It also returns the offset up to
// which it read the file.
func (f *Format) guess(
	ctx context.Context, in Input, asked []int, allRows bool,
) (guesses []infer.ColumnGuess, bytes int64, err error) {
	probe := *f
	probe.Probe, probe.Once, probe.How = true, allRows, nil
	probe.Schema = make(types.Schema, len(f.Schema))
	for i, c := range f.Schema {
		probe.Schema[i] = types.Field{Name: c.Name, Type: types.BYTES}
	}
	columns := make([]connect.Column, len(asked))
	for i, c := range asked {
		columns[i].Index = c
	}
	src := NewSource(in, probe)
	defer src.Close() //nolint:errcheck // the caller owns the input
	r, err := src.Sample(ctx, columns)
	if err != nil {
		return nil, 0, err
	}
	defer r.Close() //nolint:errcheck // read-only
	guesses = make([]infer.ColumnGuess, len(asked))
	most := infer.SampleRows
	if allRows {
		most = math.MaxInt
	}
	for rows := 0; rows < most; {
		b, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, 0, err
		}
		n := min(b.Rows, most-rows)
		if err := f.addSample(guesses, b, n, allRows); err != nil {
			b.Release()
			return nil, 0, err
		}
		rows += n
		b.Release()
	}
	return guesses, BytesLoaded(r), nil
}

// addColumnSample adds the first n values of a column to the guess g. Empty values and NULL markers
// do not affect the type, even if they are quoted, because they are NULL for every type except
// STRING. If the argument named check is true, the function returns the index of the first row with
// invalid UTF-8. Otherwise it returns -1.
func addColumnSample(g *infer.ColumnGuess, col *array.BinaryView, n int, null []byte, check bool) int {
	for row := range n {
		if !col.IsValid(row) {
			continue
		}
		v := col.Value(row)
		switch trimmed := infer.TrimPadding(v); {
		case len(v) == 0:
			g.AddBlank()
		case null != nil && (bytes.Equal(v, null) || bytes.Equal(trimmed, null)):
		case len(trimmed) == 0: // a whitespace-only value counts as a string
			g.Add(v)
		default:
			g.Add(trimmed)
		}
		if check && !utf8.Valid(v) {
			return row
		}
	}
	return -1
}
