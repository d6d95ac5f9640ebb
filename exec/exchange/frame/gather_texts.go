package frame

import (
	"fmt"
	"math"
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect/arrowipc/recast"
	"github.com/rainsql/rainsql/expr/vec"
)

// A viewHeader is an Arrow string view as two words. It starts with a length. This is followed
// either by up to twelve inline bytes, or by a prefix, a buffer index and an offset.
type viewHeader [2]uint64

func (h *viewHeader) size() uint32   { return uint32(h[0]) }
func (h *viewHeader) prefix() uint32 { return uint32(h[0] >> 32) }
func (h *viewHeader) buf() uint32    { return uint32(h[1]) }
func (h *viewHeader) off() uint32    { return uint32(h[1] >> 32) }

func (h *viewHeader) setPosition(buf, off int) { h[1] = uint64(uint32(buf)) | uint64(uint32(off))<<32 }

// A textGatherer collects the string data that the views of a frame or dictionary refer to. A
// buffer shared by several columns is sent once. If the views use less than half of a buffer, only
// the used bytes are copied and sent. The data sent is therefore at most twice the data needed,
// plus 1 KB per buffer.
type textGatherer struct {
	f     *Frame
	all   []viewedMemory
	at    map[*byte]int // index into the slice named all, keyed by the buffer's start address
	views []viewColumn
	sent  [][]byte
}

// A viewedMemory is a buffer that views refer to.
type viewedMemory struct {
	bytes  []byte
	lo, hi int // bounds of the referenced bytes
	need   int // number of referenced bytes; consecutive repeats of the same view count once
	number int // 1-based index into the slice named sent; 0 if the used bytes are copied instead
}

// viewColumn is a column of views.
type viewColumn struct {
	to    *preparedColumn
	heads []viewHeader
	from  []int32 // index in textGatherer.all for each of the column's buffers, or -1
	named int     // number of referenced buffers
	valid vec.Validity
	dirty bool // some NULL rows have non-empty views
}

func newTexts(f *Frame) *textGatherer { return &textGatherer{f: f} }

// add records the string data that a column of views refers to.
func (t *textGatherer) add(to *preparedColumn, a arrow.Array) {
	v := viewColumn{to: to, valid: vec.ValidityOf(a)}
	d := a.Data()
	to.values = values(d, recast.ViewSize)
	v.heads = recast.Slice[viewHeader](to.values)
	bufs := d.Buffers()[2:]
	v.from = make([]int32, len(bufs))
	for i := range v.from {
		v.from[i] = -1
	}
	null := to.nulls > 0
	var s *viewedMemory
	var before viewHeader
	last := uint32(math.MaxUint32)
	for i := range v.heads {
		h := &v.heads[i]
		if null && v.valid.Null(i) {
			v.dirty = v.dirty || *h != viewHeader{}
			continue
		}
		size := int(h.size())
		if size <= recast.InlineMax || *h == before {
			continue
		}
		before = *h
		if b := h.buf(); b != last {
			if v.from[b] < 0 {
				v.from[b] = t.source(bufs[b].Bytes())
				v.named++
			}
			s, last = &t.all[v.from[b]], b
		}
		off := int(h.off())
		s.lo, s.hi, s.need = min(s.lo, off), max(s.hi, off+size), s.need+size
	}
	t.views = append(t.views, v)
}

func (t *textGatherer) source(b []byte) int32 {
	at := unsafe.SliceData(b)
	if i, ok := t.at[at]; ok {
		if len(b) > len(t.all[i].bytes) {
			t.all[i].bytes = b
		}
		return int32(i)
	}
	if t.at == nil {
		t.at = map[*byte]int{}
	}
	t.at[at] = len(t.all)
	t.all = append(t.all, viewedMemory{bytes: b, lo: math.MaxInt})
	return int32(len(t.all) - 1)
}

// chooseSentBytes decides which bytes of each buffer to send, and rewrites the views accordingly.
func (t *textGatherer) chooseSentBytes() error {
	whole := len(t.all) < maxTexts
	gather := 0
	for i := range t.all {
		s := &t.all[i]
		switch {
		case whole && (s.hi <= 2*s.need || s.hi <= smallPiece):
			s.lo = 0 // keep the offsets, so that the views need no rewriting
		case whole && s.hi-s.lo <= 2*s.need:
		default:
			gather += s.need
			continue
		}
		t.sent = append(t.sent, s.bytes[s.lo:s.hi])
		s.number = len(t.sent)
	}
	if gather > MaxBytes {
		return fmt.Errorf("batch with %d bytes of string data is too large to send", gather)
	}
	gathered := t.f.scratch(gather)
	if gather > 0 {
		t.sent = append(t.sent, gathered)
	}
	used := 0
	for i := range t.views {
		used = t.views[i].rewriteViews(t, gathered, used)
	}
	if gather > 0 {
		t.sent[len(t.sent)-1] = gathered[:used] // do not send the uninitialized tail of the buffer
	}
	return nil
}

// rewriteViews makes a column's views refer to the data that is sent. Views that need no change are
// sent without copying. It returns the number of bytes used in the gathered buffer.
func (v *viewColumn) rewriteViews(t *textGatherer, gathered []byte, used int) int {
	same := !v.dirty && len(v.from) <= 8+2*v.named && len(v.from) <= maxTexts
	for _, i := range v.from {
		same = same && (i < 0 || t.all[i].number > 0 && t.all[i].lo == 0)
	}
	if same {
		v.to.refs = make([]int, len(v.from))
		for b, i := range v.from {
			if i >= 0 {
				v.to.refs[b] = t.all[i].number
			}
		}
		return used
	}
	v.to.values = t.f.scratch(len(v.heads) * recast.ViewSize)
	heads := recast.Slice[viewHeader](v.to.values)
	buf := make([]int32, len(t.sent)) // for each sent buffer, its 1-based index among the column's buffers
	refer := func(text int) int {
		if buf[text-1] == 0 {
			v.to.refs = append(v.to.refs, text)
			buf[text-1] = int32(len(v.to.refs))
		}
		return int(buf[text-1]) - 1
	}
	null := v.to.nulls > 0
	// the last copied view, before and after rewriting; cached because joins often repeat rows
	var was, became viewHeader
	for i := range v.heads {
		h := v.heads[i]
		switch {
		case null && v.valid.Null(i):
			h = viewHeader{}
		case h.size() > recast.InlineMax:
			s := &t.all[v.from[h.buf()]]
			switch {
			case s.number > 0:
				h.setPosition(refer(s.number), int(h.off())-s.lo)
			case h == was:
				h = became
			default:
				was = h
				n := copy(gathered[used:], s.bytes[h.off():][:h.size()])
				h.setPosition(refer(len(t.sent)), used)
				used += n
				became = h
			}
		}
		heads[i] = h
	}
	return used
}
