// Package xlsx reads and writes Excel workbooks (ISO/IEC 29500).
//
// A sheet is read in two passes. The first finds the table and the types of its columns. The second
// streams the rows as CSV text, so that options, errors and _line work as they do for a CSV file.
// Only the styles and the first shared strings are held in memory.
//
// The package uses no third-party library. Linking excelize would add 4.6 ms to the startup of
// every query, and the smaller libraries silently ignore truncated files.
package xlsx

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/csv"
	"github.com/rainsql/rainsql/connect/scan"
)

// The limits are fixed because a workbook is opened during planning, before there is a memory
// budget. They are far above what spreadsheet programs write: Excel allows 32,767 characters in a
// cell and 65,490 cell styles. docs/FILES.md lists them.
const (
	maxPartBytes      = 64 << 20  // decompressed size of each metadata part
	maxTableBytes     = 8 << 20   // size of the sheets, links or styles retained from one metadata part
	maxSharedBytes    = 512 << 20 // total size of the shared strings
	maxSharedInMemory = 8 << 20   // shared strings held in memory; the rest go to a temporary file
	maxRowBytes       = 16 << 20  // total size of a row's values, and therefore of one cell
	maxTagBytes       = 1 << 20   // size of a start tag plus the start tags of its ancestors
	maxDepth          = 1000      // nesting depth of elements
	maxColumns        = 16_384    // Excel's limit
)

func limitError(format string, args ...any) error {
	return &connect.Error{
		Msg:  fmt.Sprintf(format, args...) + ", which is the limit for a workbook",
		Hint: "save it again in a spreadsheet program, or export the sheet as CSV",
		Err:  errors.ErrUnsupported,
	}
}

type workbook struct {
	files      *zip.Reader
	sheets     []sheet
	sharedPart string
	shared     sharedStrings
	dates      []dateKind // indexed by style
	from1904   bool       // dates count from 1904 instead of 1900

	// The field named ours is set if this package's Sink wrote the file and no other program has
	// saved it since. In that case, blank rows are rows of NULLs, styles identify the header and
	// STRING values, and timestamps have microsecond precision.
	ours bool

	tableBytes int // estimated memory used by the sheets and dates fields
}

// sheet is a worksheet and the part that holds its cells.
type sheet struct {
	name, part string
	hidden     bool
}

// OpenSource opens the sheet that the options select, by default the first visible one. It takes
// ownership of the input on success. Opening reads the whole sheet once, and ctx applies only to
// that pass.
func OpenSource(ctx context.Context, in scan.Input, display string, o connect.Options) (*scan.Source, error) {
	text, err := openSheet(ctx, in, display, o)
	if err != nil {
		return nil, err
	}
	src, err := csv.OpenTable(text, display, text.table.describe(), o)
	if err != nil {
		return nil, errors.Join(err, text.release())
	}
	text.table.guesses = nil // free the guesses, which are no longer needed and are not charged to the budget
	src.HeldBytes = int64(text.book.shared.held + text.book.tableBytes)
	if others := text.otherSheets(); len(others) > 0 && o.Sheet == "" {
		src.Notices = append(src.Notices, fmt.Sprintf("using the first visible sheet, '%s'; %s",
			text.sheet.name, sheetHint(others)))
	}
	return src, nil
}

// Open returns all rows of a sheet as CSV, and the names of the other sheets. An empty sheetName
// selects the first visible sheet. On success, the result takes ownership of the input.
//
// Deprecated: Use OpenSource, which preserves the types of the cells.
func Open(in scan.Input, sheetName, display string) (text scan.Input, others []string, err error) {
	opened, err := openSheet(context.Background(), in, display, connect.Options{Sheet: sheetName})
	if err != nil {
		return nil, nil, err
	}
	opened.encoder.plain = true
	for _, s := range opened.otherSheets() {
		others = append(others, s.name)
	}
	return opened, others, nil
}

// sheetText is the CSV text of a sheet. It owns the workbook file.
type sheetText struct {
	*scan.BufferedStream
	book    *workbook
	sheet   sheet
	table   *table
	encoder *csvEncoder
	file    scan.Input
}

