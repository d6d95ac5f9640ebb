package frame

import (
	"fmt"

	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/mem"
)

// CodecName is the gRPC content subtype of frame streams. Clients pass it to
// grpc.CallContentSubtype, and servers use it to look up the codec.
const CodecName = "rainsql-frame"

func init() { encoding.RegisterCodecV2(Codec{}) }

// Codec is the gRPC codec for *Frame. Other message types are an error. When sending, the codec
// passes slices of the arrays' own memory, which gRPC copies once into its write buffer. When
// receiving, it copies once from gRPC's read buffers into an aligned buffer.
//
// SendMsg borrows the frame. The caller may release the frame when SendMsg returns; its bytes stay
// alive until they are written. RecvMsg fills either a frame created by New or a ReceivedMessage.
// In the first case, the frame's previous contents are freed. In the second case, the bytes stay in
// gRPC's buffers.
type Codec struct{}

// Name implements encoding.CodecV2.
func (Codec) Name() string { return CodecName }

// Marshal implements encoding.CodecV2. Each returned buffer holds a reference to the frame.
func (Codec) Marshal(v any) (mem.BufferSlice, error) {
	var f *Frame
	var pieces [][]byte
	switch v := v.(type) {
	case *Frame:
		if f = v; f != nil {
			pieces = f.Pieces()
		}
	case *framePieces:
		f, pieces = v.of, v.pieces
	}
	if f == nil {
		return nil, fmt.Errorf("frame: cannot send a %T on a frame stream", v)
	}
	out := make(mem.BufferSlice, len(pieces))
	for i := range pieces {
		if mem.IsBelowBufferPoolingThreshold(len(pieces[i])) {
			// Copy the data, because gRPC does not signal when it is done with buffers this small.
			out[i] = mem.SliceBuffer(append([]byte(nil), pieces[i]...))
			continue
		}
		f.Retain()
		out[i] = mem.NewBuffer(&pieces[i], &f.hook)
	}
	return out, nil
}

// Unmarshal implements encoding.CodecV2.
func (Codec) Unmarshal(data mem.BufferSlice, v any) error {
	n := data.Len()
	switch v := v.(type) {
	case *Frame:
		if v == nil {
			break
		}
		if n < headSize || n > MaxBytes {
			return fmt.Errorf("frame: invalid frame size %d", n)
		}
		data.CopyTo(v.resize(n))
		return nil
	case *ReceivedMessage:
		v.Release()
		data.Ref()
		v.data = data
		return nil
	}
	return fmt.Errorf("frame: cannot receive a frame into %T", v)
}

// A releaseHook releases a frame reference when gRPC is done with one of the frame's buffers. It
// implements the buffer pool interface only for this purpose, and gRPC never allocates from it.
type releaseHook struct{ f *Frame }

// Get implements mem.BufferPool.
func (releaseHook) Get(n int) *[]byte {
	b := make([]byte, n)
	return &b
}

// Put implements mem.BufferPool.
func (g *releaseHook) Put(*[]byte) { g.f.Release() }
