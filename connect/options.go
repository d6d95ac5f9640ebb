package connect

import (
	"cmp"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/internal/suggest"
)

// Options holds the options that a query specifies in parentheses after a source or a sink, along
// with the settings added by the planner. Options is plain data and is serialized with the plan. A
// nil pointer or an empty string means that an option is not set.
type Options struct {
	Format    string  `json:"format,omitempty"`    // one of formats.Names; inferred from the path if empty
	Header    *bool   `json:"header,omitempty"`    // for CSV and TSV, whether the first line contains column names
	Delimiter *string `json:"delimiter,omitempty"` // for CSV and TSV; one byte, or \t
	Quote     *string `json:"quote,omitempty"`     // for CSV and TSV; one byte, or empty to disable quoting
	// Escape is the escape character of CSV and TSV, a single byte. If it is empty, quotes are
	// escaped only by doubling.
	Escape *string `json:"escape,omitempty"`
	// Comment is the byte that starts a comment line in CSV and TSV. An empty string disables
	// comments.
	Comment  *string      `json:"comment,omitempty"`
	Skip     *int         `json:"skip,omitempty"`     // for CSV and TSV, the number of lines before the header
	Encoding string       `json:"encoding,omitempty"` // for CSV and TSV; one of the names that Encodings returns
	Null     *string      `json:"null,omitempty"`     // for CSV and TSV, an additional unquoted string that means NULL
	Columns  types.Schema `json:"columns,omitempty"`  // column types by name; need not list every column
	OnError  string       `json:"on_error,omitempty"` // fail (default), null or skip
	Sheet    string       `json:"sheet,omitempty"`    // for XLSX, the sheet name; defaults to the first visible sheet
	Member   string       `json:"member,omitempty"`   // file in a zip archive; defaults to its only data file
	Mode     string       `json:"mode,omitempty"`     // for sinks: replace (default), append or error

	// EscapeFormulas makes a CSV or TSV sink put an apostrophe before text that a spreadsheet would
	// evaluate as a formula.
	EscapeFormulas bool `json:"escape_formulas,omitempty"`

	// PartitionBy makes a sink write one file for each value of these columns. The path refers to
	// each column with a {name} placeholder.
	PartitionBy []string `json:"partition_by,omitempty"`

	// Roll makes a continuous query write a sequence of files, starting a new file after the given
	// duration or number of bytes.
	Roll string `json:"roll,omitempty"`

	// Key makes a bounded query upsert its rows into the file, matching existing rows on these
	// columns.
	Key []string `json:"key,omitempty"`

	// Custom holds connector-specific options by name.
	Custom map[string]string `json:"custom,omitempty"`

	PlanningNotes

	// Deprecated: Use FixedColumns.
	Fixed bool `json:"-"`
	// Deprecated: Use FormatFromName.
	Named bool `json:"-"`
	// Deprecated: Use UsualLayout.
	Plain bool `json:"-"`
	// Deprecated: Use SampleAllRows.
	Whole bool `json:"-"`
	// Deprecated: Use HasOtherColumns.
	More bool `json:"-"`
	// Deprecated: Use ReplacedVersion.
	Over *uint64 `json:"-"`
	// Deprecated: Use KnownColumns.
	Like types.Schema `json:"-"`
	// Deprecated: Use DeclaredColumns.
	Said types.Schema `json:"-"`
}

