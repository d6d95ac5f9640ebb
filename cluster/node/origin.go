package node

import (
	"context"
	"strings"

	"google.golang.org/grpc/metadata"
	grpcpeer "google.golang.org/grpc/peer"

	"github.com/rainsql/rainsql/cluster/identity"
)

// A server calls itself both on behalf of its clients and for its own housekeeping. These gRPC
// headers let the audit log distinguish the two cases and identify the client.
const (
	// originHeader contains the client's address, a space, and a signature that only servers can
	// create.
	originHeader = "rainsql-origin"
	// housekeepingHeader marks calls from a server's own store client.
	housekeepingHeader = "rainsql-server"
)

// OnBehalfOf returns a context whose calls to the cluster are attributed in the audit log to the
// client at addr.
func (n *Node) OnBehalfOf(ctx context.Context, addr string) context.Context {
	md, _ := metadata.FromOutgoingContext(ctx)
	md = metadata.Join(md)
	md.Set(originHeader, addr+" "+n.cfg.Certs.SignOrigin(addr))
	return metadata.NewOutgoingContext(ctx, md)
}

// onBehalfOfCaller calls OnBehalfOf with the origin of the incoming gRPC call in ctx.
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

// isHousekeeping reports whether a server is making a call on its own behalf. Checking the role is
// not enough, because every client has the node role in a cluster without certificates.
func isHousekeeping(ctx context.Context) bool {
	return requireRole(ctx, identity.Node) == nil && len(metadata.ValueFromIncomingContext(ctx, housekeepingHeader)) > 0
}