func openSheet(ctx context.Context, in scan.Input, display string, o connect.Options) (_ *sheetText, err error) {
	w := &workbook{}
	defer func() {
		if err == nil {
			return
		}
		_ = w.shared.close() // this closes only temporary files
		if err = readError(err, display); ctx.Err() != nil {
			err = context.Cause(ctx)
		}
	}()
	if w.files, err = openPackage(in); err != nil {
		return nil, err
	}
	if err := w.readIndex(ctx); err != nil {
		return nil, err
	}
	s := &sheetText{book: w, file: in}
	if s.sheet, err = w.chooseSheet(o.Sheet); err != nil {
		return nil, err
	}
	if err := w.readShared(ctx); err != nil {
		return nil, err
	}
	if s.table, err = w.findTable(ctx, s.sheet.part, o); err != nil {
		return nil, err
	}
	if others := s.otherSheets(); len(others) > 0 {
		s.table.emptyHint = sheetHint(others)
	}
	r, err := w.newRows(context.WithoutCancel(ctx), s.sheet.part)
	if err != nil {
		return nil, err
	}
	s.encoder = &csvEncoder{rows: r, table: s.table, display: display}
	s.BufferedStream = scan.NewBufferedStream(s.encoder)
	return s, nil
}

// readError adds the file name to err. Errors from the zip and XML readers are reported as damage.
func readError(err error, display string) error {
	if _, described := errors.AsType[*connect.Error](err); described {
		return connect.WithFile(err, display)
	}
	return &connect.Error{
		File: display, Msg: "the workbook is damaged: " + err.Error(),
		Hint: "save it again in a spreadsheet program", Err: err,
	}
}

// openPackage opens the zip container of a workbook.
func openPackage(in scan.Input) (*zip.Reader, error) {
	if in.Size() < 0 {
		return nil, &connect.Error{
			Msg: "cannot read a workbook from a pipe because its index is at the end", Hint: "write it to a file first",
		}
	}
	scan.Prefetch(in, 0, in.Size())
	files, err := zip.NewReader(in, in.Size())
	if err == nil {
		return files, nil
	}
	const compoundFile = "\xD0\xCF\x11\xE0"
	head := make([]byte, len(compoundFile))
	if n, _ := in.ReadAt(head, 0); string(head[:n]) == compoundFile {
		return nil, &connect.Error{
			Msg:  "the workbook is password-protected or in the old .xls format",
			Hint: "save it as .xlsx without a password", Err: errors.ErrUnsupported,
		}
	}
	return nil, &connect.Error{
		Msg: "not an Excel workbook: " + err.Error(), Hint: "specify its actual format: (format = '…')", Err: err,
	}
}

func (w *workbook) chooseSheet(name string) (sheet, error) {
	if name == "" {
		return w.sheets[max(0, slices.IndexFunc(w.sheets, func(s sheet) bool { return !s.hidden }))], nil
	}
	names := make([]string, len(w.sheets))
	for i, s := range w.sheets {
		if names[i] = s.name; strings.EqualFold(s.name, name) {
			return s, nil
		}
	}
	return sheet{}, &connect.Error{
		Msg: fmt.Sprintf("sheet %q does not exist", name), Hint: connect.Suggest(name, names),
	}
}

func (s *sheetText) otherSheets() []sheet {
	return slices.DeleteFunc(slices.Clone(s.book.sheets), func(other sheet) bool { return other == s.sheet })
}

// sheetHint returns a hint that explains how to select one of the other sheets.
func sheetHint(others []sheet) string {
	names := make([]string, len(others))
	for i, s := range others {
		if names[i] = s.name; s.hidden {
			names[i] += " (hidden)"
		}
	}
	example := strings.ReplaceAll(others[0].name, "'", "''")
	return fmt.Sprintf("add (sheet = '%s') after the file name to read one of the other sheets: %s",
		example, strings.Join(names, ", "))
}

// release frees all resources except the workbook file.
func (s *sheetText) release() error {
	return errors.Join(s.encoder.rows.close(), s.book.shared.close())
}

// Close closes the file.
func (s *sheetText) Close() error { return errors.Join(s.release(), s.file.Close()) }
