package xlsx

import (
	"archive/zip"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/write"
	"github.com/rainsql/rainsql/expr/types"
)

// Excel's limits. Excel rejects or truncates a file that exceeds them.
const (
	maxRows            = 1 << 20 // this count includes the header row
	maxCellLength      = 32_767  // in UTF-16 code units
	maxSheetNameLength = 31
)

const otherFormatsHint = "write csv or parquet, which have no such limit"

// Check returns an error if rows with the given schema cannot be written with the given options.
func Check(schema types.Schema, o connect.Options) error {
	const forbidden = `\/?*[]:`
	switch name := o.Sheet; {
	case len(schema) > maxColumns:
		return &connect.Error{
			Msg:  fmt.Sprintf("a sheet can have at most %d columns, but the result has %d", maxColumns, len(schema)),
			Hint: otherFormatsHint,
		}
	case len(o.Key) > 0:
		return &connect.Error{
			Msg: "the key option cannot update a workbook, because rewriting it would lose its other sheets, " +
				"formulas and formatting",
			Hint: "store the table as parquet or csv, and create the workbook from that table",
		}
	case o.Null != nil:
		return &connect.Error{
			Msg:  "option null does not apply when writing xlsx",
			Hint: "NULL is written as an empty cell; use coalesce to write another value",
		}
	case utf16Length([]byte(name)) > maxSheetNameLength, strings.ContainsAny(name, forbidden),
		strings.Trim(name, "'") != name, strings.ContainsFunc(name, func(r rune) bool { return r < ' ' }):
		return &connect.Error{
			Msg: fmt.Sprintf("%q is not a valid sheet name", name),
			Hint: fmt.Sprintf("a sheet name can have at most %d characters, cannot contain any of %s, "+
				"and cannot start or end with an apostrophe",
				maxSheetNameLength, forbidden),
		}
	}
	return nil
}

// NewSink returns a sink that writes a workbook with one sheet. Rows are streamed with inline
// strings, so memory use does not grow with the file. The display argument is the file name used in
// errors, and may be empty.
func NewSink(out write.Output, display string, schema types.Schema, o connect.Options) (connect.Sink, error) {
	if err := Check(schema, o); err != nil {
		return nil, err
	}
	e := &sheetEncoder{display: display, columns: make([]cellWriter, len(schema))}
	for i, f := range schema {
		e.columns[i] = newCellWriter(i, f)
	}
	if err := e.begin(o.Header == nil || *o.Header); err != nil {
		return nil, err
	}
	p := &packageWriter{Output: out, zip: zip.NewWriter(out)}
	for _, part := range fixedParts(cmp.Or(o.Sheet, "Sheet1")) {
		if err := p.create(part.name); err != nil {
			return nil, err
		}
		if _, err := io.WriteString(p, xmlDeclaration+part.content); err != nil {
			return nil, err
		}
	}
	if err := p.create(sheetPart); err != nil {
		return nil, err
	}
	return write.New(e, p, true), nil
}

// packageWriter is an output that writes to the current part of a zip file.
type packageWriter struct {
	write.Output
	zip  *zip.Writer
	part io.Writer
}

func (p *packageWriter) create(name string) (err error) {
	modified := time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC) // a fixed time makes the output reproducible
	p.part, err = p.zip.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: modified})
	return err
}

// Write implements io.Writer.
func (p *packageWriter) Write(b []byte) (int, error) { return p.part.Write(b) }

// Commit writes the zip central directory and commits the output.
func (p *packageWriter) Commit() error {
	if err := p.zip.Close(); err != nil {
		return errors.Join(err, p.Abort())
	}
	return p.Output.Commit()
}

// sheetEncoder writes the XML of a sheet. It implements write.Encoder and write.Footer.
type sheetEncoder struct {
	display string
	columns []cellWriter
	start   []byte // everything before the first data row
	rows    int
	number  []byte // the current row number in decimal
}

// begin prepares the column widths and the header row, which is frozen so that it stays visible
// when scrolling.
func (e *sheetEncoder) begin(header bool) (err error) {
	dst := []byte(xmlDeclaration + `<worksheet xmlns="` + mainNamespace + `">`)
	if header {
		dst = append(dst, `<sheetViews><sheetView workbookViewId="0">`+
			`<pane ySplit="1" topLeftCell="A2" activePane="bottomLeft" state="frozen"/></sheetView></sheetViews>`...)
	}
	if len(e.columns) > 0 {
		dst = append(dst, "<cols>"...)
		for i, c := range e.columns {
			dst = fmt.Appendf(dst, `<col min="%d" max="%[1]d" width="%d" customWidth="1"/>`, i+1, c.width())
		}
		dst = append(dst, "</cols>"...)
	}
	if e.start = append(dst, "<sheetData>"...); header {
		e.start, err = e.appendRow(e.start, func(dst []byte, column int) ([]byte, error) {
			c := &e.columns[column]
			return c.appendText(dst, e.number, headerStyle, []byte(c.field.Name))
		})
	}
	return err
}

// Header implements write.Encoder.
func (e *sheetEncoder) Header(dst []byte) []byte { return append(dst, e.start...) }

// Footer implements write.Footer.
func (e *sheetEncoder) Footer(dst []byte) []byte { return append(dst, "</sheetData></worksheet>"...) }

// Row implements write.Encoder.
func (e *sheetEncoder) Row(cols []arrow.Array) (func(dst []byte, i int) ([]byte, error), error) {
	for column, values := range cols {
		e.columns[column].setValues(values)
	}
	return func(dst []byte, i int) ([]byte, error) {
		return e.appendRow(dst, func(dst []byte, column int) ([]byte, error) {
			return e.columns[column].appendCell(dst, e.number, i)
		})
	}, nil
}

func (e *sheetEncoder) appendRow(
	dst []byte, appendCell func(dst []byte, column int) ([]byte, error),
) (_ []byte, err error) {
	if e.rows++; e.rows > maxRows {
		return dst, &connect.Error{
			File: e.display,
			Msg: fmt.Sprintf("a sheet can have at most %d rows including the header, but the result has more",
				maxRows),
			Hint: "split the rows with partition_by, or " + otherFormatsHint,
		}
	}
	e.number = strconv.AppendInt(e.number[:0], int64(e.rows), 10)
	dst = append(append(append(dst, `<row r="`...), e.number...), `">`...)
	for column := range e.columns {
		if dst, err = appendCell(dst, column); err != nil {
			return dst, connect.WithFile(err, e.display)
		}
	}
	return append(dst, "</row>"...), nil
}
