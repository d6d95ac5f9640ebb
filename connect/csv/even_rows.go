package csv

import (
	"math/bits"

	"github.com/rainsql/rainsql/connect/column"
)

// maxFieldEnds is the maximum number of field ends that are recorded at a time.
const maxFieldEnds = 16 << 10

// locateEvenRows is the fast path for rows that have the expected number of fields. It locates the
// requested fields without validating each row separately. The result named more is false if the
// next row has a different number of fields or is incomplete.
func (w *walker) locateEvenRows(out *column.Spans, max, limit int) (more bool) {
	want := min(max-out.Rows, maxFieldEnds/w.width)
	ends := w.m.findEnds(w.pos, want*w.width)
	starts := out.Starts[out.Rows:][:min(want, len(ends)/w.width)]
	p, rows := w.pos, 0
	for i := range starts {
		end := int(ends[(i+1)*w.width-1])
		if p >= min(limit, len(w.data)) || end > w.bad || !w.m.isNewline(end) {
			break
		}
		starts[i] = uint32(p)
		p = end + 1
		rows++
	}
	// Each row ends with a newline. Any additional newline means that a row is too short and the
	// following rows are misaligned.
	if rows == 0 || w.m.newlines(w.pos, p) != rows {
		return false
	}
	for k, col := range w.cols {
		w.locateColumn(out.Cols[k][out.Rows:][:rows], starts, ends, col)
	}
	out.Rows += rows
	w.pos = p
	return rows == want
}

// locateColumn records the span of one field in each row.
func (w *walker) locateColumn(spans []column.Span, starts, ends []uint32, col int) {
	data, special, plain := w.data, w.special, w.null == nil
	for i := range spans {
		at := i*w.width + col
		start, stop := int(starts[i]), int(ends[at])
		if col > 0 {
			start = int(ends[at-1]) + 1
		}
		if col == w.width-1 && stop > start && data[stop-1] == '\r' {
			stop--
		}
		if plain && start < stop && int(data[start]) != special { // this is the common case of w.field, inlined
			spans[i] = column.NewSpan(start, stop, column.Plain)
		} else {
			spans[i] = w.field(start, stop)
		}
	}
}

// findEnds returns the end positions of the fields from p onward, including the last field of each
// row. It returns at least the requested number of positions if that many exist. The result is
// valid until the next call.
func (m *byteMasks) findEnds(p, want int) []uint32 {
	if m.ends == nil {
		m.ends = make([]uint32, maxFieldEnds+2*blockBytes)
	}
	b := p / blockBytes
	if want <= 0 || b >= len(m.sep) {
		return nil
	}
	return m.ends[:findEnds(m.ends, want, m.sep[b:], m.nl[b:], ^uint64(0)<<(p%blockBytes), uint32(b*blockBytes))]
}

// findEndsInWords is the portable implementation of findEnds. It stores the positions of the set
// bits of the sep and nl masks in the ends slice. The masks must have at least one word. The
// argument named from selects the bits to use in the first word, and the base argument is the
// position of that word.
func findEndsInWords(ends []uint32, want int, sep, nl []uint64, from uint64, base uint32) (n int) {
	for b := range sep {
		for found := (sep[b] | nl[b]) & from; found != 0; found &= found - 1 {
			ends[n] = base + uint32(bits.TrailingZeros64(found))
			n++
		}
		if n >= want {
			break
		}
		from = ^uint64(0)
		base += blockBytes
	}
	return n
}

func (m *byteMasks) isNewline(at int) bool { return m.nl[at/blockBytes]>>(at%blockBytes)&1 != 0 }

// newlines counts the newlines in [from, to), which must not be empty.
func (m *byteMasks) newlines(from, to int) int {
	a, b := from/blockBytes, (to-1)/blockBytes
	n := -bits.OnesCount64(m.nl[a]&(1<<(from%blockBytes)-1)) - bits.OnesCount64(m.nl[b]&^(1<<((to-1)%blockBytes+1)-1))
	for _, nl := range m.nl[a : b+1] {
		n += bits.OnesCount64(nl)
	}
	return n
}
