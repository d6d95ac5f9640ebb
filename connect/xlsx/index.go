package xlsx

import (
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/archive"
)

// relationship is a link from one part of the package to another (ISO/IEC 29500-2, section 9.3).
type relationship struct {
	ID     string `xml:"Id,attr"`
	Type   string `xml:"Type,attr"`
	Target string `xml:"Target,attr"`
}

// relationships returns the links of the named part of the workbook, or of the whole package if the
// name is empty. The targets of the links are resolved to part names.
func (w *workbook) relationships(ctx context.Context, part string) ([]relationship, error) {
	var links struct {
		List []relationship `xml:"Relationship"`
	}
	dir, name := path.Split(part)
	if err := w.readPart(ctx, dir+"_rels/"+name+".rels", &links); err != nil {
		return nil, err
	}
	for i, l := range links.List {
		target := strings.ReplaceAll(l.Target, `\`, "/")
		if !path.IsAbs(target) {
			target = dir + target
		}
		links.List[i].Target = partName(target)
	}
	return links.List, nil
}

// partName normalizes the name of a part or of a zip entry.
func partName(name string) string {
	return path.Clean("/" + strings.ReplaceAll(name, `\`, "/"))[1:]
}

// targetOf returns the first linked part of the given relationship type, or the fallback if there
// is none. Only the last path segment of the type is compared, because the strict and transitional
// variants of the format use different prefixes.
func targetOf(links []relationship, partType, fallback string) string {
	for _, l := range links {
		if path.Base(l.Type) == partType {
			return l.Target
		}
	}
	return fallback
}

// readIndex finds the sheets, the shared strings and the date styles.
func (w *workbook) readIndex(ctx context.Context) error {
	links, err := w.relationships(ctx, "")
	if err != nil && !errors.Is(err, errNoPart) {
		return err
	}
	main := targetOf(links, "officeDocument", "xl/workbook.xml")
	if strings.HasSuffix(main, ".bin") {
		return &connect.Error{
			Msg: "binary workbooks (.xlsb) are not supported", Hint: "save the workbook as .xlsx",
			Err: errors.ErrUnsupported,
		}
	}
	var book struct {
		Version struct {
			Application string `xml:"appName,attr"`
		} `xml:"fileVersion"`
		Properties struct {
			Date1904 string `xml:"date1904,attr"`
		} `xml:"workbookPr"`
		Sheets []struct {
			Name     string `xml:"name,attr"`
			State    string `xml:"state,attr"`
			ID       string `xml:"http://schemas.openxmlformats.org/officeDocument/2006/relationships id,attr"`
			StrictID string `xml:"http://purl.oclc.org/ooxml/officeDocument/relationships id,attr"`
		} `xml:"sheets>sheet"`
	}
	if err := w.readPart(ctx, main, &book); err != nil {
		return err
	}
	if links, err = w.relationships(ctx, main); err != nil {
		return err
	}
	parts := map[string]string{}
	for _, l := range slices.Backward(links) { // for duplicate IDs, the first link wins
		kind := path.Base(l.Type)
		if kind != "chartsheet" && kind != "dialogsheet" && !strings.Contains(l.Target, "chartsheets/") {
			parts[l.ID] = l.Target
		}
	}
	for _, s := range book.Sheets {
		if part, ok := parts[cmp.Or(s.ID, s.StrictID)]; ok {
			w.sheets = append(w.sheets, sheet{
				name: s.Name, part: part, hidden: s.State == "hidden" || s.State == "veryHidden",
			})
		}
	}
	if len(w.sheets) == 0 {
		return errors.New("it has no sheets")
	}
	w.from1904 = book.Properties.Date1904 == "1" || book.Properties.Date1904 == "true"
	w.ours = book.Version.Application == applicationName
	w.sharedPart = targetOf(links, "sharedStrings", path.Join(path.Dir(main), "sharedStrings.xml"))
	return w.readStyles(ctx, targetOf(links, "styles", path.Join(path.Dir(main), "styles.xml")))
}

func (w *workbook) readStyles(ctx context.Context, part string) error {
	var styles struct {
		Formats []struct {
			ID   int    `xml:"numFmtId,attr"`
			Code string `xml:"formatCode,attr"`
		} `xml:"numFmts>numFmt"`
		Cells []struct {
			Format int `xml:"numFmtId,attr"`
		} `xml:"cellXfs>xf"`
	}
	if err := w.readPart(ctx, part, &styles); err != nil && !errors.Is(err, errNoPart) {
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

var errNoPart = errors.New("a required part is missing")

func (w *workbook) open(ctx context.Context, part string) (io.ReadCloser, error) {
	decoded, _ := url.PathUnescape(part) // writers disagree on whether entry names are percent-encoded
	for _, f := range w.files.File {
		if name := partName(f.Name); strings.EqualFold(name, part) ||
			decoded != "" && strings.EqualFold(name, decoded) {
			r, err := archive.OpenFile(w.files, f)
			if err != nil {
				return nil, err
			}
			return &partReader{r, ctx}, nil
		}
	}
	return nil, fmt.Errorf("%w: %s", errNoPart, part)
}

// partReader reads a part of the workbook. It stops reading when its context is canceled, because a
// small file can decompress to gigabytes.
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

// tableDecoder limits the size of a workbook part that is decoded all at once. It does so by
// counting the elements that readIndex retains.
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
	defer r.Close() //nolint:errcheck // read-only
	d := &tableDecoder{decoder: newDecoder(r), part: part}
	err = xml.NewTokenDecoder(d).Decode(into)
	w.tableBytes += d.bytes
	return err
}
