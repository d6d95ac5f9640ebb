package flightsql

import (
	"context"
	"encoding/base64"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/tap"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/server/session"
)

// authorization is the header that carries a client's credentials.
const authorization = "authorization"

// caller is the authenticated sender of a call.
type caller struct {
	*clientSession
	identity  session.Caller
	call      context.Context // carries the identity; canceled when the call ends
	connected context.Context // canceled when the connection closes
}

// authenticate is a tap handler, which gRPC runs on the headers of each call before it accepts any
// of the call's messages.
func (s *server) authenticate(ctx context.Context, _ *tap.Info) (context.Context, error) {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return nil, status.Error(codes.Internal, "the request is not associated with a connection")
	}
	ctx, err := session.Authenticate(ctx, s.access, session.Credentials{
		Token: tokenOf(ctx), RemoteAddr: p.Addr.String(), LocalAddr: p.LocalAddr,
	})
	return ctx, statusOf(err)
}

// tokenOf returns a call's bearer token or basic authentication password.
func tokenOf(ctx context.Context) string {
	header := strings.Join(metadata.ValueFromIncomingContext(ctx, authorization), "")
	scheme, value, _ := strings.Cut(strings.TrimSpace(header), " ")
	value = strings.TrimSpace(value)
	switch strings.ToLower(scheme) {
	case "bearer":
		return value
	case "basic":
		login, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(value, "="))
		if err == nil {
			_, password, _ := strings.Cut(string(login), ":")
			return password
		}
	}
	return ""
}

// handshake responds with the authorization header that the client must send with later calls.
func (*server) handshake(c caller, stream grpc.ServerStream) error {
	token := c.identity.Token
	if token == "" {
		token = "none" // clients expect a nonempty token
	}
	return stream.SendHeader(metadata.Pairs(authorization, "Bearer "+token))
}

// open opens a session with the state saved by the client's earlier calls.
func (s *server) open(ctx context.Context, c caller) (*engine.Session, func(error) error, error) {
	session, done, err := s.access.Open(ctx)
	if err != nil {
		return nil, nil, err
	}
	session.ReserveStdin() // clients must not read the server's standard input
	c.mu.Lock()
	defer c.mu.Unlock()
	session.SetState(c.state)
	return session, done, nil
}
