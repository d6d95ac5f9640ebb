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

// Sizes and limits shared by the readers of all text formats.
const (
	ChunkBytes = 512 << 10        // default size of a split and of one read
	MaxRow     = 64 << 20         // maximum row size in bytes
	MaxColumns = 100_000          // maximum columns per file; each costs kilobytes of memory
	BatchRows  = vec.MaxBatchRows // default number of rows per batch

	lookahead = 4096 // bytes initially read past a split to finish its last row
)

// TooManyColumns returns the error for a file with more than MaxColumns columns.
func TooManyColumns() *connect.Error {
	return &connect.Error{
		Msg:  fmt.Sprintf("exceeds the limit of %d columns", MaxColumns),
		Hint: "restructure the file to have fewer columns, or read the file as lines with (format = 'text')",
		Err:  errors.ErrUnsupported,
	}
}

// Input is a file to read, or a Slice of one. ReadAt and Size may be called concurrently.
type Input interface {
	io.ReaderAt
	// Size returns the length in bytes from the start of the file, or -1 if the file can only be
	// read once, sequentially.
	Size() int64
	// Forget declares that nothing before offset off will be read again.
	Forget(off int64)
	Close() error
}

// A Format describes a file and how to parse it.
type Format struct {
	Display string                          // file name as written in the query
	Schema  types.Schema                    // the file's columns
	How     []column.ColumnDetails          // parsing details for each column; may be nil
	Unseen  []bool                          // per column, true if the sample had no values; may be nil
	Notices []string                        // notices about how the file is read
	Cures   map[string]*infer.ParsingAdvice // parsing advice for text columns that contain numbers or dates
	Null    []byte                          // NULL marker for every type except STRING; may be nil
	// Written returns the layout to use for appended data. The field is nil if the format has only
	// one layout.
	Written   func() (*connect.TextLayout, error)
	Style     *connect.CSVStyle // nil unless the file is CSV with a detected layout
	DataStart int64             // offset of the first row, after any header
	Quote     int               // quote byte, or -1; quoted newlines do not end rows
	Whole     bool              // set if row boundaries depend on all earlier data; the file is then a single split
	Values    bool              // same as connect.Reading.Values
	Policy    connect.OnError
	Zone      string // time zone for TIMESTAMP values without one; "" means UTC
	// Walker returns a walker that locates the given columns of the schema. The columns must be in
	// ascending order. If the argument named all is true, a row with a column that is not in the
	// schema is an error.
	Walker func(cols []int, all bool) Walker
	// Unescape appends the decoded text of a column.Escaped field to dst.
	Unescape func(dst, src []byte) []byte
	// Nested returns a walker that can also extract fields of nested columns. The result must
	// implement NestedWalker. If Nested is nil, the format has no nested columns and Walker is
	// used.
	Nested func(wanted []WantedColumn, all bool) Walker
	// RawBytes disables the decoding of \xNN escapes in BYTES values.
	RawBytes bool
	// CheckedJSON indicates that the fields of a JSON column are already known to be valid JSON.
	CheckedJSON bool
	// Sifts allows the reader to skip a row if its raw bytes lack a substring that the scan
	// requires. The format must write every character literally, except for quotes, backslashes and
	// control characters. Errors in skipped rows are not detected.
	Sifts bool
	// Common returns the type that can hold a column's values from two files. If nil,
	// infer.CommonType is used.
	Common func(a, b types.Type) types.Type
	// Probe marks a source that only samples the start of a file. It shares no state with other
	// sources, retains a stream's bytes, and does not close the input.
	Probe bool
	// Once is set for a sampling source (see Probe) that reads the entire file. If the file is a
	// stream, such a source consumes it.
	Once bool
	// HeldBytes is the memory retained by the input, such as the tables of a workbook. It counts
	// against the query's budget while the file is read.
	HeldBytes int64
}

// A WantedColumn is a column requested by a scan.
type WantedColumn struct {
	From  connect.Column
	Field types.Field // name for error messages, and the type to produce
	How   column.ColumnDetails
}

// Source reads one file of a text format. It implements connect.Source.
type Source struct {
	Format
	in     Input
	start  sourceStart
	pools  recycle.Pools
	quotes *Counter // nil if the format has no quoting
	lines  *Counter
	ahead  countedChunks
	ranges splitRanges

	growing GrowingInput // nil if the last row is complete even without a newline
}

// NewSource returns a source that takes ownership of the input.
func NewSource(in Input, f Format) *Source {
	s := &Source{Format: f, in: in}
	s.setStart()
	s.lines = NewCounter(in, '\n', s.start.from)
	if f.Quote >= 0 {
		s.quotes = NewCounter(in, byte(f.Quote), s.start.from)
	}
	return s
}

// Common returns the common type for a column that has type a in one file and type b in another.
func (s *Source) Common(a, b types.Type) types.Type {
	if s.Format.Common != nil {
		return s.Format.Common(a, b)
	}
	return infer.CommonType(a, b)
}

