package frame

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
)

// An Encoder encodes the frames of one stream of an edge. All of its frames must reach the same
// Decoder in order, because both ends cache the same dictionaries. It is not safe for concurrent
// use.
type Encoder struct {
	mem   memory.Allocator
	cols  []*columnLayout
	dicts sentDictionaries
	err   error
}

// NewEncoder returns an encoder for batches with the given column types, in any layout that
// operators produce. Any memory that a frame needs in addition to the batch's own is allocated from
// mem. The caller must release the encoder.
func NewEncoder(mem memory.Allocator, cols []types.Type) (*Encoder, error) {
	c, err := columnLayouts(cols)
	if err != nil {
		return nil, fmt.Errorf("frame: %w", err)
	}
	return &Encoder{mem: mem, cols: c}, nil
}

// Held returns the size in bytes of the encoder's retained dictionaries, at most 64 MB.
func (e *Encoder) Held() int64 { return e.dicts.bytes }

// Release frees the retained dictionaries. Encoded frames remain valid.
func (e *Encoder) Release() { e.dicts.release() }

// Encode encodes message m as a frame, which the caller must release after sending it. The batch is
// borrowed. The frame holds its own references, so the caller may release the batch immediately but
// must not modify it. Arrays shared with other goroutines must have been prepared for sharing, as
// op.Batch.Retain does. The batch's Origin is not sent.
//
// Encode returns an error if the batch has a selection vector, does not have the planned types, or
// is too large for a frame. After an error the encoder is unusable, because its dictionaries may be
// out of sync with the decoder's.
func (e *Encoder) Encode(m Message) (*Frame, error) {
	if e.err != nil {
		return nil, e.err
	}
	f := New(e.mem)
	if err := e.encode(f, &m); err != nil {
		f.Release()
		e.err = fmt.Errorf("frame: %w", err)
		return nil, e.err
	}
	return f, nil
}

func (e *Encoder) encode(f *Frame, m *Message) error {
	switch m.Kind {
	case Batch:
		return e.batch(f, m)
	case EndSplit, Close, Error, Credit, Enough:
		rest := *m
		if !m.Kind.usesSplit() {
			rest.Split = -1
		}
		if m.Kind == Credit && (m.Split < 1 || m.Split > MaxCredit) {
			return fmt.Errorf("invalid credit %d", m.Split)
		}
		b, err := appendHead(make([]byte, 0, headSize), &rest, 0, 0)
		if err != nil {
			return err
		}
		if m.Kind == Error {
			b = append(b, truncateText(m.Text)...)
		}
		f.pieces, f.size = [][]byte{b}, len(b)
		return nil
	}
	return fmt.Errorf("unknown frame %s", m.Kind)
}

// truncateText truncates an error message to MaxText bytes of valid UTF-8.
func truncateText(s string) string {
	s = strings.ToValidUTF8(s, "\uFFFD")
	if len(s) <= MaxText {
		return s
	}
	n := MaxText
	for !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n]
}

func (e *Encoder) batch(f *Frame, m *Message) error {
	b := m.Batch
	switch {
	case b == nil:
		return errors.New("missing batch")
	case b.Sel != nil:
		return errors.New("a batch with a selection must be compacted before it is sent")
	case len(b.Cols) != len(e.cols):
		return fmt.Errorf("batch has %d columns, expected %d", len(b.Cols), len(e.cols))
	case b.Rows < 0 || b.Rows > MaxRows:
		return fmt.Errorf("batch of %d rows is too large to send", b.Rows)
	}
	p := framePreparation{e: e, f: f, texts: newTexts(f)}
	e.dicts.frame++
	parts := make([]*preparedColumn, len(b.Cols))
	for i, a := range b.Cols {
		c := e.cols[i]
		if a.Len() != b.Rows {
			return c.errorf("has %d rows, but the batch has %d", a.Len(), b.Rows)
		}
		a.Retain()
		var err error
		if parts[i], err = p.column(c, f.keepArray(a)); err != nil {
			return err
		}
	}
	if err := p.texts.chooseSentBytes(); err != nil {
		return err
	}
	w := frameWriter{f: f}
	var err error
	if w.meta, err = appendHead(make([]byte, 0, 256), m, b.Rows, len(b.Cols)); err != nil {
		return err
	}
	w.number(len(p.forget))
	for _, slot := range p.forget {
		w.number(slot)
	}
	w.texts(p.texts)
	for i, c := range e.cols {
		w.column(c, parts[i])
	}
	return w.finish()
}
