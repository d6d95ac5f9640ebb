package frame

import (
	"encoding/binary"
	"fmt"
)

// A frameWriter lays out the parts of a batch in sequence.
type frameWriter struct {
	f     *Frame
	meta  []byte // the header and the description
	body  [][]byte
	size  int    // size of the body
	small []byte // copies of short buffers, and padding
	done  int    // number of leading bytes in the field named small that were already added to the body
}

// smallPiece is the size up to which buffers are copied rather than referenced. Sending a separate
// slice costs about as much as copying this many bytes.
const smallPiece = 1 << 10

func (w *frameWriter) number(n int) { w.meta = binary.AppendUvarint(w.meta, uint64(n)) }

var zeros [8]byte

// put adds a buffer to the body.
func (w *frameWriter) put(b []byte) {
	w.size += alignToEight(len(b))
	if len(b) <= smallPiece {
		w.small = append(w.small, b...)
	} else {
		w.flush()
		w.body = append(w.body, b[:len(b):len(b)])
	}
	w.small = append(w.small, zeros[:alignToEight(len(b))-len(b)]...)
}

func (w *frameWriter) flush() {
	if n := len(w.small); n > w.done {
		w.body = append(w.body, w.small[w.done:n:n])
		w.done = n
	}
}

func (w *frameWriter) texts(t *textGatherer) {
	w.number(len(t.sent))
	for _, b := range t.sent {
		w.number(len(b))
		w.put(b)
	}
}

func (w *frameWriter) column(c *columnLayout, p *preparedColumn) {
	if c.layout == nullLayout {
		return
	}
	if c.layout == text {
		w.number(int(p.as))
	}
	w.number(p.nulls)
	if p.nulls > 0 {
		w.put(p.valid)
	}
	switch c.layout {
	case text:
		w.text(c, p)
	case list:
		w.number(p.children[0].n)
		w.put(p.values)
	case structure:
	default:
		w.put(p.values)
	}
	for i, child := range p.children {
		w.column(c.children[i], child)
	}
}

func (w *frameWriter) text(c *columnLayout, p *preparedColumn) {
	switch p.as {
	case asCodesWithDict:
		w.number(p.slot)
		w.number(p.dict.n)
		// The dictionary's size precedes its description in the frame, but is known only after the
		// dictionary is written.
		outer, at := w.meta, w.size
		w.meta = nil
		w.texts(p.dictTexts)
		w.column(c, p.dict)
		inner := w.meta
		w.meta = outer
		w.number(w.size - at)
		w.meta = append(w.meta, inner...)
	case asCodes:
		w.number(p.slot)
	default:
		w.number(len(p.refs))
		for _, r := range p.refs {
			w.number(r)
		}
	}
	w.put(p.values)
}

// finish assembles the frame from the description and the buffers.
func (w *frameWriter) finish() error {
	w.flush()
	binary.LittleEndian.PutUint32(w.meta[atDescribe:], uint32(len(w.meta)))
	w.meta = append(w.meta, zeros[:alignToEight(len(w.meta))-len(w.meta)]...)
	size := len(w.meta) + w.size
	if size > MaxBytes {
		return fmt.Errorf("batch of %d bytes is too large to send", size)
	}
	w.f.pieces, w.f.size = append([][]byte{w.meta}, w.body...), size
	return nil
}
