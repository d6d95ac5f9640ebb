package connect

import (
	"context"
	"errors"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
)

// Pseudo is the name of a pseudo-column, which is available for every row but is not stored in the
// file.
type Pseudo string

// The pseudo-columns. They are produced only when a scan requests them.
const (
	PseudoFile   Pseudo = "_file"   // STRING: the row's file path, as written in the query
	PseudoLine   Pseudo = "_line"   // INT: 1-based line on which the row starts, counting the header
	PseudoOffset Pseudo = "_offset" // INT: 0-based byte offset of the row
)

// Pseudos lists the pseudo-columns with their types, in a fixed order.
func Pseudos() types.Schema {
	return types.Schema{
		{Name: string(PseudoFile), Type: types.STRING},
		{Name: string(PseudoLine), Type: types.INT},
		{Name: string(PseudoOffset), Type: types.INT},
	}
}

// Source is a set of files read as one table. It is safe for concurrent use.
type Source interface {
	// Schema returns the stored columns in file order. It does not include pseudo-columns.
	Schema() types.Schema
	// Size returns the total number of bytes to read, or -1 if it is unknown.
	Size() int64
	// Splits divides the source into ranges of about the target size in bytes, or of a
	// format-specific size if target is 0. The splits are in file order: the rows of split i
	// precede those of split i+1.
	//
	// The splits of a source must be opened in order, but may be read concurrently. A reader may
	// wait for information from an earlier split, such as whether that split ends inside quotes,
	// but it never waits for a split that has not been opened yet.
	Splits(target int64) ([]Split, error)
	// Open returns a reader for one split. The context applies to the entire lifetime of the
	// reader.
	Open(ctx context.Context, s Split, scan Scan) (Reader, error)
	// Close releases the source's resources. All of its readers must already be closed.
	Close() error
}

// A Split is a range of one file that is read by a single reader. It is plain data.
type Split struct {
	Ordinal int    // index among the splits of the source
	File    string // path as written in the query
	Offset  int64  // offset of the first byte
	Length  int64  // in bytes; -1 means to the end of a file of unknown size
	Packed  int64  // compressed size of the whole file; 0 if uncompressed or unknown
	First   int    // ordinal of the first split of the same file
}

// A Column selects one column for a scan: either a stored column, by its index in Source.Schema, or
// a pseudo-column, in which case Index is -1.
//
// Path, Type and AsWritten apply only to sources that implement NestedSource.
type Column struct {
	Index  int    `json:"index"`
	Pseudo Pseudo `json:"pseudo,omitempty"`

	Path []string `json:"path,omitempty"` // path of a nested field within the stored STRUCT column
	// Type is the type to read the column as: either JSON, or the stored type with fewer fields. If
	// it is nil, the stored type is used.
	Type      *types.Type `json:"type,omitempty"`
	AsWritten bool        `json:"as_written,omitempty"` // keep JSON null as a value; only missing values become NULL
}

// NestedSource is a Source that can read individual fields of its nested columns.
type NestedSource interface{ CanReadFields() bool }

// Equal reports whether c and d select the same data.
func (c Column) Equal(d Column) bool {
	return c.Index == d.Index && c.Pseudo == d.Pseudo && c.AsWritten == d.AsWritten && slices.Equal(c.Path, d.Path) &&
		(c.Type == nil) == (d.Type == nil) && (c.Type == nil || c.Type.Equal(*d.Type))
}

// TypeIn returns the type that the column has in a source with the given schema. It returns false
// if the source has no such column or cannot read it as the requested type.
func (c Column) TypeIn(stored types.Schema) (t types.Type, ok bool) {
	if c.Index < 0 || c.Index >= len(stored) {
		return t, false
	}
	t = stored[c.Index].Type
	for _, name := range c.Path {
		i := slices.IndexFunc(t.Fields, func(f types.Field) bool { return f.Name == name })
		if i < 0 {
			return t, false
		}
		t = t.Fields[i].Type
	}
	if c.Type != nil {
		return *c.Type, isPart(*c.Type, t)
	}
	return t, true
}

