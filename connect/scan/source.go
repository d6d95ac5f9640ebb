package scan

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/infer"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/expr/vec/recycle"
	"github.com/rainsql/rainsql/internal/headroom"
)

// Sizes that the readers of all text formats use.
const (
	ChunkBytes = 512 << 10        // of a split, and of one read
	MaxRow     = 64 << 20         // the longest row, in bytes
	MaxColumns = 100_000          // of a file; each takes kilobytes to read, however few bytes declare it
	BatchRows  = vec.MaxBatchRows // the default size of a batch

	lookahead = 4096 // read past a split at first, to finish its last row
)

// TooManyColumns returns the error for a file with more than MaxColumns columns.
func TooManyColumns() *connect.Error {
	return &connect.Error{
		Msg:  fmt.Sprintf("has more than %d columns, which is the limit", MaxColumns),
		Hint: "store the values in rows, or read its lines with (format = 'text')",
		Err:  errors.ErrUnsupported,
	}
}

// Input is a file to read, or a Slice of one. ReadAt and Size may be called concurrently.
type Input interface {
	io.ReaderAt
	// Size is the length in bytes, from the beginning of the file; -1 where the file can only be read once, from its beginning.
	Size() int64
	// Forget promises that nothing before off is read again.
	Forget(off int64)
	Close() error
}

// Format describes a file and its format for a source.
type Format struct {
	Display   string                              // the file, as the query names it
	Schema    types.Schema                        // its columns
	How       []column.ColumnDetails              // of the columns, more than their types; nil: there is nothing to say
	Unseen    []bool                              // columns of which the sample had no value, so that their type says nothing; nil: there are none
	Notices   []string                            // notices to the user about the way in which the file is read
	Cures     map[string]*infer.ParsingAdvice     // by column of text that holds numbers or dates: how to read them
	Null      []byte                              // text that means NULL for every type but STRING; nil: there is none
	Written   func() (*connect.TextLayout, error) // how its text is written, or why none can be added to it; nil: the format has one way
	Style     *connect.CSVStyle                   // nil: not a CSV file, or its layout was not detected
	DataStart int64                               // where the first row begins, after a header
	Quote     int                                 // the byte that opens and closes quotes, in which newlines do not end rows; or -1
	Whole     bool                                // where a row begins follows from all before it, so the file is a single split
	Values    bool                                // as connect.Reading has it
	Policy    connect.OnError
	Zone      string // the time zone of TIMESTAMPs that name none; "": UTC
	// Walker returns a walker that locates these columns of the schema, in ascending order. With all it is a fault if a
	// row has another column than those of the schema.
	Walker func(cols []int, all bool) Walker
	// Unescape appends the text that a column.Escaped field stands for.
	Unescape func(dst, src []byte) []byte
	// Nested returns a walker that makes parts of nested columns, too: it has to be a NestedWalker. nil: the format has no such columns, and
	// Walker is called.
	Nested func(wanted []WantedColumn, all bool) Walker
	// RawBytes leaves BYTES as they stand; otherwise \xNN in them is a byte.
	RawBytes bool
	// CheckedJSON says that the fields of a JSON column are JSON; otherwise they are texts that may be.
	CheckedJSON bool
	// Sifts has rows passed over whose bytes lack a text that a value of theirs must have: each character of a value is written as it is, but for
	// quotes, backslashes and controls. What is wrong with such a row is not found out.
	Sifts bool
	// Common returns the type that holds all values of a column of two files; nil: infer.Common.
	Common func(a, b types.Type) types.Type
	// Probe marks a source that only looks at the head of a file: it shares
	// nothing with others, keeps a stream's bytes, and does not close the input.
	Probe bool
	// Once marks a probe that reads all of the file, and so uses up a stream.
	Once bool
	// HeldBytes is the memory that the input keeps, such as the tables of a workbook. It counts
	// against the query's budget while the file is read.
	HeldBytes int64
}

// WantedColumn is a column that a scan asks for.
type WantedColumn struct {
	From  connect.Column
	Field types.Field // with a name for errors, and the type to make
	How   column.ColumnDetails
}

// Source reads one file of a text format. It implements connect.Source.
type Source struct {
	Format
	in     Input
	start  sourceStart
	pools  recycle.Pools
	quotes *Counter // nil where quotes do not matter
	lines  *Counter
	ahead  countedChunks
	ranges splitRanges

	growing GrowingInput // nil: the last row is whole, with or without a line end
}

// NewSource returns a source, which owns the input.
func NewSource(in Input, f Format) *Source {
	s := &Source{Format: f, in: in}
	s.setStart()
	s.lines = NewCounter(in, '\n', s.start.from)
	if f.Quote >= 0 {
		s.quotes = NewCounter(in, byte(f.Quote), s.start.from)
	}
	return s
}

// Common returns the type that holds all values of a column that has these types in two files.
func (s *Source) Common(a, b types.Type) types.Type {
	if s.Format.Common != nil {
		return s.Format.Common(a, b)
	}
	return infer.CommonType(a, b)
}

// UserNotices returns notices to the user about the way in which the file is read.
func (s *Source) UserNotices() []string { return s.Notices }

// CSVStyles implements connect.StyledSource.
func (s *Source) CSVStyles() []connect.CSVStyle {
	if s.Style == nil {
		return nil
	}
	return []connect.CSVStyle{*s.Style}
}

