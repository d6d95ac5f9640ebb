package csv

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/csv/layout"
	"github.com/rainsql/rainsql/connect/scan"
)

// layoutToFollow takes the layout l of a file and returns the layout for reading text that is
// appended to the file. It returns an error if the file cannot be streamed. The argument named
// whole indicates that all quotes above the table are closed. The argument named foreign indicates
// that some text is not UTF-8 and no encoding was specified. In that case, only the columns without
// such text can be read.
func layoutToFollow(l layout.Layout, whole, foreign bool) (*connect.TextLayout, error) {
	fault := func(msg, hint string) (*connect.TextLayout, error) {
		return nil, &connect.Error{Msg: msg + ", which FOLLOW does not support", Hint: hint}
	}
	const apart = "change how the file is written, or query it without FOLLOW"
	switch {
	case l.Encoding != layout.UTF8 && !foreign:
		return fault("the file uses an encoding other than UTF-8",
			"write the file in UTF-8, or query it without FOLLOW")
	case l.Padded:
		return fault("the file has fields padded with NUL bytes", apart)
	case l.Returns:
		return fault("the file has lines that end in CR without LF", apart)
	case !whole:
		return fault("the file has an unclosed quote above the table", apart)
	case l.Short:
		return fault("the header has one field fewer than the rows",
			fmt.Sprintf("use header = false, skip = %d and columns = (name TYPE, …) to name all columns", l.Above+1))
	}
	w := &connect.TextLayout{Header: l.Header, Skip: l.Above, Foreign: foreign}
	if w.Odd = l.Odd && l.Within || l.Blanks || l.Escape != 0; w.Odd {
		w.Blanks, w.Escape, w.Comment, w.CommentGuessed = l.Blanks, formatByte(l.Escape), formatByte(l.Comment),
			l.CommentGuessed
	}
	if l.Width > 1 || l.Delimiter == layout.None {
		w.Delimiter = string(rune(l.Delimiter))
	}
	w.Quote = formatByte(l.Quote)
	return w, nil
}

// formatByte returns c as a string, or "" if c is 0.
func formatByte(c byte) string {
	if c == 0 {
		return ""
	}
	return string(rune(c))
}

func parseByte(text string) byte {
	if text == "" {
		return 0
	}
	return text[0]
}

// rewrittenLayout returns the layout for text that must be normalized. The table is assumed to
// start at the beginning of the file.
func rewrittenLayout(w *connect.TextLayout, format string) layout.Layout {
	l := layout.Layout{
		Encoding: layout.UTF8, Delimiter: parseByte(w.Delimiter), Quote: parseByte(w.Quote),
		Escape: parseByte(w.Escape), Comment: parseByte(w.Comment),
		CommentGuessed: w.CommentGuessed, Blanks: w.Blanks, Skip: w.Skip, Header: w.Header,
	}
	if l.Delimiter == 0 {
		if l.Delimiter = ','; format == "tsv" {
			l.Delimiter = '\t'
		}
	}
	return l
}

// findRewrittenTable is like findTable, but for a streamed file or file slice whose text must be
// normalized.
func (d *dialect) findRewrittenTable(in scan.Input, display, format string, w *connect.TextLayout) (tableInfo, error) {
	l := rewrittenLayout(w, format)
	first, start, _, err := firstRowOfRewritten(in, display, l)
	if err != nil {
		return tableInfo{}, err
	}
	t := tableInfo{width: len(first), careful: true}
	if l.Width = t.width; l.Header {
		t.names = first
	}
	from := start
	if slice, ok := in.(scan.Slice); ok && slice.From() > start {
		from, l.Skip, l.Header = slice.From(), 0, false
	}
	if d.sep, d.quote, d.quoting = layout.Separator, layout.Quote, true; t.width == 1 {
		t.width, d.spare = 2, 1
	}
	t.in = scan.Rewrite(in, from, func(r io.Reader) io.Reader { return layout.NewRewriter(r, l) })
	return t, nil
}

// firstRowOfRewritten returns the fields of the first row, which may be the header, along with the
// start of the text and the end of that row. The fields are nil if the row is incomplete.
func firstRowOfRewritten(
	in scan.Input, display string, l layout.Layout,
) (fields []string, start, end int64, err error) {
	if start, err = scan.TextStart(in, display); err != nil {
		return nil, 0, 0, err
	}
	for n := 64 << 10; ; n *= 4 {
		head, eof, err := scan.ReadHead(in, start, n)
		if err != nil {
			return nil, 0, 0, scan.ReadError(err, display)
		}
		fields, at := l.FirstRow(head, eof)
		if fields != nil || eof || n >= scan.MaxRow {
			return fields, start, start + int64(at), nil
		}
	}
}

// WholeRowsEndRewritten is like scan.RowEndFinder.LastRowEnd, but for text that must be normalized.
func WholeRowsEndRewritten(
	ctx context.Context, in scan.Input, from, maxBytes int64, display, format string, w *connect.TextLayout,
) (to int64, err error) {
	l, begin := rewrittenLayout(w, format), from
	if from == 0 {
		fields, start, end, err := firstRowOfRewritten(in, display, l)
		if err != nil || fields == nil {
			return 0, err
		}
		if begin = start; l.Header {
			begin = end
		}
	}
	return scan.WholeRowsEnd(ctx, in, display, begin, from, maxBytes, func(data []byte) (pos, end int) {
		end = l.WholeRows(data)
		return end, end
	})
}

// hasClosedQuotes reports whether the text has an even number of quotes. The fast reader requires
// this because it counts quotes from the start of the file.
func hasClosedQuotes(text []byte, quote byte) bool {
	return quote == 0 || bytes.Count(text, []byte{quote})%2 == 0
}
