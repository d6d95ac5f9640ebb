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

// Options are the options that a query has in parentheses after a source or a sink, with the notes of planning.
// They are plain data that travels with a plan; a nil pointer and an empty
// string mean "not said".
type Options struct {
	Format    string       `json:"format,omitempty"`    // a name of formats.Names; else inferred from the path
	Header    *bool        `json:"header,omitempty"`    // csv, tsv: the first line holds names
	Delimiter *string      `json:"delimiter,omitempty"` // csv, tsv: one byte, or \t
	Quote     *string      `json:"quote,omitempty"`     // csv, tsv: one byte; empty turns quoting off
	Escape    *string      `json:"escape,omitempty"`    // csv, tsv: one byte; empty: none but the doubled quote
	Comment   *string      `json:"comment,omitempty"`   // csv, tsv: one byte that begins lines that are no rows; empty: none does
	Skip      *int         `json:"skip,omitempty"`      // csv, tsv: lines above the header
	Encoding  string       `json:"encoding,omitempty"`  // csv, tsv: one of Encodings
	Null      *string      `json:"null,omitempty"`      // csv, tsv: unquoted text that also means NULL
	Columns   types.Schema `json:"columns,omitempty"`   // types by column name; may be partial
	OnError   string       `json:"on_error,omitempty"`  // fail (default), null or skip
	Sheet     string       `json:"sheet,omitempty"`     // xlsx: the name of one; else the first visible one
	Member    string       `json:"member,omitempty"`    // the name of a file in a zip archive; else the only one that is a table
	Mode      string       `json:"mode,omitempty"`      // sinks: replace (default), append or error

	// EscapeFormulas makes a csv or tsv sink put an apostrophe before text that a spreadsheet would
	// evaluate as a formula.
	EscapeFormulas bool `json:"escape_formulas,omitempty"`

	// PartitionBy has a sink write a file for each value of these columns, whose
	// places in the path are written {name}.
	PartitionBy []string `json:"partition_by,omitempty"`

	// Roll has a continuous query write files that follow each other, each with the rows of a time or so many bytes.
	Roll string `json:"roll,omitempty"`

	// Key has a bounded query replace the rows of a file that have these columns as its own rows have them.
	Key []string `json:"key,omitempty"`

	// Custom has the options that only one connector knows, by name.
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

// PlanningNotes are what planning and the session add to the options that a query has. They travel with a plan as the options do.
type PlanningNotes struct {
	// TimeZone is the one of the session: that of texts that name none, and in which a sink writes TIMESTAMPs as text; empty: UTC.
	TimeZone string `json:"time_zone,omitempty"`

	// FixedColumns tells a source that is followed: its columns are those of KnownColumns, whatever its files have.
	FixedColumns bool `json:"fixed,omitempty"`

	// FormatFromName says that the format is that of the file's name, so that a source may know of a better one.
	FormatFromName bool `json:"-"`

	// UsualLayout tells a source that its text is written by the
	// usual rules, so that nothing is guessed.
	UsualLayout bool `json:"-"`

	// Canonical tells a source of JSON that this program has written the file, so that a character of a text is escaped only
	// where it must be.
	Canonical bool `json:"-"`

	// SampleAllRows has a source look at all rows, not just the first, for its columns.
	SampleAllRows bool `json:"-"`

	// Growing says that a program may be writing the file, so a last row without a line end is left out.
	Growing bool `json:"-"`

	// Reading tells a source what planning has learned of its text.
	Reading *Reading `json:"reading,omitempty"`

	// PartialColumns tells one file of many that Columns may name some that only others have.
	PartialColumns bool `json:"-"`

	// ReplacedVersion tells a sink in the store the version of
	// the file that it replaces, and no other; 0: there must be none.
	ReplacedVersion *uint64 `json:"over,omitempty"`

	// BOM makes a CSV sink start with a byte order mark.
	BOM bool `json:"bom,omitempty"`

	// CRLF makes a CSV sink end its lines with CR LF.
	CRLF bool `json:"crlf,omitempty"`

	// Optional tells a sink of JSON for which columns a row with NULL lacks the key.
	Optional []string `json:"optional,omitempty"`

	// KnownColumns tells one file of many the columns of the
	// first, or a file those it had when the query was planned. Columns of the
	// same name take their types without a look at the rows.
	KnownColumns types.Schema `json:"-"`

	// HasOtherColumns tells that the file may have more columns than KnownColumns.
	HasOtherColumns bool `json:"-"`

	// DeclaredColumns are those to which the query gives types, in all of many files.
	DeclaredColumns types.Schema `json:"-"`

	// Samples has what earlier samples have shown; nil: the file is looked at.
	Samples *SampleCache `json:"-"`

	// Splits are the rows that a scan reads, unless its connector has files.
	Splits []TableSplit `json:"splits,omitempty"`

	// Delivery is set if a sink's rows come from the outbox of a stream, unless its connector has files.
	Delivery *Delivery `json:"-"`
}

// Reading has the findings of planning about the text of a source, beyond its columns. It is plain data.
type Reading struct {
	Careful bool              `json:"careful,omitempty"` // behind the sample there are quotes or bytes that the quick reader would misread
	Values  bool              `json:"values,omitempty"`  // a jsonl has values without a line of their own
	Folders []string          `json:"folders,omitempty"` // the columns that the names of folders give, the last ones of the table
	Dates   map[string]string `json:"dates,omitempty"`   // how columns write dates that are not ISO 8601: a name of text.DateSpelling
	Written *TextLayout       `json:"written,omitempty"` // of a csv that is followed
}

// ErrGuess is the cause of an error about rows that are not as the first ones let expect. A new plan
// with a look at all rows mends it.
var ErrGuess = errors.New("the first rows did not tell how the others are")

// ErrOdd is an ErrGuess about how text is written: Reading.Careful has it read otherwise.
var ErrOdd = fmt.Errorf("behind them text is written otherwise: %w", ErrGuess)

// encodings are the names that the option encoding takes, of which the first is the default.
var encodings = []string{"utf-8", "utf-16", "utf-16le", "utf-16be", "windows-1252", "latin1",
	"windows-1250", "windows-1251", "windows-1253", "windows-1254", "gbk", "gb18030", "big5", "shift_jis", "euc-jp", "euc-kr",
	"iso-8859-2", "koi8-r", "cp850", "cp852", "cp866", "macintosh"}

// Encodings lists the encodings of text that can be read.
func Encodings() []string { return slices.Clone(encodings) }

// OnError is the treatment of a value or row that does not fit, in a reader.
type OnError uint8

// The choices of the option on_error.
const (
	Fail     OnError = iota // stop with an error
	Nullify                 // put NULL in place of the value, and go on
	SkipRows                // leave the row out, and go on
)

// ErrorPolicy reads the option on_error.
func (o Options) ErrorPolicy() (OnError, error) {
	switch strings.ToLower(o.OnError) {
	case "", "fail":
		return Fail, nil
	case "null":
		return Nullify, nil
	case "skip":
		return SkipRows, nil
	}
	return Fail, fmt.Errorf("on_error = '%s' is not known: use 'fail', 'null' or 'skip'", o.OnError)
}

// WriteMode is the treatment of an existing file, in a sink.
type WriteMode uint8

// The choices of the option mode.
const (
	Replace  WriteMode = iota // the new content takes its place
	Append                    // the rows go to its end
	MustFail                  // it is an error
)

// WriteMode reads the option mode.
func (o Options) WriteMode() (WriteMode, error) {
	switch strings.ToLower(o.Mode) {
	case "", "replace":
		return Replace, nil
	case "append":
		return Append, nil
	case "error":
		return MustFail, nil
	}
	return Replace, fmt.Errorf("mode = '%s' is not known: use 'replace', 'append' or 'error'", o.Mode)
}

// Error is a fault in a file's content or use, told to the user. It prints as
// FILE:LINE: column "X": MSG; HINT, leaving out what is not known.
type Error struct {
	File   string
	Line   int64 // from 1; 0 where it makes no sense
	Column string
	Msg    string // what is wrong
	Hint   string // what to do about it
	Err    error  // the cause, for errors.Is; not printed

	Malformed bool // the row breaks the syntax of its format
}

// Error formats the fault on one line.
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

// Unsupported is an error about a sound file with content that cannot be read. It matches errors.ErrUnsupported.
func Unsupported(format string, args ...any) *Error {
	return &Error{Msg: fmt.Sprintf(format, args...), Hint: "the file is sound: write it again in another way, by the program that made it", Err: errors.ErrUnsupported}
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// WithFile names the file in err where it is an *Error that lacks one.
func WithFile(err error, file string) error {
	if e, ok := errors.AsType[*Error](err); ok && e.File == "" {
		named := *e
		named.File = file
		return &named
	}
	return err
}

// Suggest returns the name among names that is nearest to a mistyped one, as a
// hint (did you mean "x"?), or what there is to choose from.
func Suggest(name string, names []string) string {
	if near := suggest.Nearest(name, names); near != "" {
		return fmt.Sprintf("did you mean %q?", near)
	}
	const most = 20
	if len(names) > most {
		names = append(slices.Clone(names[:most]), "…")
	}
	return "there are: " + strings.Join(names, ", ")
}

// RecoverPanic turns a panic into an error when deferred. No file should cause one, but a damaged
// file must not end the process.
func RecoverPanic(err *error, display string) {
	if p := recover(); p != nil {
		*err = &Error{
			File: display, Msg: fmt.Sprintf("the file is damaged in a way that was not foreseen: %v", p),
			Hint: "please report it", Err: errkind.Internal.Errorf("%v\n%s", p, debug.Stack()),
		}
	}
}
