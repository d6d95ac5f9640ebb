package frame

import (
	"errors"
	"fmt"
	"unicode/utf8"
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// A Decoder decodes the frames of one Encoder. It must receive all of them, in order. It is not
// safe for concurrent use, but the batches that it returns may be passed to other goroutines.
type Decoder struct {
	mem   memory.Allocator
	cols  []*columnLayout
	dicts dictionaryCache
	err   error
}

// NewDecoder returns a decoder for batches with the given column types. Dictionaries that outlive
// their frame are copied into memory from mem. The caller must release the decoder.
func NewDecoder(mem memory.Allocator, cols []types.Type) (*Decoder, error) {
	c, err := columnLayouts(cols)
	if err != nil {
		return nil, fmt.Errorf("frame: %w", err)
	}
	return &Decoder{mem: mem, cols: c}, nil
}

// Held returns the size in bytes of the decoder's cached dictionaries, at most 64 MB.
func (d *Decoder) Held() int64 { return d.dicts.bytes }

// Release frees the cached dictionaries. Decoded batches remain valid.
func (d *Decoder) Release() { d.dicts.release() }

// Decode decodes a received frame, which it borrows. The caller owns the message's batch. The
// batch's arrays keep the frame's memory alive, so the frame itself may be released immediately. A
// caller that keeps only a few rows of a batch for a long time should compact the batch.
//
// An error means that the frame is malformed. The error identifies the problem, the column
// (counting from 1) and the row (counting from 0). Decode allocates only array metadata and copies
// of the dictionaries in the frame. After an error the decoder is unusable, because it may have
// missed a dictionary.
func (d *Decoder) Decode(f *Frame) (Message, error) {
	if d.err != nil {
		return Message{}, d.err
	}
	m, err := d.decode(f)
	if err != nil {
		d.err = fmt.Errorf("frame: %w", err)
		return Message{}, d.err
	}
	return m, nil
}

func (d *Decoder) decode(f *Frame) (Message, error) {
	if f.body == nil {
		return Message{}, errors.New("not a received frame")
	}
	b := f.body.Bytes()
	h, err := parseHead(b)
	if err != nil {
		return Message{}, err
	}
	switch h.Kind {
	case Batch:
		h.Batch, err = d.batch(f.body, h)
	case Error:
		if t := b[headSize:]; len(t) > MaxText || !utf8.Valid(t) {
			err = errors.New("error text is too long or not valid UTF-8")
		}
		h.Text = string(b[headSize:min(len(b), headSize+MaxText)])
	case inPieces:
		err = errors.New("multi-message frame was not assembled")
	}
	return h.Message, err
}

func (d *Decoder) batch(body *memory.Buffer, h head) (*op.Batch, error) {
	if h.columns != len(d.cols) {
		return nil, fmt.Errorf("batch has %d columns, expected %d", h.columns, len(d.cols))
	}
	b := body.Bytes()
	if uintptr(unsafe.Pointer(unsafe.SliceData(b)))%8 != 0 {
		return nil, errors.New("receive buffer is not aligned")
	}
	r := &descriptionReader{d: d, describe: b[headSize:h.describe]}
	start := alignToEight(h.describe)
	if start > len(b) || !isZero(b[h.describe:start]) {
		return nil, errors.New("frame description has invalid padding")
	}
	if err := r.forgetDictionaries(); err != nil {
		return nil, err
	}
	s := &bufferSection{descriptionReader: r, from: body, at: start, end: len(b)}
	if err := s.readTexts(); err != nil {
		return nil, err
	}
	out := &op.Batch{Rows: h.rows, Split: h.Split, Cols: make([]arrow.Array, 0, len(d.cols))}
	for _, c := range d.cols {
		data, err := s.readColumn(c, h.rows)
		if err != nil {
			out.Release()
			s.release()
			return nil, err
		}
		out.Cols = append(out.Cols, array.MakeFromData(data))
		data.Release()
	}
	s.release()
	if s.at != s.end || len(r.describe) != 0 {
		out.Release()
		return nil, errors.New("extra data after the last column")
	}
	for _, c := range out.Cols {
		vec.PrepareForSharing(c)
	}
	return out, nil
}

// A descriptionReader reads the description section of a batch frame.
type descriptionReader struct {
	d        *Decoder
	describe []byte
}

var errDescription = errors.New("description is damaged")

func (r *descriptionReader) number(maxValue int) (int, error) {
	n, shift := 0, 0
	for i, b := range r.describe {
		if i == 5 {
			break
		}
		n |= int(b&0x7f) << shift
		shift += 7
		if b < 0x80 {
			if i > 0 && b == 0 || n < 0 || n > maxValue {
				break
			}
			r.describe = r.describe[i+1:]
			return n, nil
		}
	}
	return 0, errDescription
}

func (r *descriptionReader) forgetDictionaries() error {
	n, err := r.number(maxDictionaries)
	for ; n > 0 && err == nil; n-- {
		var slot int
		if slot, err = r.number(maxDictionaries - 1); err == nil && !r.d.dicts.forget(slot) {
			err = fmt.Errorf("cannot evict dictionary %d: not defined", slot)
		}
	}
	return err
}

func isZero(b []byte) bool {
	for _, c := range b {
		if c != 0 {
			return false
		}
	}
	return true
}

// A bufferSection is a sequence of buffers, together with the string data that their views refer
// to. A section belongs to either a frame or a dictionary.
type bufferSection struct {
	*descriptionReader
	from    *memory.Buffer
	at, end int
	isDict  bool // the section belongs to a dictionary, so dictionary-encoded columns are not allowed
	texts   []receivedText
}

// A receivedText is a buffer of string data received from the peer.
type receivedText struct {
	buf     *memory.Buffer
	bytes   []byte
	state   utf8State
	invalid *invalidBytes
}

// nextBuffer consumes the next buffer, which has n bytes plus padding. The caller must release it.
func (s *bufferSection) nextBuffer(n int) (*memory.Buffer, error) {
	if n > s.end-s.at || alignToEight(n) > s.end-s.at {
		return nil, fmt.Errorf("buffer needs %d bytes, but only %d remain", n, s.end-s.at)
	}
	if !isZero(s.from.Bytes()[s.at+n : s.at+alignToEight(n)]) {
		return nil, errors.New("buffer has invalid padding")
	}
	b := memory.SliceBuffer(s.from, s.at, n)
	s.at += alignToEight(n)
	return b, nil
}

func (s *bufferSection) readTexts() error {
	n, err := s.number(maxTexts)
	if err != nil {
		return err
	}
	if n > (s.end-s.at)/8 {
		return errDescription
	}
	s.texts = make([]receivedText, 0, n)
	for range n {
		size, err := s.number(MaxBytes)
		if err == nil && size == 0 {
			err = errDescription
		}
		var b *memory.Buffer
		if err == nil {
			if b, err = s.nextBuffer(size); err != nil {
				err = fmt.Errorf("string data: %w", err)
			}
		}
		if err != nil {
			s.release()
			return err
		}
		s.texts = append(s.texts, receivedText{buf: b, bytes: b.Bytes()})
	}
	return nil
}

func (s *bufferSection) release() {
	for _, t := range s.texts {
		t.buf.Release()
	}
	s.texts = nil
}
