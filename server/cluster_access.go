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

// clusterAccess opens sessions on a cluster. Each session is an ordinary client of the cluster port
// and uses its caller's token. Roles, revocation and auditing are therefore enforced in one place,
// even for blocks that the session reads from other servers.
type clusterAccess struct {
	cfg  Config
	node *node.Node

	mu          sync.Mutex
	connections map[string]*sharedConnection // keyed by token
}

// A sharedConnection is shared by all requests that use the same token.
type sharedConnection struct {
	*Connection
	created time.Time
	users   int
}

// A connection is reused for a limited time, because it plans queries for the size that the cluster
// had when the connection was created.
const (
	maxConnectionAge = time.Minute
	maxConnections   = 100
)

// IsLocalOnly implements session.Access. A server without certificates has no tokens.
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

// Open implements session.Access. It rechecks the token, because a long upload may have preceded
// the call, and because planning reads URLs with the server's credentials without consulting the
// cluster.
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
	s := c.Engine.NewSession(nil)
	return s, func(err error) error {
		s.Close(ctx)
		return errors.Join(preferCause(ctx, err), a.release(token, c))
	}, nil
}

// ScramKeys implements session.ScramAccess.
func (a *clusterAccess) ScramKeys(name string) (session.ScramKeys, string, bool) {
	k, ticket, ok := a.node.LoginKeys(name)
	return session.ScramKeys{
		Salt: k.Salt, StoredKey: k.StoredKey, ServerKey: k.ServerKey, Iterations: identity.ScramIterations,
	}, ticket, ok
}

// acquire returns a connection for token. The caller must release the connection when done.
func (a *clusterAccess) acquire(ctx context.Context, token string) (*sharedConnection, error) {
	a.mu.Lock()
	c := a.connections[token]
	if c != nil && time.Since(c.created) < maxConnectionAge {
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
	if a.connections[token] != nil || len(a.connections) < maxConnections {
		// Share the new connection, unless that would add an entry beyond maxConnections.
		a.connections[token] = c
	}
	return c, err
}

// release drops a reference to c, and closes c if it is unused and cannot be reused.
func (a *clusterAccess) release(token string, c *sharedConnection) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if c.users--; c.users > 0 {
		return nil
	}
	if a.connections[token] == c {
		if time.Since(c.created) < maxConnectionAge && len(a.connections) < maxConnections {
			return nil
		}
		delete(a.connections, token)
	}
	return c.Close()
}

// ownStreamWindow is the flow-control window for results that the server reads over a connection to
// itself. It is small because there is no network latency to hide, and each result that is waiting
// for its client holds a full window.
const ownStreamWindow = 256 << 10

// newAdmin returns a new client of this server that authenticates with token. The caller must close
// its Client.
func (a *clusterAccess) newAdmin(token string) *admin.Admin {
	cfg := client.Config{
		Addrs: []string{a.node.Addr()}, RetryTimeout: clusterWait, Token: token, StreamWindow: ownStreamWindow,
	}
	if certs := a.cfg.Node.Certs; certs != nil {
		// Do not send the node certificate, which would give the caller the privileges of a node.
		cfg.Dialer.TLS = certs.AnonymousClientTLS()
	}
	return &admin.Admin{Client: client.New(cfg), Addrs: cfg.Addrs, Wait: clusterWait}
}

func (a *clusterAccess) connect(ctx context.Context, token string) (*sharedConnection, error) {
	caller, cfg := a.newAdmin(token), a.cfg.engineConfig()
	cfg.StoreOnly = true
	cfg.OnPlanning = func(ctx context.Context, text string) (context.Context, func()) {
		return a.node.Gateway().BeginPlanning(ctx, session.CallerOf(ctx).Name, text)
	}
	store := files.NewClusterStoreWithCache(caller.Client,
		int64(a.cfg.Node.Governor.CacheBytes(blocks.DefaultCacheBytes)))
	c, err := Connect(ctx, caller, store, cfg)
	if err != nil {
		return nil, err
	}
	return &sharedConnection{Connection: c, created: time.Now(), users: 1}, nil
}

// close closes the idle connections. Each busy connection is closed when its last request ends.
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

// preferCause returns the cancellation cause of ctx if err is non-nil and ctx is done. Otherwise it
// returns err.
func preferCause(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}
