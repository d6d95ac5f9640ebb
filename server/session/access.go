// Package session has what the client protocols (HTTP, PostgreSQL, Flight SQL) share: authentication,
// sessions, cursors, error codes and the memory budget.
//
// A protocol authenticates every request before it reads the request's body, and charges what it
// buffers for a client to the budget.
package session

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/internal/connlimit"
	"github.com/rainsql/rainsql/internal/errkind"
)

// Access authenticates clients and opens their sessions.
type Access interface {
	// IsLocalOnly reports whether clients are trusted for connecting from this machine. HTTP then
	// accepts only loopback host names, because a foreign name that resolves to loopback would let a
	// web page in.
	IsLocalOnly() bool
	// Identify returns the caller that presents the credentials, or an error that matches ErrLogin
	// or ErrDenied. Protocols call it through Authenticate.
	Identify(Credentials) (Caller, error)
	// Recheck returns an error if the caller's token has been revoked since Identify.
	Recheck(Caller) error
	// Attribute returns a context in which changes are audited as those of the client at addr.
	Attribute(ctx context.Context, addr string) context.Context
	// Open opens a session with the rights of the caller in ctx. close ends it: it takes the error of
	// the last query and returns it in the form that the client should get.
	Open(ctx context.Context) (s *engine.Session, close func(error) error, err error)
	// Memory returns the budget of the process; nil if there is none.
	Memory() *op.Memory
}

// Credentials are what a client presents with a request.
type Credentials struct {
	Token      string // "": none was sent
	RemoteAddr string
	LocalAddr  net.Addr // as the connection returns it
}

// Caller is an authenticated client. Two requests come from the same identity if their callers are equal.
type Caller struct {
	Name  string
	Role  string // read, write or admin
	Token string // "": it needed none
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

// CallerOf returns the caller that Authenticate put into a context; the zero Caller if there is none.
func CallerOf(ctx context.Context) Caller {
	caller, _ := ctx.Value(callerKey{}).(Caller)
	return caller
}

// RequireWriter returns an error if the caller in ctx may not write. It lets a protocol refuse an
// upload before reading it; the cluster checks the role again.
func RequireWriter(ctx context.Context) error {
	if caller := CallerOf(ctx); caller.Role != "write" && caller.Role != "admin" {
		return fmt.Errorf("%w: this needs the role write, and %s has %s", ErrDenied, caller.Name, caller.Role)
	}
	return nil
}

// TLS is the encryption of a port.
type TLS struct {
	Config   *tls.Config
	Optional bool // clients may also connect, and send tokens, without it
}

// ScramAccess is an Access that can check a token without receiving it.
type ScramAccess interface {
	Access
	// ScramKeys returns the keys that check the token of a name, and the ticket that replaces the
	// token after the check. ok is false if the token has to be sent.
	ScramKeys(name string) (keys ScramKeys, ticket string, ok bool)
}

// ScramKeys check a password by SCRAM-SHA-256 (RFC 5802).
type ScramKeys struct {
	Salt, StoredKey, ServerKey []byte
	Iterations                 int
}

var (
	// ErrLogin matches the error for a request that needs a token and has none.
	ErrLogin = errkind.Unauthenticated.New("a token is needed")
	// ErrDenied matches the error for a request that its sender may not make.
	ErrDenied = errkind.Denied.New("not allowed")
	// ErrUnknownToken is the error for a token that is wrong or has been revoked. It matches ErrDenied.
	ErrUnknownToken = Deny(errors.New("not allowed: the token is unknown or has been revoked"))
	// ErrRemote is the error for a client on another machine where no tokens exist. It matches ErrDenied.
	ErrRemote = Deny(errors.New("this server has no certificates, so it accepts queries from its own machine only"))
)

// Deny returns an error with the same message that also matches ErrDenied.
func Deny(err error) error { return &denial{err} }

type denial struct{ error }

// Unwrap returns the error that Deny was given.
func (d *denial) Unwrap() error { return d.error }

// ErrorKind implements errkind.Classified.
func (*denial) ErrorKind() errkind.Kind { return errkind.Denied }

// Is implements errors.Is.
func (*denial) Is(target error) bool { return target == ErrDenied }

// IsLocal reports whether an address, as net.Addr prints it, is a loopback address.
func IsLocal(addr string) bool {
	at, err := netip.ParseAddrPort(addr)
	return err == nil && at.Addr().Unmap().IsLoopback()
}
