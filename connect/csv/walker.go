package csv

import (
	"bytes"
	"fmt"
	"math"
	"math/bits"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/scan"
)

// walker uses the masks of a chunk to find rows and fields.
type walker struct {
	dialect
	width int   // required number of fields per row
	cols  []int // indexes of the columns to locate, ascending
	// special is the quote character, which marks the start of a quoted field. If quoting is
	// disabled, the value is 256, which matches no byte.
	special int
	m       *byteMasks
	data    []byte
	last    bool
	pos     int         // offset of the next row
	bad     int         // offset of the misplaced quote; math.MaxInt if there is none
	fault   *scan.Fault // error for a misplaced quote
}

func newWalker(d dialect, width int, cols []int) *walker {
	w := &walker{dialect: d, width: width, cols: cols, special: 256, m: maskPool.Get().(*byteMasks)}
	if d.quoting {
		w.special = int(d.quote)
	}
	return w
}

// Close returns the masks to the pool.
func (w *walker) Close() {
	if w.m != nil {
		maskPool.Put(w.m)
		w.m, w.data = nil, nil
	}
}

// At returns the offset of the next row.
func (w *walker) At() int { return w.pos }

// Begin classifies the chunk.
func (w *walker) Begin(c scan.Chunk) scan.ChunkSummary {
	w.data, w.last = c.Data, c.Last
	w.fault, w.bad = nil, math.MaxInt
	n := len(c.Data)
	blocks := n/blockBytes + 1 // one extra byte for a missing final newline
	w.m.resize(blocks)
	quote := w.quote
	if !w.quoting {
		quote = '\n' // any byte will do, because the quote mask is not used
	}
	sum := classify(c.Data[:blocks*blockBytes], w.sep, quote, w.m)
	r := quoteResolver{walker: w, start: 0}
	if c.Mid {
		r.start = -1
	}
	switch {
	case w.quoting && (sum.quote != 0 || c.InQuote):
		r.inQuote = c.InQuote
		r.resolveChunk()
	case c.Mid:
		r.firstNewline(0, blocks)
	}
	if c.Last && n > 0 && !r.inQuote && c.Data[n-1] != '\n' {
		w.m.nl[n/blockBytes] |= 1 << (n % blockBytes)
	}
	w.pos = max(r.start, 0)
	return scan.ChunkSummary{Start: r.start, High: sum.high != 0, InQuote: r.inQuote}
}

// findEnd returns the offset of the newline that ends the row at p, and the number of separators in
// the row. The ok result is false if the row does not end in this chunk.
func (w *walker) findEnd(p int) (end, seps int, ok bool) {
	b := p / blockBytes
	from := ^uint64(0) << (p % blockBytes)
	sep, nl := w.m.sep[b]&from, w.m.nl[b]&from
	for nl == 0 {
		seps += bits.OnesCount64(sep)
		b++
		if b >= len(w.m.nl) {
			return 0, 0, false
		}
		sep, nl = w.m.sep[b], w.m.nl[b]
	}
	k := bits.TrailingZeros64(nl)
	return b*blockBytes + k, seps + bits.OnesCount64(sep&(1<<k-1)), true
}

// Rows locates the requested fields in at most the given number of rows.
func (w *walker) Rows(out *column.Spans, max, limit int) (more bool, err error) {
	out.Rows = 0
	// Skip the fast path for wider tables, where finding every field end may be wasteful.
	for even := w.width <= maxFieldEnds/8; even && out.Rows < max; {
		even = w.locateEvenRows(out, max, limit)
	}
	p := w.pos
	for out.Rows < max {
		if p >= limit || p >= len(w.data) {
			w.pos = p
			return false, nil
		}
		end, seps, ok := w.findEnd(p)
		if !ok || end > w.bad {
			w.pos = p
			return false, w.faultOfRow()
		}
		if seps != w.width-1 {
			keep, err := w.fixRowWidth(out, p, end, seps)
			if err != nil {
				w.pos = p
				return false, err
			}
			if keep {
				w.padOrCutRow(out, p, end)
			}
		} else {
			w.locate(out, p, end)
		}
		p = end + 1
	}
	w.pos = p
	return true, nil
}

// faultOfRow returns the error in the current row, if any.
func (w *walker) faultOfRow() error {
	if w.fault != nil {
		return w.fault
	}
	return nil
}

// Count counts and skips all rows that start before the given limit offset.
func (w *walker) Count(out *column.Spans, limit int) (rows int, err error) {
	p := w.pos
	for p < limit && p < len(w.data) {
		end, seps, ok := w.findEnd(p)
		if !ok || end > w.bad {
			err = w.faultOfRow()
			break
		}
		keep := true
		if seps != w.width-1 {
			if keep, err = w.fixRowWidth(out, p, end, seps); err != nil {
				break
			}
		}
		if keep {
			rows++
		}
		p = end + 1
	}
	w.pos = p
	return rows, err
}

