package frame

import (
	"fmt"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"google.golang.org/grpc/mem"
)

// MaxMessage is the maximum size of one message on a stream. It is below the server's 2 MB request
// limit. A longer frame, caused by a very long row, is sent as several messages: a header with the
// frame's length, and then its bytes in chunks of MaxMessage.
const MaxMessage = 3 << 19

// A framePieces is one message of a multi-message frame.
type framePieces struct {
	of     *Frame
	pieces [][]byte
}

// Send sends a frame in as many messages as necessary. Like SendMsg, it borrows the frame. The
// caller must ensure that no other message is sent concurrently.
func Send(st interface{ SendMsg(m any) error }, f *Frame) error {
	if f.Len() <= MaxMessage {
		return st.SendMsg(f)
	}
	head, err := appendHead(make([]byte, 0, headSize), &Message{Kind: inPieces, Split: f.Len()}, 0, 0)
	if err != nil {
		return err
	}
	announced := New(nil) // this frame has nothing to free
	announced.pieces, announced.size = [][]byte{head}, len(head)
	if err := st.SendMsg(announced); err != nil {
		return err
	}
	rest := f.Pieces()
	skip := 0 // bytes of rest[0] already sent
	for left := f.Len(); left > 0; {
		s := &framePieces{of: f}
		room := min(left, MaxMessage)
		left -= room
		for room > 0 {
			p := rest[0][skip:]
			if len(p) > room {
				p = p[:room]
				skip += room
			} else {
				rest, skip = rest[1:], 0
			}
			s.pieces = append(s.pieces, p)
			room -= len(p)
		}
		if err := st.SendMsg(s); err != nil {
			return err
		}
	}
	return nil
}

// A ReceivedMessage holds a frame or part of a frame. RecvMsg fills it. It retains gRPC's buffers
// until it is released.
type ReceivedMessage struct{ data mem.BufferSlice }

// Release frees the buffers. It is idempotent.
func (p *ReceivedMessage) Release() {
	p.data.Free()
	p.data = nil
}

// A FrameAssembler assembles frames from received messages. It is not safe for concurrent use.
type FrameAssembler struct {
	mem memory.Allocator
	f   *Frame // the incomplete multi-message frame, or nil
	all int    // final size of the incomplete frame
}

// NewFrameAssembler returns an assembler that allocates frames from mem. The caller must release
// it.
func NewFrameAssembler(mem memory.Allocator) *FrameAssembler { return &FrameAssembler{mem: mem} }

// Add takes ownership of the next message. If the message completes a frame, Add returns the frame,
// which the caller then owns. Otherwise it returns nil. Memory is allocated as bytes arrive, not
// according to the announced size. An error means that the message is malformed.
func (a *FrameAssembler) Add(p ReceivedMessage) (*Frame, error) {
	defer p.Release()
	n := p.data.Len()
	if a.f != nil {
		if want := min(a.all-a.f.size, MaxMessage); n != want {
			return nil, fmt.Errorf("frame: continuation message has %d bytes, expected %d", n, want)
		}
		p.data.CopyTo(a.f.grow(n, a.all))
		if a.f.size < a.all {
			return nil, nil
		}
		f := a.f
		a.f = nil
		return f, nil
	}
	if n < headSize || n > MaxMessage {
		return nil, fmt.Errorf("frame: invalid message size %d", n)
	}
	f := New(a.mem)
	b := f.resize(n)
	p.data.CopyTo(b)
	if Kind(b[atKind]) != inPieces {
		return f, nil
	}
	h, err := parseHead(b)
	if err != nil {
		f.Release()
		return nil, fmt.Errorf("frame: %w", err)
	}
	f.resize(0)
	a.f, a.all = f, h.Split
	return nil, nil
}

// Pending reports whether a frame is partially assembled.
func (a *FrameAssembler) Pending() bool { return a.f != nil }

// Release discards any incomplete frame.
func (a *FrameAssembler) Release() {
	if a.f != nil {
		a.f.Release()
		a.f = nil
	}
}
