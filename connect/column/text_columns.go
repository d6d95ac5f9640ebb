package column

import (
	"encoding/binary"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// view is an arrow.ViewHeader stored as two words. The lo field holds the length and the first four
// bytes. The hi field holds either the next eight bytes or a buffer index and an offset. The layout
// assumes a little-endian machine, the only kind that rainsql supports.
type view struct{ lo, hi uint64 }

const inlineMax = 12 // the longest string that fits in the header

// inlineMask holds a pair of masks for each length. The masks select the bytes of an inline value
// in the view's prefix (lo) and in its remainder (hi).
var inlineMask = func() (m [inlineMax + 1]view) {
	for n := range m {
		m[n].lo = 1<<(8*min(n, 4)) - 1
		if n == inlineMax {
			m[n].hi = ^uint64(0)
		} else if n > 4 {
			m[n].hi = 1<<(8*(n-4)) - 1
		}
	}
	return m
}()

// viewColumn converts a STRING or BYTES column. Its views point into the chunk, or into a side
// buffer for values that had to be unescaped.
type viewColumn struct {
	fixedVector[view]
	dt      arrow.DataType
	domain  types.Domain // if set, the values are converted to the canonical text of a TIME or UUID
	utf8    bool
	json    bool // the spans hold raw JSON values, and Escaped spans need to be normalized
	quoted  bool // unquoted values are invalid
	long    bool // at least one value is not inline
	scratch []byte
}

// The indexes of a column's data buffers.
const (
	chunkBuffer = 0
	sideBuffer  = 1
)

func (c *viewColumn) Convert(t *ChunkText, spans []Span, at int) int {
	vals := c.vals[at : at+len(spans)]
	data := t.Data[:len(t.Data):cap(t.Data)]
	padded := data[:len(data)+Padding]
	check := c.utf8 && t.High
	if !c.utf8 && !t.RawBytes && text.HasByteEscape(t.Data) {
		return c.convertBytes(t, spans, at)
	}
	if c.domain != types.NoDomain {
		return c.convertDomain(t, spans, at)
	}
	if c.json && !t.CheckedJSON {
		return c.convertJSON(t, spans, at)
	}
	for i, s := range spans {
		kind := s.Kind()
		if kind >= Escaped {
			if kind == Null {
				c.setNull(at + i)
			} else if v, ok := c.unescape(t, s); ok {
				vals[i] = v
			} else {
				return i
			}
			continue
		}
		if c.quoted && kind == Plain {
			return i
		}
		start, end := int(s.start), int(s.end&^uint32(kindMask))
		if check && !utf8.Valid(data[start:end]) {
			return i
		}
		vals[i] = viewOf(padded, start, end-start, chunkBuffer, start)
		c.long = c.long || end-start > inlineMax
	}
	return -1
}

// convertBytes implements Convert for BYTES values that may contain \xNN escapes.
func (c *viewColumn) convertBytes(t *ChunkText, spans []Span, at int) int {
	for i, s := range spans {
		if s.Kind() == Null {
			c.setNull(at + i)
			continue
		}
		c.scratch = text.UnescapeBytes(c.scratch[:0], t.value(s))
		c.vals[at+i] = c.copyValue(t, c.scratch)
	}
	return -1
}

// convertDomain implements Convert for TIME and UUID. Empty strings become NULL.
func (c *viewColumn) convertDomain(t *ChunkText, spans []Span, at int) int {
	for i, s := range spans {
		if s.Kind() == Null || len(s.Bytes(t.Data)) == 0 {
			c.setNull(at + i)
			continue
		}
		canonical, ok := text.AppendCanonical(c.scratch[:0], c.domain, t.value(s))
		if c.scratch = canonical; !ok {
			return i
		}
		c.vals[at+i] = c.copyValue(t, canonical)
	}
	return -1
}

// convertJSON implements Convert for strings that must be validated as JSON. Empty strings and null
// become NULL.
func (c *viewColumn) convertJSON(t *ChunkText, spans []Span, at int) int {
	for i, s := range spans {
		if s.Kind() == Null || len(s.Bytes(t.Data)) == 0 {
			c.setNull(at + i)
			continue
		}
		v, _ := text.TrimJSON(t.value(s))
		switch {
		case v == nil || t.High && !utf8.Valid(v):
			return i
		case v[0] == 'n':
			c.setNull(at + i)
		default:
			c.scratch = text.AppendHeldJSON(c.scratch[:0], v)
			c.vals[at+i] = c.copyValue(t, c.scratch)
		}
	}
	return -1
}

// viewOf returns the view of the n bytes at data[start:]. At least Padding readable bytes must
// follow those bytes.
func viewOf(data []byte, start, n, buffer, offset int) view {
	head := data[start : start+inlineMax : len(data)]
	lo := uint64(binary.LittleEndian.Uint32(head))
	if n > inlineMax {
		return view{uint64(n) | lo<<32, uint64(buffer) | uint64(offset)<<32}
	}
	m := &inlineMask[n]
	return view{uint64(n) | lo&m.lo<<32, binary.LittleEndian.Uint64(head[4:]) & m.hi}
}

func (c *viewColumn) unescape(t *ChunkText, s Span) (view, bool) {
	if c.json {
		t.scratch = text.AppendHeldJSON(t.scratch[:0], s.Bytes(t.Data))
	} else {
		t.scratch = t.Unescape(t.scratch[:0], s.Bytes(t.Data))
	}
	if c.utf8 && t.High && !utf8.Valid(t.scratch) {
		return view{}, false
	}
	return c.copyValue(t, t.scratch), true
}

// copyValue returns the view of a value that does not appear verbatim in the chunk.
func (c *viewColumn) copyValue(t *ChunkText, b []byte) view {
	n := len(b)
	if n > inlineMax {
		c.long = true
		return viewOf(b, 0, n, sideBuffer, t.side.add(c.alloc, b))
	}
	var short [inlineMax]byte
	copy(short[:], b)
	return viewOf(short[:], 0, n, 0, 0)
}

func (c *viewColumn) Finish(t *ChunkText, rows int) arrow.Array {
	var more []*memory.Buffer
	if c.long {
		more = append(more, t.Buffer)
		if t.side.buf != nil {
			more = append(more, t.side.buf)
		}
	}
	c.long = false
	return c.finish(c.dt, rows, more...)
}

func (c *viewColumn) Release() {
	c.long = false
	c.fixedVector.Release()
}

// copiedTexts holds the strings of a batch that do not appear verbatim in the chunk.
type copiedTexts struct {
	buf *memory.Buffer
	n   int
}

// add appends a copy of b and returns its offset.
func (s *copiedTexts) add(alloc memory.Allocator, b []byte) int {
	if s.buf == nil {
		s.buf, s.n = memory.NewResizableBuffer(alloc), 0
	}
	if need := s.n + len(b); need > s.buf.Len() {
		const least = 4096
		s.buf.Resize(max(least, need, 2*s.buf.Len()))
	}
	at := s.n
	s.n += copy(s.buf.Bytes()[at:], b)
	return at
}

func (s *copiedTexts) release() {
	if s.buf != nil {
		s.buf.Release()
		s.buf = nil
	}
}
