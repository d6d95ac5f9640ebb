package session

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/op"
)

// LocalAccess is an Access for local clients of an in-process engine.
type LocalAccess struct {
	Engine *engine.Engine
	Budget *op.Memory // may be nil
	// IsOwner reports whether a connection belongs to the user who runs this process. The owner
	// needs no token, and only the owner's queries may run programs. If IsOwner is nil, every local
	// client is the owner.
	IsOwner func(Credentials) bool
	// Token lets other users connect. If it is empty, they are rejected.
	Token string
}

var (
	owner = Caller{Name: "you", Role: "admin"}

	errOtherUser = fmt.Errorf("%w: this server was started by another user; they can share it with 'rainsql serve "+
		"--token-file FILE'", ErrLogin)
)

// IsLocalOwner reports whether a LocalAccess identified the caller as the user who runs this
// process.
func IsLocalOwner(c Caller) bool { return c == owner }

// Open returns an Access that treats every local client as the owner.
func Open(e *engine.Engine) Access { return &LocalAccess{Engine: e} }

// IsLocalOnly implements Access.
func (*LocalAccess) IsLocalOnly() bool { return true }

// Identify implements Access.
func (a *LocalAccess) Identify(c Credentials) (Caller, error) {
	switch {
	case !IsLocal(c.RemoteAddr):
		return Caller{}, ErrRemote
	case a.IsOwner == nil || a.IsOwner(c):
		return owner, nil
	case a.Token == "":
		return Caller{}, errOtherUser
	case c.Token == "":
		return Caller{}, ErrLogin
	}
	given, wanted := sha256.Sum256([]byte(c.Token)), sha256.Sum256([]byte(a.Token)) // hashing hides the token's length
	if subtle.ConstantTimeCompare(given[:], wanted[:]) != 1 {
		return Caller{}, ErrUnknownToken
	}
	return Caller{Name: "guest", Role: "write", Token: c.Token}, nil
}

// Recheck implements Access. The token is valid for as long as the process runs.
func (*LocalAccess) Recheck(Caller) error { return nil }

// Attribute implements Access. There is no audit log.
func (*LocalAccess) Attribute(ctx context.Context, _ string) context.Context { return ctx }

// Open implements Access.
func (a *LocalAccess) Open(ctx context.Context) (*engine.Session, func(error) error, error) {
	caller := CallerOf(ctx)
	if caller == (Caller{}) {
		return nil, nil, ErrLogin
	}
	s := a.Engine.NewSession(nil)
	if caller != owner {
		s.ForbidPrograms("only the user who started the server may run programs")
	}
	return s, func(err error) error {
		s.Close(ctx)
		return err
	}, nil
}

// Memory implements Access.
func (a *LocalAccess) Memory() *op.Memory { return a.Budget }