// PlanningNotes holds the settings that the planner and the session add to a query's options. They
// are passed along with the plan, like the options.
type PlanningNotes struct {
	// TimeZone is the session's time zone, or empty for UTC. It is used to parse timestamps that
	// have no zone and to format TIMESTAMP values as text.
	TimeZone string `json:"time_zone,omitempty"`

	// FixedColumns makes a streaming source use exactly KnownColumns, regardless of the columns in
	// its files.
	FixedColumns bool `json:"fixed,omitempty"`

	// FormatFromName indicates that the format was inferred from the file name, so the source may
	// choose a more suitable one.
	FormatFromName bool `json:"-"`

	// UsualLayout indicates that the text uses the format's default layout, which disables layout
	// detection.
	UsualLayout bool `json:"-"`

	// Canonical indicates that rainsql wrote the JSON file, which guarantees that characters in
	// strings are escaped only where necessary.
	Canonical bool `json:"-"`

	// SampleAllRows makes a source infer its columns from all rows instead of only the first rows.
	SampleAllRows bool `json:"-"`

	// Growing indicates that another process may be appending to the file, so a final row without a
	// newline is ignored.
	Growing bool `json:"-"`

	// Reading holds the properties of the source's text that were detected during planning.
	Reading *Reading `json:"reading,omitempty"`

	// PartialColumns indicates that the file is one of several, so Columns may name columns that
	// exist only in the other files.
	PartialColumns bool `json:"-"`

	// ReplacedVersion is the version that a file in the store must have for the sink to replace it.
	// Version 0 means that the file must not exist.
	ReplacedVersion *uint64 `json:"over,omitempty"`

	// TableDefinition holds the constraints and defaults that a Parquet sink stores in its footer.
	TableDefinition string `json:"table_definition,omitempty"`

	// AddsRowGroups permits append mode for a Parquet file. It requires ReplacedVersion, and a file
	// for which TableFile.CanAppend is true.
	AddsRowGroups bool `json:"adds_row_groups,omitempty"`

	// KeepsRejects indicates that the source has REJECTS INTO, so the reader must call Scan.Reject
	// for every row that it skips.
	KeepsRejects bool `json:"keeps_rejects,omitempty"`

	// BOM makes a CSV sink start with a byte order mark.
	BOM bool `json:"bom,omitempty"`

	// CRLF makes a CSV sink end its lines with CR LF.
	CRLF bool `json:"crlf,omitempty"`

	// Optional lists the columns whose keys a JSON sink omits when the value is NULL.
	Optional []string `json:"optional,omitempty"`

	// KnownColumns holds the columns of the first file of a multi-file source, or the columns that
	// a file had when the query was planned. A column that is listed here gets the listed type, and
	// its values are not sampled.
	KnownColumns types.Schema `json:"-"`

	// HasOtherColumns indicates that the file may have columns that are not in KnownColumns.
	HasOtherColumns bool `json:"-"`

	// DeclaredColumns lists the columns whose types the query declares, for all files of a
	// multi-file source.
	DeclaredColumns types.Schema `json:"-"`

	// Samples caches the results of earlier samples. If it is nil, the file is always sampled.
	Samples *SampleCache `json:"-"`

	// Splits lists the splits to scan. It is used only by connectors that are not file-based.
	Splits []TableSplit `json:"splits,omitempty"`

	// Delivery is non-nil if a sink's rows come from the outbox of a stream. It is used only by
	// connectors that are not file-based.
	Delivery *Delivery `json:"-"`
}

// Reading holds the properties of a text source that were detected during planning, excluding its
// columns. It is plain data.
type Reading struct {
	// Careful indicates that the fast reader must not be used, because it would misread quotes or
	// bytes that appear after the sample.
	Careful bool     `json:"careful,omitempty"`
	Values  bool     `json:"values,omitempty"`  // the JSONL file does not have exactly one value per line
	Folders []string `json:"folders,omitempty"` // trailing columns that are derived from directory names
	// Dates maps each column with non-ISO 8601 dates to the name of its text.DateSpelling.
	Dates   map[string]string `json:"dates,omitempty"`
	Written *TextLayout       `json:"written,omitempty"` // layout of a CSV file that is read as a stream
	// Schema is the ID of the registered schema that determines a Kafka topic's columns.
	Schema string `json:"schema,omitempty"`
}

// ErrGuess indicates that later rows contradict what was inferred from the sample. Replanning with
// a sample of all rows fixes the error.
var ErrGuess = errors.New("the sampled rows are not representative of the other rows")

// ErrOdd is a kind of ErrGuess that concerns the layout of the text rather than its types. Setting
// Reading.Careful selects a reader that handles such text.
var ErrOdd = fmt.Errorf("the text layout differs from that of the sampled rows: %w", ErrGuess)

// encodings lists the valid values of the encoding option. The first is the default.
var encodings = []string{"utf-8", "utf-16", "utf-16le", "utf-16be", "windows-1252", "latin1",
	"windows-1250", "windows-1251", "windows-1253", "windows-1254", "gbk", "gb18030", "big5", "shift_jis",
	"euc-jp", "euc-kr",
	"iso-8859-2", "koi8-r", "cp850", "cp852", "cp866", "macintosh"}

// Encodings returns the supported text encodings.
func Encodings() []string { return slices.Clone(encodings) }

// OnError specifies how a reader handles an invalid value or row.
type OnError uint8

