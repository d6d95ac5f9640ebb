// Package xlsx reads a sheet of an Excel workbook (ISO/IEC 29500) as csv text, so that its header and types are found as those of a csv are.
//
// The text is made while it is read. Only the styles and the first shared strings are held in memory. excelize, the maintained library, would make every query start 4.6 ms later, and
// the small ones end silently where a file is cut.
package xlsx

import (
	"archive/zip"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/scan"
)

// The limits are fixed because a workbook is opened during planning, before there is a memory
// budget. They are far above what spreadsheet programs write: Excel allows 32,767 characters in a
// cell and 65,490 cell styles. docs/FILES.md lists them.
const (
	maxPartBytes      = 64 << 20  // of each part that describes the workbook, decompressed
	maxTableBytes     = 8 << 20   // of the sheets, links or styles that are kept of such a part
	maxSharedBytes    = 512 << 20 // of the shared strings
	maxSharedInMemory = 8 << 20   // of these; the rest is in a temporary file
	maxRowBytes       = 16 << 20  // of the values of a row, and therefore of one cell
	maxTagBytes       = 1 << 20   // of a start tag plus the start tags of its ancestors
	maxDepth          = 1000      // of nested elements
	maxColumns        = 16_384    // as Excel has it
)

const contentTypeHint = "save it anew in the spreadsheet"

func limitError(format string, args ...any) error {
	return &connect.Error{
		Msg:  fmt.Sprintf(format, args...) + ", which is the limit for a workbook",
		Hint: "save it again in a spreadsheet program, or export the sheet as CSV",
		Err:  errors.ErrUnsupported,
	}
}

// workbook is an open workbook.
type workbook struct {
	files    *zip.Reader
	sheets   []sheet
	shared   sharedStrings
	dates    []dateKind // by style
	from1904 bool       // dates count from then

	tableBytes int // an estimate for sheets and dates
}

// sheet is a name with the part that has its cells.
type sheet struct{ name, part string }

// Open returns the rows of a sheet as csv, with empty fields for empty cells; "" is the first sheet. It owns in unless it fails. others are the names of the sheets that are not read.
func Open(in scan.Input, sheetName, display string) (text scan.Input, others []string, err error) {
	opened, others, err := OpenSheet(context.Background(), in, sheetName, display)
	if err != nil {
		return nil, nil, err
	}
	return opened, others, nil
}

// OpenSheet is Open with a context. Opening reads the whole sheet once; ctx bounds only that.
func OpenSheet(ctx context.Context, in scan.Input, sheetName, display string) (_ *Sheet, others []string, err error) {
	w := &workbook{}
	defer func() {
		if err == nil {
			return
		}
		_ = w.shared.close() // only temporary files
		if _, described := errors.AsType[*connect.Error](err); described {
			err = connect.WithFile(err, display)
		} else if ctx.Err() != nil {
			err = context.Cause(ctx)
		} else {
			err = &connect.Error{File: display, Msg: "the workbook is damaged: " + err.Error(), Hint: contentTypeHint, Err: err}
		}
	}()
	if in.Size() < 0 {
		return nil, nil, &connect.Error{File: display, Msg: "a workbook cannot be read from a pipe, as its index is at the end", Hint: "write it to a file first"}
	}
	scan.Prefetch(in, 0, in.Size())
	if w.files, err = zip.NewReader(in, in.Size()); err != nil {
		return nil, nil, &connect.Error{File: display, Msg: "is not an Excel workbook: " + err.Error(), Hint: "give its true format: (format = '…')", Err: err}
	}
	if err := w.readIndex(ctx); err != nil {
		return nil, nil, err
	}
	names := make([]string, len(w.sheets))
	for i, s := range w.sheets {
		names[i] = s.name
	}
	at := 0
	if sheetName != "" {
		if at = slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(name, sheetName) }); at < 0 {
			return nil, nil, &connect.Error{File: display, Msg: fmt.Sprintf("has no sheet %q", sheetName), Hint: connect.Suggest(sheetName, names)}
		}
	}
	if err := w.readShared(ctx); err != nil {
		return nil, nil, err
	}
	width, err := w.width(ctx, w.sheets[at].part)
	if err != nil {
		return nil, nil, err
	}
	r, err := w.newRows(context.WithoutCancel(ctx), w.sheets[at].part, width)
	if err != nil {
		return nil, nil, err
	}
	return &Sheet{scan.NewBufferedStream(&csvReader{rows: r}), r, in}, slices.Delete(names, at, at+1), nil
}

// Sheet is the CSV text of a sheet. It owns the workbook file.
type Sheet struct {
	*scan.BufferedStream
	rows *rows
	file scan.Input
}

// HeldBytes returns the memory that the workbook's tables take while the sheet is open.
func (in *Sheet) HeldBytes() int64 {
	w := in.rows.book
	return int64(w.shared.held + w.tableBytes)
}

// Close closes the file.
func (in *Sheet) Close() error {
	return errors.Join(in.rows.close(), in.rows.book.shared.close(), in.file.Close())
}

