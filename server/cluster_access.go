package server

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/rainsql/rainsql/cluster/admin"
	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/node"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/server/session"
)

// clusterWait is how long a request waits for the cluster.
const clusterWait = 30 * time.Second

// clusterAccess opens sessions on a cluster. A session is an ordinary client of the cluster port, with
// its caller's token. So roles, revocation and the audit log are enforced in one place, also for the
// blocks that the session reads from other servers.
type clusterAccess struct {
	cfg  Config
	node *node.Node

	mu          sync.Mutex
	connections map[string]*sharedConnection // by token
}

// sharedConnection is used by all requests with one token.
type sharedConnection struct {
	*Connection
	made  time.Time
	users int
}

// New requests get a connection for a limited time only, because it plans for the cluster's size at
// the time when it was made.
const (
	maxConnectionAge = time.Minute
	maxConnections   = 100
)

// IsLocalOnly implements session.Access. Without certificates there are no tokens.
func (a *clusterAccess) IsLocalOnly() bool { return a.cfg.Node.Certs == nil }

// Identify implements session.Access.
func (a *clusterAccess) Identify(c session.Credentials) (session.Caller, error) {
	switch {
	case a.IsLocalOnly() && !session.IsLocal(c.RemoteAddr):
		return session.Caller{}, session.ErrRemote
	case a.IsLocalOnly():
		c.Token = ""
	case c.Token == "":
		return session.Caller{}, session.ErrLogin
	}
	who, ok := a.node.Caller(c.Token)
	if !ok {
		return session.Caller{}, session.ErrUnknownToken
	}
	return session.Caller{Name: who.Name, Role: who.Role.String(), Token: c.Token}, nil
}

// Recheck implements session.Access.
func (a *clusterAccess) Recheck(caller session.Caller) error {
	if _, ok := a.node.Caller(caller.Token); !ok {
		return session.ErrUnknownToken
	}
	return nil
}

// Attribute implements session.Access.
func (a *clusterAccess) Attribute(ctx context.Context, addr string) context.Context {
	return a.node.OnBehalfOf(ctx, addr)
}

// Memory implements session.Access.
func (a *clusterAccess) Memory() *op.Memory { return a.cfg.Node.Governor.Memory() }

// Open implements session.Access. It checks the token again, because a long upload may have come first,
// and because planning reads URLs with the server's secrets without asking the cluster.
func (a *clusterAccess) Open(ctx context.Context) (*engine.Session, func(error) error, error) {
	caller := session.CallerOf(ctx)
	if err := a.Recheck(caller); err != nil {
		return nil, nil, err
	}
	token := caller.Token
	c, err := a.acquire(ctx, token)
	if err != nil {
		return nil, nil, preferCause(ctx, err)
	}
	return c.Engine.NewSession(nil), func(err error) error {
		return errors.Join(preferCause(ctx, err), a.release(token, c))
	}, nil
}

// ScramKeys implements session.ScramAccess.
func (a *clusterAccess) ScramKeys(name string) (session.ScramKeys, string, bool) {
	k, ticket, ok := a.node.LoginKeys(name)
	return session.ScramKeys{Salt: k.Salt, StoredKey: k.StoredKey, ServerKey: k.ServerKey, Iterations: identity.ScramIterations}, ticket, ok
}

// acquire returns the connection for a token; release gives it back.
func (a *clusterAccess) acquire(ctx context.Context, token string) (*sharedConnection, error) {
	a.mu.Lock()
	c := a.connections[token]
	if c != nil && time.Since(c.made) < maxConnectionAge {
		c.users++
		a.mu.Unlock()
		return c, nil
	}
	a.mu.Unlock()
	c, err := a.connect(ctx, token)
	if err != nil {
		return nil, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if before := a.connections[token]; before != nil && before.users == 0 {
		err = before.Close()
	}
	if a.connections[token] != nil || len(a.connections) < maxConnections { // else it is for this request alone
		a.connections[token] = c
	}
	return c, err
}

// release closes a connection that new requests do not get.
func (a *clusterAccess) release(token string, c *sharedConnection) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if c.users--; c.users > 0 {
		return nil
	}
	if a.connections[token] == c {
		if time.Since(c.made) < maxConnectionAge && len(a.connections) < maxConnections {
			return nil
		}
		delete(a.connections, token)
	}
	return c.Close()
}

// ownStreamWindow is the flow-control window for results that the server reads from itself. There is
// no latency to cover, and each result that waits for its client holds a full window.
const ownStreamWindow = 256 << 10

// newAdmin returns a new client of this server with a caller's token. The caller closes its Client.
func (a *clusterAccess) newAdmin(token string) *admin.Admin {
	cfg := client.Config{Addrs: []string{a.node.Addr()}, RetryTimeout: clusterWait, Token: token, StreamWindow: ownStreamWindow}
	if certs := a.cfg.Node.Certs; certs != nil {
		cfg.Dialer.TLS = certs.AnonymousClientTLS() // the node's certificate would give the caller its rights
	}
	return &admin.Admin{Client: client.New(cfg), Addrs: cfg.Addrs, Wait: clusterWait}
}

func (a *clusterAccess) connect(ctx context.Context, token string) (*sharedConnection, error) {
	caller, cfg := a.newAdmin(token), a.cfg.engineConfig()
	cfg.StoreOnly = true
	cfg.OnPlanning = func(ctx context.Context, text string) (context.Context, func()) {
		return a.node.Gateway().BeginPlanning(ctx, session.CallerOf(ctx).Name, text)
	}
	store := files.NewClusterStoreWithCache(caller.Client, int64(a.cfg.Node.Governor.CacheBytes(blocks.DefaultCacheBytes)))
	c, err := Connect(ctx, caller, store, cfg)
	if err != nil {
		return nil, err
	}
	return &sharedConnection{Connection: c, made: time.Now(), users: 1}, nil
}

// close closes the idle connections. The others are closed by their last request.
func (a *clusterAccess) close() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	var errs []error
	for token, c := range a.connections {
		if delete(a.connections, token); c.users == 0 {
			errs = append(errs, c.Close())
		}
	}
	return errors.Join(errs...)
}

// preferCause returns the reason why a request has ended instead of an error that it led to.
func preferCause(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}
