// Package connector is the interface between the engine and the systems that hold rows: the local
// disk, the file store, object stores, and systems without files, such as brokers and databases.
//
// A connector is a package with a [Driver] and a line in connect/registry. It implements
// [Connector], and optionally [Followable] and [Writer]. Only the connector interprets its splits
// and positions; the engine stores them and sends them to workers. Code outside the connectors
// never asks which system a path belongs to. It reads the driver's [Capabilities].
package connector

import (
	"context"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/expr/types"
)

// Driver is the registry's entry for a connector.
type Driver struct {
	Schemes []string // of its URLs, in lowercase
	Capabilities

	// Options are the options that its sources and sinks accept, unless it has Files. One that
	// connect.Options has no field for arrives in Options.Custom.
	Options []string

	// New is called once per process, on first use. The connector must connect only to what access
	// allows; the engine has checked the URL itself.
	New func(access external.Access) Connector
	// FileSystem replaces New for a remote file system. The engine adds formats, globs and FOLLOW.
	FileSystem *external.System
}

// Capabilities are the properties of a connector's tables that planning depends on.
type Capabilities struct {
	Shared bool // a path means the same on every node, so workers and jobs can use it
	Keyed  bool // sinks apply the option key themselves; otherwise an upsert rewrites the table

	// Files means that tables are files: a plan lists their versions, and streams can roll them. The
	// capabilities after Remote are implemented only for files.
	Files        bool
	Remote       bool // reads transfer data from another system, which EXPLAIN shows
	Versioned    bool // a file is identified by a version string, not by an ID and a generation
	Appendable   bool // files can grow; otherwise a stream writes through its outbox
	WorkersWrite bool // workers write in parallel; otherwise the process that planned the query writes
	Checkpointed bool // writes commit atomically with a stream's checkpoint
	Managed      bool // tables have SQL names, and CREATE TABLE and DROP TABLE apply to them
}

// Connector reads tables. It must be safe for concurrent use.
type Connector interface {
	// Describe is called during planning. It returns the columns of a table, and fixes the rows that
	// a bounded query reads, usually by setting Table.Options.Splits.
	Describe(ctx context.Context, path string, o connect.Options) (*Table, error)
	// Open is called on each node that reads, with the options from Describe. For a stream, o.Splits
	// are those of the current epoch. Every call must yield the same rows. See [NewSource].
	Open(ctx context.Context, path string, o connect.Options) (connect.Source, error)
}

// Table describes a source. Only the first three fields are required.
type Table struct {
	Options connect.Options // those of the query, completed by the connector
	Schema  types.Schema
	Size    int64 // bytes, or -1; it determines the parallelism of a scan

	Notices  []string           // warnings for the user
	ReadOnce bool               // the rows cannot be replayed, so a stream keeps no checkpoint
	Figures  connect.Statistics // nil if there are none
	// HasNoRows means that the table is empty, so it has any column that a statement names.
	HasNoRows bool
	// HasUnsampledKey reports whether JSON rows after the sample may have a key, at any depth.
	HasUnsampledKey func(key string) bool
	// Reads returns an expression, and its type, that parses the numbers or dates in a text column,
	// or "". text is the column as the query writes it.
	Reads     func(column, text string) (string, types.Type)
	CSVStyles []connect.CSVStyle // of its files, which an upsert preserves
}

// OtherDelimiter returns the delimiter that the name of a CSV table's only column suggests, or "".
func (t *Table) OtherDelimiter() string {
	csv := strings.HasPrefix(t.Options.Format, "csv") || strings.HasPrefix(t.Options.Format, "tsv")
	if !csv || len(t.Schema) != 1 || t.Options.Header != nil && !*t.Options.Header {
		return ""
	}
	return connect.OtherDelimiter(t.Schema[0].Name)
}

// Writer is a Connector that can be the target of INTO.
type Writer interface {
	// CheckTarget validates and completes the options. columns is nil if they are not known yet.
	CheckTarget(path string, o connect.Options, columns types.Schema) (connect.Options, error)
	// NewSink starts a transaction. The engine commits it after all files of the query, and does not
	// retry a bounded query after that. A stream may repeat a transaction: see connect.Delivery.
	NewSink(ctx context.Context, path string, schema types.Schema, o connect.Options) (connect.Sink, error)
}
