package node

import (
	"context"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// revocationCheckInterval is how often the token of a long-running call is rechecked.
const revocationCheckInterval = 500 * time.Millisecond

// endRevokedStreams ends a streaming call, such as one that follows a log, soon after the caller's
// token is revoked. It skips queries, which check their own tokens.
func (n *Node) endRevokedStreams(
	srv any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler,
) error {
	if _, ok := stream.Context().Value(tokenKey{}).(state.Token); !ok ||
		strings.HasPrefix(info.FullMethod, "/"+api.Jobs_ServiceDesc.ServiceName+"/") {
		return handler(srv, stream)
	}
	ctx, cancel := context.WithCancelCause(stream.Context())
	defer cancel(nil)
	go func() {
		check := time.NewTicker(revocationCheckInterval)
		defer check.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-check.C:
				if err := checkNotRevoked(ctx, n.coord.State()); err != nil {
					cancel(status.Error(codes.PermissionDenied, err.Error()))
				}
			}
		}
	}()
	err := handler(srv, revocableStream{stream, ctx})
	if why := context.Cause(ctx); status.Code(why) == codes.PermissionDenied {
		return why
	}
	return err
}

// A revocableStream is a stream whose context is also canceled when the caller's token is revoked.
type revocableStream struct {
	grpc.ServerStream
	ctx context.Context
}

// Context implements grpc.ServerStream.
func (s revocableStream) Context() context.Context { return s.ctx }

// SendMsg implements grpc.ServerStream.
func (s revocableStream) SendMsg(m any) error {
	if s.ctx.Err() != nil {
		return context.Cause(s.ctx)
	}
	return s.ServerStream.SendMsg(m)
}

// tokenSpreadTime limits how long waitUntilAllApplied waits for unresponsive servers.
const tokenSpreadTime = 3 * time.Second

// waitUntilAllApplied waits until all live servers have applied the entry at the given index. This
// ensures that a new token works immediately on every server, and that a revoked token works on
// none.
func (n *Node) waitUntilAllApplied(ctx context.Context, index uint64) {
	ctx, cancel := context.WithTimeout(ctx, tokenSpreadTime)
	defer cancel()
	var all sync.WaitGroup
	for other := range n.coord.State().Nodes() {
		if other.Status == state.Evicted || other.ID == n.self.id || !n.isAlive(other.ID, other.Incarnation) {
			continue
		}
		all.Go(func() {
			conn, err := n.pool.Get(other.Addr)
			for err == nil && ctx.Err() == nil {
				var resp *api.StatusResponse
				if resp, err = api.NewNodeClient(conn).Status(ctx,
					&api.StatusRequest{}); resp.GetAppliedIndex() >= index {
					return
				}
				select {
				case <-ctx.Done():
				case <-time.After(10 * time.Millisecond):
				}
			}
		})
	}
	_, _ = n.coord.WaitApplied(ctx, index) // the change is committed even if the wait fails
	all.Wait()
}
