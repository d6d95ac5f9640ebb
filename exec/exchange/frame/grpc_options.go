package frame

import (
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/experimental"
)

// Window and buffer sizes, in bytes, for connections that carry frames. gRPC's defaults are tuned
// for many small messages. With the defaults, a 1 MB frame takes sixteen round trips and thirty-two
// system calls. Both buffers are allocated only while data is in flight.
const (
	streamWindow = 4 << 20 // bytes in flight per stream
	connWindow   = 16 << 20
	writeBuffer  = 1 << 20 // bytes per network write
	readBuffer   = 256 << 10
)

// DialOptions returns the gRPC options for a connection that carries frames.
func DialOptions() []grpc.DialOption {
	return []grpc.DialOption{
		grpc.WithInitialWindowSize(streamWindow), grpc.WithInitialConnWindowSize(connWindow),
		grpc.WithWriteBufferSize(writeBuffer), grpc.WithReadBufferSize(readBuffer),
		experimental.WithBufferPool(buffers),
	}
}

// ServerWindowOptions returns the gRPC options for a server that handles frames, except for the
// message size limits.
func ServerWindowOptions() []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.InitialWindowSize(streamWindow), grpc.InitialConnWindowSize(connWindow),
		grpc.WriteBufferSize(writeBuffer), grpc.ReadBufferSize(readBuffer),
		experimental.BufferPool(buffers),
	}
}

// ServerOptions returns the gRPC options for a server that handles only frames.
func ServerOptions() []grpc.ServerOption {
	return append(ServerWindowOptions(), grpc.MaxRecvMsgSize(MaxBytes), grpc.MaxSendMsgSize(MaxBytes))
}

// CallOptions returns the gRPC options for a stream of frames. They select the codec, allow the
// maximum frame size, and disable buffering for retries.
func CallOptions() []grpc.CallOption {
	return []grpc.CallOption{
		grpc.CallContentSubtype(CodecName), grpc.MaxCallRecvMsgSize(MaxBytes), grpc.MaxCallSendMsgSize(MaxBytes),
		grpc.MaxRetryRPCBufferSize(0),
	}
}

// buffers is the pool of HTTP/2 read buffers. Unlike gRPC's default pool, it does not clear the
// buffers, because they are always written before they are read.
var buffers = &bufferPool{}

// A bufferPool holds buffers whose size is the maximum size of a gRPC HTTP/2 frame.
type bufferPool struct{ pool sync.Pool }

const (
	pooledBytes = 16 << 10
	unpooled    = 1 << 10 // smaller requests bypass the pool, so that a peer cannot pin many full-size buffers
)

// Get implements mem.BufferPool.
func (p *bufferPool) Get(n int) *[]byte {
	if n > pooledBytes || n < unpooled {
		b := make([]byte, n)
		return &b
	}
	b, ok := p.pool.Get().(*[]byte)
	if !ok {
		x := make([]byte, pooledBytes)
		b = &x
	}
	*b = (*b)[:n]
	return b
}

// Put implements mem.BufferPool.
func (p *bufferPool) Put(b *[]byte) {
	if cap(*b) == pooledBytes {
		p.pool.Put(b)
	}
}
