// Package connector defines the interface between the engine and the systems that hold rows: the
// local disk, the file store, object stores, and systems without files, such as brokers and
// databases.
//
// A connector is a package that provides a [Driver] and is listed in connect/registry. It
// implements [Connector], and optionally [Followable] and [Writer]. Only the connector interprets
// its splits and positions; the engine stores them and sends them to workers. Code outside the
// connectors never checks which system a path belongs to. It uses the driver's [Capabilities]
// instead.
package connector

import (
	"context"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// A Driver describes a connector to the registry.
type Driver struct {
	Schemes []string // URL schemes, in lowercase
	Capabilities

	// SourceOptions and SinkOptions list the accepted options. They do not apply if the Files
	// capability is set. An option that has no field in connect.Options is passed in
	// Options.Custom.
	SourceOptions, SinkOptions []string
	Formats                    []string // the values of the format option, for completion
	// CodeOption names a source option whose value is code that the external system executes. Such
	// an option can have side effects. The field may be empty.
	CodeOption string
	// ExplainScan describes the work that a scan pushes down to the system, for EXPLAIN. It may be
	// nil.
	ExplainScan func(o connect.Options, schema types.Schema, scan connect.Scan) string

	// New is called once per process, on first use. The connector must connect only to addresses
	// that the access argument allows. The engine has already checked the URL itself. A connector
	// that keeps idle connections implements io.Closer, and must remain usable after Close.
	New func(access external.Access) Connector
	// FileSystem is set instead of New for a remote file system. The engine adds support for
	// formats, globs and FOLLOW.
	FileSystem *external.System
}

// Capabilities are the properties of a connector's tables that planning depends on.
type Capabilities struct {
	Shared bool // paths are valid on every node, so workers and jobs can use them
	Keyed  bool // sinks support the key option (see DeletedColumn); if false, an upsert rewrites the table

	// Files indicates that tables are files. A plan then lists the versions of the files, and
	// streams can write rolling files. The capabilities that are listed after the Remote field are
	// implemented only for files.
	Files        bool
	Remote       bool // reads transfer data from another system; shown by EXPLAIN
	Versioned    bool // a file is identified by a version string, not by an ID and a generation
	Appendable   bool // files can be appended to; if false, a stream writes through its outbox
	WorkersWrite bool // workers write in parallel; if false, the process that planned the query does the writing
	Checkpointed bool // writes commit atomically with a stream's checkpoint
	Managed      bool // tables have SQL names, and CREATE TABLE and DROP TABLE apply to them
}

// Connector reads tables. It must be safe for concurrent use.
type Connector interface {
	// Describe is called during planning. It returns the columns of a table and determines which
	// rows a bounded query will read, usually by setting Table.Options.Splits.
	Describe(ctx context.Context, path string, o connect.Options) (*Table, error)
	// Open is called on each node that reads the table, with the options from Describe. For a
	// stream, o.Splits holds the splits of the current epoch. Every call must yield the same rows.
	// See [NewSource].
	Open(ctx context.Context, path string, o connect.Options) (connect.Source, error)
}

// DeletedColumn is the name of the BOOL column that marks a row as a deletion. If the connector has
// the Keyed capability and the key option is set, the sink receives this column last.
const DeletedColumn = "_deleted"

// A Snapshotter is a Connector whose bounded scans read from a snapshot that must be kept open.
type Snapshotter interface {
	// Snapshot is called just before a query runs, with all of the query's bounded scans. It sets
	// the splits in each scan's options. The splits stay readable until the returned release
	// function is called.
	Snapshot(ctx context.Context, scans []BoundedScan) (release func(), err error)
}

// A BoundedScan is a table that a query is about to read.
type BoundedScan struct {
	Path    string
	Options *connect.Options
}

// Table describes a source. Only the first three fields are required.
type Table struct {
	Options connect.Options // the query's options, with defaults filled in by the connector
	Schema  types.Schema
	Size    int64 // size in bytes, or -1 if unknown; determines scan parallelism

	Name   string   // the default table qualifier of the columns; derived from the path if empty
	Hidden []string // columns that * does not select
	// Key lists the key columns. A row replaces any earlier row with the same key. This field takes
	// precedence over the key option.
	Key []string
	// Deleted names the hidden BOOL column that marks deletions in a keyed table or a changelog. It
	// is empty if there is no such column.
	Deleted string
	// IsChangelog indicates that the stream is a log of changes to a table. Each row is an
	// insertion, unless its Deleted column is true, in which case it deletes an equal row. See
	// connect.TableSplit.ReplacesTable.
	IsChangelog bool

	Notices  []string           // warnings for the user
	ReadOnce bool               // the rows cannot be replayed, so a stream keeps no checkpoint
	Figures  connect.Statistics // nil if no statistics are available
	// Version is the version of a single file in the store, for connect.Options.ReplacedVersion.
	Version uint64
	// HasNoRows indicates that the table is empty, so a statement may refer to any column name.
	HasNoRows bool
	// HasUnsampledKey reports whether JSON rows beyond the sample may contain the given key, at any
	// depth.
	HasUnsampledKey func(key string) bool
	// Reads returns an expression that parses the numbers or dates in a text column, and the type
	// of that expression. It returns "" if no such expression exists. The text argument is the
	// column reference as written in the query.
	Reads     func(column, text string) (string, types.Type)
	CSVStyles []connect.CSVStyle // CSV styles of the table's files, preserved by an upsert
}

// OtherDelimiter detects a CSV table that was probably read with the wrong delimiter. If the table
// has a single column whose name contains a likely delimiter, it returns that delimiter. Otherwise
// it returns "".
func (t *Table) OtherDelimiter() string {
	csv := strings.HasPrefix(t.Options.Format, "csv") || strings.HasPrefix(t.Options.Format, "tsv")
	if !csv || len(t.Schema) != 1 || t.Options.Header != nil && !*t.Options.Header {
		return ""
	}
	return connect.OtherDelimiter(t.Schema[0].Name)
}

// Writer is a Connector that can be the target of INTO.
type Writer interface {
	// CheckTarget validates the options and fills in defaults. The columns argument is nil if the
	// schema is not known yet.
	CheckTarget(path string, o connect.Options, columns types.Schema) (connect.Options, error)
	// NewSink starts a transaction. The engine commits the transaction after it has committed all
	// files of the query. After that point, the engine does not retry a bounded query. For a
	// stream, o.Delivery is set.
	NewSink(ctx context.Context, path string, schema types.Schema, o connect.Options) (connect.Sink, error)
}

// CheckColumnNames checks that the columns of a sink can be stored in a stream's outbox, which
// identifies columns by name.
func CheckColumnNames(path string, columns types.Schema, o connect.Options) error {
	for i, c := range columns {
		e := &connect.Error{File: path, Column: c.Name, Hint: "use RENAME or AS to give it another name"}
		if slices.Contains(columns[:i].Names(), c.Name) {
			e.Msg = "appears more than once"
			return e
		}
		if c.Name == DeletedColumn && len(o.Key) == 0 {
			e.Msg = "has a reserved name"
			return e
		}
	}
	return nil
}

// ErrRowRefused indicates that a target does not accept a row. A sink wraps it in the error for
// that row. If a stream's target has on_error = 'skip', the sink must omit such rows instead and
// must implement RowSkipper.
var ErrRowRefused = errkind.BadInput.New("the target rejected a row")

// A RowSkipper is a sink that can omit rows.
type RowSkipper interface {
	// SkippedRows returns the number of omitted rows, and the error for the last omitted row.
	SkippedRows() (int64, error)
}

// SkipsRows reports whether a target's on_error option specifies that rejected rows are skipped.
func SkipsRows(path string, o connect.Options) (bool, error) {
	if o.OnError == "" || o.OnError == "fail" || o.OnError == "skip" {
		return o.OnError == "skip", nil
	}
	return false, &connect.Error{
		File: path, Msg: "invalid option on_error = '" + o.OnError + "'", Hint: "use 'fail' or 'skip'",
	}
}

// A StreamWriter is a Writer that a stream can write to through the stream's outbox. A stream keeps
// retrying after errors of the kinds errkind.Unavailable and errkind.Conflict.
type StreamWriter interface {
	Writer
	// LastDelivery returns the last connect.Delivery.Sequence that was committed for a stream, or
	// 0.
	LastDelivery(ctx context.Context, path string, o connect.Options, stream string) (int64, error)
}