// ParsingAdvice returns advice on an expression, and its type, that reads the numbers or dates in a column of text, which a query writes as text; "": there is none.
func (s *Source) ParsingAdvice(column, text string) (string, types.Type) {
	if c := s.Cures[column]; c != nil {
		return c.ExpressionWithNotes(text), c.Type
	}
	return "", types.STRING
}

// Written tells how the text is written, for code that reads on when more is added; nil: there is no choice. The error tells why
// it cannot be read on.
func (s *Source) Written() (*connect.TextLayout, error) {
	if s.Format.Written == nil {
		return nil, nil //nolint:nilnil // text that has one way to be written
	}
	return s.Format.Written()
}

// CompleteReading completes the findings about the text of files with those from opening this one.
func (s *Source) CompleteReading(r connect.Reading) connect.Reading {
	r.Values = r.Values || s.Values
	for i, how := range s.How {
		if how.Dates == 0 {
			continue
		}
		if r.Dates == nil {
			r.Dates = map[string]string{}
		}
		r.Dates[s.Format.Schema[i].Name] = how.Dates.String()
	}
	return r
}

// HasSeen reports whether there was a value in a column when its type was guessed.
func (s *Source) HasSeen(column int) bool { return s.Unseen == nil || !s.Unseen[column] }

// Schema returns the columns of the file.
func (s *Source) Schema() types.Schema { return slices.Clone(s.Format.Schema) }

// CanReadFields implements connect.NestedSource.
func (s *Source) CanReadFields() bool { return s.Format.Nested != nil }

// Size returns how many bytes there are to read, or -1.
func (s *Source) Size() int64 {
	if size := s.in.Size(); size >= 0 {
		return size - s.start.from
	}
	return -1
}

// Splits cuts the file every target bytes (0: every ChunkBytes). A file that
// can only be read once, or as a whole, is a single split.
func (s *Source) Splits(target int64) ([]connect.Split, error) {
	size := s.in.Size()
	if size < 0 {
		_, packed := s.compressedProgress()
		return []connect.Split{{File: s.Display, Length: -1, Packed: packed}}, nil
	}
	if target <= 0 {
		target = ChunkBytes
	}
	if _, ok := s.in.(PrefetchingInput); ok {
		target = max(target, prefetchSplitBytes)
	}
	if s.Whole {
		target = max(size, 1)
	}
	from := s.start.from
	splits := make([]connect.Split, 0, max(size-from, 0)/target+1)
	for off := from; off < size; off += target {
		splits = append(splits, connect.Split{
			Ordinal: len(splits), File: s.Display, Offset: off, Length: min(target, size-off),
		})
	}
	return splits, nil
}

// SplitRange implements connect.SplitStatistics: text tells only where its rows are.
func (s *Source) SplitRange(split connect.Split, c connect.Column) (least, most float64, ok bool) {
	_, whole := s.end(split)
	return float64(split.Offset), float64(split.Offset + split.Length), whole && split.Length >= 0 && c.Pseudo == connect.PseudoOffset
}

// compressedProgress returns 0 where a file is not compressed or its size is not known.
func (s *Source) compressedProgress() (read, size int64) {
	if in, ok := s.in.(interface{ Packed() (read, size int64) }); ok {
		return in.Packed()
	}
	return 0, 0
}

// Open starts to read a split.
func (s *Source) Open(ctx context.Context, split connect.Split, scan connect.Scan) (connect.Reader, error) {
	size := s.in.Size()
	end, ok := s.end(split)
	if !ok {
		return nil, &connect.Error{File: s.Display, Msg: "has changed since it was opened", Hint: "run the query again"}
	}
	if in, ok := s.in.(interface{ Interrupt() }); ok && size < 0 {
		context.AfterFunc(ctx, in.Interrupt) // or a silent pipe would outlive the query
	}
	return newReader(ctx, s, split, end, scan)
}

// end is where a split ends; ok is false if that is not in the file.
func (s *Source) end(split connect.Split) (end int64, ok bool) {
	size := s.in.Size()
	end = split.Offset + split.Length
	if size < 0 {
		end = math.MaxInt64
	} else if split.Length < 0 {
		end = size
	}
	return end, split.Offset >= s.start.from && end >= split.Offset && (size < 0 || end <= size) && (size >= 0 || split.Offset == 0)
}

// Close closes the file and frees idle buffers. Batches outlive it.
func (s *Source) Close() error {
	s.ahead.close()
	s.pools.Close()
	if s.Probe {
		return nil
	}
	return s.in.Close()
}

// Line returns the number of the line on which the byte at off lies, from 1;
// 0 where the file cannot be read again.
func (s *Source) Line(off int64) int64 {
	n, err := s.linesBefore(context.Background(), off)
	if err != nil {
		return 0
	}
	return n + 1
}

// ClaimMemory asks whether the process can afford an allocation that no query's budget covers, as
// when a file is sampled during planning.
func ClaimMemory(purpose string, bytes int64) error {
	if err := headroom.Claim(purpose, bytes); err != nil {
		return &connect.Error{Msg: err.Error(), Err: err}
	}
	return nil
}

// ClaimColumns is ClaimMemory for sampling and reading a file with so many columns.
func ClaimColumns(columns int) error {
	const bytesPerColumn = 3 << 10
	return ClaimMemory("list of columns", bytesPerColumn*int64(columns))
}
