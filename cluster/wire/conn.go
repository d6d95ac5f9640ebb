package wire

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/stats"

	"github.com/rainsql/rainsql/cluster/api"
)

// streamsPerConn is the maximum number of streams per connection. It is below the server's limit
// (see NewServer), so that no call has to wait for another to finish.
const streamsPerConn = 100

// Conn manages the connections to a node: one for short control calls, and as many as needed for
// streams and bulk data. Bulk data therefore never delays control calls, and an unread stream never
// blocks other calls. It is safe for concurrent use.
type Conn struct {
	d    Dialer
	addr string
	opts []grpc.DialOption

	control *grpc.ClientConn

	mu     sync.Mutex
	data   []*dataConn // the first connection is permanent; the others are closed when idle
	closed bool
}

// dataConn is a connection for streams.
type dataConn struct {
	*grpc.ClientConn
	streams int // number of active or starting streams
}

func newConn(d Dialer, addr string, opts []grpc.DialOption) (*Conn, error) {
	c := &Conn{d: d, addr: addr, opts: opts}
	var err error
	c.control, err = c.connect()
	return c, err
}

func (c *Conn) connect(options ...grpc.DialOption) (*grpc.ClientConn, error) {
	conn, err := c.d.GRPC(c.addr, slices.Concat(c.opts, options)...)
	if err != nil {
		return nil, fmt.Errorf("connecting to %s: %w", c.addr, err)
	}
	return conn, nil
}

// Invoke performs a unary call.
func (c *Conn) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	if !dataCalls[method] {
		return c.control.Invoke(ctx, method, args, reply, opts...)
	}
	conn, err := c.acquireDataConn()
	if err != nil {
		return err
	}
	defer c.releaseDataConn(conn)
	return conn.Invoke(ctx, method, args, reply, opts...)
}

// dataCalls are the unary calls that carry bulk data or wait for disk writes. They use the data
// connections.
var dataCalls = map[string]bool{
	api.Blocks_PutSmall_FullMethodName: true, api.Blocks_Fetch_FullMethodName: true,
	api.Blocks_Have_FullMethodName:  true,
	api.Files_Ensure_FullMethodName: true, api.Files_Append_FullMethodName: true, api.Files_Merge_FullMethodName: true,
}

// NewStream starts a stream on a data connection.
func (c *Conn) NewStream(
	ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption,
) (grpc.ClientStream, error) {
	conn, err := c.acquireDataConn()
	if err != nil {
		return nil, err
	}
	defer c.releaseDataConn(conn) // by the time the deferred call runs, streamCounter has counted the stream
	return conn.NewStream(ctx, desc, method, opts...)
}

// acquireDataConn reserves a stream on the first connection with spare capacity, adding a
// connection if necessary.
func (c *Conn) acquireDataConn() (*dataConn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, net.ErrClosed
	}
	for _, conn := range c.data {
		if conn.streams < streamsPerConn {
			conn.streams++
			return conn, nil
		}
	}
	conn := &dataConn{streams: 1}
	var err error
	if conn.ClientConn, err = c.connect(grpc.WithStatsHandler(&streamCounter{c, conn})); err != nil {
		return nil, err
	}
	c.data = append(c.data, conn)
	return conn, nil
}

// releaseDataConn releases a stream's reservation.
func (c *Conn) releaseDataConn(conn *dataConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	conn.streams--
	if i := slices.Index(c.data, conn); conn.streams == 0 && i > 0 {
		c.data = slices.Delete(c.data, i, i+1)
		go func() { _ = conn.Close() }() // Close must not run on gRPC's goroutine; it fails only if already closed
	}
}

func (c *Conn) resetBackoff() {
	redialIfFailed(c.control)
	c.mu.Lock()
	list := slices.Clone(c.data)
	c.mu.Unlock()
	for _, conn := range list {
		redialIfFailed(conn.ClientConn)
	}
}

// redialIfFailed ends the backoff of a failed connection. It leaves other connections alone,
// because gRPC's ResetConnectBackoff reads without a lock a map that the first dial writes to.
func redialIfFailed(conn *grpc.ClientConn) {
	if conn.GetState() == connectivity.TransientFailure {
		conn.ResetConnectBackoff()
	}
}

func (c *Conn) close() {
	c.mu.Lock()
	c.closed = true
	list := c.data
	c.data = nil
	c.mu.Unlock()
	_ = c.control.Close() // fails only if already closed
	for _, conn := range list {
		_ = conn.Close()
	}
}

// streamCounter counts the streams of a connection. gRPC reports the end of every stream,
// regardless of how the caller uses it.
type streamCounter struct {
	c    *Conn
	conn *dataConn
}

func (*streamCounter) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context   { return ctx }
func (*streamCounter) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }
func (*streamCounter) HandleConn(context.Context, stats.ConnStats)                       {}

func (k *streamCounter) HandleRPC(_ context.Context, event stats.RPCStats) {
	switch event.(type) {
	case *stats.Begin:
		k.c.mu.Lock()
		defer k.c.mu.Unlock()
		k.conn.streams++
	case *stats.End:
		k.c.releaseDataConn(k.conn)
	}
}