// isPart reports whether type t is JSON, or is the same as type u with some fields removed or
// replaced by JSON.
func isPart(t, u types.Type) bool {
	switch {
	case t.Kind == types.Json:
		return true
	case t.Kind == types.List && u.Kind == types.List:
		return isPart(*t.Elem, *u.Elem)
	case t.Kind != types.Struct || u.Kind != types.Struct:
		return t.Equal(u)
	}
	return !slices.ContainsFunc(t.Fields, func(f types.Field) bool {
		i := slices.IndexFunc(u.Fields, func(g types.Field) bool { return g.Name == f.Name })
		return i < 0 || !isPart(f.Type, u.Fields[i].Type)
	})
}

// Scan selects the data to read. If Columns is empty, batches contain only a row count.
type Scan struct {
	Columns []Column
	// All indicates that every column is needed. If the data has a column that is missing from
	// Schema, the reader then returns an error that matches ErrGuess.
	All       bool
	Where     []Condition      // the reader may omit rows that fail these conditions
	OneOf     []OneOf          // additional conditions, which apply together with the Where field
	BatchRows int              // maximum rows per batch; 0 means the default of 8192
	Count     bool             // only the row count is needed, so a batch without columns may be of any size
	Alloc     memory.Allocator // allocates the column buffers
	Counts    Counts           // shares split counts between processes; nil if this process reads all splits
	// Extremes indicates that only the minimum and the maximum of each column are needed, so the
	// reader may replace the rows with any rows that have the same extremes.
	Extremes bool
	// Reject is called for each row that on_error = 'skip' drops. It may be nil. If it is set, a
	// reader may return batches without rows or columns; see RejectCounter.
	Reject func(Reject)
}

// Reader yields the rows of one split. It is used by one goroutine at a time.
type Reader interface {
	// Next returns the next batch, or io.EOF. The caller must release the batch. The batch's
	// strings may point into the reader's chunk, which stays allocated as long as the strings are
	// in use.
	Next() (*Batch, error)
	// Stats returns the reader's statistics so far.
	Stats() Stats
	// Close releases the reader. It is idempotent, and batches remain valid afterward.
	Close() error
}

// A Batch holds the rows returned by one call to Next, with the columns in the order of
// Scan.Columns.
type Batch struct {
	Columns []arrow.Array
	Rows    int
	Origin  Origin // locates a row for error messages; may be nil
}

// Release releases the batch's columns.
func (b *Batch) Release() {
	for _, c := range b.Columns {
		c.Release()
	}
	b.Columns = nil
}

// An Origin maps a row of a batch to its file and line. Locate may reread the file, so it should be
// used only for error messages. An Origin is safe for concurrent use.
type Origin interface {
	Locate(row int) (file string, line int64)
}

// Stats holds the statistics of a reader.
type Stats struct {
	Bytes   int64 // bytes read from the file
	Rows    int64 // rows returned
	Skipped int64 // rows skipped by on_error = 'skip'
	Nulled  int64 // rows in which on_error = 'null' replaced a value
	Pruned  int64 // row groups skipped because no row satisfies Scan.Where
	Packed  int64 // the portion of Split.Packed, in bytes, that has been or is about to be decompressed
}

// ErrEmpty indicates that a file has no rows yet, and therefore no columns.
var ErrEmpty = errors.New("the file is empty")

// ErrEnough is returned, possibly wrapped, by a sink's Write method when the sink needs no more
// rows. The query then finishes successfully and Commit is called.
var ErrEnough = errors.New("no more rows are needed")

// A Sink writes rows to a file atomically. It is used by one goroutine at a time.
type Sink interface {
	// Write appends rows. It borrows the columns. String columns may be views or dictionaries.
	Write(cols []arrow.Array, rows int) error
	// Commit atomically and durably publishes everything that was written. Abort has no effect
	// afterward.
	Commit() error
	// Abort discards the written rows and leaves any existing file unchanged. It is idempotent.
	Abort() error
	// Bytes returns the number of bytes written so far.
	Bytes() int64
}
