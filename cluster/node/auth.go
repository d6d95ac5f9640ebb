package node

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	grpcpeer "google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/tap"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/queryjobs"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/connlimit"
)

// callerKey is the context key for the caller's identity. tokenKey is the context key for the
// caller's state.Token, which is absent if the caller was identified by a certificate.
type (
	callerKey struct{}
	tokenKey  struct{}
)

// authorize authenticates the caller and checks that it has the minimum role for the method. It
// runs before the request is read, so that an unauthorized caller cannot exhaust the server's
// memory.
func (n *Node) authorize(ctx context.Context, call *tap.Info) (context.Context, error) {
	if n.stateDiffers.Load() && readsState(call.FullMethodName) {
		return nil, status.Error(codes.Aborted, errStateDiffers.Error())
	}
	who, token, err := n.identifyCaller(ctx)
	if err != nil {
		return nil, status.Error(codes.Unauthenticated, err.Error())
	}
	if who.Role == identity.None {
		return nil, status.Error(codes.Unauthenticated,
			"authentication required: provide a client certificate or a valid token")
	}
	if p, ok := grpcpeer.FromContext(ctx); ok && who.Role == identity.Node {
		connlimit.Exempt(p.LocalAddr)
	} else if ok {
		if err := connlimit.MarkAuthenticated(p.LocalAddr); err != nil {
			return nil, status.Error(codes.Aborted, err.Error()) // another server may have capacity
		}
	}
	required, known := leastRole(call.FullMethodName)
	if !known {
		// Later releases rely on this status code to detect whether a server supports a new method.
		return nil, status.Error(codes.Unimplemented, "no such method")
	}
	ctx = context.WithValue(ctx, callerKey{}, who)
	if err := requireRole(ctx, required); err != nil {
		return nil, err
	}
	if token != nil {
		ctx = context.WithValue(ctx, tokenKey{}, *token)
	}
	return ctx, nil
}

// readsState reports whether a method is served from this node's copy of the state.
func readsState(method string) bool {
	for _, service := range []string{
		api.Files_ServiceDesc.ServiceName, api.Jobs_ServiceDesc.ServiceName, api.Streams_ServiceDesc.ServiceName,
		api.Coordinator_ServiceDesc.ServiceName,
	} {
		if strings.HasPrefix(method, "/"+service+"/") {
			return true
		}
	}
	return false
}

// checkNotRevoked returns an error if the caller's token has been revoked since the call was
// authorized.
func checkNotRevoked(ctx context.Context, s *state.State) error {
	had, ok := ctx.Value(tokenKey{}).(state.Token)
	if !ok {
		return nil
	}
	if has, ok := s.Token(had.Name); ok && has.Hash == had.Hash {
		return nil
	}
	return fmt.Errorf("the client's token %s was revoked", had.Name)
}

// identifyCaller returns the caller's identity and the token that grants its role, if any. In a
// cluster without certificates, every caller has the node role.
func (n *Node) identifyCaller(ctx context.Context) (who identity.Peer, token *state.Token, err error) {
	if n.cfg.Certs == nil {
		return identity.Peer{Name: "anyone", Role: identity.Node}, nil, nil
	}
	if p, ok := grpcpeer.FromContext(ctx); ok {
		if tls, ok := p.AuthInfo.(credentials.TLSInfo); ok {
			if who, err = identity.PeerOf(tls.State); err != nil {
				return who, nil, err
			}
		}
	}
	md, _ := metadata.FromIncomingContext(ctx)
	for _, value := range md.Get("authorization") {
		found, role, err := n.findToken(strings.TrimPrefix(value, "Bearer "))
		if err != nil {
			return who, nil, err
		}
		if who.Role < role {
			who, token = identity.Peer{Name: found.Name, Role: role}, &found
		}
	}
	return who, token, nil
}

// findToken looks up a token, given either the token itself or a ticket for the token. It returns
// the role None if the token is unknown, and an error if the token is malformed.
func (n *Node) findToken(text string) (token state.Token, role identity.Role, err error) {
	hash, isTicket := n.cfg.Certs.ReadTicket(text)
	if !isTicket {
		if hash, err = identity.HashToken(text); err != nil {
			return token, identity.None, err
		}
	}
	for t := range n.coord.State().Tokens() {
		if t.Hash != hash { // the comparison need not be constant-time, because these are hashes
			continue
		}
		if has, err := identity.ParseRole(t.Role); err == nil && role < has {
			token, role = t, has
		}
	}
	return token, role, nil
}

// requireRole returns an error if the caller does not have the required role.
func requireRole(ctx context.Context, required identity.Role) error {
	who, _ := ctx.Value(callerKey{}).(identity.Peer)
	if who.Role.Allows(required) {
		return nil
	}
	return status.Errorf(codes.PermissionDenied, "the %s role is required, but %s has the %s role",
		required, who.Name, who.Role)
}

// requireAccessTo returns an error if the caller is not allowed to modify all of the named files.
func requireAccessTo(ctx context.Context, names ...string) error {
	if i := slices.IndexFunc(names, state.IsProtected); i >= 0 && requireRole(ctx, identity.Admin) != nil {
		return queryjobs.ProtectedFileError(names[i])
	}
	return nil
}

// convertPanic converts a panic in an RPC into an error, so that one bad request cannot crash the
// server.
func (n *Node) convertPanic(method string, err *error) {
	if v := recover(); v != nil {
		n.log.Error("internal error", zap.String("call", method), zap.Any("reason", v), zap.Stack("stack"))
		*err = status.Errorf(codes.Internal, "internal error: %v; this is a bug, please report it", v)
	}
}

func (n *Node) recoverCall(
	ctx context.Context, req any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler,
) (_ any, err error) {
	defer n.convertPanic(info.FullMethod, &err)
	return handler(ctx, req)
}

func (n *Node) recoverStream(
	srv any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler,
) (err error) {
	defer n.convertPanic(info.FullMethod, &err)
	return handler(srv, stream)
}