// fixRowWidth applies the error policy to a row that has the wrong number of fields. If the result
// named keep is true, the row must be padded or truncated; otherwise it is skipped.
func (w *walker) fixRowWidth(out *column.Spans, p, end, seps int) (keep bool, err error) {
	if rest := bytes.TrimLeft(w.data[p:end], " \t"); len(rest) == 0 || len(rest) == 1 && rest[0] == '\r' {
		return false, nil // skip a blank line
	}
	switch w.policy {
	case connect.SkipRows:
		if out.Skipped++; out.Reject != nil {
			out.Reject(p, connect.Error{Msg: w.widthMismatch(seps)})
		}
		return false, nil
	case connect.Nullify:
		out.Nulled++
		return true, nil
	}
	hint := "use on_error = 'skip' to skip such rows or on_error = 'null' to pad them"
	if w.quoting && bytes.IndexByte(w.data[p:end], w.quote) >= 0 {
		hint += ", or use quote = '' to disable quoting"
	}
	if w.data[p] == '#' {
		hint = "use comment = '#' to skip comment lines, on_error = 'skip' to skip such rows, " +
			"or on_error = 'null' to pad them"
	}
	if w.width == 1 && w.other != "" {
		hint = fmt.Sprintf("if the fields are separated by %s, add (delimiter = '%[1]s') after the file name", w.other)
	}
	return false, &scan.Fault{At: p, Err: connect.Error{Msg: w.widthMismatch(seps), Hint: hint}}
}

func (w *walker) widthMismatch(seps int) string {
	return fmt.Sprintf("row has %s, expected %d", plural(seps+1-w.spare, "field"), w.width-w.spare)
}

// RowText implements scan.RowTexts.
func (w *walker) RowText(start int, _ *connect.Error) []byte {
	end, _, _ := w.findEnd(start)
	return bytes.TrimSuffix(w.data[start:end], []byte{'\r'})
}

func plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// locate records the requested fields of a row. The row starts at offset p, has its newline at the
// given end offset, and must have the expected number of fields.
func (w *walker) locate(out *column.Spans, p, end int) {
	row := out.Rows
	out.Starts[row] = uint32(p)
	out.Rows++
	b := p / blockBytes
	seps, data := w.m.sep, w.data
	sep := seps[b] & (^uint64(0) << (p % blockBytes))
	start, passed := p, 0
	for k, col := range w.cols {
		if skip := col - passed; skip > 0 {
			for n := bits.OnesCount64(sep); n < skip; n = bits.OnesCount64(sep) {
				skip -= n
				b++
				sep = seps[b]
			}
			for ; skip > 1; skip-- {
				sep &= sep - 1
			}
			start = b*blockBytes + bits.TrailingZeros64(sep) + 1
			sep &= sep - 1
		}
		if col == w.width-1 {
			stop := end
			if stop > start && data[stop-1] == '\r' {
				stop--
			}
			out.Cols[k][row] = w.field(start, stop)
			return
		}
		for sep == 0 {
			b++
			sep = seps[b]
		}
		stop := b*blockBytes + bits.TrailingZeros64(sep)
		sep &= sep - 1
		// The common case of w.field is inlined here. A call per field would add 10% to the scan
		// time.
		if start < stop && int(data[start]) != w.special && w.null == nil {
			out.Cols[k][row] = column.NewSpan(start, stop, column.Plain)
		} else {
			out.Cols[k][row] = w.field(start, stop)
		}
		start, passed = stop+1, col+1
	}
}

// field returns the span for data[start:end].
func (w *walker) field(start, end int) column.Span {
	if start == end {
		return column.Missing
	}
	if w.quoting && w.data[start] == w.quote && end-start >= 2 {
		kind := column.Quoted
		if bytes.IndexByte(w.data[start+1:end-1], w.quote) >= 0 {
			kind = column.Escaped
		}
		return column.NewSpan(start+1, end-1, kind)
	}
	if w.null != nil && bytes.Equal(w.data[start:end], w.null) {
		return column.Missing
	}
	return column.NewSpan(start, end, column.Plain)
}

// padOrCutRow locates the fields of a row that has too few or too many fields. Missing fields are
// NULL, and extra fields are ignored.
func (w *walker) padOrCutRow(out *column.Spans, p, end int) {
	row := out.Rows
	out.Starts[row] = uint32(p)
	out.Rows++
	if end > p && w.data[end-1] == '\r' {
		end--
	}
	k := 0
	for col := 0; k < len(w.cols); col++ {
		stop := w.nextSep(p, end)
		if col == w.cols[k] {
			out.Cols[k][row] = w.field(p, stop)
			k++
		}
		if stop == end {
			break
		}
		p = stop + 1
	}
	for ; k < len(w.cols); k++ {
		out.Cols[k][row] = column.Missing
	}
}

// nextSep returns the offset of the first separator at or after p, or the end offset if there is
// none.
func (w *walker) nextSep(p, end int) int {
	b := p / blockBytes
	sep := w.m.sep[b] & (^uint64(0) << (p % blockBytes))
	for sep == 0 {
		b++
		if b*blockBytes >= end {
			return end
		}
		sep = w.m.sep[b]
	}
	return min(end, b*blockBytes+bits.TrailingZeros64(sep))
}
