// Package session provides what the HTTP, PostgreSQL and Flight SQL protocols have in common:
// authentication, sessions, cursors, error codes and the memory budget.
//
// A protocol must authenticate each request before reading its body, and must charge everything
// that it buffers for a client to the budget.
package session

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/internal/connlimit"
	"github.com/rainsql/rainsql/internal/errkind"
)

// Access authenticates clients and opens their sessions.
type Access interface {
	// IsLocalOnly reports whether clients are trusted because they connect from this machine. If
	// so, HTTP accepts only loopback host names, to prevent DNS rebinding attacks.
	IsLocalOnly() bool
	// Identify returns the caller that the credentials belong to, or an error that matches ErrLogin
	// or ErrDenied. Protocols call it through Authenticate.
	Identify(Credentials) (Caller, error)
	// Recheck returns an error if the caller's token has been revoked since Identify.
	Recheck(Caller) error
	// Attribute returns a context in which the audit log attributes changes to the client at addr.
	Attribute(ctx context.Context, addr string) context.Context
	// Open opens a session with the privileges of the caller in ctx. The returned function ends the
	// session. It takes the last query's error and returns the error to send to the client.
	Open(ctx context.Context) (s *engine.Session, close func(error) error, err error)
	// Memory returns the process's memory budget, or nil if it has none.
	Memory() *op.Memory
}

// Credentials are what a client presents with a request.
type Credentials struct {
	Token      string // "" if none was sent
	RemoteAddr string
	LocalAddr  net.Addr // the connection's LocalAddr, unmodified
}

// A Caller is an authenticated client. Two requests have the same identity if their Callers are
// equal.
type Caller struct {
	Name  string
	Role  string // read, write or admin
	Token string // "" if no token was required
}

type callerKey struct{}

// Authenticate checks the credentials of a request. The returned context carries the caller.
func Authenticate(ctx context.Context, a Access, c Credentials) (context.Context, error) {
	caller, err := a.Identify(c)
	if err == nil {
		err = connlimit.MarkAuthenticated(c.LocalAddr)
	}
	if err != nil {
		return nil, err
	}
	return context.WithValue(a.Attribute(ctx, c.RemoteAddr), callerKey{}, caller), nil
}

// CallerOf returns the caller that Authenticate stored in ctx, or the zero Caller.
func CallerOf(ctx context.Context) Caller {
	caller, _ := ctx.Value(callerKey{}).(Caller)
	return caller
}

// RequireWriter returns an error if the caller in ctx lacks write access. It lets a protocol reject
// an upload before reading it. The cluster checks the role again.
func RequireWriter(ctx context.Context) error {
	if caller := CallerOf(ctx); caller.Role != "write" && caller.Role != "admin" {
		return fmt.Errorf("%w: this operation requires the write role, but %s has the %s role",
			ErrDenied, caller.Name, caller.Role)
	}
	return nil
}

// TLS is the TLS configuration of a port.
type TLS struct {
	Config   *tls.Config
	Optional bool // also accept connections and tokens without TLS
}

// ScramAccess is an Access that can verify a token without receiving it.
type ScramAccess interface {
	Access
	// ScramKeys returns the keys for verifying the named token, and a ticket to use in place of the
	// token after verification. ok is false if the client must send the token itself.
	ScramKeys(name string) (keys ScramKeys, ticket string, ok bool)
}

// ScramKeys holds the keys for verifying a password with SCRAM-SHA-256 (RFC 5802).
type ScramKeys struct {
	Salt, StoredKey, ServerKey []byte
	Iterations                 int
}

var (
	// ErrLogin indicates that a request requires a token but has none.
	ErrLogin = errkind.Unauthenticated.New("a token is required")
	// ErrDenied indicates that the caller is not allowed to make a request.
	ErrDenied = errkind.Denied.New("not allowed")
	// ErrUnknownToken indicates an invalid or revoked token. It matches ErrDenied.
	ErrUnknownToken = Deny(errors.New("not allowed: the token is unknown or has been revoked"))
	// ErrRemote indicates that a client on another machine connected to a server that has no
	// authentication. It matches ErrDenied.
	ErrRemote = Deny(errors.New("this server has no certificates, so it accepts only local connections"))
)

// Deny returns an error with the same message that also matches ErrDenied.
func Deny(err error) error { return &denial{err} }

type denial struct{ error }

func (d *denial) Unwrap() error { return d.error }

// ErrorKind implements errkind.Classified.
func (*denial) ErrorKind() errkind.Kind { return errkind.Denied }

// Is implements errors.Is.
func (*denial) Is(target error) bool { return target == ErrDenied }

// IsLocal reports whether addr, in host:port form, is a loopback address.
func IsLocal(addr string) bool {
	at, err := netip.ParseAddrPort(addr)
	return err == nil && at.Addr().Unmap().IsLoopback()
}

// DropTemporaryTables drops the temporary tables of a client that keeps its state between sessions.
// It works even if ctx is done. Tables that it fails to drop expire later.
func DropTemporaryTables(ctx context.Context, a Access, state engine.SessionState) {
	if !state.HasTemporaryTables() {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	if s, done, err := a.Open(ctx); err == nil {
		s.SetState(state)
		_ = done(s.DropTemporaryTables(ctx))
	}
}
