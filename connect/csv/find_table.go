package csv

import (
	"bytes"
	"fmt"
	"io"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/csv/layout"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

// tableInfo describes where the rows of a file are and how to read them.
type tableInfo struct {
	names   []string // names from the header; nil if there is no header
	width   int      // number of fields that the walker finds in each row; 0 if there is no header or row
	start   int64    // offset of the first row
	in      scan.Input
	notices []string
	careful bool // set if the text is normalized by layout.Rewriter
	style   *connect.CSVStyle
	written func() (*connect.TextLayout, error)
}

// findTable detects the parts of the file's layout that the options do not specify.
func (d *dialect) findTable(in scan.Input, display, format string, o connect.Options) (t tableInfo, err error) {
	given, err := d.givenLayout(format, o)
	if err != nil {
		return t, &connect.Error{File: display, Msg: err.Error()}
	}
	for n := 64 << 10; ; n *= 4 {
		head, eof, err := scan.ReadHead(in, 0, n)
		if err != nil {
			return t, scan.ReadError(err, display)
		}
		encoding, mark := layout.EncodingOf(head, eof)
		if given.Encoding != layout.Unknown && (mark == 0 || o.Encoding != "utf-16") {
			encoding = given.Encoding
		}
		text, returns := layout.Text(head[mark:], encoding, eof)
		if err := scan.CheckText(head, text, display); err != nil {
			given.Padded = layout.HasPadding(text) &&
				scan.CheckText(head, bytes.ReplaceAll(text, []byte{0}, nil), display) == nil
			if !given.Padded {
				return t, err
			}
		}
		if encoding == layout.Unknown {
			return t, &connect.Error{
				File: display, Msg: "the file is neither UTF-8 nor Windows-1252", Hint: encodingHint,
			}
		}
		l, ok := layout.Detect(text, eof, given)
		if !ok && n < scan.MaxRow {
			continue
		}
		if !ok {
			return t, &connect.Error{
				File: display, Line: 1, Msg: "the first row does not end within 64 MB",
				Hint: "check for an unclosed quote, or use quote = '' to disable quoting",
			}
		}
		if l.Width > scan.MaxColumns {
			return t, connect.WithFile(scan.TooManyColumns(), display)
		}
		if err := scan.ClaimColumns(l.Width); err != nil {
			return t, connect.WithFile(err, display)
		}
		if l.Fault != nil {
			return t, connect.WithFile(l.Fault, display)
		}
		if l.Encoding, l.Returns = encoding, returns; encoding == layout.Windows1252 {
			l.Likelier = layout.GuessLegacyEncoding(head[mark:])
		}
		if format == "tsv" && o.Delimiter == nil && l.Delimiter != '\t' && l.Delimiter != layout.None {
			l.Notices = append(l.Notices,
				fmt.Sprintf("the fields are separated by '%c', not by tabs as the extension suggests; "+
					"specify (delimiter = '%[1]c') to confirm", l.Delimiter))
		}
		if l.Padded {
			l.Notices = append(l.Notices, "removed the NUL bytes that pad the fields")
		}
		if t, err = d.applyLayout(in, l, int64(mark), text, o); err != nil {
			return t, scan.ReadError(err, display)
		}
		if l.Width > 0 {
			t.style = styleOf(l, mark > 0, text, o)
		}
		return t, nil
	}
}

// encodingHint is the hint for text in an unknown encoding.
const encodingHint = "specify the file's encoding, such as encoding = 'cp850', 'macintosh' or 'shift_jis'"

// applyLayout configures the dialect for a detected layout.
func (d *dialect) applyLayout(
	in scan.Input, l layout.Layout, mark int64, text []byte, o connect.Options,
) (tableInfo, error) {
	t := tableInfo{names: l.Names, width: l.Width, start: mark + int64(l.Below), in: in, notices: l.Notices}
	d.header = l.Header
	careful := o.Reading != nil && o.Reading.Careful
	if careful && l.Encoding == layout.UTF8 && o.Encoding == "" {
		var err error
		if l.Encoding, err = encodingAfterHead(in, mark); err != nil {
			return t, err
		}
	}
	name := l.Encoding.Legacy()
	foreign := name != "" && o.Encoding == ""
	if foreign {
		other := "to override this, set an encoding such as encoding = 'windows-1252' or 'gbk'"
		switch {
		case l.Likelier != layout.Unknown:
			other = "its characters suggest encoding = '" + l.Likelier.Legacy() + "'"
		case l.Encoding == layout.Windows1252:
			other = "to override this, set an encoding such as encoding = 'windows-1251' or 'gbk'"
		}
		t.notices = append(t.notices, "the file is not UTF-8 and was read as "+name+"; "+other)
	}
	switch {
	case t.width == 0:
		t.start = mark
		return t, nil
	case t.width == 1 && len(t.names) == 1:
		d.other = connect.OtherDelimiter(t.names[0])
	}
	found, whole := l, hasClosedQuotes(text[:min(l.Below, len(text))], l.Quote)
	t.written = func() (*connect.TextLayout, error) { return layoutToFollow(found, whole, foreign) }
	if !careful && !l.Odd && !l.Blanks && !l.Returns && l.Escape == 0 && l.Comment == 0 && l.Encoding == layout.UTF8 &&
		whole {
		d.sep, d.quote, d.quoting, d.odd = l.Delimiter, l.Quote, l.Quote != 0, connect.ErrOdd
		return t, nil
	}
	d.sep, d.quote, d.quoting = layout.Separator, layout.Quote, true
	t.careful, t.start = true, 0
	if t.width == 1 {
		t.width, d.spare = 2, 1
	}
	t.in = scan.Rewrite(in, mark, func(r io.Reader) io.Reader { return layout.NewRewriter(r, l) })
	return t, nil
}

// givenLayout returns the parts of the layout that are specified by the options.
func (d *dialect) givenLayout(format string, o connect.Options) (layout.GivenLayout, error) {
	g := layout.GivenLayout{Usual: ',', Skip: -1, Header: o.Header, Names: len(o.Columns)}
	if format == "tsv" {
		g.Usual = '\t'
	}
	if o.Delimiter != nil {
		g.Delimiter = d.sep
	}
	if o.Quote != nil {
		g.Quote = new(byte)
		if d.quoting {
			*g.Quote = d.quote
		}
	}
	if o.Skip != nil {
		g.Skip = *o.Skip
	}
	var err error
	if o.Escape != nil {
		g.Escape = new(byte)
		if *g.Escape, err = parseSingleByte("escape", o.Escape); err != nil {
			return g, err
		}
	}
	if o.Comment != nil {
		g.Comment = new(byte)
		if *g.Comment, err = parseSingleByte("comment", o.Comment); err != nil {
			return g, err
		}
	}
	if o.Encoding != "" {
		g.Encoding = layout.EncodingNamed(o.Encoding)
	} else if slices.ContainsFunc(o.Columns, func(c types.Field) bool { return c.Type.Kind == types.Bytes }) {
		g.Encoding = layout.UTF8 // BYTES columns must not be transcoded
	}
	return g, nil
}
