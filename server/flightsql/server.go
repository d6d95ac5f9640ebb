// Package flightsql implements Arrow Flight SQL, the protocol used by ADBC and Flight SQL JDBC
// drivers. Results are sent as Arrow record batches. A query runs while its client reads the rows
// and is canceled if the client disconnects.
package flightsql

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"

	"github.com/rainsql/rainsql/server/flightsql/messages"
	"github.com/rainsql/rainsql/server/session"
)

const (
	// maxRequestBytes limits the size of a client message, such as a query or its parameters.
	maxRequestBytes = 16 << 20
	// maxPause is how long a client may stall while reading a result, and how long an unfetched
	// result is kept.
	maxPause = time.Minute
	// maxCalls is the maximum number of concurrent calls per connection.
	maxCalls = 100
	// maxHeaderBytes limits the size of a call's headers, which are read before authentication.
	maxHeaderBytes = 64 << 10
	// streamWindow is how much data gRPC buffers for a call before RecvMsg is called. While a
	// message is being received, the window grows to the message's size.
	streamWindow = 256 << 10
)

// Serve serves connections from l until ctx is done or l is closed. TLS, if any, must already be
// terminated. Serve returns after all queries have stopped.
func Serve(ctx context.Context, l net.Listener, access session.Access) error {
	ctx, end := context.WithCancel(ctx)
	defer end()
	s := &server{access: access, results: map[string]*result{}}
	g := grpc.NewServer(
		grpc.ForceServerCodecV2(messages.Codec{}), grpc.UnknownServiceHandler(s.handleCall), grpc.WaitForHandlers(true),
		grpc.MaxRecvMsgSize(maxRequestBytes), grpc.MaxConcurrentStreams(maxCalls),
		grpc.InTapHandle(s.authenticate), grpc.MaxHeaderListSize(maxHeaderBytes), grpc.ConnectionTimeout(maxPause),
		grpc.StaticStreamWindowSize(streamWindow), grpc.StaticConnWindowSize(maxRequestBytes),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: maxPause / 2, Timeout: maxPause / 3}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{
			MinTime: 10 * time.Second, PermitWithoutStream: true,
		}),
	)
	defer context.AfterFunc(ctx, g.Stop)()
	err := g.Serve(&listener{l, ctx, access.Memory()})
	if errors.Is(err, net.ErrClosed) || errors.Is(err, grpc.ErrServerStopped) || ctx.Err() != nil {
		err = nil
	}
	end()
	g.Stop()
	s.queries.Wait()
	return err
}

// server holds the state shared by all clients.
type server struct {
	access  session.Access
	queries sync.WaitGroup

	mu      sync.Mutex
	results map[string]*result // keyed by the handle in the ticket
}
