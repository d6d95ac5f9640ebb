package layout

import (
	"bytes"
	"io"

	"github.com/rainsql/rainsql/connect"
)

// Separator and Quote are the delimiter and the quote character of rewritten text. The separator
// almost never occurs in real data.
const (
	Separator = 0x1F
	Quote     = '"'
)

// pieceBytes is the size of a single read.
const pieceBytes = 128 << 10

// A Rewriter reads text with a given Layout and produces the standard form that the fast reader
// requires: UTF-8, a single separator, and quotes around whole fields. It preserves line numbers by
// replacing the header and all other non-row lines with blank lines. In a single-column table, each
// row gets an extra empty field to distinguish it from a blank line.
type Rewriter struct {
	src    io.Reader
	layout Layout

	raw   []byte // input that is not yet decoded
	text  []byte // decoded input
	at    int    // offset of the next row in the text field
	ends  lineEnds
	cr    bool // a trailing CR is held back because it may start a CRLF
	ended bool
	err   error // error from the src reader, returned after all earlier output

	out   []byte
	from  int // offset of the first unread byte in the output buffer
	row   row
	lines int64 // number of lines consumed
	skip  int   // lines left to skip
	head  bool  // the header has not been seen yet
}

// NewRewriter returns a Rewriter that reads from src, which must be positioned after any byte order
// mark.
func NewRewriter(src io.Reader, l Layout) *Rewriter {
	return &Rewriter{src: src, layout: l, skip: l.Skip, head: l.Header}
}

// Read implements io.Reader.
func (w *Rewriter) Read(p []byte) (int, error) {
	for w.from == len(w.out) {
		w.out, w.from = w.out[:0], 0
		for len(w.out) < pieceBytes && w.next() {
			continue
		}
		if len(w.out) > 0 {
			break
		}
		if w.ended && w.at == len(w.text) {
			if w.err != nil {
				return 0, w.err
			}
			return 0, io.EOF
		}
		w.fill()
	}
	n := copy(p, w.out[w.from:])
	w.from += n
	return n, nil
}

// fill reads and decodes more input.
func (w *Rewriter) fill() {
	w.text = w.text[:copy(w.text, w.text[w.at:])]
	w.at = 0
	have := len(w.raw)
	// grow geometrically to avoid reparsing a long row too often
	w.raw = append(w.raw, make([]byte, max(pieceBytes, len(w.text)))...)
	var err error
	// io.ReadFull is not used, because it would hide whether the source is truncated.
	for n := 0; have < len(w.raw) && err == nil; have += n {
		n, err = w.src.Read(w.raw[have:])
	}
	w.raw = w.raw[:have]
	if w.ended = err != nil; err != io.EOF { //nolint:errorlint // a wrapped EOF is an error
		w.err = err
	}
	var took int
	begin := len(w.text)
	if w.cr {
		w.text, w.cr = append(w.text, '\r'), false
	}
	if w.layout.Encoding == UTF8 {
		w.text, took = append(w.text, w.raw...), len(w.raw)
	} else {
		w.text, took = w.layout.Encoding.decode(w.text, w.raw, w.ended)
	}
	w.raw = w.raw[:copy(w.raw, w.raw[took:])]
	if w.layout.Returns {
		if n := len(w.text) - 1; !w.ended && n >= begin && w.text[n] == '\r' {
			w.text, w.cr = w.text[:n], true
		}
		w.ends.convert(w.text[begin:], w.ended)
	}
}

// next writes one row, or a blank line in place of a non-row line. It returns false if the buffered
// text does not contain the whole row.
func (w *Rewriter) next() bool {
	if w.at == len(w.text) {
		return false
	}
	if w.skip > 0 || w.layout.Comment != 0 && w.text[w.at] == w.layout.Comment {
		n := bytes.IndexByte(w.text[w.at:], '\n')
		if n < 0 {
			if !w.ended {
				return false
			}
			n = len(w.text) - w.at - 1
		}
		if w.skip == 0 {
			if err := w.layout.checkCommentLine(w.text[w.at:w.at+n], w.lines+1); err != nil {
				w.fail(err)
				return false
			}
		}
		w.at += n + 1
		w.skip = max(0, w.skip-1)
		w.lines++
		w.out = append(w.out, '\n')
		return true
	}
	next, ok := w.layout.parse(&w.row, w.text, w.at, w.ended)
	if !ok {
		return false
	}
	taken := w.text[w.at:next]
	if w.row.open >= 0 {
		w.open(w.text[w.at:w.row.open])
		return false
	}
	w.at = next
	w.lines += int64(bytes.Count(taken, newline))
	switch blank := w.row.blank(); {
	case blank && (w.layout.Width > 1 || w.head):
		w.out = append(w.out, '\n')
	case w.head:
		w.head = false
		for range bytes.Count(taken, newline) {
			w.out = append(w.out, '\n')
		}
	default:
		w.write()
	}
	return true
}

// open reports an unclosed quote and stops the rewriter. Its argument is the part of the row that
// precedes the quote.
func (w *Rewriter) open(before []byte) {
	line := w.lines + int64(bytes.Count(before, newline)) + 1
	w.fail(&connect.Error{
		Line: line, Msg: "unterminated quoted field",
		Hint: "add the closing quote, or use quote = '' to disable quoting",
	})
}

// fail stops the rewriter. Read returns the given error after the rows that have already been
// written.
func (w *Rewriter) fail(err error) {
	w.err, w.at, w.ended = err, len(w.text), true
}

func (w *Rewriter) write() {
	for i, f := range w.row.fields {
		if i > 0 {
			w.out = append(w.out, Separator)
		}
		if !w.row.quoted[i] && !needsQuotes(f) {
			w.out = append(w.out, f...)
			continue
		}
		w.out = append(w.out, Quote)
		for {
			n := bytes.IndexByte(f, Quote)
			if n < 0 {
				break
			}
			w.out = append(append(w.out, f[:n+1]...), Quote)
			f = f[n+1:]
		}
		w.out = append(append(w.out, f...), Quote)
	}
	if w.layout.Width == 1 {
		w.out = append(w.out, Separator)
	}
	w.out = append(w.out, '\n')
}

func needsQuotes(f []byte) bool {
	for _, c := range f {
		if c == Quote || c == Separator || c == '\n' || c == '\r' {
			return true
		}
	}
	return false
}

// Text converts the start of a file, after any byte order mark, to the form that Detect expects:
// UTF-8 with LF line endings. It also reports whether the lines ended in a lone CR.
func Text(head []byte, e Encoding, atEOF bool) (text []byte, returns bool) {
	text = head
	if e != UTF8 {
		text, _ = e.decode(make([]byte, 0, len(head)), head, atEOF)
	}
	if !hasReturnLineEnds(text) {
		return text, false
	}
	text = bytes.Clone(text)
	new(lineEnds).convert(text, atEOF)
	return text, true
}
