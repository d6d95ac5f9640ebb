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

// maxSampleBytes bounds how far a stream is read for its types: the bytes stay in memory, for a stream is read once.
const maxSampleBytes = 64 << 20

// MaxCachedColumns is the widest sample that is cached. The cache bounds entries, not bytes.
const MaxCachedColumns = 1000

// Sample reads the first rows of a file, for a look at them.
func (s *Source) Sample(ctx context.Context, columns []connect.Column) (connect.Reader, error) {
	end := s.in.Size()
	switch {
	case end >= 0:
	case s.Once:
		end = math.MaxInt64
	default:
		end = maxSampleBytes
	}
	return newReader(ctx, s, connect.Split{}, max(end, s.DataStart), connect.Scan{Columns: columns, BatchRows: 2048, Alloc: memory.DefaultAllocator})
}

// BytesLoaded returns up to where the reader of a sample has read the file.
func BytesLoaded(sample connect.Reader) int64 {
	r, ok := sample.(*reader)
	if !ok {
		return math.MaxInt64
	}
	return max(r.pos, r.base+int64(len(r.data)))
}

// Infer sets the types of some columns of f.Schema, and further details of them, from the first rows of the file. Faults of those rows are errors as
// they would be later.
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

// InferWhole is Infer for all columns, from all rows.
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

// ApplyGuesses sets the types of the columns, and adds the notices and advice about them.
func (f *Format) ApplyGuesses(columns []int, guesses []infer.ColumnGuess) {
	names := make([]string, len(columns))
	for at, i := range columns {
		names[at] = column.QuoteName(f.Schema[i].Name)
	}
	f.Unseen = make([]bool, len(f.Schema))
	cures := infer.ParsingAdviceFor(guesses)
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
		if cures[at] != nil && !odd.has(at) {
			f.Schema[i].Type = types.STRING
			f.adviceFor(f.Schema[i].Name, names[at], cures[at])
		}
	}
	f.Notices = append(f.Notices, odd.notices()...)
}

// adviceFor tells how to read a column of text that holds numbers or dates.
func (f *Format) adviceFor(column, name string, c *infer.ParsingAdvice) {
	if f.Cures == nil {
		f.Cures = map[string]*infer.ParsingAdvice{}
	}
	if f.Cures[column] = c; c.Plain {
		return
	}
	text := fmt.Sprintf("column %q holds %s", column, c.Holds)
	if c.Example != "" {
		text += " such as " + excerpt(c.Example)
	}
	if text += ", so it is text"; c.Reads != "" {
		text += ": " + c.Expression(name) + " reads it"
	}
	if c.If != "" {
		text += " if " + c.If
	}
	if c.Null != "" {
		text += ", and makes NULL of " + excerpt(c.Null)
	}
	f.Notices = append(f.Notices, text)
}

func excerpt(value string) string { return column.Excerpt([]byte(value)) }

// guess returns what the first rows tell of some columns, and up to where the file was read for that.
func (f *Format) guess(ctx context.Context, in Input, asked []int, allRows bool) (guesses []infer.ColumnGuess, bytes int64, err error) {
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
	defer src.Close() //nolint:errcheck // the input stays the caller's
	r, err := src.Sample(ctx, columns)
	if err != nil {
		return nil, 0, err
	}
	defer r.Close() //nolint:errcheck // a sample is only read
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
		if err := f.note(guesses, b, n, allRows); err != nil {
			b.Release()
			return nil, 0, err
		}
		rows += n
		b.Release()
	}
	return guesses, BytesLoaded(r), nil
}

// note adds the first n values of a column. One that is empty or means NULL is NULL for every type but STRING, also in quotes, and says nothing of it.
// With check it returns the first row whose text is not UTF-8; -1: there is none.
func note(g *infer.ColumnGuess, col *array.BinaryView, n int, null []byte, check bool) int {
	for row := range n {
		if !col.IsValid(row) {
			continue
		}
		v := col.Value(row)
		switch trimmed := infer.TrimPadding(v); {
		case len(v) == 0:
			g.AddBlank()
		case null != nil && (bytes.Equal(v, null) || bytes.Equal(trimmed, null)):
		case len(trimmed) == 0: // whitespace alone is text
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
