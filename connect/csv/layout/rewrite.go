package layout

import (
	"bytes"
	"io"

	"github.com/rainsql/rainsql/connect"
)

// Separator and Quote are those of rewritten text. Hardly any text holds the separator.
const (
	Separator = 0x1F
	Quote     = '"'
)

// pieceBytes is how much is read at once.
const pieceBytes = 128 << 10

// Rewriter reads text that is written as a Layout says, and gives its rows as the quick reader knows them: UTF-8, one
// separator, quotes around whole fields. It keeps the number of lines, so that rows stay on theirs: a line that is no row is blank,
// and so is the header. Rows of a single column have an empty field behind it, which tells them from blank lines.
type Rewriter struct {
	src    io.Reader
	layout Layout

	raw   []byte // read and not decoded
	text  []byte // decoded
	at    int    // the next row in it
	ends  lineEnds
	cr    bool // the text goes on with a CR, which may belong to a CR LF
	ended bool
	err   error // that of src, once all before it has been given out

	out   []byte
	from  int // of out, not given out yet
	row   row
	lines int64 // that have been taken
	skip  int   // lines to pass over
	head  bool  // the header has not come yet
}

// NewRewriter returns a reader of the text of src behind a mark of its encoding.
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

// fill reads on.
func (w *Rewriter) fill() {
	w.text = w.text[:copy(w.text, w.text[w.at:])]
	w.at = 0
	have := len(w.raw)
	w.raw = append(w.raw, make([]byte, max(pieceBytes, len(w.text)))...) // a long row is not parsed again for each piece
	var err error
	for n := 0; have < len(w.raw) && err == nil; have += n { // io.ReadFull would hide whether src is truncated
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

// next writes one row, or a blank line for one that is none. It gives false where the text does not hold all of it.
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

// open ends the text where a quote opens that nothing closes, behind some of a row.
func (w *Rewriter) open(before []byte) {
	line := w.lines + int64(bytes.Count(before, newline)) + 1
	w.fail(&connect.Error{Line: line, Msg: "a quote that opens here is never closed", Hint: "close it; quote = '' turns quoting off"})
}

// fail ends the text, behind the rows before, with an error.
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

// Text returns the head of a file as Detect wants it, and completes the layout with how it is encoded. The head begins behind a mark.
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
