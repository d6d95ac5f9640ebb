// Package flightsql answers queries by Arrow Flight SQL, which ADBC and JDBC speak: batches of rows leave in Arrow's layout. A query runs while its client
// takes the rows, and ends with it.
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
	// maxRequestBytes bounds a message of a client, which may have the text of a query or some parameters.
	maxRequestBytes = 16 << 20
	// maxPause is how long a client may take nothing of a result, and how long a result waits for its client.
	maxPause = time.Minute
	// maxCalls is how many calls a connection may have at a time.
	maxCalls = 100
	// maxHeaderBytes bounds the headers of a call, which are read before it is authenticated.
	maxHeaderBytes = 64 << 10
	// streamWindow is how much of a call gRPC buffers before it is asked for a message. The window
	// grows to the size of a message while that is being received.
	streamWindow = 256 << 10
)

// Serve answers the connections of l, which have no TLS any more, until ctx ends or l is closed. It returns when no query runs.
func Serve(ctx context.Context, l net.Listener, access session.Access) error {
	ctx, end := context.WithCancel(ctx)
	defer end()
	s := &server{access: access, results: map[string]*result{}}
	g := grpc.NewServer(
		grpc.ForceServerCodecV2(messages.Codec{}), grpc.UnknownServiceHandler(s.answer), grpc.WaitForHandlers(true),
		grpc.MaxRecvMsgSize(maxRequestBytes), grpc.MaxConcurrentStreams(maxCalls),
		grpc.InTapHandle(s.authenticate), grpc.MaxHeaderListSize(maxHeaderBytes), grpc.ConnectionTimeout(maxPause),
		grpc.StaticStreamWindowSize(streamWindow), grpc.StaticConnWindowSize(maxRequestBytes),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: maxPause / 2, Timeout: maxPause / 3}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 10 * time.Second, PermitWithoutStream: true}),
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

// server has what the calls of all clients share.
type server struct {
	access  session.Access
	queries sync.WaitGroup

	mu      sync.Mutex
	results map[string]*result // by the handle in their ticket
}