// The values of the on_error option.
const (
	Fail     OnError = iota // stop with an error
	Nullify                 // replace the value with NULL and continue
	SkipRows                // skip the row and continue
)

// ErrorPolicy parses the on_error option.
func (o Options) ErrorPolicy() (OnError, error) {
	switch strings.ToLower(o.OnError) {
	case "", "fail":
		return Fail, nil
	case "null":
		return Nullify, nil
	case "skip":
		return SkipRows, nil
	}
	return Fail, fmt.Errorf("invalid option on_error = '%s': use 'fail', 'null' or 'skip'", o.OnError)
}

// FileErrorPolicy is like ErrorPolicy, but applies to the unreadable files of a glob.
func (o Options) FileErrorPolicy() (OnError, error) {
	if o.KeepsRejects {
		return Fail, nil
	}
	return o.ErrorPolicy()
}

// WriteMode specifies how a sink handles an existing file.
type WriteMode uint8

// The values of the mode option.
const (
	Replace  WriteMode = iota // replace the file's contents
	Append                    // append the rows to the file
	MustFail                  // fail if the file exists
)

// WriteMode parses the mode option.
func (o Options) WriteMode() (WriteMode, error) {
	switch strings.ToLower(o.Mode) {
	case "", "replace":
		return Replace, nil
	case "append":
		return Append, nil
	case "error":
		return MustFail, nil
	}
	return Replace, fmt.Errorf("invalid option mode = '%s': use 'replace', 'append' or 'error'", o.Mode)
}

// Error is a user-facing error about the contents or the use of a file. It is formatted as
// FILE:LINE: column "X": MSG; HINT, with unknown parts omitted.
type Error struct {
	File   string
	Line   int64 // 1-based; 0 if not applicable
	Column string
	Msg    string // description of the problem
	Hint   string // suggested fix
	Err    error  // the cause, for errors.Is; not printed

	Malformed bool // the row violates the syntax of its format
}

// Error formats the error on one line.
func (e *Error) Error() string {
	var b strings.Builder
	if e.File != "" {
		b.WriteString(e.File)
		if e.Line > 0 {
			fmt.Fprintf(&b, ":%d", e.Line)
		}
		b.WriteString(": ")
	}
	if e.Column != "" {
		fmt.Fprintf(&b, "column %q: ", e.Column)
	}
	b.WriteString(e.Msg)
	if e.Hint != "" {
		b.WriteString("; ")
		b.WriteString(e.Hint)
	}
	return secrets.Mask(b.String())
}

// ErrorKind implements errkind.Classified.
func (e *Error) ErrorKind() errkind.Kind {
	if e.Line > 0 && e.Column != "" {
		return cmp.Or(errkind.Of(e.Err), errkind.InvalidText)
	}
	return cmp.Or(errkind.Of(e.Err), errkind.BadInput)
}

// Unsupported returns an error for a valid file that uses an unsupported feature. The error matches
// errors.ErrUnsupported.
func Unsupported(format string, args ...any) *Error {
	return &Error{
		Msg:  fmt.Sprintf(format, args...),
		Hint: "the file is not damaged; export it again with different settings in the tool that created it",
		Err:  errors.ErrUnsupported,
	}
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// WithFile adds the file name to err if err is an *Error without a file name.
func WithFile(err error, file string) error {
	if e, ok := errors.AsType[*Error](err); ok && e.File == "" {
		named := *e
		named.File = file
		return &named
	}
	return err
}

// Suggest returns a hint for a mistyped name. The hint suggests the closest valid name (did you
// mean "x"?), or lists all valid names if none is close.
func Suggest(name string, names []string) string {
	if near := suggest.Nearest(name, names); near != "" {
		return fmt.Sprintf("did you mean %q?", near)
	}
	const most = 20
	if len(names) > most {
		names = append(slices.Clone(names[:most]), "…")
	}
	return "available names: " + strings.Join(names, ", ")
}

// RecoverPanic converts a panic into an error. It must be deferred. No file should cause a panic,
// but a damaged file must never crash the process.
func RecoverPanic(err *error, display string) {
	if p := recover(); p != nil {
		*err = &Error{
			File: display, Msg: fmt.Sprintf("unexpected error while reading a damaged file: %v", p),
			Hint: "please report this as a bug", Err: errkind.Internal.Errorf("%v\n%s", p, debug.Stack()),
		}
	}
}
