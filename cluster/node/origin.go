package node

import (
	"context"
	"strings"

	"google.golang.org/grpc/metadata"
	grpcpeer "google.golang.org/grpc/peer"

	"github.com/rainsql/rainsql/cluster/identity"
)

// A server calls itself on behalf of its clients, and for its own housekeeping. These gRPC headers
// let the audit log distinguish the two, and name the client.
const (
	// originHeader has the client's address, a space, and a signature that only servers can make.
	originHeader = "rainsql-origin"
	// housekeepingHeader marks the calls of a server's own store client.
	housekeepingHeader = "rainsql-server"
)

// OnBehalfOf returns a context whose calls to the cluster are audited as coming from a client's
// network address.
func (n *Node) OnBehalfOf(ctx context.Context, addr string) context.Context {
	md, _ := metadata.FromOutgoingContext(ctx)
	md = metadata.Join(md)
	md.Set(originHeader, addr+" "+n.cfg.Certs.SignOrigin(addr))
	return metadata.NewOutgoingContext(ctx, md)
}

// onBehalfOfCaller is OnBehalfOf for the caller of the gRPC call that ctx belongs to.
func (n *Node) onBehalfOfCaller(ctx context.Context) context.Context {
	return n.OnBehalfOf(ctx, n.originOf(ctx))
}

// originOf returns the network address of the client that caused a call.
func (n *Node) originOf(ctx context.Context) string {
	for _, value := range metadata.ValueFromIncomingContext(ctx, originHeader) {
		if addr, signature, _ := strings.Cut(value, " "); n.cfg.Certs.VerifyOrigin(addr, signature) {
			return addr
		}
	}
	if p, ok := grpcpeer.FromContext(ctx); ok {
		return p.Addr.String()
	}
	return ""
}

// isHousekeeping reports whether a server makes a call for itself. The role is not enough to
// decide: without certificates every client has the node role.
func isHousekeeping(ctx context.Context) bool {
	return requireRole(ctx, identity.Node) == nil && len(metadata.ValueFromIncomingContext(ctx, housekeepingHeader)) > 0
}