// UserNotices returns notices about how the file is read.
func (s *Source) UserNotices() []string { return s.Notices }

// CSVStyles implements connect.StyledSource.
func (s *Source) CSVStyles() []connect.CSVStyle {
	if s.Style == nil {
		return nil
	}
	return []connect.CSVStyle{*s.Style}
}

// ParsingAdvice returns an expression that parses the numbers or dates in a text column, and the
// type of that expression. It returns "" if no such expression is known. The text argument is the
// column reference as written in the query.
func (s *Source) ParsingAdvice(column, text string) (string, types.Type) {
	if c := s.Cures[column]; c != nil {
		return c.ExpressionWithNotes(text), c.Type
	}
	return "", types.STRING
}

// Written returns the file's text layout, which is needed to read appended data. It returns nil if
// the format has only one layout, and an error if appended data cannot be read.
func (s *Source) Written() (*connect.TextLayout, error) {
	if s.Format.Written == nil {
		return nil, nil //nolint:nilnil // the format has only one layout
	}
	return s.Format.Written()
}

// CompleteReading adds the read settings detected in this file to the given settings.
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

// HasSeen reports whether the column had any values when its type was inferred.
func (s *Source) HasSeen(column int) bool { return s.Unseen == nil || !s.Unseen[column] }

// Schema returns the columns of the file.
func (s *Source) Schema() types.Schema { return slices.Clone(s.Format.Schema) }

// CanReadFields implements connect.NestedSource.
func (s *Source) CanReadFields() bool { return s.Format.Nested != nil }

// Size returns the number of bytes to read, or -1 if unknown.
func (s *Source) Size() int64 {
	if size := s.in.Size(); size >= 0 {
		return size - s.start.from
	}
	return -1
}

// Splits divides the file into splits of the target size in bytes, or of ChunkBytes if the target
// is 0. A file that can be read only once, or only as a whole, is a single split.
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

// SplitRange implements connect.SplitStatistics. For text files, only the range of the offset
// pseudo-column is known.
func (s *Source) SplitRange(split connect.Split, c connect.Column) (least, most float64, ok bool) {
	_, whole := s.end(split)
	return float64(split.Offset), float64(split.Offset + split.Length), whole && split.Length >= 0 &&
		c.Pseudo == connect.PseudoOffset
}

// compressedProgress returns the compressed bytes read and the compressed size, or 0 if the file is
// not compressed or its size is unknown.
func (s *Source) compressedProgress() (read, size int64) {
	if in, ok := s.in.(interface{ Packed() (read, size int64) }); ok {
		return in.Packed()
	}
	return 0, 0
}

// Open returns a reader for a split.
func (s *Source) Open(ctx context.Context, split connect.Split, scan connect.Scan) (connect.Reader, error) {
	size := s.in.Size()
	end, ok := s.end(split)
	if !ok {
		return nil, &connect.Error{
			File: s.Display, Msg: "the file has changed since it was opened", Hint: "run the query again",
		}
	}
	if in, ok := s.in.(interface{ Interrupt() }); ok && size < 0 {
		// without this, a read from an idle pipe would still block after the query has ended
		context.AfterFunc(ctx, in.Interrupt)
	}
	return newReader(ctx, s, split, end, scan)
}

// end returns the end offset of a split. The ok result is false if the split is not within the
// file.
func (s *Source) end(split connect.Split) (end int64, ok bool) {
	size := s.in.Size()
	end = split.Offset + split.Length
	if size < 0 {
		end = math.MaxInt64
	} else if split.Length < 0 {
		end = size
	}
	return end, split.Offset >= s.start.from && end >= split.Offset && (size < 0 || end <= size) &&
		(size >= 0 || split.Offset == 0)
}

// Close closes the file and frees idle buffers. Batches remain valid.
func (s *Source) Close() error {
	s.ahead.close()
	s.pools.Close()
	if s.Probe {
		return nil
	}
	return s.in.Close()
}

// Line returns the 1-based line number of the byte at offset off, or 0 if the file cannot be
// reread.
func (s *Source) Line(off int64) int64 {
	n, err := s.linesBefore(context.Background(), off)
	if err != nil {
		return 0
	}
	return n + 1
}

// ClaimMemory returns an error if the process cannot afford an allocation. It is for allocations
// that no query's budget covers, such as those for sampling a file during planning.
func ClaimMemory(purpose string, bytes int64) error {
	if err := headroom.Claim(purpose, bytes); err != nil {
		return &connect.Error{Msg: err.Error(), Err: err}
	}
	return nil
}

// ClaimColumns calls ClaimMemory for the memory needed to sample and read a file with the given
// number of columns.
func ClaimColumns(columns int) error {
	const bytesPerColumn = 3 << 10
	return ClaimMemory("list of columns", bytesPerColumn*int64(columns))
}
