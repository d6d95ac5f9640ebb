// Package frame encodes and decodes the messages that processes exchange over a link: batches,
// end-of-split markers, end-of-stream markers and errors.
//
// A frame starts with a 32-byte header. A batch frame continues with a description of its columns,
// encoded as varints, and then the column buffers, each aligned to eight bytes. Both ends know the
// column types from the plan. The description therefore contains only null counts, list element
// counts, the string buffers that views refer to, and whether each string column is sent as views
// or as dictionary codes. Lengths that can be derived from these are not sent. Numbers are
// little-endian, as they are in memory.
//
// Copying is avoided where possible. An encoded frame consists of slices of the arrays' own memory,
// and the arrays of a decoded batch are slices of the received bytes. Lengths from a peer are
// checked before memory is allocated, and values are validated before use, so a malformed frame
// only causes an error.
package frame

import (
	"io"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/vec"
)

// A Frame is one encoded message. A frame from an Encoder consists of slices of the batch's memory,
// and a received frame is a single buffer. Frames are reference counted, and the creator holds the
// first reference. The bytes are immutable, so any goroutine that holds a reference may read them.
type Frame struct {
	mem  memory.Allocator
	refs atomic.Int32
	hook releaseHook

	pieces [][]byte // bytes of an encoded frame, in order
	size   int
	keep   []arrow.Array    // arrays that back the pieces
	own    []*memory.Buffer // buffers allocated for this frame

	body *memory.Buffer // bytes of a received frame

	inFlight *SentFrames // notified when the frame is freed; may be nil
}

// New returns an empty frame to receive into. The frame's bytes are allocated from mem with Arrow's
// alignment, and are freed when the frame and all arrays decoded from it have been released.
func New(mem memory.Allocator) *Frame {
	f := &Frame{mem: mem}
	f.hook.f = f
	f.refs.Store(1)
	return f
}

// FromBytes returns a received frame backed by b. The slice must be 8-byte aligned, as a newly
// allocated slice is, and must not be modified afterward.
func FromBytes(b []byte) *Frame {
	f := New(nil)
	f.body, f.size = memory.NewBufferBytes(b), len(b)
	return f
}

// Len returns the size of the frame in bytes.
func (f *Frame) Len() int { return f.size }

// Pieces returns the frame's bytes as a sequence of slices, which are borrowed from the frame.
func (f *Frame) Pieces() [][]byte {
	if f.body != nil {
		return [][]byte{f.body.Bytes()}
	}
	return f.pieces
}

// WriteTo implements io.WriterTo. It writes no length prefix, so the reader must know the frame's
// size.
func (f *Frame) WriteTo(w io.Writer) (n int64, err error) {
	for _, p := range f.Pieces() {
		k, err := w.Write(p)
		n += int64(k)
		if err != nil {
			return n, err
		}
	}
	return n, nil
}

// Copy returns a received frame with the same bytes in a single buffer from mem. The caller must
// release it.
func (f *Frame) Copy(mem memory.Allocator) *Frame {
	c := New(mem)
	at := c.resize(f.Len())
	for _, p := range f.Pieces() {
		at = at[copy(at, p):]
	}
	return c
}

// resize releases the frame's contents and turns it into a received frame of n bytes, which the
// caller fills.
func (f *Frame) resize(n int) []byte {
	f.free()
	f.body = memory.NewResizableBuffer(f.mem)
	f.body.Resize(n)
	f.size = n
	return f.body.Bytes()
}

// grow extends a received frame by n bytes. The argument named all is the frame's final size. The
// capacity never exceeds twice the number of bytes received.
func (f *Frame) grow(n, all int) []byte {
	have := f.size
	if need := have + n; need > f.body.Cap() {
		f.body.Reserve(min(2*need, all))
	}
	f.body.ResizeNoShrink(have + n)
	f.size += n
	return f.body.Bytes()[have:]
}

// Retain adds a reference.
func (f *Frame) Retain() { f.refs.Add(1) }

// Release drops a reference. Dropping the last one releases the batch of an encoded frame, or the
// buffer of a received frame. Decoded arrays hold their own references to that buffer.
func (f *Frame) Release() {
	if f.refs.Add(-1) == 0 {
		f.end()
	}
}

func (f *Frame) end() {
	f.free()
	if f.inFlight != nil {
		f.inFlight.remove(f)
	}
}

func (f *Frame) free() {
	vec.ReleaseAll(f.keep)
	for _, b := range f.own {
		b.Release()
	}
	if f.body != nil {
		f.body.Release()
	}
	f.pieces, f.keep, f.own, f.body, f.size = nil, nil, nil, nil, 0
}

// scratch returns n uninitialized bytes that live as long as the frame.
func (f *Frame) scratch(n int) []byte {
	if n == 0 {
		return nil
	}
	b := memory.NewResizableBuffer(f.mem)
	b.Resize(n)
	f.own = append(f.own, b)
	return b.Bytes()
}

// keepArray transfers ownership of an array to the frame.
func (f *Frame) keepArray(a arrow.Array) arrow.Array {
	f.keep = append(f.keep, a)
	return a
}