// readIndex finds the sheets and the styles of dates.
func (w *workbook) readIndex(ctx context.Context) error {
	var book struct {
		Properties struct {
			Date1904 string `xml:"date1904,attr"`
		} `xml:"workbookPr"`
		Sheets []struct {
			Name string `xml:"name,attr"`
			ID   string `xml:"http://schemas.openxmlformats.org/officeDocument/2006/relationships id,attr"`
			IDOf string `xml:"http://purl.oclc.org/ooxml/officeDocument/relationships id,attr"` // of the strict variant
		} `xml:"sheets>sheet"`
	}
	if err := w.readPart(ctx, "xl/workbook.xml", &book); err != nil {
		return err
	}
	var links struct {
		List []struct {
			ID     string `xml:"Id,attr"`
			Target string `xml:"Target,attr"`
		} `xml:"Relationship"`
	}
	if err := w.readPart(ctx, "xl/_rels/workbook.xml.rels", &links); err != nil {
		return err
	}
	parts := map[string]string{}
	for _, l := range slices.Backward(links.List) { // of links with the same ID, the first one wins
		part, absolute := strings.CutPrefix(l.Target, "/")
		if !absolute {
			part = path.Join("xl", l.Target)
		}
		if !strings.Contains(part, "chartsheets/") {
			parts[l.ID] = part
		}
	}
	for _, s := range book.Sheets {
		if part, ok := parts[cmp.Or(s.ID, s.IDOf)]; ok {
			w.sheets = append(w.sheets, sheet{s.Name, part})
		}
	}
	if len(w.sheets) == 0 {
		return errors.New("it has no sheets")
	}
	w.from1904 = book.Properties.Date1904 == "1" || book.Properties.Date1904 == "true"
	var styles struct {
		Formats []struct {
			ID   int    `xml:"numFmtId,attr"`
			Code string `xml:"formatCode,attr"`
		} `xml:"numFmts>numFmt"`
		Cells []struct {
			Format int `xml:"numFmtId,attr"`
		} `xml:"cellXfs>xf"`
	}
	if err := w.readPart(ctx, "xl/styles.xml", &styles); err != nil && !errors.Is(err, errNoPart) {
		return err
	}
	kinds := map[int]dateKind{}
	for _, f := range styles.Formats {
		kinds[f.ID] = kindOfCode(f.Code)
	}
	for _, c := range styles.Cells {
		kind, custom := kinds[c.Format]
		if !custom {
			kind = builtinDates[c.Format]
		}
		w.dates = append(w.dates, kind)
	}
	return nil
}

var errNoPart = errors.New("a part is missing")

func (w *workbook) open(ctx context.Context, part string) (io.ReadCloser, error) {
	for _, f := range w.files.File {
		if strings.EqualFold(f.Name, part) {
			r, err := f.Open()
			if err != nil {
				return nil, err
			}
			return &partReader{r, ctx}, nil
		}
	}
	return nil, fmt.Errorf("%w: %s", errNoPart, part)
}

// partReader stops when its context ends: a small file can decompress to gigabytes.
type partReader struct {
	io.ReadCloser
	ctx context.Context
}

// Read implements io.Reader.
func (r *partReader) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.ReadCloser.Read(p)
}

// tableDecoder bounds a part that is decoded as a whole, by counting the elements that readIndex keeps.
type tableDecoder struct {
	*decoder
	part  string
	bytes int
}

// Token implements xml.TokenReader.
func (d *tableDecoder) Token() (xml.Token, error) {
	const entryBytes = 32
	t, err := d.decoder.Token()
	if e, ok := t.(xml.StartElement); ok {
		switch e.Name.Local {
		case "xf":
			d.bytes += entryBytes
		case "sheet", "Relationship", "numFmt":
			d.bytes += 2*entryBytes + d.tokenBytes()
		}
	}
	switch {
	case d.bytes > maxTableBytes:
		return nil, limitError("the entries of %s take more than %d MB", d.part, maxTableBytes>>20)
	case d.in.offset > maxPartBytes:
		return nil, limitError("%s is larger than %d MB", d.part, maxPartBytes>>20)
	}
	return t, err
}

func (w *workbook) readPart(ctx context.Context, part string, into any) error {
	r, err := w.open(ctx, part)
	if err != nil {
		return err
	}
	defer r.Close() //nolint:errcheck // only read
	d := &tableDecoder{decoder: newDecoder(r), part: part}
	err = xml.NewTokenDecoder(d).Decode(into)
	w.tableBytes += d.bytes
	return err
}

// readShared reads the texts that cells share.
func (w *workbook) readShared(ctx context.Context) error {
	r, err := w.open(ctx, "xl/sharedStrings.xml")
	if errors.Is(err, errNoPart) {
		return nil
	} else if err != nil {
		return err
	}
	defer r.Close() //nolint:errcheck // only read
	d := newDecoder(r)
	for {
		name, err := d.nextStart()
		if errors.Is(err, io.EOF) {
			return w.shared.finish()
		} else if err != nil {
			return err
		}
		if name != "si" {
			continue
		}
		text, err := d.text("si")
		if err != nil {
			return err
		}
		if err := w.shared.add(text); err != nil {
			return err
		}
	}
}
